// Writes the generated parts of docs/development/architecture.md: the picture of what imports what, and two tables.
import { readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { listSourceFiles } from '../parts.mjs';
import { root } from '../steps.mjs';
import { code, withTable } from './markdown.mjs';

/** Returns the page as it should be now. */
export function withMap(text) {
  const features = readCommentedList('features').map(([name, comment]) => {
    const [, file, core, purpose] = /^(\S+)( \(core\))?: (.*)/.exec(comment);
    return [`[${code(name)}](../../src/features/${name}/${file})`, core ? 'core' : '', purpose];
  });
  const folders = readCommentedList('layers').map(([name, comment]) => [code(`${name}/`), comment]);
  const drawn = text.replace(/(?<=^```mermaid\n).*?(?=^```$)/ms, drawPicture);
  const withFeatures = withTable(drawn, 'features', ['Feature', '', 'Does'], features);
  return withTable(withFeatures, 'folders', ['Folder', 'Holds'], folders);
}

/** Reads the names in a list of the import rules, each with its comment. */
function readCommentedList(name) {
  const rules = readFileSync(join(root, '.dependency-cruiser.cjs'), 'utf8');
  const [, list] = new RegExp(`const ${name} = \\[\n(.*?)\n\\];`, 's').exec(rules);
  return list.split('\n').map((line) => {
    const match = /'(.+?)', \/\/ (.+)/.exec(line);
    if (!match) throw new Error(`${line.trim()} in .dependency-cruiser.cjs needs a comment for the architecture page`);
    return match.slice(1);
  });
}

function drawPicture() {
  const files = listSourceFiles(root).filter((name) => /\.tsx?$/.test(name));
  const drawGroup = (group) => {
    const boxes = new Set(files.filter((file) => file.startsWith(`${group}/`)).map(boxOf));
    return [`  subgraph ${group}`, ...[...boxes].sort().map((box) => `    ${box}`), '  end'];
  };
  return [
    'flowchart TD',
    ...['src', 'servers', 'common'].flatMap(drawGroup),
    ...drawArrows(files.flatMap(listImportedBoxes)),
    '  runtime -. starts .-> node-host',
    '  node-host -. serves .-> console',
    '',
  ].join('\n');
}

/** A box is named after the second folder of a path, as in `src/cli/` and `servers/mesos/`. */
const boxOf = (file) => file.split('/')[1];

/**
 * Lists a pair of boxes for each import. The imports are read as the formatter writes them: dependency-cruiser finds the
 * same ones, but takes seconds.
 */
function listImportedBoxes(file) {
  const imports = readFileSync(join(root, file), 'utf8').matchAll(/(?:from |import\()'(?:#([\w-]+)|(\.[^']+))/g);
  return [...imports].map(([, part, path]) => [boxOf(file), part ?? boxOf(join(dirname(file), path))]);
}

/** Draws an arrow for each pair, unless other arrows already lead from its first box to its second. */
function drawArrows(pairs) {
  const targets = new Map();
  for (const [from, to] of pairs) if (from !== to) targets.set(from, (targets.get(from) ?? new Set()).add(to));
  const leads = (from, to, passed) =>
    [...(targets.get(from) ?? [])].some(
      (next) => next === to || (!passed.includes(next) && leads(next, to, [...passed, next])),
    );
  return [...targets]
    .flatMap(([from, all]) =>
      [...all]
        .filter((to) => ![...all].some((next) => next !== to && leads(next, to, [from, next])))
        .map((to) => [from, to]),
    )
    .map((pair) => `  ${pair.join(' --> ')}`)
    .sort();
}
