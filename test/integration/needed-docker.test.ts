// What `run` and `onboard` do without Docker.
import { existsSync } from 'node:fs';
import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect } from 'vitest';
import { it } from './fixture.ts';
import { createHealthChecks } from './health-checks.ts';
import { bin, type Workspace } from './workspace.ts';

/** Runs a project whose app is printed by a command, which counts its runs in a file. */
async function runProject(workspace: Workspace, app: object, runtime = 'auto') {
  const { folder } = workspace;
  await writeFile(join(folder, 'web.json'), JSON.stringify({ id: 'web', cmd: 'exec sleep 1000', ...app }));
  await writeFile(join(folder, 'devcluster.yml'), 'nodes: 1\napps: [{ command: "echo ran >>runs; cat web.json" }]\n');
  const env = { DEVCLUSTER_RUNTIME: runtime, DOCKER_HOST: `unix://${join(folder, 'no-engine.sock')}` };
  return workspace.with({ env }).spawn('run', '--', 'true');
}

it.for([
  [{}, 'No Docker engine answers'],
  [{ cmd: 'exec {{folder}}/serve' }, "{{folder}} in /web doesn't work in Docker"],
] as const)('refuses a project without `runtime` whose app has %j', async ([app, cause], { workspace }) => {
  const { code, stderr } = await runProject(workspace, app, '');
  expect(code).toBe(3);
  for (const text of [cause, '`runtime: process`']) expect(stderr).toContain(text);
});

it("doesn't onboard to Docker if a container of the folder's own pod runs from that folder", async ({ workspace }) => {
  const resources = { cpus: 0.1, mem: 32 };
  const containers = [
    { name: 'db', resources, image: { kind: 'DOCKER', id: 'db:1' } },
    { name: 'web', resources, exec: { command: { shell: 'cd {{folder}}; serve' } } },
  ];
  await writeFile(join(workspace.folder, 'marathon.json'), JSON.stringify({ id: '/pod', containers }));
  await writeFile(join(workspace.folder, 'devcluster.yml'), 'nodes: 1');
  const env = { DEVCLUSTER_RUNTIME: '', DOCKER_HOST: `unix://${join(workspace.folder, 'no.sock')}` };
  const { stdout } = await workspace.with({ env }).spawn('onboard', '--yes', '--json');
  expect(JSON.parse(stdout).error.code).toBe('NEEDS_LOCAL_PROCESSES');
});

it('onboards a folder without a file, and leaves the choice of its runtime to the user', async ({ workspace }) => {
  const env = {
    DEVCLUSTER_RUNTIME: '',
    DEVCLUSTER_NODES: '1',
    DOCKER_HOST: `unix://${join(workspace.folder, 'no.sock')}`,
  };
  const { code, stderr } = await workspace.with({ env }).spawn('onboard', '--yes');
  expect(code, stderr).toBe(0);
  expect(existsSync(join(workspace.folder, 'devcluster.yml'))).toBe(false);
});

it('runs a project without images as processes with `auto`, and the command of its apps once', async ({
  workspace,
}) => {
  const { code, stderr } = await runProject(workspace, { healthChecks: createHealthChecks() });
  expect(code, stderr).toBe(0);
  expect(stderr).toMatch(/^Using local processes \(.*Docker.*^Not isolated: local processes/ms);
  expect(await readFile(join(workspace.folder, 'runs'), 'utf8')).toBe('ran\n');
});

it("says which app needs Docker, and why it can't be used", async ({ workspace }) => {
  const { code, stderr } = await runProject(workspace, { container: { type: 'DOCKER', docker: { image: 'web:1' } } });
  expect(code).toBe(3);
  expect(stderr).toMatch(/Docker isn't running, but is needed for \/web \(web:1\).*no-engine\.sock.*Check Docker/s);
});

it('deploys what a command of the apps prints once a named cluster exists', async ({ workspace }) => {
  const { folder, cluster, stateHome } = workspace;
  const record = join(stateHome, 'devcluster', cluster, 'cluster.json');
  const command = `test -f '${record}' && cat late.json || cat early.json`;
  await writeFile(join(folder, 'devcluster.yml'), JSON.stringify({ nodes: 1, apps: [{ command }] }));
  for (const id of ['early', 'late'])
    await writeFile(join(folder, `${id}.json`), JSON.stringify({ id, cmd: 'true', instances: 0 }));
  const { stdout, stderr } = await workspace
    .with({ env: { DEVCLUSTER_RUNTIME: 'auto' } })
    .spawn('run', '-c', cluster, '--', process.execPath, bin, 'apps', '-c', cluster);
  expect(stdout, stderr).toContain('/late');
});

it('runs a command of the apps again if it needs the cluster', async ({ workspace }) => {
  const { folder, cluster, stateHome } = workspace;
  const command = `test -f '${join(stateHome, 'devcluster', cluster, 'cluster.json')}' && cat web.json`;
  await writeFile(join(folder, 'devcluster.yml'), JSON.stringify({ nodes: 1, apps: [{ command }] }));
  await writeFile(join(folder, 'web.json'), JSON.stringify({ id: 'web', cmd: 'true', instances: 0 }));
  const { code, stderr } = await workspace
    .with({ env: { DEVCLUSTER_RUNTIME: 'auto' } })
    .spawn('run', '-c', cluster, '--', 'true');
  expect(code, stderr).toBe(0);
});
