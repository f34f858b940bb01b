// Guesses from a file's name whether it is code, or something that an app writes. The file system doesn't tell who wrote it.

const codeName =
  /\.([cm]?[jt]sx?|vue|svelte|py|rb|php|pl|lua|(ba|z)?sh|go|rs|java|kt|scala|clj|exs?|cs|c|cpp|h|[jw]ar|class|dll|wasm)$/;
const dataName = /\.(log|out|err|pid|sock|tmp|db|sqlite3?|rdb|aof|jsonl|ndjson)([.-][\w.-]+)?$/;
const dataPath = /(^|\/)(logs?|data|db|state|storage|te?mp|var|\.?cache|uploads)(\/|(\.(json|txt|csv))?$)/;
const scratchPath = /(^|\/)(logs?|te?mp|var|\.?cache|uploads)\//;

export const isCode = (path: string): boolean => codeName.test(path);

/** A tracked file is a source unless it is named like data. An untracked one must be named like code. */
export function isSource(path: string, isTracked: boolean): boolean {
  if (isCode(path)) return isTracked || !scratchPath.test(path);
  return isTracked && (path.endsWith('.sql') || !(dataName.test(path) || dataPath.test(path)));
}
