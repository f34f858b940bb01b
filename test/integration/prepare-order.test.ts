/** @module-tag release */
// The order in which a temporary cluster deploys apps and runs the jobs of `prepare`.

import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'vitest';
import { startCluster } from '../../src/fixture/index.ts';
import { it } from './fixture.ts';
import { createHealthChecks } from './health-checks.ts';
import { plainApp } from './volume-apps.ts';

/** The app is healthy once it has created a file with its name in the folder. */
const defineMarkingApp = (folder: string, id: string) =>
  plainApp(id, {
    cmd: `touch ${folder}${id}; exec sleep 1000`,
    healthChecks: createHealthChecks(`test -e ${folder}${id}`),
  });

it('deploys the files and objects before a prepared app ahead of its job', async ({ workspace: { folder } }) => {
  const defineApp = (id: string) => defineMarkingApp(folder, id);
  const file = join(folder, 'web.json');
  writeFileSync(file, JSON.stringify(defineApp('/web')));
  const cluster = await startCluster({
    nodes: 1,
    runtime: 'process',
    stateHome: join(folder, 'library'),
    apps: [defineApp('/db'), file, defineApp('/api')],
    prepare: [
      { app: '/web', run: `test -e ${folder}/db` },
      { app: '/api', run: `test -e ${folder}/web` },
    ],
  });
  try {
    expect((await cluster.marathon.apps()).map(({ id }) => id).sort()).toEqual(['/api', '/db', '/web']);
  } finally {
    await cluster.stop();
  }
});

it('waits for a dependency that starts again, and migrates it if it has no volume', async ({ workspace }) => {
  const { folder } = workspace;
  const apps = [defineMarkingApp(folder, '/db'), plainApp('/web', { dependencies: ['/db'] })];
  const prepare = [{ app: '/web', run: 'test -e db && echo migrated >> log' }];
  writeFileSync(join(folder, 'apps.json'), JSON.stringify(apps));
  writeFileSync(
    join(folder, 'devcluster.yml'),
    JSON.stringify({ nodes: 1, samples: false, apps: ['apps.json'], prepare }),
  );
  await workspace.run('up', '--json').json();
  await workspace.run('down', '--keep-data', '--json').json();
  rmSync(join(folder, 'db'));
  await workspace.run('up', '--json').json();
  expect(readFileSync(join(folder, 'log'), 'utf8')).toBe('migrated\nmigrated\n');
});

it('runs each job once, after the apps before it', async ({ workspace: { folder } }) => {
  const defineApp = (id: string) => defineMarkingApp(folder, id);
  await using _cluster = await startCluster({
    nodes: 1,
    runtime: 'process',
    stateHome: join(folder, 'library'),
    apps: [
      ...['/seeded', '/db', '/tolerant'].map(defineApp),
      { ...defineApp('/cache'), dependencies: ['/db'] },
      { ...defineApp('/web'), dependencies: ['/tolerant'] },
    ],
    prepare: [
      { app: '/seeded', run: `echo seeded >> ${folder}/log` },
      { app: '/tolerant', run: `cd ${folder}; test -e db && echo migrated >> log; true` },
      { app: '/web', run: `test -e ${folder}/cache` },
    ],
  });
  expect(readFileSync(join(folder, 'log'), 'utf8')).toBe('seeded\nmigrated\n');
});
