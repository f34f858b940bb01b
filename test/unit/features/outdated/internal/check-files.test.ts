import { execSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, realpathSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import { sourceLabels } from '#protocols/marathon/source-labels';
import { toFileLabels } from '../../../../../src/features/checkout/files-label.ts';
import { readGitInfo } from '../../../../../src/features/checkout/git.ts';
import { checkFiles, recordPlannedPaths } from '../../../../../src/features/outdated/internal/check-files.ts';
import { toProjectPaths } from '../../../../../src/features/outdated/project-paths.ts';
import { statePaths } from '../../../../../src/runtime/paths.ts';
import { buildAppInfo } from '../../../../support/builders.ts';
import { eventually } from '../../../../support/eventually.ts';
import { commitAndAddWorktrees, noGit } from '../../../../support/worktrees.ts';

/** Creates a repository, and an app with a task that an earlier command has launched from its folder `web`. */
async function deployApp({ command = 'node dist/main.js', uncommitted = 'true' } = {}) {
  const home = realpathSync(mkdtempSync(join(tmpdir(), 'changed-files-')));
  onTestFinished(() => rmSync(home, { recursive: true }));
  const root = join(home, 'project');
  const [folder, env] = [join(root, 'web'), { XDG_STATE_HOME: home }];
  for (const path of [join(folder, 'dist'), statePaths(env).cluster('test').folder])
    mkdirSync(path, { recursive: true });
  const run = (line: string) => execSync(line, { cwd: folder, stdio: 'pipe' });
  run('echo 1 | tee a.js README.md rates.json dist/main.js dist/lib.js; echo dist >.gitignore');
  run('cd ..; mkdir shared api; echo 1 | tee shared/prices.js api/main.js api/app.json root.json devcluster.yml');
  commitAndAddWorktrees(root);
  run(`git config user.name test && git config user.email test@example.com && ${uncommitted}`);
  const git = await readGitInfo(folder);
  const app = buildAppInfo({ id: '/web', cmd: `cd ${folder} && ${command}`, tasks: [{ state: 'TASK_RUNNING' }] });
  const labels = {
    [sourceLabels.folder]: folder,
    [sourceLabels.commit]: git.version,
    ...toFileLabels((await git.readFiles?.()) ?? [], folder, 'web.json', app),
  };
  Object.assign(app, { labels });
  const project = toProjectPaths([join(root, 'api/app.json'), join(root, 'root.json')], join(root, 'devcluster.yml'));
  const createCheck = () => ({ env, cluster: 'test', project, readings: new Map() });
  const launch = async () => {
    const at = Date.now() + 1;
    Object.assign(app.tasks![0]!, { id: `web.${at}`, version: app.version, stagedAt: new Date(at).toISOString() });
    // The file system's clock lags behind.
    await eventually(() => {
      writeFileSync(join(home, 'clock'), 'tick');
      expect(statSync(join(home, 'clock')).ctimeMs).toBeGreaterThan(at);
    });
  };
  const plan = () => recordPlannedPaths(createCheck(), app.id, app);
  await plan();
  await launch();
  return {
    run,
    launch,
    app,
    check: async () => (await checkFiles(createCheck(), app)).files,
    /** Replaces the task, and runs a line while the new one starts. @returns what the next command finds */
    async deployDuring(line: string) {
      await plan();
      await launch();
      run(line);
      await checkFiles({ ...createCheck(), launchedSince: 0 }, app);
      return checkFiles({ ...createCheck(), readGit: readGitInfo }, app);
    },
  };
}

describe.skipIf(noGit)('the files that have changed since a task started', () => {
  it.each([
    ['echo 2 | tee README.md rates.json', ['README.md', 'rates.json']],
    ['rm a.js', ['a.js']],
    ['touch b.js; git add b.js', ['b.js']],
    ['echo 2 >dist/lib.js', ['dist/lib.js']],
    ["touch b.js; ln -s me@host '.#a.js'", []],
    ['git init lib; touch lib/b.js', []],
    ['echo 2 >draft.js', []],
    ['rm draft.js', []],
    ['git add draft.js', []],
    ['chmod 600 a.js', []],
    ['echo 2 >../shared/prices.js', ['../shared/prices.js']],
    ['git rm ../shared/prices.js', ['../shared/prices.js']],
    ['touch ../shared/new.js', ['../shared/new.js']],
    ['cd ..; echo 2 | tee api/main.js api/new.js root.json devcluster.yml', []],
    ['mv dist old; cp -r old dist; rm -r old', []],
    ['echo 2 >a.js; git stash; touch dist/main.js dist/app.log', []],
  ])('after `%s` are %j', async (line, paths) => {
    const { run, check } = await deployApp({ uncommitted: 'touch draft.js' });
    expect(await check()).toEqual([]);
    run(line);
    expect(await check()).toEqual(paths);
  });

  it.each(['node --watch a.js', 'nodemon a.js'])('count for `%s` too', async (command) => {
    const { run, check } = await deployApp({ command });
    run('echo 2 >a.js');
    expect(await check()).toEqual(['a.js']);
  });

  it.each([
    ['git stash; git stash pop', ['a.js']],
    ['git rm ../shared/prices.js; git commit -m gone ../shared', ['../shared/prices.js']],
  ])('include those of `%s` after a launch that no command has seen', async (line, paths) => {
    const { run, check } = await deployApp({ uncommitted: 'echo 2 >a.js' });
    run(line);
    expect(await check()).toEqual(paths);
  });

  it('include those that were written after a later launch, since nothing shows what that has started from', async () => {
    const { run, launch, check } = await deployApp();
    await check();
    run('echo 2 >a.js');
    await launch();
    run('git checkout a.js');
    expect(await check()).toEqual(['a.js']);
  });

  it('include an untracked file that a task has started with, once the folder matches its labels again', async () => {
    const { run, launch, check } = await deployApp();
    run('touch draft.js');
    await launch();
    expect(await check()).toEqual([]);
    run('rm draft.js');
    expect(await check()).toEqual(['draft.js']);
  });

  it('leave out a touched file after another command has looked at the previous task', async () => {
    const { run, app, launch, check } = await deployApp();
    const earlierTasks = structuredClone(app.tasks);
    await launch();
    await check();
    const { tasks } = app;
    Object.assign(app, { tasks: earlierTasks });
    await check();
    Object.assign(app, { tasks });
    run('touch a.js');
    expect(await check()).toEqual([]);
  });

  it('include the rebuilt program of an app whose tasks have all crashed', async () => {
    const { run, app, check } = await deployApp();
    Object.assign(app, { version: app.tasks![0]!.stagedAt, tasks: [] });
    expect(await check()).toEqual([]);
    run('echo 2 >dist/main.js');
    expect(await check()).toEqual(['dist/main.js']);
    run('echo 2 >../shared/prices.js');
    expect(await check()).toEqual(['../shared/prices.js', 'dist/main.js']);
  });
});

describe.skipIf(noGit)('a write while a task starts', () => {
  it.each([
    ['echo 2 >dist/main.js', ['dist/main.js']],
    ['echo 2 >../shared/prices.js', ['../shared/prices.js']],
    ['rm ../shared/prices.js', ['../shared/prices.js']],
    ['git stash; git stash pop', ['a.js']],
    ['rm -r dist; mv ../../next dist', ['dist/main.js']],
    ['echo 2 | tee dist/app.log ../api/main.js', []],
  ])('by `%s` outdates it for %j, and not its successor', async (line, files) => {
    const uncommitted = 'echo 2 >a.js; mkdir ../../next; echo 2 >../../next/main.js';
    const { deployDuring } = await deployApp({ uncommitted });
    expect(await deployDuring(line)).toMatchObject({ files });
    expect(await deployDuring('true')).toMatchObject({ files: [] });
  });

  it('outdates it once a program is back that the compiler had deleted', async () => {
    const { run, check, deployDuring } = await deployApp();
    expect(await deployDuring('rm dist/main.js')).toMatchObject({ files: [] });
    run('echo 2 >dist/main.js');
    expect(await check()).toEqual(['dist/main.js']);
  });

  it('outdates it even if the file is removed afterwards', async () => {
    const { run, check, deployDuring } = await deployApp();
    await deployDuring('echo 2 >../shared/prices.js');
    run('rm ../shared/prices.js');
    expect(await check()).toEqual(['../shared/prices.js']);
  });

  it.each([
    ['echo 1 >dist/main.js', [1, 0, 0, 0]],
    ['touch rates.json', [1, 0, 0, 0]],
    ['echo >>dist/main.js', [1, 1, 1, 1]],
    ['echo >>../app.log', [1, 1, 0, 0]],
    ['echo >>../shared/prices.js', [1, 1, 1, 1]],
  ])('by `%s` at each start leaves %j files in doubt', async (line, counts) => {
    const { deployDuring } = await deployApp();
    for (const count of counts) expect((await deployDuring(line)).files).toHaveLength(count);
  });

  it("isn't taken for the app's output if the file also changes between starts", async () => {
    const { run, deployDuring } = await deployApp();
    for (let start = 0; start < 3; start++) {
      run('echo >>dist/main.js');
      expect(await deployDuring('echo >>dist/main.js')).toMatchObject({ files: ['dist/main.js'] });
    }
  });

  it("passes for the app's output at its third start, and a later write doesn't", async () => {
    const { run, check, deployDuring } = await deployApp();
    for (const hasOnlyOwnOutput of [false, false, true])
      expect(await deployDuring('echo >>app.db; echo >>dist/main.js')).toMatchObject({ hasOnlyOwnOutput });
    run('echo >>dist/main.js');
    expect(await check()).toEqual(['dist/main.js']);
  });
});
