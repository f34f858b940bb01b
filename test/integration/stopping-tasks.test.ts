// A change that replaces a deployment whose old task is still stopping.
import { existsSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'vitest';
import { deadlineMs } from '../support/deadline.ts';
import { it } from './fixture.ts';
import { createHealthChecks } from './health-checks.ts';
import { plainApp } from './volume-apps.ts';

it("doesn't wait for that task, which keeps its time to stop, and loses no healthy one", async ({
  workspace,
  cluster,
}) => {
  const file = (name: string) => join(workspace.folder, name);
  const waitFor = (name: string) => expect.poll(() => existsSync(file(name))).toBe(true);
  const deploy = (version: number, isHealthy: boolean, ...flags: string[]) => {
    const stop = `touch ${file(`stopping${version}`)}; until test -e ${file('released')}; do sleep 0.05; done; touch ${file(`ended${version}`)}; exit`;
    const app = plainApp('/web', {
      cmd: `trap '${stop}' TERM; touch ${file(`started${version}`)} ready; while :; do sleep 0.05; done`,
      healthChecks: createHealthChecks(`test -e ready && ${isHealthy}`),
      taskKillGracePeriodSeconds: (2 * deadlineMs) / 1000,
    });
    writeFileSync(file('web.json'), JSON.stringify(app));
    return workspace.run('deploy', 'web.json', '--json', ...flags).json();
  };
  try {
    await deploy(1, true);
    await deploy(2, true, '--no-wait');
    await waitFor('stopping1');
    await deploy(3, false, '--no-wait', '--force');
    await waitFor('started3');
    const { app } = await (await fetch(`${cluster.endpoints.marathon}/v2/apps/web`)).json();
    expect([app.tasksHealthy, existsSync(file('stopping2')), existsSync(file('ended1'))]).toEqual([1, false, false]);
  } finally {
    writeFileSync(file('released'), '');
  }
  await waitFor('ended1');
});
