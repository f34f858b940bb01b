/** @module-tag extended */
import { realpathSync } from 'node:fs';
import { rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { type ConfigSources, loadClusterName, loadConfig, loadScope } from '../../../src/config/load.ts';
import { clusterNamePattern } from '../../../src/config/names.ts';
import { nameWorktreeCluster } from '../../../src/config/worktrees.ts';
import { commitAndAddWorktrees, noGit, runGit } from '../../support/worktrees.ts';
import { createRepository, type Files } from '../cli/init-repository.ts';

const separate = { name: 'shop', worktrees: 'separate' };

async function createCheckouts(files: Files, ...worktrees: string[]) {
  const main = realpathSync(await createRepository(files));
  commitAndAddWorktrees(main, ...worktrees);
  return (path: string) => join(main, path);
}

/** Returns the cluster's name, after checking that `up` and the other commands agree on it. */
async function selectCluster(cwd: string, more: Partial<ConfigSources> = {}): Promise<string> {
  const sources = { cwd, env: {}, ...more };
  const name = await loadClusterName(sources);
  expect((await loadConfig(sources)).config.name).toBe(name);
  return name;
}

describe("the name of a worktree's cluster", () => {
  const nameOf = (project: string, id: string) => nameWorktreeCluster(project, { gitDir: `/git/worktrees/${id}` });

  it('has a hash that later versions must keep', () => {
    expect(nameOf('shop', 'Fix_Login')).toBe('shop-fix-login-479f0a');
  });

  it.each([
    ['shop', ['fix-login', 'Fix-Login', 'fix_login', 'fix.login', 'fix-login-']],
    ['shop', ['日本', '中国']],
    ['shop', [`${'x'.repeat(40)}1`, `${'x'.repeat(40)}2`]],
    ['s'.repeat(31), ['a', 'b']],
  ])('of %s is valid and unique for %j', (project, ids) => {
    const names = ids.map((id) => nameOf(project, id));
    expect(names.filter((name) => !clusterNamePattern.test(name) || name.endsWith('-'))).toEqual([]);
    expect(new Set(names).size).toBe(ids.length);
  });
});

describe.skipIf(noGit)('`worktrees: separate`', () => {
  it('selects a cluster for each linked worktree, wherever it is', async () => {
    const at = await createCheckouts(
      { 'api/devcluster.yml': separate, 'api/src/x': '' },
      '../a/fix',
      '../b/fix',
      'in/x',
    );
    const folders = ['api', '../a/fix/api', '../a/fix/api/src', '../b/fix/api', 'in/x/api'];
    expect(await Promise.all(folders.map((folder) => selectCluster(at(folder))))).toEqual([
      'shop',
      'shop-fix',
      'shop-fix',
      'shop-fix1',
      'shop-x',
    ]);
  });

  it('keeps the name when the worktree changes its branch or moves', async () => {
    const at = await createCheckouts({ 'devcluster.yml': separate }, '../fix');
    runGit(at('../fix'), 'switch', '-c', 'other');
    runGit(at('.'), 'worktree', 'move', '../fix', '../moved');
    expect(await selectCluster(at('../moved'))).toBe('shop-fix');
  });

  it("keeps the name when the worktree's repository is missing", async () => {
    const at = await createCheckouts({ 'devcluster.yml': separate }, '../fix');
    await rm(at('.git'), { recursive: true });
    expect(await selectCluster(at('../fix'))).toBe('shop-fix');
  });

  it("applies to a nested worktree that finds the main checkout's file", async () => {
    const at = await createCheckouts({ readme: '' }, 'in/x');
    await writeFile(at('devcluster.yml'), JSON.stringify(separate));
    expect(await selectCluster(at('in/x'))).toBe('shop-x');
  });

  it('follows the file that --config names', async () => {
    const at = await createCheckouts({ 'devcluster.yml': separate }, '../fix');
    expect(await selectCluster(at('.'), { file: '../fix/devcluster.yml' })).toBe('shop-fix');
    expect(await selectCluster(at('../fix'), { file: at('devcluster.yml') })).toBe('shop');
  });

  it('counts a submodule as a part of the checkout around it', async () => {
    const at = await createCheckouts({ readme: '', '../api/devcluster.yml': separate });
    commitAndAddWorktrees(at('../api'));
    runGit(at('.'), 'submodule', 'add', at('../api'), 'worktrees/api');
    commitAndAddWorktrees(at('.'), '../fix');
    runGit(at('../fix'), 'submodule', 'update', '--init');
    expect(await selectCluster(at('worktrees/api'))).toBe('shop');
    expect(await selectCluster(at('../fix/worktrees/api'))).toBe('shop-fix');
  });

  it("separates a bare repository's worktrees, but not a clone inside one", async () => {
    const at = await createCheckouts({ 'devcluster.yml': separate });
    runGit(at('..'), 'clone', '--bare', 'shop', 'bare.git');
    runGit(at('../bare.git'), 'worktree', 'add', '../fix');
    runGit(at('../fix'), 'clone', at('.'), 'clone');
    expect([await selectCluster(at('../fix')), await selectCluster(at('../fix/clone'))]).toEqual(['shop-fix', 'shop']);
  });

  it('extends the default name if the file has none', async () => {
    const at = await createCheckouts({ 'devcluster.yml': { worktrees: 'separate' } }, '../x');
    expect(await selectCluster(at('../x'))).toBe(`${await selectCluster(at('.'))}-x`);
  });

  it.each([
    [undefined, 'shop-fix'],
    ['shared', 'shop'],
  ])('with the value %s selects %s', async (worktrees, cluster) => {
    const at = await createCheckouts({ 'devcluster.yml': { name: 'shop', worktrees } }, '../fix');
    expect(await selectCluster(at('../fix'))).toBe(cluster);
  });

  it("selects no cluster in a worktree if it is misspelled, since that could be the main checkout's", async () => {
    const at = await createCheckouts({ 'devcluster.yml': { name: 'shop', worktrees: 'seperate' } }, '../fix');
    await expect(loadClusterName({ cwd: at('../fix'), env: {} })).rejects.toThrow('worktrees: must be shared or');
    expect(await loadClusterName({ cwd: at('.'), env: {} })).toBe('shop');
  });

  it('gives way to -c and DEVCLUSTER_NAME', async () => {
    const cwd = (await createCheckouts({ 'devcluster.yml': separate }, '../fix'))('../fix');
    expect(await selectCluster(cwd, { flags: { name: 'other' } })).toBe('other');
    expect(await selectCluster(cwd, { env: { DEVCLUSTER_NAME: 'shop' } })).toBe('shop');
    expect((await loadScope({ cwd, env: { DEVCLUSTER_NAME: 'shop' } })).hiddenName).toBe('shop-fix');
    expect((await loadScope({ cwd, env: { DEVCLUSTER_NAME: 'shop-fix' } })).hiddenName).toBeUndefined();
  });

  it.each([
    [undefined, false],
    ['shop-fix', false],
    ['shop', true],
  ])('with DEVCLUSTER_NAME=%s keeps the fixed ports and subnet: %s', async (name, keeps) => {
    const [ports, subnet] = [{ marathon: 18080 }, '10.77.0.0/24'];
    const at = await createCheckouts({ 'devcluster.yml': { ...separate, ports, network: { subnet } } }, '../fix');
    const { config } = await loadConfig({ cwd: at('../fix'), env: { DEVCLUSTER_NAME: name } });
    expect([config.ports, config.network.subnet]).toEqual(keeps ? [ports, subnet] : [{}, undefined]);
  });
});
