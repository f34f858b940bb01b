import { readdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { createWorkplace } from '../integration/devcluster.ts';
import { type AppDocument, observe } from '../integration/observe.ts';
import { until } from '../support/eventually.ts';

it('a cluster comes up with its samples, replaces the task of a lost node, and leaves nothing', {
  timeout: 180_000,
}, async () => {
  const place = await createWorkplace();
  onTestFinished(() => place.close());
  const up = await place.run('up');
  expect([up.code, up.stdout], up.stderr).toEqual([0, expect.stringContaining('is ready in')]);
  expect((await observe(place).hello())?.tasksRunning).toBe(3);

  const constraints = [['node', 'UNIQUE']];
  const app = { id: '/web', cmd: 'echo started; exec sleep 1000', instances: 2, cpus: 0.1, mem: 16, constraints };
  await writeFile(join(place.folder, 'web.json'), JSON.stringify(app));
  await place.json('deploy', 'web.json');
  expect((await place.run('logs', '/web')).stdout.match(/started$/gm)).toHaveLength(2);
  const nodesOfTasks = async () => {
    const { tasks } = (await place.json<AppDocument[]>('apps')).find(({ id }) => id === '/web')!;
    return tasks.filter(({ state }) => state === 'TASK_RUNNING').map(({ node }) => node);
  };
  const lost = (await nodesOfTasks())[0]!;
  await place.json('node', 'kill', lost);
  await until(nodesOfTasks, (nodes) => nodes.length === 2 && !nodes.includes(lost));
  expect((await observe(place).status()).state).toBe('degraded');

  await place.json('down');
  expect([place.leftovers(), await readdir(place.stateHome)]).toEqual([[], []]);
});
