/** @module-tag extended */
import { execFileSync } from 'node:child_process';
import {
  chmodSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  realpathSync,
  renameSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, it, type TestContext } from 'vitest';
import { sleep } from '#support/async/retry';
import { type FileWatch, watchFiles } from '#support/files/file-watch';
import { seededRandom } from '#support/values/random';
import { deployOnSave, type SaveLoopOptions } from '../../../../../src/features/watch/internal/deploy-on-save.ts';
import { eventually } from '../../../../support/eventually.ts';

/** How far the loop has come. It has handled a batch of changes when it asks for the next. */
interface LoopState {
  handledFiles: Set<string>;
  /** Whether the loop waits for a change, and has no earlier one left to decide on. */
  isIdle: boolean;
}

function observeLoop(files: FileWatch, state: LoopState): FileWatch {
  let batch: string[] = [];
  return {
    ...files,
    async next(timeoutMs) {
      for (const file of batch) state.handledFiles.add(file);
      state.isIdle = timeoutMs === undefined;
      batch = await files.next(timeoutMs);
      state.isIdle = false;
      return batch;
    },
  };
}

/** Watches a new repository, in which git tracks `tracked.txt` and ignores `*.log`. */
function watchProject(
  { onTestFinished }: TestContext,
  deploy: (folder: string, runningCommands: Set<string>, loop: LoopState) => SaveLoopOptions['deploy'],
) {
  // The parent folder is watched too, so tests that run together can't share it.
  const parent = realpathSync(mkdtempSync(join(tmpdir(), 'deploy-on-save-')));
  const folder = join(parent, 'project');
  mkdirSync(folder);
  for (const name of ['tracked.txt', 'untracked.txt']) writeFileSync(join(folder, name), '0');
  writeFileSync(join(folder, '.gitignore'), '*.log\n');
  for (const args of [
    ['init', '-q'],
    ['add', 'tracked.txt'],
  ])
    execFileSync('git', args, { cwd: folder });
  const messages: string[] = [];
  const print = (text: string) => void messages.push(text);
  const files = watchFiles({ ignored: '/nowhere', selectFolders: (folders) => folders, warn: print });
  files.add([folder]);
  const runningCommands = new Set<string>();
  const stop = new AbortController();
  const loop = { handledFiles: new Set<string>(), isIdle: false };
  const ended = deployOnSave({
    files: observeLoop(files, loop),
    definitionFiles: new Set(),
    isWritable: () => true,
    runningCommands,
    deploy: deploy(folder, runningCommands, loop),
    cwd: folder,
    progress: { note: print, warn: print },
    signal: stop.signal,
  }).catch(() => {});
  onTestFinished(async () => {
    stop.abort();
    await ended;
    files.close();
    rmSync(parent, { recursive: true });
  });
  return { folder, messages };
}

const seeds = Array.from({ length: 8 }, (_, i) => `${process.env.DEVCLUSTER_TEST_SEED ?? 1}.${i}`);

describe.concurrent('deploy --watch', () => {
  it.for(seeds)(
    'runs the last of many saves at random moments (seed %s)',
    { tags: ['slow'] },
    async (seed, context) => {
      const [saveRandom, deployRandom] = [seededRandom(`save ${seed}`), seededRandom(`deploy ${seed}`)];
      const running: Record<string, string> = {};
      // Like an app outside git, this one only gets the files that it is told of. A broken file fails its build.
      const { folder } = watchProject(context, () => async (saved, signal) => {
        const contents = saved.map((file) => [file, readFileSync(file, 'utf8')] as const);
        await sleep(deployRandom() * 100);
        if (signal.aborted || contents.some(([, text]) => text === 'broken')) return false;
        Object.assign(running, Object.fromEntries(contents));
        await sleep(deployRandom() * 200);
        return true;
      });
      const expected: Record<string, string> = {};
      const save = (name: string, text: string) => {
        const file = join(folder, name);
        const isRenamed = saveRandom() < 0.5;
        writeFileSync(isRenamed ? `${file}~` : file, text);
        if (isRenamed) renameSync(`${file}~`, file);
        expected[file] = text;
      };
      for (let i = 1; i <= 12; i++) {
        const name = saveRandom() < 0.7 ? 'tracked.txt' : 'untracked.txt';
        if (saveRandom() < 0.3) save(name, 'broken');
        await sleep(saveRandom() * 300);
        save(name, String(i));
      }
      await context.expect.poll(() => running).toEqual(expected);
    },
  );

  it('deploys a save that arrives while the previous deployment succeeds', async (context) => {
    const calls: string[][] = [];
    const { folder } = watchProject(context, () => async (saved, signal) => {
      calls.push([...saved]);
      const replaced = Promise.withResolvers<void>();
      signal.addEventListener('abort', () => replaced.resolve());
      return replaced.promise.then(() => true);
    });
    writeFileSync(join(folder, 'tracked.txt'), '1');
    await context.expect.poll(() => calls).toEqual([[], [join(folder, 'tracked.txt')]]);
  });

  it('stops deploying an app that writes into its folder, and says so', { tags: ['slow'] }, async (context) => {
    const calls: string[][] = [];
    const { folder, messages } = watchProject(context, (folder) => async (saved, signal) => {
      calls.push([...saved]);
      writeFileSync(join(folder, 'app.pid'), String(calls.length));
      return sleep(60_000, signal).then(
        () => true,
        () => false,
      );
    });
    await context.expect.poll(() => messages.at(-1)).toMatch(/^app\.pid changes after each .* is not deployed/);
    const count = calls.length;
    writeFileSync(join(folder, 'tracked.txt'), '1');
    await context.expect.poll(() => calls[count]).toContain(join(folder, 'tracked.txt'));
  });

  it('lets a deployment finish whose build writes the same content again', async (context) => {
    const calls: string[][] = [];
    const { folder, messages } = watchProject(context, (folder) => async (saved, signal) => {
      calls.push([...saved]);
      writeFileSync(join(folder, 'tracked.txt'), 'generated');
      // The note about this file shows that the other change has been read.
      if (calls.length === 2) writeFileSync(join(folder, 'build.log'), '');
      await sleep(60_000, signal).catch(() => {});
      return true;
    });
    await context.expect.poll(() => messages).toHaveLength(1);
    writeFileSync(join(folder, 'untracked.txt'), '1');
    await context.expect.poll(() => calls[2]).toEqual([join(folder, 'untracked.txt')]);
  });

  it('deploys a change of mode that arrives during a deployment', async (context) => {
    const calls: string[][] = [];
    const { folder } = watchProject(context, (folder) => async (saved, signal) => {
      if (calls.push([...saved]) === 1) writeFileSync(join(folder, 'tracked.txt'), 'edited');
      if (calls.length === 2) chmodSync(join(folder, 'tracked.txt'), 0o755);
      await sleep(60_000, signal).catch(() => {});
      return true;
    });
    await context.expect.poll(() => calls[2]).toEqual([join(folder, 'tracked.txt')]);
  });

  it('lets a command finish that clears and refills a folder which git does not ignore', {
    tags: ['slow'],
  }, async (context) => {
    const outcomes: string[] = [];
    watchProject(context, (folder, runningCommands, loop) => async (_saved, signal) => {
      const waitFor = (isDone: () => boolean) =>
        eventually(() => context.expect(signal.aborted || isDone()).toBe(true));
      runningCommands.add('make');
      rmSync(join(folder, 'dist'), { recursive: true, force: true });
      mkdirSync(join(folder, 'dist'));
      for (const name of ['one', 'two', 'three']) {
        const file = join(folder, 'dist', name);
        loop.handledFiles.delete(file);
        writeFileSync(file, name);
        await waitFor(() => loop.handledFiles.has(file));
      }
      outcomes.push(signal.aborted ? 'interrupted' : 'built');
      runningCommands.delete('make');
      await waitFor(() => loop.isIdle);
      if (!signal.aborted) outcomes.push('deployed');
      return true;
    });
    await context.expect.poll(() => outcomes).toContain('deployed');
    context.expect(outcomes).not.toContain('interrupted');
  });

  it('interrupts a command for the save of a tracked file, and keeps earlier saves', async (context) => {
    const calls: string[][] = [];
    const { folder } = watchProject(context, (_folder, runningCommands) => async (saved, signal) => {
      calls.push([...saved].sort());
      runningCommands.add('make');
      await sleep(60_000, signal).catch(() => {});
      return false;
    });
    for (const name of ['untracked.txt', 'tracked.txt']) writeFileSync(join(folder, name), '1');
    await context.expect.poll(() => calls[1]).toEqual([join(folder, 'tracked.txt'), join(folder, 'untracked.txt')]);
  });

  it('says that a file which git ignores is not watched', async (context) => {
    const { folder, messages } = watchProject(context, () => async () => true);
    writeFileSync(join(folder, 'app.log'), 'started');
    await context.expect.poll(() => messages).toEqual(['not watched, because git ignores it: app.log']);
  });
});
