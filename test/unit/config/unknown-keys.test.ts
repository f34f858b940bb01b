import { readFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import { findUnknownKeys } from '../../../src/config/unknown-keys.ts';

it.each([
  ['patch: []', 'patch', 'patches'],
  ['Patches: []', 'Patches', 'patches'],
  ['builds: {}', 'builds', 'build'],
  ['Build: {}', 'Build', 'build'],
  ['varaibles: {}', 'varaibles', 'variables'],
  ['timeouts: { deploymnet: 5 }', 'timeouts.deploymnet', 'deployment'],
  ['colour-of-the-sky: blue', 'colour-of-the-sky', undefined],
])('finds the unknown key in `%s`', (line, path, suggestion) => {
  expect(findUnknownKeys(`name: shop\n${line}\n`)).toEqual([{ path, line: 2, suggestion }]);
});

it('accepts every key of the schema', () => {
  type Schema = { properties?: Record<string, Schema> };
  const withAllKeys = ({ properties = {} }: Schema): object =>
    Object.fromEntries(Object.entries(properties).map(([key, member]) => [key, withAllKeys(member)]));
  const schema = JSON.parse(readFileSync(new URL('../../../schema/devcluster.schema.json', import.meta.url), 'utf8'));
  const config = withAllKeys(schema);
  expect(config).toHaveProperty('network.aliases');
  expect(findUnknownKeys(JSON.stringify(config))).toEqual([]);
});

it.each([
  '',
  '- a',
  'patch: [',
  'secrets: { ANY: { env: X } }\nvariables: { ANY: 1 }\nnetwork: { aliases: { any: /db } }',
])('finds nothing in %j', (text) => expect(findUnknownKeys(text)).toEqual([]));
