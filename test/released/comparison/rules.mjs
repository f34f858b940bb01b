// Decides which differences between the observations of two builds can break a program.

/** These fields are text for people, which may gain words. */
const adviceField = /\.(message|hint|problem|remedy|sentence|warning)$/;
/** These lists are advice, and may gain items. */
const adviceList = /\.(findings|warnings)$/;
/** Text may gain comments, variables and advice. */
const harmlessLine = /^\s*(#|(export )?[A-Z][A-Z0-9_]*=|([Hh]int|[Nn]ote|[Ww]arning|[Nn]ext):)/;

/** A table begins with a line of headings in capitals. */
const tableHeading = /^ *[A-Z][A-Z ()]*[A-Z)]( {2,}[A-Z][A-Z ()]*[A-Z)])+ *$/;
/** Differences with this mark break every script that reads a table, so no reason excuses them. */
const tableMark = 'breaks a table:';

const isObject = (value) => typeof value === 'object' && value !== null && !Array.isArray(value);
const format = (value) => JSON.stringify(value);

/** Returns one line for each difference between two runs of a scenario, which map each step to its observations. */
export function findDifferences(before, after) {
  return Object.keys(before).flatMap((step) =>
    compareFields(before[step], after[step] ?? {}, '').map((difference) => `${step}: ${difference}`),
  );
}

/** New fields pass, and the order of fields has no meaning. */
function compareFields(before, after, prefix) {
  return Object.keys(before).flatMap((name) => compareValues(before[name], after[name], prefix + name));
}

function compareValues(before, after, path) {
  if (before === after || before === undefined) return [];
  if (after === undefined) return [`${path} is gone, was ${format(before)}`];
  if (isObject(before) && isObject(after)) return compareFields(before, after, `${path}.`);
  if (Array.isArray(before) && Array.isArray(after)) return compareLists(before, after, path);
  if (typeof before === 'string' && typeof after === 'string') {
    if (adviceField.test(path) && isSubsequence(splitWords(before), splitWords(after), Object.is)) return [];
    if (path === 'stdout') return [...compareTables(before, after), ...compareLines(before, after, path)];
    if (/^files\..*\.text$/.test(path)) return compareLines(before, after, path);
  }
  return [`${path} is ${format(after)}, was ${format(before)}`];
}

function compareLists(before, after, path) {
  const isCompatible = (oldItem, newItem) => compareValues(oldItem, newItem, `${path}[]`).length === 0;
  if (adviceList.test(path) && isSubsequence(before, after, isCompatible)) return [];
  return [
    ...before.flatMap((item, index) => compareValues(item, after[index], `${path}[${index}]`)),
    ...after.slice(before.length).map((item) => `${path} has the new item ${format(item)}`),
  ];
}

/** Scripts cut a table's columns, and take every line after its headings for a row. */
function compareTables(before, after) {
  const [old, current] = [before, after].map(readTable);
  if (!old || !current) return [];
  const columns = current.columns.filter((column) => !old.columns.includes(column));
  // A changed row is both lost and new, and is reported by `compareLines`.
  const lines =
    current.lines.length > old.lines.length ? current.lines.filter((line) => !old.lines.includes(line)) : [];
  return [
    ...columns.map((column) => `stdout ${tableMark} it has the new column ${column}`),
    ...lines.map((line) => `stdout ${tableMark} the new line ${format(line)} follows its headings`),
  ];
}

function readTable(text) {
  const lines = text.trimEnd().split('\n');
  const index = lines.findIndex((line) => tableHeading.test(line));
  return index === -1 ? undefined : { columns: lines[index].trim().split(/ {2,}/), lines: lines.slice(index + 1) };
}

/** Each old line must still be there, in the same order. A line that has moved is reported as lost and as new. */
function compareLines(before, after, path) {
  const remaining = after.split('\n');
  const lost = [];
  const added = [];
  for (const line of before.split('\n')) {
    const index = remaining.indexOf(line);
    if (index === -1) lost.push(line);
    else added.push(...remaining.splice(0, index + 1).slice(0, -1));
  }
  added.push(...remaining);
  const suggestions = /^Try next:\n((?: .*\n)*)/m.exec(after)?.[1].split('\n').filter(Boolean) ?? [];
  const isHarmless = (line) => harmlessLine.test(line) || suggestions.includes(line);
  // An empty line may set an addition apart.
  const hasHarmlessLine = added.some(isHarmless);
  const harmful = added.filter((line) => (line === '' ? !hasHarmlessLine : !isHarmless(line)));
  return [
    ...lost.map((line) => `${path} has lost the line ${format(line)}`),
    ...harmful.map((line) => `${path} has the new line ${format(line)}`),
  ];
}

const splitWords = (text) => text.match(/[\p{L}\p{N}]+/gu) ?? [];

function isSubsequence(items, list, matches) {
  let found = 0;
  for (const candidate of list) if (found < items.length && matches(items[found], candidate)) found++;
  return found === items.length;
}

/** Returns the differences that aren't listed as intended, and what is wrong with the list. */
export function listProblems(differences, intended = []) {
  const listed = intended.flatMap((entry) => entry.differences);
  const unexplained = intended.filter(({ reason }) => !reason?.trim()).flatMap((entry) => entry.differences);
  return [
    ...differences.filter((line) => !listed.includes(line) || line.includes(tableMark)),
    ...unexplained.map((line) => `listed as intended without a reason: ${line}`),
    ...listed
      .filter((line) => !differences.includes(line))
      .map((line) => `listed as intended, but doesn't occur: ${line}`),
  ];
}
