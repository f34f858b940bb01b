import { mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { maxFailedDeployments, openFailedVersions } from '../../../../src/features/targets/failed-versions.ts';
import { createProject } from '../../cli/recorded-cluster.ts';

it('keeps only the newest failed deployments', async () => {
  const store = openFailedVersions(join((await createProject()).cwd, 'failed'));
  const versions = Array.from({ length: maxFailedDeployments + 2 }, (_, i) => new Date(i).toISOString());
  for (const version of versions) store.record(version, { '/web': 'exits' });
  expect(store.list().map(({ version }) => version)).toEqual(versions.slice(2));
});

it("forgets one app of a deployment, and keeps the other's failure", async () => {
  const store = openFailedVersions(join((await createProject()).cwd, 'failed'));
  store.record('1', { '/web': 'exits', '/db': 'starts' });
  store.forget('1', '/db');
  expect(store.list()).toEqual([{ app: '/web', version: '1', failure: 'exits' }]);
});

it("ignores a damaged record, and a folder that can't be written", async () => {
  const file = join((await createProject()).cwd, 'failed', 'damaged');
  await mkdir(join(file, '..'));
  await writeFile(file, '{');
  expect(openFailedVersions(join(file, '..')).list()).toEqual([]);
  expect(() => openFailedVersions(file).record('1', { '/web': 'exits' })).not.toThrow();
});
