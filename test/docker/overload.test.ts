import { execFileSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { expect, it, onTestFinished } from 'vitest';
import { skipped } from '../support/skipped.ts';
import { createDockerWorkspace } from './cluster.ts';
import { engineAnswers } from './test-engine.ts';

const mayRun = (await engineAnswers()) && process.getuid?.() === 0;

it.skipIf(skipped(mayRun, 'a starved node in Docker', 'needs Docker, and root to stop its processes'))(
  '`status` and a timed-out command say that a node in Docker was starved',
  async () => {
    const workspace = await createDockerWorkspace();
    onTestFinished(() => workspace.close());
    await workspace.run('up', '--nodes', '1', '--no-samples', '--json').json();
    const table = execFileSync('docker', ['top', `devcluster-${workspace.cluster}-node-1`, '-o', 'pid'], {
      encoding: 'utf8',
    });
    const pids = table.match(/\d+/g)!.map(Number);
    // SIGSTOP stands in for a machine that doesn't let the node run. A stall that is longer counts as a suspension.
    for (let stall = 0; stall < 3; stall++) {
      for (const pid of pids) process.kill(pid, 'SIGSTOP');
      await sleep(2000);
      for (const pid of pids) process.kill(pid, 'SIGCONT');
      await workspace.run('status');
    }
    expect((await workspace.run('status')).stdout).toContain(
      'node-1: the machine is overloaded: this node could not run',
    );

    const app = { id: '/never', cmd: 'exec sleep 1000', healthChecks: [{ protocol: 'TCP' }], cpus: 0.1, mem: 16 };
    writeFileSync(join(workspace.folder, 'never.json'), JSON.stringify(app));
    const deploy = async () => (await workspace.run('deploy', 'never.json', '--timeout', '2')).stderr;
    await expect.poll(deploy).toContain('Possible cause: the machine is overloaded: a node could not run');
  },
);
