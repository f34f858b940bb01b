import { existsSync, readdirSync, statSync, utimesSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { openStamp } from '../../../../../src/features/builds/internal/stamps.ts';
import { createRepository } from '../../../cli/init-repository.ts';

async function createCache() {
  const project = await createRepository({ '.git/HEAD': '', 'web/Dockerfile': '' });
  const cache = join(project, '../cache');
  const folder = join(cache, 'devcluster/stamps');
  const open = (key: string) => openStamp({ XDG_CACHE_HOME: cache }, project, key);
  const listFiles = () => readdirSync(folder).map((name) => join(folder, name));
  const setAge = (days: number) => {
    const time = new Date(Date.now() - days * 24 * 3600_000);
    for (const file of listFiles()) utimesSync(file, time, time);
  };
  return { project, open, listFiles, setAge };
}

it.each([
  [29, true],
  [31, false],
])('a new stamp keeps one that is %i days old: %s', async (days, isKept) => {
  const { open, setAge } = await createCache();
  await open('old').save(1);
  setAge(days);
  await open('new').save(2);
  expect([open('old').matches(1), open('new').matches(2), open('new').matches(1)]).toEqual([isKept, true, false]);
});

it("doesn't write a stamp again for the same state", async () => {
  const { open, listFiles } = await createCache();
  await open('web').save(1);
  const [file = ''] = listFiles();
  const { ino } = statSync(file);
  await open('web').save(1);
  expect(statSync(file).ino).toBe(ino);
});

it('ignores a relative XDG_CACHE_HOME', async () => {
  const { project } = await createCache();
  const home = join(project, '../home');
  await openStamp({ XDG_CACHE_HOME: 'cache', HOME: home }, project, 'web').save(1);
  expect(readdirSync(join(home, '.cache/devcluster/stamps'))).toHaveLength(1);
});

it("saves no stamp anywhere in the project's checkout", async () => {
  const { project } = await createCache();
  await openStamp({ XDG_CACHE_HOME: join(project, 'cache') }, join(project, 'web'), 'web').save(1);
  expect(existsSync(join(project, 'cache'))).toBe(false);
});
