import { expect, it } from 'vitest';
import type { AppInfo } from '#protocols/marathon/types';
import { labelEntryData } from '../../../../src/features/catalog/data-label.ts';
import { describeTargetDestination } from '../../../../src/features/catalog/destination.ts';
import { withEntry } from '../../../../src/features/catalog/find.ts';
import { prepareEntry } from '../../../../src/features/catalog/prepare.ts';

const fail = () => Promise.reject(new Error('Marathon has no history'));

function add(name: string, settings: string[], over?: AppInfo, earlierOptions: string[] = []) {
  const destination = describeTargetDestination({ name: 'test', url: '' }, {}, over ? [over] : []);
  return withEntry(name, { cwd: '/', signal: new AbortController().signal }, async (entry) => {
    const prepared = await prepareEntry(entry, destination, { settings, earlierOptions, isConfigured: true });
    const history = { app: fail, versions: fail, version: fail };
    const { definitions } = await labelEntryData(entry, prepared, destination, history);
    return { ...prepared, app: { ...definitions.apps[0], instances: 1 } as unknown as AppInfo };
  });
}

it.each([
  ['port', '5433', 5432, undefined],
  ['database', 'notes', 'notes', '`database: notes`'],
  ['database', 'app', 'app', undefined],
  ['version', '16.4', '16.4', '`version: 16.4`'],
  ['mem', '512', 512, '`mem: 512`'],
  ['password', 'mine', 'mine', 'its `password`,'],
])("PostgreSQL's deleted %s of %s becomes %s", async (name, value, expected, note) => {
  const { options, notes } = await add('postgres', [], (await add('postgres', [`${name}=${value}`])).app, [name]);
  expect(options[name]).toBe(expected);
  expect(notes).toEqual([expect.stringContaining(note ? `/catalog/postgres keeps ${note}` : 'returns to its default')]);
});

it('returns to the default that the data was created with', async () => {
  const changed = await add('postgres', ['database=notes'], (await add('postgres', [])).app);
  expect(await add('postgres', [], changed.app, ['database'])).toMatchObject({
    options: { database: 'app' },
  });
});

it('gives Redis a random password in place of a deleted one, and then keeps it', async () => {
  const reset = await add('redis', [], (await add('redis', ['password=mine'])).app, ['password']);
  expect(reset.options.password).toMatch(/^p[0-9a-f]{32}$/);
  expect((await add('redis', [], reset.app, ['password'])).app).toEqual(reset.app);
});

it("keeps MinIO's deleted image, since another one may not open its data", async () => {
  const { options } = await add('minio', [], (await add('minio', ['image=example/minio'])).app, ['image']);
  expect(options.image).toBe('example/minio');
});

it('keeps an option that the file never had', async () => {
  const { options } = await add('postgres', [], (await add('postgres', ['port=5433'])).app, ['mem']);
  expect(options.port).toBe(5433);
});
