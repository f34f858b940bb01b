// Generates docs/reference/devcluster-yml.md from the JSON schema of devcluster.yml.
import { sectionExamples, topLevelExample } from './configuration-examples.mjs';
import { code, endSentence, formatPage, formatTable, linkToPage } from './markdown.mjs';

const introduction = `This page lists every key of \`devcluster.yml\`. All are optional. An unknown key is an error for
\`up\`, \`run\` and \`onboard\`, and a warning for commands that read only a part of the file. An option overrides
[an environment variable](environment-variables.md), which overrides the file.
[Configuration](../cluster/configuration.md#change-an-existing-cluster) says which changes an existing cluster accepts.

In the keys below, \`[]\` stands for each item of a list, and \`NAME\` for a name of your choice.`;

/** @param {object} schema the JSON schema of devcluster.yml */
export function formatConfigurationReference(schema) {
  const groups = Object.entries(schema.properties).map(([key, node]) => ({ key, node, ...listKeys(key, node) }));
  const sections = groups
    .filter(({ rows }) => rows.length > 0)
    .flatMap(({ key, rows, note }) => [`## ${key}`, formatExample(key, sectionExamples[key]), note, formatKeys(rows)]);
  return formatPage(
    '`devcluster.yml`',
    'src/config/settings.ts and schema.ts',
    [
      introduction,
      '## Top-level keys',
      formatExample('Top-level keys', topLevelExample),
      formatKeys(groups.map(({ key, node, rows }) => ({ path: key, node, hasSection: rows.length > 0 }))),
      ...sections,
    ],
    ['cluster/configuration.md', 'apps/definitions.md'],
  );
}

function formatExample(section, example) {
  if (!example) throw new Error(`The section ${section} has no example in configuration-examples.mjs`);
  const { purpose, page, yaml } = example;
  return `${purpose}. See ${linkToPage(page)}.\n\n\`\`\`yaml\n${yaml}\n\`\`\``;
}

/** Lists the keys below a top-level key. All components have the same keys, so these are listed once. */
function listKeys(key, node) {
  if (key !== 'components') return { rows: listNestedKeys(key, node) };
  const names = Object.keys(node.properties);
  return {
    rows: listNestedKeys('components.COMPONENT', node.properties[names[0]]),
    note: `\`COMPONENT\` is one of ${names.map(code).join(', ')}. Setting a component to \`false\` leaves it out.`,
  };
}

function listNestedKeys(path, node) {
  if (node.anyOf) {
    // Several alternatives may have the same key.
    const rows = node.anyOf.flatMap((choice) => listNestedKeys(path, choice));
    return rows.filter((row, i) => rows.findLastIndex((other) => other.path === row.path) === i);
  }
  if (node.items) return listNestedKeys(`${path}[]`, node.items);
  if (node.additionalProperties) return listNestedKeys(`${path}.NAME`, node.additionalProperties);
  return Object.entries(node.properties ?? {}).flatMap(([key, child]) => [
    { path: `${path}.${key}`, node: child },
    ...listNestedKeys(`${path}.${key}`, child),
  ]);
}

function formatKeys(rows) {
  const formatRow = ({ path, node, hasSection }) => {
    if (!node.description) throw new Error(`The setting ${path} has no description`);
    // A default that isn't a fixed value stands at the end of the description.
    const [description, describedDefault] = node.description.split(/\.? Default: /);
    const fixedDefault = node.default === undefined ? '' : code(JSON.stringify(node.default).replaceAll('"', ''));
    const key = hasSection ? `[${code(path)}](#${path.toLowerCase()})` : `${formatAnchor(path)}${code(path)}`;
    const byDefault = [fixedDefault, describedDefault?.replace('<', '\\<')].filter(Boolean).join(': ');
    return [key, formatType(node), byDefault, endSentence(description)];
  };
  return formatTable(['Key', 'Type', 'Default', 'Meaning'], rows.map(formatRow));
}

/** Lets a link lead to a single key: `nodes[].cpus` is at `#nodes.cpus`. */
const formatAnchor = (path) => `<a id="${path.replace(/\[\]|\$/g, '').toLowerCase()}"></a>`;

function formatType(node) {
  if (node.anyOf) return [...new Set(node.anyOf.map(formatType))].join(' or ');
  if (node.enum) return node.enum.map(code).join(', ');
  if (node.const !== undefined) return code(node.const);
  if (node.type === 'array')
    return `list of ${node.items.enum ? formatType(node.items) : `${formatType(node.items)}s`}`;
  if (node.type === 'object') return 'map';
  const hasRange = node.minimum !== undefined && node.maximum < 65535;
  return hasRange ? `${node.type} (${node.minimum} to ${node.maximum})` : [node.type].flat().join(' or ');
}
