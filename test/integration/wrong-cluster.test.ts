/** @module-tag release */
// The guards against acting on a cluster that the user hasn't meant. unit/cli has their cases that need no cluster.
import { execFile, execSync } from 'node:child_process';
import { mkdir, readFile, rename, rm, symlink, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { describe, expect } from 'vitest';
import { openSecretStore } from '../../src/features/secrets/cluster-secrets.ts';
import { it } from './fixture.ts';
import { bin, type Workspace } from './workspace.ts';

const up = ['up', '--nodes', '1', '--only', 'zookeeper'];

it("refuses the commands that DEVCLUSTER_NAME leads to another repository's cluster", async ({ workspace }) => {
  await writeFile(join(workspace.folder, 'devcluster.yml'), `name: ${workspace.cluster}`);
  await workspace.run('up', '--nodes', '1', '--no-samples', '--json').json();
  const folder = join(workspace.folder, 'shop');
  await mkdir(folder);
  await writeFile(join(folder, 'devcluster.yml'), '{ name: shop, apps: [db.json] }');
  await writeFile(join(folder, 'db.json'), JSON.stringify({ id: 'db', cmd: 'sleep 1000', instances: 0 }));
  const run = (line: string) => workspace.with({ folder }).spawn(...line.split(' '));

  for (const line of ['up', 'onboard --yes', 'deploy', 'deploy --watch', 'run --attach -- true'])
    expect(await run(line), line).toMatchObject({ code: 6, stderr: expect.stringContaining('unset DEVCLUSTER_NAME') });
  expect(await run('apps --json').json()).toEqual([]);
  expect((await run(`deploy -c ${workspace.cluster}`)).code).toBe(0);
});

it('refuses the second of two repositories that run `up --wait` at once', async ({ workspace }) => {
  const results = await Promise.all(
    ['shop', 'blog'].map(async (name) => {
      const folder = join(workspace.folder, name);
      await mkdir(folder);
      await writeFile(join(folder, 'devcluster.yml'), `name: ${workspace.cluster}`);
      return workspace.with({ folder }).run(...up, '--wait', '--json');
    }),
  );
  expect(results.map(({ stdout }) => JSON.parse(stdout).error?.code).sort()).toEqual(['OTHER_PROJECT', undefined]);
});

it('keeps a cluster for a project that is moved after its `up`', async ({ workspace }) => {
  const at = (name: string) => join(workspace.folder, name);
  for (const name of ['shop', 'blog']) {
    await mkdir(at(name));
    await writeFile(join(at(name), 'devcluster.yml'), `name: ${workspace.cluster}`);
  }
  await workspace
    .with({ folder: at('shop') })
    .run(...up, '--json')
    .json();
  await rename(at('shop'), at('moved'));
  expect((await workspace.with({ folder: at('blog') }).run('down', '--delete-data')).code).toBe(6);
  expect(await workspace.with({ folder: at('moved') }).run(...up)).toMatchObject({
    code: 0,
    stderr: expect.stringContaining(`takes over '${workspace.cluster}'`),
  });
});

describe('a second clone', () => {
  it('is refused until its `up` takes the cluster over with -c', async ({ workspace }) => {
    const [first, second] = await Promise.all(
      ['first', 'second'].map(async (name) => {
        const folder = join(workspace.folder, name);
        await mkdir(folder);
        execSync('git init -q && git remote add origin https://git.example.com/shop', { cwd: folder });
        await writeFile(join(folder, 'devcluster.yml'), `name: ${workspace.cluster}`);
        return workspace.with({ folder, env: { DEVCLUSTER_NAME: '' } });
      }),
    );
    const refusalFor = (owner: string) => ({
      code: 6,
      stderr: expect.stringContaining(`belongs to the project in ${join(workspace.folder, owner)}\n`),
    });
    expect((await first!.run(...up, '--quiet')).stderr).toBe('');
    expect(await second!.run(...up)).toMatchObject(refusalFor('first'));
    expect(await second!.run(...up, '--quiet', '-c', workspace.cluster)).toMatchObject({ code: 0, stderr: '' });
    expect(await first!.run('down')).toMatchObject(refusalFor('second'));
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
      network: { aliases: { 'db.example.com': '/app' } },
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
    expect(await workspace.run('apps', '--json').json()).toEqual([]);
    expect(await readFile(pathOf('runs'), 'utf8')).toBe('run\n');
    const record = await readFile(join(workspace.stateHome, 'devcluster', workspace.cluster, 'cluster.json'), 'utf8');
    expect(JSON.parse(record).config).toMatchObject({
      timing: 'production',
      loadBalancer: true,
      network: config.network,
    });
    expect(await openSecretStore({ env: workspace.environment }, workspace.cluster).read('TOKEN')).toEqual(
      Buffer.from('first'),
    );

    await rm(pathOf('devcluster.yml'));
    expect((await project.run('up', '--quiet')).stderr).toMatch(
      /^warning: \S+ is gone, so .*loadBalancer.*network\.aliases/,
    );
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
