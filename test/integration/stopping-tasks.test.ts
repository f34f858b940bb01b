// A change that replaces a deployment whose old task is still stopping.
import { existsSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'vitest';
import { deadlineMs } from '../support/deadline.ts';
import { it } from './fixture.ts';
import { createContainerCheck, createHealthChecks } from './health-checks.ts';
import { plainApp } from './volume-apps.ts';

const graceSeconds = (2 * deadlineMs) / 1000;
const defineApp = (cmd: string, condition: string) =>
  plainApp('/web', { cmd, healthChecks: createHealthChecks(condition), taskKillGracePeriodSeconds: graceSeconds });
const definePod = (shell: string, condition: string) => ({
  id: '/web',
  containers: [
    {
      name: 'main',
      resources: { cpus: 0.01, mem: 16 },
      exec: { command: { shell } },
      healthCheck: createContainerCheck(condition),
      lifecycle: { killGracePeriodSeconds: graceSeconds },
    },
  ],
});

it.for([
  ['an app', defineApp],
  ['a pod', definePod],
] as const)(
  'a change of %s neither waits for that task nor ends its time to stop, and keeps the healthy one',
  async ([, define], { workspace }) => {
    const file = (name: string) => join(workspace.folder, name);
    const waitFor = (name: string) => expect.poll(() => existsSync(file(name))).toBe(true);
    const deploy = (version: number, isHealthy: boolean, ...flags: string[]) => {
      const stop = `touch ${file(`stopping${version}`)}; until test -e ${file('released')}; do sleep 0.05; done; touch ${file(`ended${version}`)}; exit`;
      const cmd = `trap '${stop}' TERM; touch ${file(`started${version}`)} ready; while :; do sleep 0.05; done`;
      writeFileSync(file('web.json'), JSON.stringify(define(cmd, `test -e ready && ${isHealthy}`)));
      return workspace.run('deploy', 'web.json', '--json', ...flags).json();
    };
    await workspace.run('up', '--nodes', '1', '--no-samples', '--json').json();
    try {
      await deploy(1, true);
      await deploy(2, true, '--no-wait');
      await waitFor('stopping1');
      await deploy(3, false, '--no-wait', '--force');
      await waitFor('started3');
      expect([existsSync(file('stopping2')), existsSync(file('ended1'))]).toEqual([false, false]);
    } finally {
      writeFileSync(file('released'), '');
    }
    await waitFor('ended1');
  },
);
