/** @module-tag extended */
import { readFileSync, renameSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, describe, expect, it, vi } from 'vitest';
import { listIgnored } from '../../../../src/features/builds/build-inputs.ts';
import { readGitInfo } from '../../../../src/features/checkout/git.ts';
import { listTrackedFiles, withoutIgnored } from '../../../../src/features/checkout/ignored.ts';
import { listTrackedFolders, openProject } from '../../../../src/features/init/internal/compile-project.ts';
import { listRepository } from '../../../../src/features/init/internal/repository.ts';
import { noGit, runGit } from '../../../support/worktrees.ts';
import { createLayout } from './checkout-layouts.ts';

const initialFolder = process.cwd();

afterEach(() => {
  vi.unstubAllEnvs();
  process.chdir(initialFolder);
});

/** Collects what each user of git finds out about a folder. */
async function queryGit(folder: string) {
  const repository = await listRepository(folder, ['.']);
  return {
    info: await readGitInfo(folder).then(
      async ({ readFiles, ...info }) => ({ ...info, files: await readFiles?.() }),
      (error: { code: string }) => error.code,
    ),
    ignored: await listIgnored(folder),
    watched: withoutIgnored([join(folder, 'ignored'), join(folder, 'src/code')]),
    tracked: await listTrackedFiles(folder),
    trackedFolders: listTrackedFolders(openProject(repository)),
    searched: repository.files,
  };
}

function enterEnvironment(cwd: string, env: Record<string, string>): void {
  process.chdir(cwd);
  for (const [name, value] of Object.entries(env)) vi.stubEnv(name, value);
}

describe.skipIf(noGit)("git's results", () => {
  it.each([
    ['pre-commit', 'main', 'commit --allow-empty -m next'],
    ['pre-commit', 'linked', '--literal-pathspecs commit -a --allow-empty -m next'],
    ['post-commit', 'linked', '--work-tree=. commit --allow-empty -m next'],
    ['post-checkout', 'linked', 'checkout -b next'],
    ['post-receive', 'linked', 'push ../main HEAD:refs/heads/next'],
  ])('are the same in a %s hook of the checkout %s', async (hook, checkout, command) => {
    const { at, write } = createLayout('../linked');
    for (const path of ['main/web/ignored', 'linked/web/ignored', 'linked/web/new', 'plain/file']) write(path);
    write(`main/.git/hooks/${hook}`, `#!/bin/sh\n{ pwd; env | grep ^GIT_; } >'${at('environment')}'\n`);
    runGit(at(checkout), ...command.split(' '));
    const [cwd = '', ...lines] = readFileSync(at('environment'), 'utf8').trim().split('\n');
    const queryAll = () => Promise.all(['main/web', 'linked/web', 'plain'].map(at).map(queryGit));
    const outside = await queryAll();
    // A hook may change its folder before it starts devcluster.
    for (const folder of [cwd, at('linked/web')]) {
      enterEnvironment(folder, Object.fromEntries(lines.map((line) => line.split(/=(.*)/, 2))));
      expect(await queryAll()).toEqual(outside);
    }
  });

  it.each([
    ['main', { GIT_DIR: '../store.git' }],
    ['main/web', { GIT_DIR: '../../store.git', GIT_WORK_TREE: '..', GIT_INDEX_FILE: 'index.lock' }],
    ['store.git', { GIT_DIR: '.', GIT_WORK_TREE: '../main' }],
  ])('are the same for a repository that only variables lead to from %s', async (cwd, env) => {
    const { at, write } = createLayout();
    write('main/web/ignored');
    const expected = await queryGit(at('main/web'));
    renameSync(at('main/.git'), at('store.git'));
    enterEnvironment(at(cwd), env);
    expect(await queryGit(at('main/web'))).toEqual(expected);
    // A repository around the working tree, such as that of a home folder, doesn't take its place.
    runGit(at('.'), 'init');
    expect(await queryGit(at('main/web'))).toEqual(expected);
  });

  it('come from the repository that the variables name, even beside the own one', async () => {
    const { at } = createLayout();
    runGit(at('.'), 'clone', '--bare', 'main', 'private.git');
    runGit(at('private.git'), 'branch', '-m', 'private');
    enterEnvironment(at('main'), { GIT_DIR: '../private.git', GIT_WORK_TREE: '.' });
    expect(await readGitInfo(at('main'))).toMatchObject({ branch: 'private' });
  });

  it("come from a worktree's repository in a copy of it that only GIT_DIR connects", async () => {
    const { at, write } = createLayout();
    runGit(at('main'), 'worktree', 'add', '-b', 'feature', '../fix');
    write('copy/file');
    enterEnvironment(at('copy'), { GIT_DIR: at('main/.git/worktrees/fix') });
    expect(await readGitInfo(at('copy'))).toMatchObject({ branch: 'feature' });
  });
});
