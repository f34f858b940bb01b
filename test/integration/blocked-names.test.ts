import { spawnSync } from 'node:child_process';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { createHealthChecks } from './health-checks.ts';
import { createWorkspace, type Workspace } from './workspace.ts';

const up = ['up', '--nodes', '1', '--no-samples'];
const commands = [up, ['deploy'], ['dns', 'db.invalid'], ['doctor'], ['events', '--since', '1h']];

async function createBlockingProject(env: Record<string, string> = {}): Promise<Workspace> {
  const workspace = await createWorkspace({ env });
  onTestFinished(() => workspace.close());
  const write = (name: string, value: object) => writeFile(join(workspace.folder, name), JSON.stringify(value));
  await write('devcluster.yml', { apps: ['web.json'], network: { blocked: ['db.invalid'] } });
  await write('web.json', {
    id: '/web',
    cmd: 'exec sleep 1000',
    cpus: 0.1,
    mem: 16,
    healthChecks: createHealthChecks(),
    env: { DB: 'postgres://db.invalid:5432' },
  });
  return workspace;
}

it('warns once in each command if the agent has been refused a private resolv.conf', async () => {
  const programs = await mkdtemp(join(tmpdir(), 'devcluster-test-'));
  onTestFinished(() => rm(programs, { recursive: true }));
  await writeFile(join(programs, 'unshare'), '#!/bin/sh\nexit 1\n', { mode: 0o755 });
  const workspace = await createBlockingProject({ PATH: `${programs}:${process.env.PATH}` });
  expect((await workspace.spawn(...up)).stderr).toContain('network.blocked stops no name');
  // Later commands may create namespaces, but the agent still has none.
  await rm(join(programs, 'unshare'));
  for (const command of commands) {
    const { stdout, stderr } = await workspace.run(...command);
    expect((stdout + stderr).match(/network\.blocked stops no name/g), command[0]).toHaveLength(1);
    expect(stderr, command[0]).not.toContain('is blocked');
  }
});

it('warns in no command if tasks ask Mesos-DNS', async ({ skip }) => {
  skip(process.getuid?.() !== 0 || spawnSync('unshare', ['-m', 'true']).status !== 0, 'needs root and namespaces');
  const workspace = await createBlockingProject();
  const { endpoints } = await workspace.run(...up, '--json').json<{ endpoints: { dns: string } }>();
  skip(!endpoints.dns.endsWith(':53'), 'needs port 53');
  for (const command of commands) {
    const { stdout, stderr } = await workspace.run(...command);
    expect(stdout + stderr, command[0]).not.toContain('stops no name');
  }
});
