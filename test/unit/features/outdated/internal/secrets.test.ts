import { mkdtemp, readdir, readFile, rm, stat, utimes, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { createSecretStore } from '../../../../../src/cluster/data/secret-store.ts';
import { findChangedSecrets } from '../../../../../src/features/outdated/internal/secrets.ts';
import { buildAppInfo } from '../../../../support/builders.ts';

const name = 'api/token';
const toDate = (hour: number) => new Date(Date.UTC(2026, 0, 1, hour));
let folder: string;
let historyFile: string;
beforeEach(async () => {
  folder = join(await mkdtemp(join(tmpdir(), 'changed-secrets-')), 'secrets');
  historyFile = join(folder, '../secrets-history.json');
});
afterEach(async () => {
  vi.useRealTimers();
  await rm(join(folder, '..'), { recursive: true });
});

/** Sets a value at each of these hours. A null removes the secret. */
async function setValues(values: Record<number, string | null>) {
  const store = createSecretStore(folder);
  for (const [hour, value] of Object.entries(values)) {
    vi.setSystemTime(toDate(Number(hour)));
    if (value === null) await store.remove(name);
    else await store.set(name, value).then(() => utimes(join(folder, name), new Date(), new Date()));
  }
}

async function findForTasksLaunchedAt(...hours: number[]) {
  const version = toDate(1).toISOString();
  const app = buildAppInfo({
    id: '/web',
    env: { TOKEN: { secret: 'token' } },
    secrets: { token: { source: `/${name}` } },
    version,
    versionInfo: { lastConfigChangeAt: version, lastScalingAt: version },
    tasks: hours.map((hour) => ({ state: 'TASK_RUNNING', version, stagedAt: toDate(hour).toISOString() })),
  });
  return findChangedSecrets(folder, await createSecretStore(folder).list(), app);
}

it.each<[string, Record<number, string | null>, number[], string[]]>([
  ['a task with another value', { 0: 'one', 2: 'two' }, [3, 1], [name]],
  ['tasks that have all restarted', { 0: 'one', 2: 'two' }, [3, 3], []],
  ['an app whose tasks have crashed since it was deployed', { 0: 'one', 2: 'two' }, [], [name]],
  ['a restored value', { 0: 'one', 2: 'two', 4: 'three', 6: 'one' }, [1, 7], []],
  ['a task that has started before the value was restored', { 0: 'one', 2: 'two', 4: 'one' }, [1, 3], [name]],
  ['a secret that was removed and set again', { 0: 'one', 2: null, 4: 'one' }, [1], []],
])('judges %s', async (_, values, launches, expected) => {
  await setValues(values);
  expect(await findForTasksLaunchedAt(...launches)).toEqual(expected);
});

it('counts a value that an earlier release has replaced without a record', async () => {
  await setValues({ 0: 'one', 2: 'two' });
  await writeFile(join(folder, name), 'one');
  await utimes(join(folder, name), toDate(4), toDate(4));
  await setValues({ 6: 'three', 8: 'one' });
  expect(await findForTasksLaunchedAt(3)).toEqual([name]);
  expect(await findForTasksLaunchedAt(1, 5)).toEqual([]);
});

it.each(['[', '{}'])('stores and counts a change although the history is `%s`', async (text) => {
  await writeFile(historyFile, text);
  await setValues({ 0: 'one', 2: 'two' });
  expect(await findForTasksLaunchedAt(1)).toEqual([name]);
});

it('keeps only salted digests, in a private file that agents do not get', async () => {
  await setValues({ 0: 'open sesame', 2: 'two', 4: 'open sesame', 6: 'two' });
  const text = await readFile(historyFile, 'utf8');
  expect(text).not.toContain('open sesame');
  expect(new Set(text.match(/"digest":"[^"]+/g)).size).toBe(3);
  expect((await stat(historyFile)).mode & 0o777).toBe(0o600);
  expect(await readdir(folder, { recursive: true })).toEqual(['api', name]);
});
