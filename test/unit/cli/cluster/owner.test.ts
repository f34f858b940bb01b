import { execSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { createRecordStore } from '../../../../src/cluster/state/record.ts';
import { openHandover } from '../../../../src/features/down/handover.ts';
import { createProject } from '../recorded-cluster.ts';
import { runCommand, stubCluster } from '../stubbed-cluster.ts';

const commit = 'git add . && git -c user.name=a -c user.email=a@example.com commit -qm';

/**
 * Creates the repositories `shop` and `blog`, which both select the cluster that `shop` has set up.
 * @param script runs after that `up`, and `before` ahead of it
 */
async function createRepositories(script = 'true', before = 'true') {
  const project = await createProject({ '../blog/devcluster.yml': { name: 'test' } });
  const at = (name: string) => join(project.cwd, '..', name);
  for (const name of ['shop', 'blog']) execSync(`git init -q && ${commit} ${name}`, { cwd: at(name) });
  execSync(before, { cwd: at('.'), stdio: 'pipe' });
  await stubCluster(project, {});
  execSync(script, { cwd: at('.'), stdio: 'pipe' });
  const records = createRecordStore(project.env);
  const file = join(records.paths.cluster('test').folder, 'cluster.json');
  return {
    at,
    records,
    env: project.env,
    /** Rewrites the record as 0.14.0 has left it after an `up` in each of the folders. */
    setUpFrom: (...names: string[]) => {
      const configFolders = names.map(at);
      const configFolder = configFolders.at(-1);
      const configFile = configFolder && join(configFolder, 'devcluster.yml');
      const { projectFolder: _, repository: __, ...record } = JSON.parse(readFileSync(file, 'utf8'));
      const writtenBy = { ...record.writtenBy, version: '0.14.0' };
      writeFileSync(file, JSON.stringify({ ...record, configFolders, configFolder, configFile, writtenBy }));
    },
    findRefusal: async (folder: string, line = 'restart-app /web') => {
      const { error } = JSON.parse(
        (await runCommand({ ...project, cwd: at(folder) }, [...line.split(' '), '--json'])).stdout,
      );
      return error?.code === 'OTHER_PROJECT' ? `${error.message}\n${error.hint}` : undefined;
    },
  };
}

it.each(['up', 'deploy', 'down --delete-data', 'remove /web --yes'])(
  'refuses `%s`, and says which name to add',
  async (line) => {
    const { at, findRefusal } = await createRepositories();
    expect(await findRefusal('blog', line)).toBe(
      `The cluster 'test' belongs to the project in ${at('shop')}\n` +
        'To give this project its own cluster, set `name: blog` in devcluster.yml, or export DEVCLUSTER_NAME=blog.\n' +
        "With `-c test`, the command changes that project's apps and data, and `up` takes its cluster over.",
    );
  },
);

it('proposes a name that no cluster has', async () => {
  const { findRefusal } = await createRepositories('mv blog test');
  expect(await findRefusal('test')).toContain('`name: test-2`');
});

it('accepts another repository that names the cluster with -c', async () => {
  const { findRefusal } = await createRepositories();
  expect(await findRefusal('blog', 'restart-app /web -c test')).toBeUndefined();
});

/** The cluster has another runtime, so this starts nothing. */
const tryUp = 'up --runtime docker';
const clone = 'rm -rf blog && git clone -q shop blog && git -C blog remote remove origin';
const setOrigins = (own: string, other: string) =>
  `git -C shop remote add origin ${own} && git -C blog remote add origin ${other}`;

it.each([
  ['a second clone', 'rm -rf blog && git clone -q shop blog', 'blog'],
  ['a submodule', 'git -C shop -c protocol.file.allow=always submodule add -q ../blog', 'shop/blog'],
  ['a second project of the repository', 'mkdir shop/api && cp shop/devcluster.yml shop/api', 'shop/api'],
  ['a project outside git', 'rm -rf blog/.git', 'blog'],
])('refuses %s', async (_, script, folder) => {
  const { at, findRefusal } = await createRepositories(script);
  expect(await findRefusal(folder)).toContain(`belongs to the project in ${at('shop')}\n`);
});

it('refuses a second clone that has `worktrees: shared`', async () => {
  const share = `echo '{ name: test, worktrees: shared }' > blog/devcluster.yml`;
  const { findRefusal } = await createRepositories(`rm -rf blog && git clone -q shop blog && ${share}`);
  expect(await findRefusal('blog')).toBeDefined();
});

describe("once the owner's folder is gone", () => {
  it.each([
    ['a clone', 'rm -rf blog && git clone -q shop blog', false],
    ['a clone by another protocol', setOrigins('git@example.com:a/b.git', 'https://me:token@example.com/a/b'), false],
    ['a clone by another port', setOrigins('ssh://git@example.com:2222/a/b.git', 'https://example.com/a/b/'), false],
    ['another repository of that server', setOrigins('git@example.com:a/b.git', 'git@example.com:a/c.git'), true],
    ['a project outside git', 'rm -rf blog/.git', true],
    ['a fork', `${clone} && ${setOrigins('git@example.com:a/b.git', 'git@example.com:me/b.git')}`, false],
    ['a copy of a template', `${clone} && ${setOrigins('git@example.com:a/b.git', 'git@example.com:a/c.git')}`, true],
    ['a remote of another name', `${setOrigins('x:a/b', 'x:a/b')} && git -C blog remote rename origin up`, false],
  ])('decides on %s', async (_, before, isRefused) => {
    const { findRefusal } = await createRepositories('rm -rf shop', before);
    expect((await findRefusal('blog', tryUp)) !== undefined).toBe(isRefused);
  });

  it('refuses another project of the same repository', async () => {
    const script = 'mv shop moved && mkdir moved/api && cp moved/devcluster.yml moved/api';
    const { at, findRefusal } = await createRepositories(script);
    expect(await findRefusal('moved/api', 'up')).toContain(`the project that was in ${at('shop')}`);
  });

  it('lets another clone do nothing but take the cluster over with `up`, which says so', async () => {
    const { at, env, findRefusal } = await createRepositories('git clone -q shop copy && mv shop moved');
    for (const line of ['down --delete-data', 'deploy'])
      expect(await findRefusal('copy', line)).toContain('Run `devcluster up` to take the cluster over');
    expect((await runCommand({ env, cwd: at('copy') }, tryUp.split(' '))).stderr).toContain(
      `This folder takes over 'test', with the apps and data of the project that was in ${at('shop')}.\n`,
    );
  });

  it.each([
    ['the moved folder', 'mv shop moved', 'moved'],
    ['a new clone at the same path', 'mv shop moved && git clone -q moved shop', 'shop'],
  ])('accepts any command in %s', async (_, script, folder) => {
    const { findRefusal } = await createRepositories(script);
    expect(await findRefusal(folder)).toBeUndefined();
  });

  it('accepts any project if 0.14.0 has only recorded that folder', async () => {
    const { setUpFrom, findRefusal } = await createRepositories('rm -rf shop');
    setUpFrom('shop');
    expect(await findRefusal('blog', tryUp)).toBeUndefined();
  });
});

it.each([
  ['another repository', 'true', true],
  ['a folder outside git', 'rm -rf blog/.git', false],
  ['a repository, if the file of the cluster is outside git', 'rm -rf shop/.git', false],
])('without a file, decides on %s', async (_, script, isRefused) => {
  const { env, findRefusal } = await createRepositories('rm blog/devcluster.yml', script);
  Object.assign(env, { DEVCLUSTER_NAME: 'test' });
  const advice = expect.stringMatching(/unset DEVCLUSTER_NAME and run `devcluster init -c blog`/);
  expect(await findRefusal('blog')).toEqual(isRefused ? advice : undefined);
});

it('keeps the owner after the clone of the latest `up` was deleted', async () => {
  const { at, setUpFrom, findRefusal } = await createRepositories();
  setUpFrom('shop', 'deleted');
  expect(await findRefusal('blog')).toContain(at('shop'));
});

it('gives a cluster that two repositories have set up to the later one', async () => {
  const { at, setUpFrom, findRefusal } = await createRepositories();
  setUpFrom('shop', 'blog');
  expect([await findRefusal('blog'), await findRefusal('shop')]).toEqual([
    undefined,
    expect.stringContaining(at('blog')),
  ]);
});

describe('a free cluster', () => {
  async function deployFromShop(script?: string) {
    const repositories = await createRepositories(script);
    const { records } = repositories;
    const unclaimed = {
      projectFolder: undefined,
      repository: undefined,
      configFolder: undefined,
      configFile: undefined,
    };
    await records.write({ ...(await records.read('test'))!, ...unclaimed });
    Object.assign(repositories.env, { DEVCLUSTER_NAME: 'test' });
    expect(await repositories.findRefusal('shop', 'deploy')).toBeUndefined();
    return repositories;
  }

  it.each(['true', 'rm */devcluster.yml', 'rm -rf */.git'])(
    'goes to the first that deploys, after `%s`',
    async (script) => {
      const { at, findRefusal } = await deployFromShop(script);
      expect(await findRefusal('blog')).toContain(`the project in ${at('shop')}`);
    },
  );

  it.each([
    ['is moved', 'mv shop moved', 'moved', 'blog'],
    [
      'is deleted, but has a clone',
      'git clone -q shop copy && git -C copy remote remove origin && rm -rf shop',
      'copy',
      'blog',
    ],
    ['has left its folder to another one', 'mv shop moved && mv blog shop', 'moved', 'shop'],
  ])('then stays with that repository if it %s', async (_, script, own, other) => {
    const { at, findRefusal } = await deployFromShop();
    execSync(script, { cwd: at('.') });
    expect(await findRefusal(own, tryUp)).toBeUndefined();
    expect(await findRefusal(other, tryUp)).toContain(`the project that was in ${at('shop')}`);
  });

  it.each([
    'https://me:p@ss/w0rd@example.com/a',
    'gcrypt::https://me:w0rd@example.com/a',
    's3://me:w0rd@example.com/a',
  ])('records the remote %s without its password', async (url) => {
    const { records } = await deployFromShop(`git -C shop remote add origin ${url}`);
    expect((await records.read('test'))!.repository!.remotes).toEqual(['example.com/a']);
  });

  it.each([
    ['is moved', 'mv shop moved', 'moved'],
    ['becomes a repository', `cd shop && git init -q && ${commit} first`, 'shop'],
  ])('stays with a project outside git that %s', async (_, script, own) => {
    const { at, findRefusal } = await deployFromShop('rm -rf shop/.git');
    execSync(script, { cwd: at('.') });
    expect([await findRefusal(own), await findRefusal('blog')]).toEqual([undefined, expect.any(String)]);
  });
});

it('keeps the owner of a removed cluster whose data waits for the next `up`', async () => {
  const { at, env, records, findRefusal } = await createRepositories();
  await records.remove('test');
  await openHandover(env, 'test').write({ projectFolder: at('shop'), snapshot: 'down-1' });
  expect(await findRefusal('blog', 'up')).toContain(at('shop'));
});
