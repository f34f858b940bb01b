import { expect, it } from 'vitest';
// @ts-expect-error a script, which has no types
import { differences, shapeOf } from '../../released/outputs.mjs';

const released = { name: 'demo', nodes: [{ name: 'node-1', ports: { dns: 53 } }] };
const shapes = (document: object, code = 0) => ({ status: shapeOf(code, JSON.stringify(document, undefined, 2)) });

it.each([
  ['a new field', { ...released, uptime: 1 }, []],
  ['a removed field', { ...released, nodes: [{ name: 'node-1' }] }, ['status: .nodes[].ports is gone']],
  ['another type', { ...released, name: null }, ['status: .name is null, not string']],
])('outputs are compared with those of a release: %s', (_, now, expected) => {
  expect(differences(shapes(released), shapes(now))).toEqual(expected);
});

it('errors are compared by their codes', () => {
  expect(differences(shapes({ error: { code: 'A' } }, 6), shapes({ error: { code: 'B' } }, 7))).toEqual([
    'status: exit code is 7, not 6',
    'status: .error.code is B, not A',
  ]);
});
