import { expect, it } from 'vitest';
// @ts-expect-error a script, which has no types
import { differences, shapeOf } from '../../released/outputs.mjs';
import { listUnannounced } from '../../support/recorded-interface.ts';

const released = { name: 'demo', nodes: [{ name: 'node-1', ports: { dns: 53 } }] };
const shapes = (document: object, code = 0) => ({ status: shapeOf(code, JSON.stringify(document, undefined, 2)) });

it.each([
  ['a new field', { ...released, uptime: 1 }, []],
  [
    'a removed field',
    { ...released, nodes: [{ name: 'node-1' }] },
    [{ text: 'status: .nodes[].ports is gone', names: ['status', 'ports'] }],
  ],
  [
    'another type',
    { ...released, name: null },
    [{ text: 'status: .name is null, not string', names: ['status', 'name'] }],
  ],
])('outputs are compared with those of a release: %s', (_, now, expected) => {
  expect(differences(shapes(released), shapes(now))).toEqual(expected);
});

it('errors are compared by their codes', () => {
  expect(differences(shapes({ error: { code: 'A' } }, 6), shapes({ error: { code: 'B' } }, 7))).toEqual([
    { text: 'status: exit code is 7, not 6', names: ['status', '7'] },
    { text: 'status: .error.code is B, not A', names: ['status', 'B'] },
  ]);
});

const changelog = `# Changelog

## 2.0.0 – unreleased

### Upgrade notes

|If you use|Do this|
|---|---|
|\`nodes[].ports\` of \`status --json\`|Read \`endpoints\`.|
|the exit code of \`up\`|Expect 7 if a name is taken.|

### New

- \`list\` has \`folder\`.

## 1.0.0 (abcdef0) – 2027-01-01

### Upgrade notes

|\`removed\` of \`down\`|Leave it out.|
`;

it.each([
  ['a field that a note names with its command', ['status', 'ports'], []],
  ['an exit code that a note names with its command', ['up', '7'], []],
  ['names from two notes', ['up', 'ports'], ['changed']],
  ['a part of a name', ['status', 'port'], ['changed']],
  ['a name that is only a word of the sentence', ['up', 'name'], ['changed']],
  ['a name outside the upgrade notes', ['list', 'folder'], ['changed']],
  ['a note of the recorded release', ['down', 'removed'], ['changed']],
])('only an upgrade note of the next release announces a change: %s', (_, names, expected) => {
  expect(listUnannounced([{ text: 'changed', names }], changelog)).toEqual(expected);
});
