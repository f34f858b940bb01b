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

const dayMs = 864e5;

/**
 * The time that a log line states near its beginning, in milliseconds since 1970. Without a time zone, it is taken as
 * this machine's time; without a year, as the last such day.
 */
export function timeOfLine(text: string, now = Date.now()): number | undefined {
  const [{ length: searchStart } = '', epoch] = jsonTimePattern.exec(text) ?? [];
  // A number with ten digits is in seconds, and one with thirteen in milliseconds.
  if (epoch !== undefined) return Number(epoch) * (Number(epoch) < 1e11 ? 1000 : 1);
  const beginning = text.slice(searchStart, searchStart + 120);
  const matches = formats.map((format) => format.exec(beginning)).filter((match) => match !== null);
  const first = matches.sort((a, b) => a.index - b.index)[0]?.groups;
  if (!first) return undefined;
  const { year, month, day, time, fraction = '0', zone = '' } = first;
  const inYear = (each: number) => Date.parse(`${month} ${day} ${each} ${time}.${fraction} ${zone}`);
  const thisYear = new Date(now).getFullYear();
  const impliedYear = inYear(thisYear) > now + dayMs ? thisYear - 1 : thisYear;
  const milliseconds = inYear(Number(year ?? impliedYear));
  return Number.isNaN(milliseconds) ? undefined : milliseconds;
}
