import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect } from 'vitest';
import { it } from './fixture.ts';
import { createHealthChecks } from './health-checks.ts';

it.for(['mesos-agent', 'mesos-master'])(
  'no screen calls an app healthy without its %s',
  async (service, { workspace }) => {
    const app = { id: '/web', cmd: 'exec sleep 100000', cpus: 0.1, mem: 32, healthChecks: createHealthChecks('true') };
    await writeFile(join(workspace.folder, 'web.json'), JSON.stringify(app));
    for (const line of ['up --nodes 1 --no-samples', 'deploy web.json'])
      await workspace.run(...line.split(' '), '--json').json();
    const readState = async () => JSON.parse((await workspace.run('status', '/web', '--json')).stdout).state;
    expect(await readState()).toBe('running');

    await workspace.run('stop', `node-1/${service}`, '--json').json();
    expect(await readState()).toBe('unknown');
    expect((await workspace.run('apps')).stdout).toMatch(/^\/web +\?\/1 +unknown .*unknown$/m);
    expect(await workspace.run('apps', '--json').json()).toMatchObject([{ tasksHealthy: 0 }]);
  },
);
