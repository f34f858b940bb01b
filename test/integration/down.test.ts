import { rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { createWorkplace, type Workplace } from './devcluster.ts';
import { call, callJson } from './in-process.ts';

let place: Workplace;
beforeEach(async () => {
  place = await createWorkplace();
});
afterEach(() => place.close());

const up = () => callJson(place, 'up', '--nodes', '1', '--only', 'zookeeper');

it('`down` says whether data is kept or removed', async () => {
  await up();
  expect((await call(place, 'down', '--keep-data')).stdout).toContain('Its data is kept for the next `up`.');
  expect((await call(place, 'down')).stdout).toBe(`The kept data of '${place.cluster}' is removed.\n`);
  expect((await call(place, 'down')).stdout).toBe(`There was no cluster '${place.cluster}'.\n`);
});

it('list says that data is kept, and a question without a terminal that it has none', async () => {
  await up();
  await callJson(place, 'down', '--keep-data');
  expect((await call(place, 'list')).stdout).toContain('absent, data kept');
  await rm(join(place.stateHome, 'devcluster', place.cluster, 'cluster.json'));
  expect((await place.run('prune')).stderr).toMatch(/\nCan't ask without a terminal: Remove it\?\n/);
});

it("down warns when DEVCLUSTER_NAME overrides the file's name, but not when -c does", async () => {
  await writeFile(join(place.folder, 'devcluster.yml'), 'name: shop\n');
  expect((await call(place, 'down')).stderr).toContain(`DEVCLUSTER_NAME selects '${place.cluster}', not 'shop'`);
  expect((await call(place, 'down', '-c', place.cluster)).stderr).toBe('');
});
