// node scripts/checks/check-time-limits.mjs [PATH…]: lists the time limits that tests set for themselves. Such a limit
// fails a sound test on a busy machine, so tests have only the one in test/support/deadline.ts.
import { existsSync, readdirSync, readFileSync, statSync } from 'node:fs';
import { join, relative, resolve } from 'node:path';
import { parseAst } from 'vite';
import { listPartFolders } from '../parts.mjs';
import { root } from '../steps.mjs';

/** These folders of each part's test/ hold what `npm run test:all` runs. Benchmarks and the longer runs have limits of their own. */
const folders = 'unit conformance fuzz smoke integration docker browser chaos support'.split(' ');

/** Vitest takes a limit after the function of a test or a hook. */
const vitestFunction = /^(it|test|describe|(before|after)(Each|All)|onTest(Finished|Failed))\b/;
/** The last argument of these functions is a limit. */
const limitingFunction = /(^AbortSignal\.timeout|^createTimeoutSignal|^settlesWithin|\.setDefault\w*Timeout)$/;
const limitVariable = /(timeout|deadline|patience)(Ms|Seconds)?$/i;
/** An expected value isn't a limit. */
const matcher = /(^expect\.\w+Containing|\.to[A-Z]\w*)$/;

/**
 * Returns the time limits in the source of a test.
 * @returns {{ line: number, text: string }[]}
 */
export function findTimeLimits(source) {
  const textOf = ({ start, end }) => source.slice(start, end);
  const visit = (node) => {
    if (node === null || typeof node !== 'object') return [];
    if (node.type === 'CallExpression' && matcher.test(textOf(node.callee))) return visit(node.callee);
    return [...findLimitsIn(node, textOf), ...Object.values(node).flatMap(visit)];
  };
  return visit(parseAst(source, { lang: 'ts' }))
    .map((node) => ({ line: source.slice(0, node.start).split('\n').length, text: textOf(node).split('\n')[0] }))
    .sort((a, b) => a.line - b.line);
}

function findLimitsIn(node, textOf) {
  if (node.type === 'Property') return node.key.name === 'timeout' && isFixedTime(node.value) ? [node] : [];
  if (node.type === 'VariableDeclarator')
    return limitVariable.test(node.id.name ?? '') && isFixedTime(node.init, textOf) ? [node] : [];
  if (node.type === 'ArrayExpression') return findTimeoutOptions(node.elements);
  if (node.type !== 'CallExpression') return [];
  return [...findLimitsOfCall(node, textOf), ...findTimeoutOptions(node.arguments)];
}

function findLimitsOfCall({ callee, arguments: args }, textOf) {
  const name = textOf(callee);
  // These functions ignore the configuration, and give up after a second.
  if (/^vi\.wait(For|Until)$/.test(name) && !textOf(args.at(-1)).includes('deadlineMs')) return [callee];
  const isAfterFunction = vitestFunction.test(name) && args.at(-2)?.type.endsWith('FunctionExpression');
  if ((isAfterFunction || limitingFunction.test(name)) && isFixedTime(args.at(-1))) return [args.at(-1)];
  return args
    .flatMap((argument) => (argument.type === 'ObjectExpression' ? argument.properties : []))
    .filter(({ key, value }) => key?.name === 'timeoutMs' && isFixedTime(value));
}

/** Finds a number after `--timeout` among the words of a command. */
function findTimeoutOptions(words) {
  return words.filter((word, i) => words[i - 1]?.value === '--timeout' && /^[\d.]+[a-z]*$/.test(word?.value ?? ''));
}

/** Recognizes `5000`, `5 * 1000` and `Date.now() + 5000`. Zero means no limit. */
function isFixedTime(node, textOf) {
  if (node?.type === 'Literal') return typeof node.value === 'number' && node.value > 0;
  if (node?.type !== 'BinaryExpression') return false;
  const isNow = /^(Date|performance)\.now\(\)$/.test(textOf?.(node.left) ?? '');
  return (isNow || isFixedTime(node.left)) && isFixedTime(node.right);
}

function listSources(path) {
  if (!statSync(path).isDirectory()) return path.endsWith('.ts') ? [path] : [];
  return readdirSync(path).flatMap((name) => listSources(join(path, name)));
}

if (import.meta.main) {
  const given = process.argv.slice(2).map((path) => resolve(path));
  const all = listPartFolders(root, 'test').flatMap((tests) => folders.map((folder) => join(root, tests, folder)));
  const files = (given.length > 0 ? given : all.filter((folder) => existsSync(folder))).flatMap(listSources);
  const limits = files.flatMap((file) =>
    findTimeLimits(readFileSync(file, 'utf8')).map(({ line, text }) => `${relative(root, file)}:${line}: ${text}`),
  );
  if (limits.length > 0) {
    console.error(`These time limits can fail a test on a busy machine:\n${limits.join('\n')}`);
    console.error('Remove each one, or use `deadlineMs` or `timeoutUnderTest` of test/support/deadline.ts.');
    process.exitCode = 1;
  }
}
