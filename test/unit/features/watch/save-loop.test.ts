// Which changes start a deployment of `deploy --watch`. The tests report the changes themselves and move the clock.
import { execFileSync } from 'node:child_process';
import { chmodSync, realpathSync, rmSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it, onTestFinished, vi } from 'vitest';
import { formatFileList } from '#support/text/file-list';
import { deployOnSave } from '../../../../src/features/watch/internal/deploy-on-save.ts';
import { createRepository } from '../../cli/init-repository.ts';

beforeEach(() => void vi.useFakeTimers({ toFake: ['performance'] }));
afterEach(() => void vi.useRealTimers());

/** Starts the loop in a folder where apps can write all but `*.src`. Git tracks `tracked`, and ignores `*.log`. */
async function startLoop({ hasGit = false } = {}) {
  const cwd = realpathSync(await createRepository({ tracked: '', '.gitignore': '*.log\n' }));
  if (hasGit) execFileSync('sh', ['-c', 'git init -q --template= && git add tracked'], { cwd });
  const [deployments, messages, runningCommands] = [[] as string[], [] as string[], new Set<string>()];
  const print = (text: string) => void messages.push(text);
  const stop = new AbortController();
  let waiting = Promise.withResolvers<number | undefined>();
  let changes = Promise.withResolvers<string[]>();
  let outcome = Promise.withResolvers<boolean>();
  const ended = deployOnSave({
    files: {
      add() {},
      close() {},
      next(timeoutMs) {
        changes = Promise.withResolvers();
        waiting.resolve(timeoutMs);
        return changes.promise;
      },
    },
    definitionFiles: new Set([join(cwd, 'definition.log')]),
    isWritable: (file) => !file.endsWith('.src'),
    runningCommands,
    deploy(saved, signal) {
      deployments.push(saved.map((file) => basename(file)).join(' '));
      outcome = Promise.withResolvers();
      const { resolve } = outcome;
      signal.addEventListener('abort', () => resolve(true));
      return outcome.promise;
    },
    cwd,
    progress: { note: print, warn: print },
    signal: stop.signal,
  });
  onTestFinished(async () => {
    stop.abort();
    await ended.catch(() => {});
  });
  await waiting.promise;
  /**
   * Lets time pass, then writes the files (null removes one) and reports them.
   * @returns how long the loop waits for the next change
   */
  const change = (files: Record<string, string | null>, afterMs = 0) => {
    vi.advanceTimersByTime(afterMs);
    for (const [name, text] of Object.entries(files))
      if (text === null) rmSync(join(cwd, name));
      else writeFileSync(join(cwd, name), text);
    waiting = Promise.withResolvers();
    changes.resolve(Object.keys(files).map((name) => join(cwd, name)));
    return Promise.race([waiting.promise, ended]);
  };
  const finish = async (hasSucceeded: boolean) => {
    outcome.resolve(hasSucceeded);
    await outcome.promise;
  };
  /** @returns the saved files of each deployment since the last call, without the initial deployment */
  const takeDeployments = () => deployments.splice(1);
  return { cwd, change, finish, takeDeployments, messages, runningCommands };
}

describe('a saved file', () => {
  it.each([
    ['is not deployed again after a success', true, 'b'],
    ['is deployed again with the next save after a failure', false, 'a b'],
  ])('%s', async (_, hasSucceeded, next) => {
    const { change, finish, takeDeployments } = await startLoop();
    await change({ a: '1' });
    await finish(hasSucceeded);
    expect(await change({ b: '1' })).toBeUndefined();
    expect(takeDeployments()).toEqual(['a', next]);
  });

  it.each([
    ['with other content replaces a running deployment', 'a', '2', ['a', 'a']],
    ['with the same content leaves a running deployment alone', 'a', '1', ['a']],
    ['that no app can write always replaces a running deployment', 'a.src', '1', ['a.src', 'a.src']],
  ])('%s', async (_, name, text, expected) => {
    const { change, takeDeployments } = await startLoop();
    await change({ [name]: '1' });
    await change({ [name]: text });
    expect(takeDeployments()).toEqual(expected);
  });

  it('is deployed with the same content once the deployment has ended', async () => {
    const { change, finish, takeDeployments } = await startLoop();
    await change({ a: '1' });
    await finish(true);
    await change({ a: '1' });
    expect(takeDeployments()).toEqual(['a', 'a']);
  });

  it('is deployed when it is removed', async () => {
    const { change, takeDeployments } = await startLoop();
    await change({ tracked: null });
    expect(takeDeployments()).toEqual(['tracked']);
  });

  it('is deployed when only its mode has changed', async () => {
    const { cwd, change, takeDeployments } = await startLoop();
    await change({ a: '1' });
    chmodSync(join(cwd, 'a'), 0o755);
    await change({ a: '1' });
    expect(takeDeployments()).toEqual(['a', 'a']);
  });

  it('is left out if git ignores it and it is no definition, with one note for its folder', async () => {
    const { change, takeDeployments, messages } = await startLoop({ hasGit: true });
    await change({ a: '1', 'a.log': '1', 'definition.log': '1' });
    await change({ 'b.log': '1' });
    expect(takeDeployments()).toEqual(['a definition.log']);
    expect(messages).toEqual(['not watched, because git ignores it: a.log']);
  });
});

describe("while a project's command runs", () => {
  it('an untracked file waits for its end', async () => {
    const { change, takeDeployments, runningCommands } = await startLoop();
    runningCommands.add('make');
    expect(await change({ output: '1' })).toBe(100);
    expect(takeDeployments()).toEqual([]);
    runningCommands.clear();
    expect(await change({}, 100)).toBeUndefined();
    expect(takeDeployments()).toEqual(['output']);
  });

  it.each(['tracked', 'a.src'])('the file %s is deployed at once, with those that wait', async (name) => {
    const { change, takeDeployments, runningCommands } = await startLoop({ hasGit: name === 'tracked' });
    runningCommands.add('make');
    await change({ output: '1', [name]: '1' });
    expect(takeDeployments()).toEqual([`${name} output`]);
  });

  it.each([
    ['a change that is undone is deployed, since the command may have read it', '2', ['a', 'a']],
    ['a file that is written again as it was is not deployed', '1', ['a']],
    ['a file that is removed and written again as it was is not deployed', null, ['a']],
  ])('%s', async (_, meanwhile, expected) => {
    const { change, takeDeployments, runningCommands } = await startLoop();
    await change({ a: '1' });
    runningCommands.add('make');
    await change({ a: meanwhile });
    runningCommands.clear();
    await change({ a: '1' });
    expect(takeDeployments()).toEqual(expected);
  });

  it('a file whose removal was deployed is deployed again when it returns', async () => {
    const { change, takeDeployments, runningCommands } = await startLoop();
    await change({ a: '1' });
    runningCommands.add('make');
    await change({ a: null, 'b.src': '1' });
    runningCommands.clear();
    await change({ a: '1' });
    expect(takeDeployments()).toEqual(['a', 'b.src a', 'a']);
  });
});

/** Plays an app that writes its files 300 ms after each deployment, until they are held back for the first time. */
async function startWritingApp(names = ['pid']) {
  const loop = await startLoop();
  let count = 0;
  const write = () => loop.change(Object.fromEntries(names.map((name) => [name, `${count++}`])), 300);
  for (let i = 0; i < 3; i++) await write();
  expect(loop.takeDeployments()).toHaveLength(3);
  return { ...loop, write, pauseMs: await write() };
}

describe('a file that changes after each deployment', () => {
  const warning = (outcome: string) =>
    `pid changes after each deployment, as if an app wrote it. ${outcome} If an app does, list the file in .gitignore; if you do, \`git add\` it and start --watch again.`;

  it('is postponed twice, and then no longer deployed', async () => {
    const { change, write, pauseMs, takeDeployments, messages } = await startWritingApp();
    expect(pauseMs).toBe(1360);
    expect(await change({}, 1000)).toBe(360);
    expect(takeDeployments()).toEqual([]);
    await change({}, 360);
    await change({}, await write());
    expect(takeDeployments()).toEqual(['pid', 'pid']);
    expect(await change({}, await write())).toBeUndefined();
    await write();
    await change({ 'a.src': '1' });
    expect(takeDeployments()).toEqual(['a.src']);
    expect(messages.slice(0, 3)).toEqual([
      warning('It is deployed once it has stayed unchanged for 2 s.'),
      warning('It is deployed once it has stayed unchanged for 3 s.'),
      warning('This change is not deployed until you save another file.'),
    ]);
  });

  it('is deployed before its pause is over when another file is saved', async () => {
    const { change, takeDeployments } = await startWritingApp();
    await change({ 'a.src': '1' });
    expect(takeDeployments()).toEqual(['a.src pid']);
  });

  it("begins its own pause again at each change, without a second warning or a delay of another file's", async () => {
    const { change, messages } = await startWritingApp(['pid', 'state']);
    expect(await change({ state: 'again' }, 500)).toBe(860);
    expect(await change({ pid: 'again' }, 100)).toBe(1260);
    expect(messages).toHaveLength(2);
  });
});

it.each([
  [['/shop/a', '/shop/src/b'], 'a, src/b'],
  [['/shop/a', '/shop/b', '/shop/c'], 'a, b and 1 more'],
])('names at most two of the files %j', (files, text) => {
  expect(formatFileList('/shop', files, 2)).toBe(text);
});
