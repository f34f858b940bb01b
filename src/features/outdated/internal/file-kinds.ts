// Guesses from a file's name whether it is code, or something that an app writes. The file system doesn't tell who wrote it.

const codeName =
  /\.([cm]?[jt]sx?|vue|svelte|py|rb|php|pl|lua|(ba|z)?sh|go|rs|java|kt|scala|clj|exs?|cs|c|cpp|h|[jw]ar|class|dll|wasm)$/;
const dataName = /\.(log|out|err|pid|sock|tmp|db|sqlite3?|rdb|aof|jsonl|ndjson)([.-][\w.-]+)?$|\.(json|csv)$/;
const pageName = /\.(html?|css|hbs|ejs|erb)$/;
const settingsName = /\.(sql|ya?ml|toml)$|(conf|settings|package|composer|manifest|schema|locales?\/|i18n\/).*\.json$/;
const documentationName = /(^|\/)(README|CHANGELOG|CONTRIBUTING|LICENSE)(\.\w+)?$/;
const dataPath = /(^|\/)(logs?|data|db|state|storage|te?mp|var|\.?cache|uploads)(\/|(\.txt)?$)/;
const scratchPath = /(^|\/)(logs?|te?mp|var|\.?cache|uploads)\//;

export const isCode = (path: string): boolean => codeName.test(path);

/** A tracked file is a source unless it is named like data or documentation. An untracked one must be code or a page. */
export function isSource(path: string, isTracked: boolean): boolean {
  if (isCode(path) || pageName.test(path)) return isTracked || !scratchPath.test(path);
  if (!isTracked || documentationName.test(path)) return false;
  return settingsName.test(path) || !(dataName.test(path) || dataPath.test(path));
}
