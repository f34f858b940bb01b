// The guards against acting on a cluster that the user hasn't meant.
import { execFile } from 'node:child_process';
import { mkdir, readFile, rm, symlink, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { describe, expect, onTestFinished } from 'vitest';
import { openSecretStore } from '../../src/features/secrets/cluster-secrets.ts';
import { skipped } from '../support/skipped.ts';
import { noTerminal, openTerminal } from '../support/terminal.ts';
import { it } from './fixture.ts';
import { bin, type Workspace } from './workspace.ts';

const up = ['up', '--nodes', '1', '--only', 'zookeeper'];

describe("DEVCLUSTER_NAME of another project's cluster", () => {
  /** Starts the workspace's cluster from one project, and returns the folder of a second project. */
  async function createProjects(workspace: Workspace, upLine = up): Promise<string> {
    await writeFile(join(workspace.folder, 'devcluster.yml'), `name: ${workspace.cluster}`);
    await workspace.run(...upLine, '--json').json();
    const folder = join(workspace.folder, 'shop');
    await mkdir(folder);
    await writeFile(join(folder, 'devcluster.yml'), 'name: shop');
    return folder;
  }
  const warningOf = ({ cluster, folder }: Workspace) =>
    `warning: DEVCLUSTER_NAME selects '${cluster}', not 'shop' of the configuration file. '${cluster}' belongs to the project in ${folder}\n`;

  it('makes `up` and `down` warn with both names, also with --quiet, but not with -c', async ({ workspace }) => {
    const shop = workspace.with({ folder: await createProjects(workspace) });
    const warned = { code: 0, stderr: warningOf(workspace) };
    expect(await shop.run(...up, '--quiet')).toMatchObject(warned);
    // The cluster now belongs to the second project.
    expect((await shop.run(...up, '--quiet')).stderr).toBe('');
    await workspace.run(...up, '--json').json();
    expect((await shop.run(...up, '--quiet', '-c', workspace.cluster)).stderr).toBe('');
    await workspace.run(...up, '--json').json();
    expect(await shop.run('down', '--quiet')).toMatchObject(warned);
  });

  it.skipIf(skipped(!noTerminal(), 'the wait for Ctrl-C', noTerminal() ?? ''))(
    'lets Ctrl-C stop `up`, `onboard` and `down` before they change anything',
    async ({ workspace }) => {
      const cwd = await createProjects(workspace);
      for (const command of ['up', 'onboard', 'down']) {
        const terminal = openTerminal([process.execPath, bin, command], {
          cwd,
          env: workspace.environment,
          columns: 200,
        });
        await terminal.sees('DEVCLUSTER_NAME selects');
        await terminal.sees("To use this project's cluster, press Ctrl-C");
        terminal.type('\u0003');
        expect(await terminal.ended).toBe(130);
      }
      expect((await workspace.with({ folder: cwd }).run('down', '--quiet')).stderr).toBe(warningOf(workspace));
    },
  );

  it.skipIf(skipped(!noTerminal(), 'the wait before a job', noTerminal() ?? ''))(
    'lets Ctrl-C stop `deploy` before it changes any app, but only if a job is due',
    async ({ workspace }) => {
      const cwd = await createProjects(workspace, ['up', '--nodes', '1', '--no-samples']);
      const config = { name: 'shop', apps: ['db.json', 'web.json'], prepare: [{ app: '/web', run: 'true' }] };
      await writeFile(join(cwd, 'devcluster.yml'), JSON.stringify(config));
      for (const id of ['db', 'web'])
        await writeFile(join(cwd, `${id}.json`), JSON.stringify({ id, cmd: 'sleep 1000', instances: 0 }));
      const deploy = (...args: string[]) => {
        const terminal = openTerminal([process.execPath, bin, 'deploy', ...args], {
          cwd,
          env: workspace.environment,
          columns: 200,
        });
        onTestFinished(terminal.kill);
        return terminal;
      };
      const interruptDeploy = async (...args: string[]) => {
        const terminal = deploy(...args);
        await terminal.sees('press Ctrl-C within 5 seconds and unset DEVCLUSTER_NAME');
        terminal.type('\u0003');
        expect(await terminal.ended).toBe(130);
      };
      await interruptDeploy();
      await interruptDeploy('--watch');
      expect(await workspace.run('apps', '--json').json()).toEqual([]);
      for (const args of [['--yes'], []]) {
        const terminal = deploy(...args);
        expect(await terminal.ended).toBe(0);
        expect(terminal.shown).not.toContain('press Ctrl-C');
      }
      await interruptDeploy('--prepare');
      await writeFile(join(cwd, 'devcluster.yml'), JSON.stringify({ ...config, name: undefined }));
      await interruptDeploy('--prepare');
    },
  );
});

it("makes `up -c` in another project name the settings that this project's file changes", async ({ workspace }) => {
  const [first, second] = ['first', 'second'].map((name) => join(workspace.folder, name));
  for (const folder of [first!, second!]) await mkdir(folder);
  await writeFile(`${first}/devcluster.yml`, 'network: { blocked: [db.example.com] }');
  await writeFile(`${second}/devcluster.yml`, 'name: other');
  await workspace
    .with({ folder: first! })
    .run(...up, '--json')
    .json();
  expect(await workspace.with({ folder: second! }).run(...up, '--quiet', '-c', workspace.cluster)).toMatchObject({
    code: 0,
    stderr: `warning: '${workspace.cluster}' got its settings from ${first}/devcluster.yml; ${second}/devcluster.yml changes network.blocked\n`,
  });
});

describe('a second clone', () => {
  it('makes `up` and `down` name the folder that the cluster belongs to', async ({ workspace }) => {
    const [first, second] = await Promise.all(
      ['first', 'second'].map(async (name) => {
        const folder = join(workspace.folder, name);
        await mkdir(folder);
        await writeFile(join(folder, 'devcluster.yml'), `name: ${workspace.cluster}`);
        return workspace.with({ folder, env: { DEVCLUSTER_NAME: '' } });
      }),
    );
    const warningOf = (owner: string) =>
      `warning: '${workspace.cluster}' belongs to the project in ${join(workspace.folder, owner)}\n`;
    expect((await first!.run(...up, '--quiet')).stderr).toBe('');
    expect(await second!.run(...up, '--quiet')).toMatchObject({ code: 0, stderr: warningOf('first') });
    expect(await first!.run('down', '--quiet')).toMatchObject({ code: 0, stderr: warningOf('second') });
  });
});

describe('`up` without the file that the cluster came from', () => {
  it("keeps the settings in another folder, and drops them with a warning in the file's own", async ({ workspace }) => {
    const project = workspace.with({ folder: join(workspace.folder, 'project'), env: { TOKEN: 'first' } });
    const pathOf = (name: string) => join(workspace.folder, 'project', name);
    await mkdir(pathOf(''));
    const app = { id: '/app', cmd: 'exec sleep 1000', instances: 0 };
    const config = {
      nodes: [{ cpus: 6 }],
      samples: false,
      loadBalancer: true,
      network: { blocked: ['db.example.com'] },
      apps: [{ command: `echo run >>runs; echo '${JSON.stringify(app)}'` }],
      secrets: { TOKEN: { env: 'TOKEN' } },
    };
    await writeFile(pathOf('devcluster.yml'), JSON.stringify(config));
    await project.run('up', '--json').json();
    await project.run('remove', '/app', '--json').json();

    const elsewhere = workspace.with({ env: { TOKEN: 'second' } });
    expect(await elsewhere.run('up')).toMatchObject({
      stdout: expect.stringContaining('nothing had to be changed'),
      stderr: expect.stringContaining(`got from ${pathOf('devcluster.yml')}`),
    });
    await workspace.run('down', '--keep-data', '--json').json();
    expect((await elsewhere.with({ env: { DEVCLUSTER_TIMING: 'production' } }).run('up')).code).toBe(0);
    expect((await workspace.run('dns', 'db.example.com')).stderr).toContain('blocked');
    expect(await workspace.run('apps', '--json').json()).toEqual([]);
    expect(await readFile(pathOf('runs'), 'utf8')).toBe('run\n');
    const record = await readFile(join(workspace.stateHome, 'devcluster', workspace.cluster, 'cluster.json'), 'utf8');
    expect(JSON.parse(record).config).toMatchObject({ timing: 'production', loadBalancer: true });
    expect(await openSecretStore({ env: workspace.environment }, workspace.cluster).read('TOKEN')).toEqual(
      Buffer.from('first'),
    );

    await rm(pathOf('devcluster.yml'));
    expect((await project.run('up', '--quiet')).stderr).toMatch(
      /^warning: \S+ is gone, so .*loadBalancer.*network\.blocked/,
    );
  });

  it("keeps the settings of a deleted --config file in the folders below that file's", async ({ workspace }) => {
    const file = join(workspace.folder, 'ci.yml');
    const below = workspace.with({ folder: join(workspace.folder, 'web') });
    await mkdir(join(workspace.folder, 'web'));
    await writeFile(file, JSON.stringify({ nodes: 1, only: ['zookeeper'], network: { blocked: ['db.example.com'] } }));
    await workspace.run('up', '--config', file, '--json').json();
    await rm(file);
    expect((await below.run('up')).stderr).toContain(`got from ${file}`);
    expect((await workspace.run('up', '--quiet')).stderr).toMatch(/^warning: \S+ is gone, so .*network\.blocked/);
  });

  it("warns if --nodes replaces the file's list of nodes", async ({ workspace }) => {
    const project = workspace.with({ folder: join(workspace.folder, 'project') });
    const file = join(workspace.folder, 'project', 'devcluster.yml');
    await mkdir(join(workspace.folder, 'project'));
    await writeFile(file, JSON.stringify({ nodes: [{ cpus: 6 }], only: ['zookeeper'] }));
    await project.run('up', '--json').json();
    expect(await workspace.run('up', '--nodes', '1', '--quiet')).toMatchObject({
      code: 0,
      stderr: `warning: the number of nodes replaces the list of nodes from ${file}, with its settings\n`,
    });
  });
});

describe('an option that npm reads as its own', () => {
  /** Installs devcluster in the workspace, and returns a function that runs a command line there. */
  async function install({ folder, environment }: Workspace) {
    await mkdir(join(folder, 'node_modules/.bin'), { recursive: true });
    await symlink(bin, join(folder, 'node_modules/.bin/devcluster'));
    const scripts = { remove: 'devcluster down -c $npm_config_cluster && npx --no -- devcluster down' };
    await writeFile(join(folder, 'package.json'), JSON.stringify({ scripts }));
    // The tests themselves may have been started by npm.
    const env = Object.fromEntries(Object.entries(environment).filter(([name]) => !name.startsWith('npm_')));
    return (line: string) =>
      new Promise<{ code: unknown; stdout: string; stderr: string }>((resolve) => {
        execFile('sh', ['-c', line], { cwd: folder, env }, (error, stdout, stderr) =>
          resolve({ code: error?.code ?? 0, stdout, stderr }),
        );
      });
  }

  it.for([
    ['npx --no devcluster --cluster=other down', '--cluster'],
    ['npx --no devcluster -cmy-other down', '-c'],
    ['npx --no devcluster -ycother down', '-c'],
    ['npx --no devcluster -cqa down', '-c'],
    ['npx --no devcluster --config=other.yml down', '--config'],
    ['npm exec --no devcluster down --keep-data', '--keep-data'],
  ] as const)('is refused in `%s`', async ([line, option], { workspace }) => {
    const { code, stdout, stderr } = await (await install(workspace))(line);
    expect({ code, stdout }).toEqual({ code: 2, stdout: '' });
    expect(stderr).toContain(`npm has read ${option} as its own option`);
    expect(stderr).toContain('`npx --no -- devcluster');
  });

  it("isn't confused with a setting in .npmrc", async ({ workspace }) => {
    const run = await install(workspace);
    const settings = ['target = 30.0.0 ; for native modules', 'check-peers=true', 'CHROMEDRIVER_SKIP_DOWNLOAD=true'];
    await writeFile(join(workspace.folder, '.npmrc'), settings.join('\n'));
    expect((await run('npx --no -- devcluster apps --json')).stdout).toContain('NO_SUCH_CLUSTER');
    expect((await run('npx --no devcluster --target=prod apps')).stderr).toContain('npm has read --target');
  });

  it('is accepted where devcluster acts on the cluster that was meant', async ({ workspace }) => {
    const run = await install(workspace);
    const [other, own] = ['other', workspace.cluster].map((name) => `There was no cluster '${name}'.\n`);
    expect((await run('npx --no -- devcluster --cluster=other down')).stdout).toBe(other);
    expect((await run(`npx --no devcluster --cluster=${workspace.cluster} down`)).stdout).toBe(own);
    expect((await run(`npx --no devcluster -c${workspace.cluster} down`)).stdout).toBe(own);
    expect((await run('npm run --silent remove --cluster=other')).stdout).toBe(`${other}${own}`);
  });
});
