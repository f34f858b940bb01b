/** @module-tag extended */
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import * as fc from 'fast-check';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { DevclusterError } from '#support/errors';
import { noProgress } from '#support/logging/progress';
import type { Json } from '#support/values/map-strings';
import { valueAt } from '#support/values/value-at';
import type { Patch } from '../../../../src/config/types.ts';
import type { OperationContext } from '../../../../src/features/context.ts';
import { fields, fileName, patches, readers, replaceField, wrongValues } from '../loading/damaged-definitions.ts';

let context: OperationContext;

beforeEach(async () => {
  const cwd = await mkdtemp(join(tmpdir(), 'damaged-'));
  const env = { XDG_STATE_HOME: join(cwd, '.state'), DOCKER_HOST: `unix://${join(cwd, 'no-docker.sock')}` };
  context = { cwd, env, progress: noProgress, signal: new AbortController().signal };
});
afterEach(() => rm(context.cwd, { recursive: true }));

/** Returns the error that the user gets, if any. Any other error than a DevclusterError fails the test. */
async function findError(
  reader: string,
  document: unknown,
  patches: Patch[] = [],
): Promise<DevclusterError | undefined> {
  const text = JSON.stringify(document, null, 2);
  await writeFile(join(context.cwd, fileName), text);
  try {
    await readers[reader]!(context, { definition: JSON.parse(text) as Json, patches });
    return undefined;
  } catch (error) {
    if (error instanceof DevclusterError) return error;
    throw error;
  }
}

/** Code iterates over lists, so these are damaged most often. */
const lists = fields.filter(({ definition, path }) => Array.isArray(valueAt(definition, path)));
const anyField = fc.oneof(fc.constantFrom(...fields), { arbitrary: fc.constantFrom(...lists), weight: 2 });

it.each(Object.keys(readers))(
  '%s accepts a definition with any damaged field, or refuses it with a code',
  async (reader) =>
    await fc.assert(
      fc.property(
        anyField,
        fc.constantFrom(...wrongValues),
        fc.boolean(),
        async ({ definition, path }, value, isPatched) => {
          await findError(reader, replaceField(definition, path, value), isPatched ? patches : []);
        },
      ),
      { numRuns: 12 },
    ),
);

const container = { name: 'web', resources: {}, exec: { command: { shell: 'serve' } } };
const pod = { id: '/pod', containers: [container] };

it.each([
  ['a map', { ...pod, containers: { web: container } }, ':3: /containers: a list of containers is expected'],
  ['empty', { ...pod, containers: null }, ':3: /containers: a list of containers is expected'],
  ['a list with an empty item', { ...pod, containers: [null] }, ':4: /containers(0): an object with name and'],
  [
    'a text in a subgroup',
    { id: '/a', groups: [{ id: 'b', pods: [{ id: 'c', containers: 'web' }] }] },
    ':9: /groups(0)/pods(0)/containers: a list',
  ],
])("names the file, line and field if a pod's containers are %s", async (_, definition, location) => {
  for (const reader of ['deploy', 'deploy to a Marathon with other rules', 'generate kubernetes'])
    expect(await findError(reader, definition)).toMatchObject({
      kind: 'usage',
      code: 'MARATHON_INVALID',
      message: expect.stringContaining(`${fileName}${location}`),
    });
  expect(await findError('the library', definition)).toMatchObject({ code: 'MARATHON_INVALID' });
  expect(await findError('init --from', definition)).toBeUndefined();
});

it('checks the containers after the patches, and names the patch that has damaged them', async () => {
  const setContainers = (containers: unknown) => [{ app: '/pod', set: { containers } }] as Patch[];
  expect(await findError('up', { ...pod, containers: null }, setContainers([container]))).toBeUndefined();
  expect((await findError('up', pod, setContainers('web')))?.message).toContain('is expected (set by patches[0] in');
});

it.each([
  ["a group's dependencies", { id: '/a', apps: [], dependencies: '/b' }, '/dependencies: a list is expected'],
  ['a saved group', { id: '/a', version: '', apps: [null], groups: [] }, 'The apps of /a are not a list of objects'],
])('explains what is wrong with %s', async (_, definition, text) => {
  expect((await findError('up', definition))?.message).toContain(text);
});

it.each([
  ['an app with the volumes of a pod', { id: '/web', cmd: 'serve', volumes: 'data' }],
  ['a pod with the fields of a group', { ...pod, apps: 'web', dependencies: 'db' }],
  ['a pod whose optional lists are null', { ...pod, volumes: null, networks: null }],
])('accepts %s, as Marathon does', async (_, definition) => {
  for (const reader of Object.keys(readers)) expect(await findError(reader, definition), reader).toBeUndefined();
});
