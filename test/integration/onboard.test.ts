import { mkdir, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { skipped } from '../support/skipped.ts';
import { noTerminal, openTerminal } from '../support/terminal.ts';
import { bin, createWorkspace, type Workspace } from './workspace.ts';

const missing = noTerminal();

describe.skipIf(skipped(missing === undefined, 'onboarding', missing ?? ''))('onboarding to a project', () => {
  let workspace: Workspace;
  beforeAll(async () => {
    workspace = await createWorkspace();
    const write = (name: string, content: object) => writeFile(join(workspace.folder, name), JSON.stringify(content));
    const secrets = { CONFIGURED: { env: 'NOT_SET' }, OF_NO_APP: { file: 'absent' } };
    await write('devcluster.yml', { version: 1, nodes: 1, samples: false, apps: ['marathon.json'], secrets });
    const env = { ONE: '{{secret.CONFIGURED}}', OTHER: '{{secret.UNCONFIGURED}}' };
    await write('marathon.json', { id: '/job', cmd: 'echo $ONE $OTHER; sleep 1000', cpus: 0.1, mem: 16, env });
  });
  afterAll(() => workspace.close());

  it('names all secrets that apps lack', async () => {
    const { code, stderr } = await workspace.spawn('onboard', '--yes');
    expect(code).toBe(2);
    expect(stderr).toContain("there is no secret 'CONFIGURED'");
    expect(stderr).toContain("there is no secret 'UNCONFIGURED'");
  });

  it('asks for them on a terminal, and ends with an app that exists', async () => {
    const terminal = openTerminal([process.execPath, bin, 'onboard'], {
      cwd: workspace.folder,
      env: workspace.environment,
    });
    for (const name of ['CONFIGURED', 'OF_NO_APP', 'UNCONFIGURED']) {
      await terminal.sees(`Value of ${name}:`);
      terminal.type(`the-${name}\r`);
    }
    await terminal.sees('logs /job -f');
    expect(await terminal.ended).toBe(0);
    expect((await workspace.spawn('logs', '/job')).stdout).toContain('the-CONFIGURED the-UNCONFIGURED');
  });
});

describe.skipIf(skipped(missing === undefined, 'onboarding', missing ?? ''))('onboarding beside definitions', () => {
  const prepare = async () => {
    const workspace = await createWorkspace({ env: { DEVCLUSTER_NODES: '1', DEVCLUSTER_SAMPLES: 'false' } });
    onTestFinished(() => workspace.close());
    await mkdir(join(workspace.folder, 'marathon'));
    const app = { id: '/billing', cmd: 'exec sleep 1000', cpus: 0.1, mem: 16, acceptedResourceRoles: ['slave_public'] };
    await writeFile(join(workspace.folder, 'marathon', 'billing.json'), JSON.stringify(app));
    return workspace;
  };
  const listApps = async (workspace: Workspace) =>
    (await workspace.run('apps', '--json').json<{ id: string }[]>()).map(({ id }) => id);

  it('runs them if the user agrees, which is not the default', async () => {
    const workspace = await prepare();
    const { folder: cwd, environment: env } = workspace;
    const terminal = openTerminal([process.execPath, bin, 'onboard'], { cwd, env });
    await terminal.sees('(y/N)');
    terminal.type('y\r');
    expect(await terminal.ended).toBe(0);
    expect(await readFile(join(cwd, 'devcluster.yml'), 'utf8')).toContain('platform: dcos # for /billing');
    expect(await listApps(workspace)).toEqual(['/billing']);
  });

  it("doesn't run them with --yes", async () => {
    const workspace = await prepare();
    await workspace.spawn('onboard', '--yes', '--json').json();
    expect(await listApps(workspace)).toEqual(['/hello']);
  });
});
