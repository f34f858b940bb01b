// Replaces what differs between two runs of one build, such as times and ports, by placeholders.

const patterns = [
  [/\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d(\.\d+)?Z/g, '<time>'],
  [/[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}/g, '<uuid>'],
  [/\b\d+\.\d+\.\d+\.\d+\b/g, '<address>'],
  [/(?<=(<address>|localhost):)\d+/g, '<port>'],
  // `list` shows the folder of an earlier scenario.
  [/(?<=\/project-)\w{6}(?=\/)/g, '<random>'],
  // A table's padding depends on the length of the addresses.
  [/(?<=<port>) {2,}/g, '  '],
  // A crashing app is started again while its failure is being reported.
  [/[;,] next try in \d+ s/g, ''],
  [/(?<=after )\d+(?= starts)|(?<=\(start )\d+|(?<=\._app\.)\d+/g, '<number>'],
  [/\b\d+(\.\d+)? ?m?s\b/g, '<duration>'],
];

/** The numbers in these fields are measured or allocated. */
const varyingNumbers = new Set(['seconds', 'readyInSeconds', 'nextTrySeconds', 'starts', 'pid', 'ports']);

/**
 * Masks the texts and keys in a value.
 * @param run `names` maps the run's own paths and names to placeholders, and `commits` maps hashes to subjects
 */
export function maskValue(value, run, field) {
  if (field === 'warning' && /overloaded/.test(value)) return undefined;
  if (typeof value === 'string') return maskText(value, run);
  if (typeof value === 'number') return varyingNumbers.has(field) ? '<number>' : value;
  if (Array.isArray(value)) return value.map((item) => maskValue(item, run, field));
  if (typeof value !== 'object' || value === null) return value;
  // The console has devcluster's own version.
  const fields = value.component === 'console' && value.version ? { ...value, version: '<version>' } : value;
  return Object.fromEntries(
    Object.entries(fields).map(([key, item]) => [maskText(key, run), maskValue(item, run, key)]),
  );
}

function maskText(text, { names, commits }) {
  let masked = text;
  // A name may be part of a longer one, as a folder is of its subfolder.
  for (const name of Object.keys(names).sort((a, b) => b.length - a.length))
    masked = masked.replaceAll(name, names[name]);
  for (const [pattern, placeholder] of patterns) masked = masked.replace(pattern, placeholder);
  return masked.replace(/\b[0-9a-f]{7,64}\b/g, (hash) => maskHash(hash, commits));
}

/** Keeps the hash's length, and the commit that it stands for, since scripts compute tags from both. */
function maskHash(hash, commits) {
  const commit = Object.keys(commits).find((full) => full.startsWith(hash));
  return `<${commit ? `commit ${commits[commit]}` : 'hash'}/${hash.length}>`;
}
