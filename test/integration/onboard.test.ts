import { execFileSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import { mkdir, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { describe, expect, onTestFinished } from 'vitest';
import { openSecretStore } from '../../src/features/secrets/cluster-secrets.ts';
import { skipped, skippedWithout } from '../support/skipped.ts';
import { noTerminal, openTerminal } from '../support/terminal.ts';
import { observeTasks } from '../support/twelve-apps.ts';
import { it } from './fixture.ts';
import { createContainerCheck, sleepAfter } from './health-checks.ts';
import { plainApp } from './volume-apps.ts';
import { bin, createWorkspace, type Workspace } from './workspace.ts';

const missing = noTerminal();

describe.skipIf(skipped(missing === undefined, 'onboarding', missing ?? ''))('onboarding to a project', () => {
  it('names all missing secrets, then asks for them on a terminal, and runs the app', async ({ workspace }) => {
    const write = (name: string, content: object) => writeFile(join(workspace.folder, name), JSON.stringify(content));
    const secrets = { CONFIGURED: { env: 'NOT_SET' }, OF_NO_APP: { file: 'absent' } };
    await write('devcluster.yml', { version: 1, nodes: 1, samples: false, apps: ['marathon.json'], secrets });
    const env = { ONE: '{{secret.CONFIGURED}}', OTHER: '{{secret.UNCONFIGURED}}' };
    await write('marathon.json', { id: '/job', ...sleepAfter('echo $ONE $OTHER'), cpus: 0.1, mem: 16, env });
    const { code, stderr } = await workspace.spawn('onboard', '--yes');
    expect(code).toBe(2);
    expect(stderr).toContain("there is no secret 'CONFIGURED'");
    expect(stderr).toContain("there is no secret 'UNCONFIGURED'");

    const terminal = openTerminal([process.execPath, bin, 'onboard'], {
      cwd: workspace.folder,
      env: workspace.environment,
    });
    for (const name of ['CONFIGURED', 'UNCONFIGURED', 'OF_NO_APP']) {
      await terminal.sees(`Value of ${name}:`);
      terminal.type(`the-${name}\r`);
    }
    await terminal.sees('logs /job -f');
    expect(await terminal.ended).toBe(0);
    expect(terminal.shown.match(/Try next:/g)).toHaveLength(1);
    const afterPrompts = terminal.shown.slice(terminal.shown.lastIndexOf('Value of'));
    expect(afterPrompts).not.toContain('warning:');
    expect((await workspace.spawn('logs', '/job')).stdout).toContain('the-CONFIGURED the-UNCONFIGURED');
  });

  it('deploys the samples of a new cluster after it has asked once for a secret with two spellings', async ({
    workspace: fresh,
  }) => {
    const write = (name: string, content: object) => writeFile(join(fresh.folder, name), JSON.stringify(content));
    const secrets = { A: { env: 'NOT_SET' } };
    await write('devcluster.yml', { version: 1, nodes: 1, samples: true, apps: ['marathon.json'], secrets });
    await write('marathon.json', plainApp('/job', { env: { A: { secret: 'a' } }, secrets: { a: { source: '/A' } } }));
    const terminal = openTerminal([process.execPath, bin, 'onboard'], { cwd: fresh.folder, env: fresh.environment });
    await terminal.sees('Value of A:');
    terminal.type('a\r');
    expect(await terminal.ended).toBe(0);
    expect(terminal.shown).toContain('is ready in');
    expect((await fresh.run('apps')).stdout).toContain('/samples/hello');
  });
});

describe.skipIf(skipped(missing === undefined, 'onboarding', missing ?? ''))(
  'onboarding beside definitions',
  { tags: ['release'] },
  () => {
    const prepare = async () => {
      const workspace = await createWorkspace({ env: { DEVCLUSTER_NODES: '1', DEVCLUSTER_SAMPLES: 'false' } });
      onTestFinished(() => workspace.close());
      await mkdir(join(workspace.folder, 'marathon'));
      const app = plainApp('/billing', { acceptedResourceRoles: ['slave_public'] });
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

    it.skipIf(skippedWithout('redis-server', 'proposals')).for([
      { key: 'y', apps: ['/billing', '/catalog/redis'] },
      { key: '', apps: ['/billing'] },
    ])('shows the proposals, and runs $apps after the answer $key', async ({ key, apps }) => {
      const workspace = await prepare();
      const { folder: cwd, environment: env } = workspace;
      const app = plainApp('/billing', { env: { REDIS_HOST: 'cache.invalid' } });
      await writeFile(join(cwd, 'marathon', 'billing.json'), JSON.stringify(app));
      const terminal = openTerminal([process.execPath, bin, 'onboard'], { cwd, env });
      await terminal.sees('(y/N)');
      terminal.type('y\r');
      await terminal.sees("Proposed: the catalog's redis");
      await terminal.sees('Use these proposals?');
      terminal.type(`${key}\r`);
      expect(await terminal.ended).toBe(0);
      expect((await listApps(workspace)).sort()).toEqual(apps);
      expect(terminal.shown.replace(/\s+/g, ' ').includes('proposes servers')).toBe(key !== 'y');
      if (key !== 'y') return;
      // The app has no variable for a password, so the entry must not ask for one.
      const { host } = new URL((await workspace.run('env', '--json').json<{ REDIS_URL: string }>()).REDIS_URL);
      // In its protected mode, Redis would refuse all clients that aren't on 127.0.0.1.
      const mode = execFileSync('redis-cli', ['-u', `redis://${host}`, 'config', 'get', 'protected-mode']);
      expect(`${mode}`).toBe('protected-mode\nno\n');
    });

    it("doesn't run them with --yes", async () => {
      const workspace = await prepare();
      await workspace.spawn('onboard', '--yes', '--json').json();
      expect(await listApps(workspace)).toEqual(['/hello']);
    });
  },
);

async function writeProject(folder: string, file: string): Promise<void> {
  const config = { version: 1, nodes: 1, samples: false, engine: 'embedded', apps: [file] };
  const app = { id: '/shop/checkout-service', cmd: 'cd {{folder}} && exec sleep 1000', cpus: 0.1, mem: 16 };
  // Without a health check, each deployment waits to see whether the task stays up.
  const healthChecks = [{ protocol: 'COMMAND', command: { value: 'true' } }];
  await writeFile(join(folder, 'devcluster.yml'), JSON.stringify(config));
  await writeFile(join(folder, file), JSON.stringify({ ...app, healthChecks }));
}

it('adds no example to the configured apps, and suggests commands that fit them', async ({ workspace }) => {
  await writeProject(workspace.folder, 'checkout.json');
  const { code, stdout, stderr } = await workspace.spawn('onboard', '--yes');
  expect(code, stderr).toBe(0);
  expect.soft(existsSync(join(workspace.folder, 'marathon.json'))).toBe(false);
  expect.soft(await workspace.run('apps', '--json').json()).toMatchObject([{ id: '/shop/checkout-service' }]);
  expect.soft(stdout).not.toContain('marathon.json');
  expect.soft(stderr).not.toContain('--engine mesos');
  // The program is called by its path here, which makes the commands longer, as npx does.
  expect.soft(stdout).toContain('devcluster.js open');
  const rows = stdout.split('\n').filter((line) => line.startsWith('  '));
  expect(rows).toHaveLength(6);
  expect(new Set(rows.map((row) => row.lastIndexOf('  '))).size, stdout).toBe(1);
});

describe('onboarding again', { tags: ['release'] }, () => {
  const writeProjectWithSecret = async ({ folder }: Workspace, samples: boolean) => {
    const write = (name: string, content: object) => writeFile(join(folder, name), JSON.stringify(content));
    const env = { KEY: '{{secret.KEY}}' };
    const resources = { cpus: 0.1, mem: 32 };
    const app = {
      cmd: 'exec sleep 1000',
      ...resources,
      healthChecks: [{ protocol: 'COMMAND', command: { value: 'true' } }],
    };
    const container = { name: 'main', resources, environment: env, exec: { command: { shell: app.cmd } } };
    const apps = samples ? ['marathon.json'] : ['marathon.json', 'pod.json'];
    await write('devcluster.yml', { nodes: 1, samples, apps, secrets: { KEY: { env: 'THE_KEY' } } });
    await write('marathon.json', [
      { id: '/web', ...app, env },
      { id: '/plain', ...app },
    ]);
    await write('pod.json', { id: '/pod', containers: [{ ...container, healthCheck: createContainerCheck() }] });
  };

  it("restarts the apps and pods with a secret's old value, and no others", async ({ workspace }) => {
    await writeProjectWithSecret(workspace, false);
    const first = await workspace.with({ env: { THE_KEY: 'wrong-key' } }).spawn('onboard', '--yes');
    expect(first.code, first.stderr).toBe(0);
    expect.soft(first.stderr).not.toMatch(/nothing to change|unchanged|stays as it is|restart-app/i);

    const shell = workspace.with({ env: { THE_KEY: 'right-key' } });
    const observe = (...args: string[]) => observeTasks(shell, () => shell.spawn(...args, '--json').json());
    expect(await observe('onboard', '--yes')).toEqual({ started: ['/pod', '/web'], ended: ['/pod', '/web'] });

    // Storing the same value again doesn't make an app outdated.
    await writeFile(join(workspace.folder, '.env'), 'KEY=right-key');
    await shell.run('secret', 'import', '.env', '--json').json();
    expect(await observe('up')).toEqual({ started: [], ended: [] });
  });

  /** Whether a secret is text only shows once the cluster runs. */
  const stopAtSecret = async (workspace: Workspace) => {
    await writeProjectWithSecret(workspace, true);
    await openSecretStore({ env: workspace.environment }, workspace.cluster).set('KEY', Buffer.of(255));
    expect((await workspace.run('up')).stderr).toContain("The secret 'KEY' is not text");
  };
  const upAndListApps = async (workspace: Workspace) => {
    await workspace
      .with({ env: { THE_KEY: 'right-key' } })
      .run('up', '--json')
      .json();
    return (await workspace.run('apps', '--json').json<{ id: string }[]>()).map(({ id }) => id).sort();
  };

  it('deploys the samples once after `up` has stopped at an unusable secret', async ({ workspace }) => {
    await stopAtSecret(workspace);
    await stopAtSecret(workspace);
    expect(await upAndListApps(workspace)).toContain('/samples/hello');
    await workspace.run('remove', '/samples', '--yes', '--json').json();
    await workspace.run('secret', 'remove', 'KEY', '--yes', '--json').json();
    await stopAtSecret(workspace);
    expect(await upAndListApps(workspace)).toEqual(['/plain', '/web']);
  });

  it('deploys no pending samples after `samples remove`', async ({ workspace }) => {
    await stopAtSecret(workspace);
    await workspace.run('samples', 'remove', '--yes');
    expect(await upAndListApps(workspace)).toEqual(['/plain', '/web']);
  });

  it("keeps the user's own app in the group of the pending samples", async ({ workspace }) => {
    await stopAtSecret(workspace);
    await writeFile(
      join(workspace.folder, 'own.json'),
      JSON.stringify({ id: '/samples/own', cmd: 'true', instances: 0 }),
    );
    await workspace.run('deploy', 'own.json', '--json').json();
    expect(await upAndListApps(workspace)).toEqual(['/plain', '/samples/own', '/web']);
  });
});

it.skipIf(skippedWithout('git', 'onboarding to a git project'))(
  "restarts a git project's app only when its files have changed",
  async ({ workspace }) => {
    const project = join(workspace.folder, 'shop');
    await mkdir(project);
    await writeProject(project, 'marathon.json');
    const git = (...args: string[]) =>
      execFileSync('git', ['-C', project, '-c', 'user.name=t', '-c', 'user.email=t@localhost', ...args]);
    git('init', '--quiet');
    git('add', '.');
    git('commit', '--quiet', '--message', 'Add the app');
    const shell = workspace.with({ folder: project });
    const onboardAndListVersions = async () => {
      await shell.spawn('onboard', '--yes', '--json').json();
      return shell.run('history', '/shop/checkout-service', '--json').json();
    };
    expect(await onboardAndListVersions()).toHaveLength(1);
    expect(await onboardAndListVersions()).toHaveLength(1);
    await writeFile(join(project, 'server.js'), '// A change.\n');
    expect(await onboardAndListVersions()).toHaveLength(2);
  },
);

it('doctor mentions the upstream programs only on request, or if they are configured', async ({ workspace }) => {
  const shell = workspace.with({ env: { DOCKER_HOST: `unix://${join(workspace.folder, 'no-engine.sock')}` } });
  const { stdout } = await shell.spawn('doctor');
  expect(stdout).not.toContain('ZooKeeper');
  expect(stdout).toContain('doctor --verbose` adds the checks');
  for (const option of ['--verbose', '--json'])
    expect((await shell.run('doctor', option)).stdout).toContain('ZooKeeper');
  const upstream = await shell.with({ env: { DEVCLUSTER_ENGINE: 'mesos' } }).run('doctor');
  expect(upstream.stdout).toContain('ZooKeeper');
  expect(upstream.stdout).not.toContain('--verbose');
});

it('`init --build` writes the runtime that DEVCLUSTER_RUNTIME asks for', async ({ workspace }) => {
  const app = { id: '/web', container: { type: 'DOCKER', docker: { image: 'acme/web' } } };
  await writeFile(join(workspace.folder, 'marathon.json'), JSON.stringify(app));
  await writeFile(join(workspace.folder, 'Dockerfile'), 'FROM base\nCOPY . .\n');
  expect(await workspace.run('init', '--from', '.', '--build', '--json').json()).toMatchObject({ runtime: 'process' });
});

it("doesn't deploy a marathon.json that the project's own command has generated", async ({ workspace }) => {
  const app = plainApp('/web', { env: { STAGE: 'production' } });
  const apps = [{ command: 'cp template marathon.json && sed s/production/local/ marathon.json' }];
  await writeFile(join(workspace.folder, 'template'), JSON.stringify(app));
  await writeFile(join(workspace.folder, 'devcluster.yml'), JSON.stringify({ nodes: 1, samples: false, apps }));
  const { steps } = await workspace.spawn('onboard', '--yes', '--json').json<{ steps: unknown[] }>();
  expect(steps.at(-1)).toEqual({ step: 'deploy', state: 'skipped' });
});
