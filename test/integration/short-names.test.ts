import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect } from 'vitest';
import { it } from './fixture.ts';
import { createHealthChecks } from './health-checks.ts';
import { listRunningTasks } from './volume-apps.ts';

it('a short name stands for the only id that ends with it', async ({ workspace }) => {
  const write = (file: string, value: unknown) => writeFile(join(workspace.folder, file), JSON.stringify(value));
  const app = {
    cmd: 'echo $MARATHON_APP_ID; exec sleep 100000',
    cpus: 0.01,
    mem: 16,
    healthChecks: createHealthChecks('true'),
  };
  const ids = ['/shop/api', '/shop/db', '/blog/db', '/shop/web', '/web', '/shop/marathon'];
  await write(
    'apps.json',
    ids.map((id) => ({ id, ...app })),
  );
  await write('devcluster.yml', { nodes: 1, samples: false, apps: ['apps.json'] });
  const run = (line: string) => workspace.run(...line.split(' '));
  const listIds = async () => Object.keys(await listRunningTasks(workspace)).sort();

  await run('up api --json').json();
  expect(await listIds()).toEqual(['/shop/api']);
  await run('deploy /shop/web --json').json();
  expect((await run('stop web')).stderr, 'an exact id wins').toContain("/web isn't deployed");
  await run('deploy /blog/db --json').json();
  expect((await run('stop db')).stderr, "the project's other app counts").toContain('/blog/db, /shop/db');
  await run('up --json').json();

  expect(await run('status api/ --json').json()).toMatchObject({ id: '/shop/api' });
  expect(await run('status web --json').json()).toMatchObject({ id: '/web' });
  expect((await workspace.spawn('logs', 'api')).stdout).toContain('/shop/api');
  expect((await workspace.spawn('logs', 'marathon')).stdout, 'a service wins').toContain('node-1');
  expect(await workspace.spawn('exec', 'api', '--', 'true')).toMatchObject({ code: 0 });
  expect(await run('restart db')).toMatchObject({ stderr: expect.stringContaining('/blog/db, /shop/db') });
  await run('stop api --json').json();
  expect(await listRunningTasks(workspace)).toMatchObject({ '/shop/api': [] });

  const { MARATHON_URL: url } = await run('env --json').json<{ MARATHON_URL: string }>();
  expect(await run(`history api --target ${url}`)).toMatchObject({ code: 0 });
  for (const line of ['remove api --yes', `scale api 1 --yes --target ${url}`])
    expect((await run(line)).stderr, line).toContain('Did you mean /shop/api?');
  expect(await listRunningTasks(workspace)).toMatchObject({ '/shop/api': [] });
});
