import { execSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, realpathSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import { sourceLabels } from '#protocols/marathon/source-labels';
import { toFileLabels } from '../../../../../src/features/checkout/files-label.ts';
import { readGitInfo } from '../../../../../src/features/checkout/git.ts';
import { checkFiles } from '../../../../../src/features/outdated/internal/check-files.ts';
import { statePaths } from '../../../../../src/runtime/paths.ts';
import { buildAppInfo } from '../../../../support/builders.ts';
import { eventually } from '../../../../support/eventually.ts';
import { commitAndAddWorktrees, noGit } from '../../../../support/worktrees.ts';

/** Creates a repository, and an app with a task that an earlier command has launched from it. */
async function deployApp({ command = 'node dist/main.js', uncommitted = 'true' } = {}) {
  const home = realpathSync(mkdtempSync(join(tmpdir(), 'changed-files-')));
  onTestFinished(() => rmSync(home, { recursive: true }));
  const [folder, env] = [join(home, 'project'), { XDG_STATE_HOME: home }];
  for (const path of [join(folder, 'dist'), statePaths(env).cluster('test').folder])
    mkdirSync(path, { recursive: true });
  const run = (line: string) => execSync(line, { cwd: folder, stdio: 'pipe' });
  run('echo 1 | tee a.js README.md rates.json dist/main.js dist/lib.js; echo dist >.gitignore');
  commitAndAddWorktrees(folder);
  run(`git config user.name test && git config user.email test@example.com && ${uncommitted}`);
  const git = await readGitInfo(folder);
  const app = buildAppInfo({ id: '/web', cmd: `cd ${folder} && ${command}`, tasks: [{ state: 'TASK_RUNNING' }] });
  const labels = {
    [sourceLabels.time]: '2026-01-01T00:00:00.000Z',
    [sourceLabels.folder]: folder,
    [sourceLabels.commit]: git.version,
    ...toFileLabels((await git.readFiles?.()) ?? [], folder, 'web.json', app),
  };
  Object.assign(app, { labels });
  const launch = async () => {
    const at = Date.now() + 1;
    Object.assign(app.tasks![0]!, { id: `web.${at}`, version: app.version, stagedAt: new Date(at).toISOString() });
    // The file system's clock lags behind.
    await eventually(() => {
      writeFileSync(join(home, 'clock'), 'tick');
      expect(statSync(join(home, 'clock')).ctimeMs).toBeGreaterThan(at);
    });
  };
  await launch();
  return {
    run,
    launch,
    app,
    check: () => checkFiles({ env, cluster: 'test', settingsFiles: [], readings: new Map() }, app),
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

  it("leave out those that were only touched since the deployment's own launch, which no command has seen", async () => {
    const { run, check } = await deployApp({ uncommitted: 'echo 2 >a.js' });
    run('git stash; git stash pop');
    expect(await check()).toEqual([]);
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

  it('include the rebuilt program of an app whose tasks have all crashed', async () => {
    const { run, app, check } = await deployApp();
    Object.assign(app, { version: app.tasks![0]!.stagedAt, tasks: [] });
    expect(await check()).toEqual([]);
    run('echo 2 >dist/main.js');
    expect(await check()).toEqual(['dist/main.js']);
  });
});
