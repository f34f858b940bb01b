// Decides whether a version of a program can open the data of another version.

/**
 * With `same-major`, data opens only with the major version that has written it. With `same-or-newer`, a newer version
 * converts the data, and one with a lower major or minor number can't open it.
 */
export const versionRules = ['same-major', 'same-or-newer'] as const;

type VersionRule = (typeof versionRules)[number];

/** `upgrade` means that a newer version converts the data. RabbitMQ and MongoDB can't even skip some minor versions. */
export type VersionVerdict = 'compatible' | 'upgrade' | 'incompatible' | 'unknown';

/** What is known about the program that opens the data. */
export interface VersionedEntry {
  entry: string;
  rules?: { versions?: VersionRule | undefined; versionProgram?: string | undefined } | undefined;
}

export function judgeVersion(
  entry: VersionedEntry,
  dataVersion: string | undefined,
  programVersion: string | undefined,
): VersionVerdict {
  const rule = entry.rules?.versions;
  if (rule === undefined) return 'compatible';
  if (dataVersion === undefined || programVersion === undefined) return 'unknown';
  const [dataMajor = 0, dataMinor] = splitVersion(entry, dataVersion);
  const [major = 0, minor] = splitVersion(entry, programVersion);
  if (major !== dataMajor) return rule === 'same-or-newer' && major > dataMajor ? 'upgrade' : 'incompatible';
  if (rule === 'same-major' || minor === dataMinor) return 'compatible';
  // A tag such as `8` stands for the newest minor version, which opens all of that major, but may not open in the others.
  if (minor === undefined) return 'compatible';
  if (dataMinor === undefined) return 'unknown';
  return minor > dataMinor ? 'upgrade' : 'incompatible';
}

/** Splits a version into its major version and the following numbers. Before 10, PostgreSQL's major had two parts. */
function splitVersion({ entry, rules }: VersionedEntry, version: string): number[] {
  const numbers = version.split('.').map(Number);
  // The tag `9` stands for 9.6, which was the last such version.
  const [first = 0, second = 6, ...rest] = numbers;
  const isPostgres = /postg(res|is)/.test(entry) || rules?.versionProgram === 'postgres';
  return isPostgres && first < 10 ? [first + second / 10, ...rest] : numbers;
}

/** Reads the version at the beginning of an image's tag: `4.2.5` of `4.2.5-management`, and none of `latest`. */
export function parseTagVersion(tag: string): string | undefined {
  return /^v?(\d{1,9}(?:\.\d{1,9}){0,3})(?![\da-z])/i.exec(tag)?.[1];
}

/** Finds the version in what a program prints for `--version`. Paths are skipped, since they may contain numbers. */
export function parsePrintedVersion(output: string): string | undefined {
  const words = output.split(/\s+/).filter((word) => !word.includes('/'));
  return words.map((word) => /^(?:v=?)?(\d{1,9}(?:\.\d{1,9}){1,3})/.exec(word)?.[1]).find(Boolean);
}
