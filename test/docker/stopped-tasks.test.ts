import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { skipped } from '../support/skipped.ts';
import { createDockerWorkplace } from './cluster.ts';
import { engineAnswers } from './test-engine.ts';

const none = skipped(await engineAnswers(), 'tasks of a stopped cluster in Docker', 'no Docker engine answers');

it.skipIf(none)('tasks that exit with 0 when their node is stopped have not crashed', async ({ onTestFinished }) => {
  const place = await createDockerWorkplace();
  onTestFinished(() => place.close());
  await place.json('up', '--no-samples', '--nodes', '1');
  const polite = { cmd: 'trap "exit 0" TERM; while :; do sleep 1 & wait; done', cpus: 0.1, mem: 32 };
  const apps = [
    { ...polite, id: '/process' },
    { ...polite, id: '/container', container: { type: 'MESOS' }, networks: [{ mode: 'container/bridge' }] },
  ];
  await writeFile(join(place.folder, 'apps.json'), JSON.stringify(apps));
  await place.json('deploy', 'apps.json');
  await place.json('stop');
  await place.json('start');

  const { endpoints } = await place.json<{ endpoints: { mesos: string } }>('status');
  const states = async () => {
    const { tasks } = (await (await fetch(`${endpoints.mesos}/tasks`)).json()) as { tasks: { state: string }[] };
    return tasks.map(({ state }) => state).sort();
  };
  await expect
    .poll(states, { timeout: 30_000 })
    .toEqual(['TASK_KILLED', 'TASK_KILLED', 'TASK_RUNNING', 'TASK_RUNNING']);
  expect((await place.run('apps')).stdout).not.toContain('exited with 0');
});
