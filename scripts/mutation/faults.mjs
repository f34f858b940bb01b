// Lists the small faults that can be planted in a TypeScript source.
import { parseAst } from 'vite';

const swappedOperators = {
  '&&': '||',
  '||': '&&',
  '===': '!==',
  '!==': '===',
  '<': '>=',
  '<=': '>',
  '>': '<=',
  '>=': '<',
};
const swappedMethods = { some: 'every', every: 'some', min: 'max', max: 'min' };

/**
 * A fault replaces the text from `start` to `end`. It takes effect whenever its `expression` is evaluated.
 *
 * @returns {{ start: number, end: number, replacement: string, expression: object, line: number, description: string }[]}
 */
export function listFaults(source) {
  const visit = (node) => {
    if (node === null || typeof node !== 'object') return [];
    return [...(Array.isArray(node) ? [] : findEdits(node, source)), ...Object.values(node).flatMap(visit)];
  };
  return visit(parseAst(source, { lang: 'ts' })).map(({ start, end, replacement, expression }) => ({
    start,
    end,
    replacement,
    expression: { start: expression.start, end: expression.end },
    line: source.slice(0, start).split('\n').length,
    description: `${source.slice(start, end).replace(/\s+/g, ' ').slice(0, 70)} → ${replacement || '(removed)'}`,
  }));
}

function findEdits(node, source) {
  const expression = node.test ?? (node.type === 'ExpressionStatement' ? node.expression : node);
  const replace = ({ start, end }, replacement) => [{ start, end, replacement, expression }];
  if (node.left && Object.hasOwn(swappedOperators, node.operator)) {
    const start = source.indexOf(node.operator, node.left.end);
    return replace({ start, end: start + node.operator.length }, swappedOperators[node.operator]);
  }
  if (node.type === 'IfStatement' || node.type === 'ConditionalExpression') return replace(node.test, 'false');
  if (node.operator === '!') return replace({ start: node.start, end: node.start + 1 }, '');
  const method = node.type === 'CallExpression' && node.callee.property;
  if (method && Object.hasOwn(swappedMethods, method.name)) return replace(method, swappedMethods[method.name]);
  const isCall = node.type === 'ExpressionStatement' && /^(Call|Await)Expression$/.test(node.expression.type);
  return isCall ? replace(node, '{}') : [];
}
