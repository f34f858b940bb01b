/** The timestamp formats of common logs. The month is a number or a name. */
const formats: readonly RegExp[] = [
  // ISO 8601, syslog (RFC 5424), nginx's error log, Go's `log`
  /(?<year>\d{4})[-/](?<month>\d\d)[-/](?<day>\d\d)[T ](?<time>\d\d:\d\d:\d\d)(?:[.,](?<fraction>\d{1,3})\d*)?(?<zone>Z| ?[+-]\d\d:?\d\d)?/,
  // Access logs of web servers, Redis
  /(?<day>\d\d)[/ ](?<month>[A-Z][a-z]{2})[/ ](?<year>\d{4})[: ](?<time>\d\d:\d\d:\d\d)(?:\.(?<fraction>\d{3}))?(?<zone> [+-]\d{4})?/,
  // syslog (RFC 3164), Apache's error log
  /(?<month>[A-Z][a-z]{2}) (?<day>[ \d]\d) (?<time>\d\d:\d\d:\d\d)(?:\.(?<fraction>\d{3})\d*)?(?: (?<year>\d{4})\b)?/,
  // glog, klog
  /^[A-Z](?<year>\d{4})?(?<month>\d\d)(?<day>\d\d) (?<time>\d\d:\d\d:\d\d)\.(?<fraction>\d{3})/,
];

/**
 * Matches a JSON line up to its time field, which may come last. It captures a numeric time; a textual one follows the
 * match.
 */
const jsonTimePattern = /^\s*\{.*?"(?:time|@?timestamp|ts)":\s*(?:(\d{13}|\d{10}(?:\.\d+)?)\b)?/;

/** Matches the name of UTC after a time. Other zones' names are ambiguous, and so is the sign in `GMT+2`. */
const utcName = /^ (?:UTC|GMT)\b(?![+-]\d)/;

const dayMs = 864e5;

/** The time that a log line states. */
export interface StatedTime {
  /** In milliseconds since 1970. A time without a zone is read as UTC. */
  time: number;
  hasZone: boolean;
  /** How many characters precede it in its line, or in the time field of a JSON line. */
  column: number;
}

/** Reads the time near the beginning of a log line. Without a year, it is taken as the last such day. */
export function parseLineTime(text: string, now = Date.now()): StatedTime | undefined {
  const [{ length: searchStart } = '', epoch] = jsonTimePattern.exec(text) ?? [];
  // A number with ten digits is in seconds, and one with thirteen in milliseconds.
  if (epoch !== undefined) return { time: Number(epoch) * (Number(epoch) < 1e11 ? 1000 : 1), hasZone: true, column: 0 };
  const beginning = text.slice(searchStart, searchStart + 120);
  const matches = formats.map((format) => format.exec(beginning)).filter((match) => match !== null);
  const [first] = matches.sort((a, b) => a.index - b.index);
  if (!first?.groups) return undefined;
  const { year, month, day, time: clock, fraction = '0', zone } = first.groups;
  const inYear = (each: number) => Date.parse(`${month} ${day} ${each} ${clock}.${fraction} ${zone ?? 'Z'}`);
  const latestYear = new Date(now + dayMs).getUTCFullYear();
  const time = inYear(Number(year ?? (inYear(latestYear) > now + dayMs ? latestYear - 1 : latestYear)));
  const hasZone = zone !== undefined || utcName.test(beginning.slice(first.index + first[0].length));
  return Number.isNaN(time) ? undefined : { time, hasZone, column: first.index };
}

/**
 * The time that a log line states near its beginning, in milliseconds since 1970.
 * @param offsetMs how far a time without a zone is ahead of UTC; by default, it is taken as this machine's time
 */
export function timeOfLine(text: string, now = Date.now(), offsetMs?: number): number | undefined {
  const stated = parseLineTime(text, now);
  if (!stated || stated.hasZone) return stated?.time;
  // JavaScript reads an ISO time without the Z as local time.
  return offsetMs === undefined ? Date.parse(new Date(stated.time).toISOString().slice(0, -1)) : stated.time - offsetMs;
}
