import { readdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect } from 'vitest';
import { it } from '../integration/fixture.ts';
import { type AppDocument, observe } from '../integration/observe.ts';
import { until } from '../support/eventually.ts';

it('a cluster comes up with its samples, replaces the task of a lost node, and leaves nothing', async ({
  workspace,
}) => {
  const up = await workspace.spawn('up');
  expect([up.code, up.stdout], up.stderr).toEqual([0, expect.stringContaining('is ready in')]);
  expect((await observe(workspace).hello())?.tasksRunning).toBe(3);

  const constraints = [['node', 'UNIQUE']];
  const app = { id: '/web', cmd: 'echo started; exec sleep 1000', instances: 2, cpus: 0.1, mem: 16, constraints };
  await writeFile(join(workspace.folder, 'web.json'), JSON.stringify(app));
  await workspace.run('deploy', 'web.json', '--json').json();
  await expect.poll(async () => (await workspace.spawn('logs', '/web')).stdout.match(/started$/gm)).toHaveLength(2);
  const nodesOfTasks = async () => {
    const { tasks } = (await workspace.run('apps', '--json').json<AppDocument[]>()).find(({ id }) => id === '/web')!;
    return tasks.filter(({ state }) => state === 'TASK_RUNNING').map(({ node }) => node);
  };
  const lost = (await nodesOfTasks())[0]!;
  await workspace.run('node', 'kill', lost, '--json').json();
  await until(nodesOfTasks, (nodes) => nodes.length === 2 && !nodes.includes(lost));
  expect((await observe(workspace).status()).state).toBe('degraded');

  await workspace.spawn('down', '--json').json();
  expect([workspace.leftovers(), await readdir(workspace.stateHome)]).toEqual([[], []]);
});
