// Rejects command lines in the sources that are marked with neither `adaptCommands` nor `verbatim`
// (#support/command-lines). An unmarked hint to `devcluster down` would lack `-c NAME`, and name another cluster.
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { parseAst } from 'vite';
import { commands } from '../../src/cli/commands.ts';
import { listSourceFiles } from '../parts.mjs';
import { root } from '../steps.mjs';

const marks = ['adaptCommands', 'verbatim'];

/**
 * The servers and the console's page don't run in the command's process. The tables of help are adapted as a whole when
 * they are printed, and the files that `init` and `completion` write are verbatim throughout.
 */
const exemptFiles =
  /^servers\/|^src\/(console\/|features\/init\/init-file\.ts|cli\/((table\/(app|setup)-)?commands\.ts|help\/topics\/|completion\/))/;

/**
 * Finds the string and template literals that contain a command line and have no mark.
 * @param {string} source TypeScript
 * @param {string[]} commandNames
 * @returns {{ start: number, end: number }[]}
 */
export function findUnmarkedCommandLines(source, commandNames) {
  // A literal part that ends with the program's name is followed by an interpolated command.
  const pattern = new RegExp(`(?<![\\w./-]|npx )devcluster (\\[|--help|-c |$|(${commandNames.join('|')})(?![\\w-]))`);
  const hasCommandLine = (node) => {
    if (node.type === 'Literal') return typeof node.value === 'string' && pattern.test(node.value);
    return node.type === 'TemplateLiteral' && node.quasis.some(({ value }) => pattern.test(value.cooked));
  };
  const visit = (node, parent) => {
    if (node === null || typeof node !== 'object' || node.type === 'TSLiteralType') return [];
    if (Array.isArray(node)) return node.flatMap((child) => visit(child, parent));
    const found = hasCommandLine(node) && !isMarked(node, parent) ? [node] : [];
    return [...found, ...Object.values(node).flatMap((child) => visit(child, node))];
  };
  return visit(parseAst(source, { lang: 'ts' }));
}

/** A template literal as an argument doesn't count: its values would be adapted too. */
function isMarked(literal, parent) {
  const mark = literal.type === 'TemplateLiteral' ? parent.tag : parent.callee;
  return marks.includes(mark?.name);
}

if (import.meta.main) {
  const names = commands.map(({ name }) => name);
  for (const file of listSourceFiles(root).filter((path) => path.endsWith('.ts') && !exemptFiles.test(path))) {
    const source = readFileSync(join(root, file), 'utf8');
    if (!source.includes('devcluster ')) continue;
    for (const { start } of findUnmarkedCommandLines(source, names)) {
      const line = source.slice(0, start).split('\n').length;
      console.error(`${file}:${line}: mark this command line with ${marks.join(' or ')}`);
      process.exitCode = 1;
    }
  }
}
