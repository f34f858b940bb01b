// Puts the tag `asTyped` (src/cli/command-name.ts) before the string literals of the sources that name the program. So
// hints say `npx devcluster -c NAME up` where that is what to type, and text that is no literal is never changed.
import { readFile } from 'node:fs/promises';
import { relative } from 'node:path';
import { fileURLToPath } from 'node:url';

const sources = fileURLToPath(new URL('../src/', import.meta.url));
const tagModule = `${sources}cli/command-name.ts`;

/** Files whose texts are stored or read by programs, and so must not depend on how the command was called. */
const verbatimFiles = /^(components\/console\.ts|cli\/(init-file\.ts|completion\/))/;
/** Properties of which the same is true: what a lock is held for, and a framework's name. */
const verbatimKeys = ['doing', 'name'];

/** @type {import('esbuild').Plugin} */
export const commandLines = {
  name: 'command-lines',
  setup(build) {
    build.onLoad({ filter: /\.ts$/ }, async ({ path }) => {
      if (!path.startsWith(sources) || path === tagModule || verbatimFiles.test(relative(sources, path))) return;
      const source = await readFile(path, 'utf8');
      return { contents: source.includes('devcluster ') ? await tagLiterals(source) : source, loader: 'ts' };
    });
  },
};

async function tagLiterals(source) {
  const { parseAst } = await import('vite');
  const edits = editsIn(parseAst(source, { lang: 'ts' })).sort((a, b) => b.start - a.start);
  if (edits.length === 0) return source;
  const tagged = edits.reduce((code, { start, end, text }) => code.slice(0, start) + text + code.slice(end), source);
  return `${tagged}\nimport { asTyped as __asTyped } from ${JSON.stringify(tagModule)};\n`;
}

function editsIn(node) {
  if (node === null || typeof node !== 'object') return [];
  const { type, start, end } = node;
  if (type === 'TSLiteralType' || type === 'TaggedTemplateExpression') return [];
  if (type === 'Property') return verbatimKeys.includes(node.key.name) ? [] : editsIn(node.value);
  if (type === 'Literal')
    return namesProgram(node.value) ? [{ start, end, text: `__asTyped([${JSON.stringify(node.value)}])` }] : [];
  const isTagged = type === 'TemplateLiteral' && node.quasis.some(({ value }) => namesProgram(value.cooked));
  return [...(isTagged ? [{ start, end: start, text: '__asTyped' }] : []), ...Object.values(node).flatMap(editsIn)];
}

const namesProgram = (text) => typeof text === 'string' && text.includes('devcluster ');
