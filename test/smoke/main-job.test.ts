import { readdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { createWorkplace } from '../integration/devcluster.ts';
import { type AppDocument, observe } from '../integration/observe.ts';
import { until } from '../support/eventually.ts';

it('a cluster comes up with its samples, runs an app without the node that led, and leaves nothing', async () => {
  const place = await createWorkplace();
  onTestFinished(() => place.close());
  const up = await place.run('up');
  expect([up.code, up.stdout], up.stderr).toEqual([0, expect.stringContaining('is ready in')]);
  expect((await observe(place).hello())?.tasksRunning).toBe(3);

  const constraints = [['hostname', 'GROUP_BY', '3']];
  const app = { id: '/web', cmd: 'echo started; exec sleep 1000', instances: 3, cpus: 0.1, mem: 16, constraints };
  await writeFile(join(place.folder, 'web.json'), JSON.stringify(app));
  await place.json('deploy', 'web.json');
  expect((await place.run('logs', '/web')).stdout.match(/started$/gm)).toHaveLength(3);
  const nodesOfTasks = async () => {
    const { tasks } = (await place.json<AppDocument[]>('apps')).find(({ id }) => id === '/web')!;
    return tasks.filter(({ state }) => state === 'TASK_RUNNING').map(({ node }) => node);
  };
  expect((await nodesOfTasks()).sort()).toEqual(['node-1', 'node-2', 'node-3']);

  const lost = await observe(place).leader('mesos-master');
  await place.json('node', 'kill', lost);
  await until(nodesOfTasks, (nodes) => nodes.length === 3 && !nodes.includes(lost));
  expect((await observe(place).status()).state).toBe('degraded');

  await place.json('down');
  expect([place.leftovers(), await readdir(place.stateHome)]).toEqual([[], []]);
});
