// Compares the output that a page shows with a command's real output.

/** A reader copies these values into later commands: versions, snapshots, ports of URLs, and the ids of commits and tasks. */
const copiedValues = /\d{4}-\d\d-\d\dT[\d:.]+Z|(?:\.localhost|\b\d+(?:\.\d+){3}):\d+|\b[\da-f]{7,}(?:-[\da-f]{4,})*\b/g;

/** The other parts of a line that differ between runs, and their replacements. */
const varyingParts: readonly (readonly [RegExp, string])[] = [
  // Each cluster gets its own loopback addresses and its own subnet. Any other host, such as 127.0.0.1, must be the same.
  [/\b127(?!\.0\.0\.1\b)(\.\d+){3}\b/g, 'LOOPBACK_ADDRESS'],
  [/\b10(\.\d+){3}\b/g, 'SUBNET_ADDRESS'],
  [/(\d{4}-\d\d-\d\d[T ])?\d\d:\d\d(:\d\d)?/g, 'TIME'],
  [/\b[\d.]+ (ms|s|min)\b|just now/g, 'DURATION'],
  // On a busy machine, an app may have been started again before the command reports its crash.
  [/\(start \d+(, next try in DURATION)?\)/, '(start NUMBER)'],
  [/\d+ times since/, 'SEVERAL times since'],
  [/\bnode-\d\b/g, 'NODE'],
  [/\s+/g, ' '],
];

/** Of a host with a port, only the port is masked. */
function maskValue(value: string): string {
  const [, host] = /^(\.localhost|[\d.]+):\d+$/.exec(value) ?? [];
  return host === undefined ? 'VALUE' : `${host}:PORT`;
}

function normalizeLine(line: string): string {
  const withoutValues = line.trim().replace(copiedValues, maskValue);
  return varyingParts.reduce((text, [pattern, replacement]) => text.replace(pattern, replacement), withoutValues);
}

/** In a shown line, `…` stands for any text. */
function matchesLine(shown: string, actual: string): boolean {
  const parts = normalizeLine(shown).split('…');
  const pattern = parts.map((part) => RegExp.escape(part)).join('.*');
  return new RegExp(`^${pattern}$`).test(normalizeLine(actual));
}

export interface Comparison {
  /** The shown lines that the real output lacks. */
  missing: string[];
  /** The values that the page shows, each with the real value in its place. */
  values: [shown: string, actual: string][];
}

/** A page may leave lines out, but not reorder them. */
export function compareOutput(shown: string, actual: string): Comparison {
  const comparison: Comparison = { missing: [], values: [] };
  let remaining = actual.split('\n');
  for (const line of shown.split('\n').filter((each) => !/^\s*…?$/.test(each))) {
    const index = remaining.findIndex((each) => matchesLine(line, each));
    if (index === -1) {
      comparison.missing.push(line);
      continue;
    }
    const actualValues = remaining[index]!.match(copiedValues) ?? [];
    for (const [position, value] of (line.match(copiedValues) ?? []).entries())
      comparison.values.push([value, actualValues[position] ?? value]);
    remaining = remaining.slice(index + 1);
  }
  return comparison;
}

/** Replaces the page's values in a command with the real ones. */
export function substituteValues(command: string, values: ReadonlyMap<string, string>): string {
  return command.replace(copiedValues, (value) => values.get(value) ?? value);
}
