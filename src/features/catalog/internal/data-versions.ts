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
  const data = parseVersion(entry, dataVersion);
  const program = parseVersion(entry, programVersion);
  if (rule === 'same-major') return program.major === data.major ? 'compatible' : 'incompatible';
  if (program.major !== data.major) return judgeSameOrNewer(data.major, program.major);
  // A program with a tag such as `8` is the newest 8.x, so it opens the data of every 8.x.
  if (program.minor === undefined) return 'compatible';
  // Data that was written under the tag `8` may be from an older or a newer 8.x than the program.
  if (data.minor === undefined) return 'unknown';
  return judgeSameOrNewer(data.minor, program.minor);
}

function judgeSameOrNewer(dataNumber: number, programNumber: number): VersionVerdict {
  if (programNumber === dataNumber) return 'compatible';
  return programNumber > dataNumber ? 'upgrade' : 'incompatible';
}

function parseVersion({ entry, rules }: VersionedEntry, version: string): { major: number; minor: number | undefined } {
  const [first = 0, second, third] = version.split('.').map(Number);
  const isPostgres = /postg(res|is)/.test(entry) || rules?.versionProgram === 'postgres';
  // Before 10, PostgreSQL's major version had two parts. The tag `9` stands for 9.6, which was the last of them.
  if (isPostgres && first < 10) return { major: first + (second ?? 6) / 10, minor: third };
  return { major: first, minor: second };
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
