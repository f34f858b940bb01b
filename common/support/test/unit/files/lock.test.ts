import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { mkdir, mkdtemp, readdir, rm, stat, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { asMac } from '#test/support/as-mac';
import { timeoutUnderTest } from '#test/support/deadline';
import { holdTimeouts, untilTrue } from '#test/support/fake-time';
import { type LockOptions, withLock } from '../../../src/files/lock.ts';

let home: string;
const children: ChildProcess[] = [];
beforeEach(async () => {
  home = await mkdtemp(join(tmpdir(), 'lock-'));
});
afterEach(async () => {
  vi.restoreAllMocks();
  for (const child of children.splice(0)) child.kill('SIGKILL');
  await rm(home, { recursive: true, force: true });
});

const locked = <T>(work: () => Promise<T>, options?: LockOptions, name = 'it') =>
  withLock(join(home, 'state/locks'), name, work, options);

it('locks work without /proc in a folder whose path is too long for a socket', async () => {
  asMac();
  const folder = join(home, 'long'.repeat(30));
  const order: string[] = [];
  const hold = (name: string) => () =>
    new Promise<void>((resolve) => setImmediate(() => resolve(void order.push(name))));
  await Promise.all([withLock(folder, 'it', hold('one')), withLock(folder, 'it', hold('two'))]);
  expect(order.sort()).toEqual(['one', 'two']);
  expect(existsSync(folder)).toBe(false);
});

/** A process of its own that runs `script`, in which `locked` is as here. */
async function another(script: string): Promise<ChildProcess> {
  const { build } = await import('esbuild');
  const source = fileURLToPath(new URL('../../../src/files/lock.ts', import.meta.url));
  const { outputFiles } = await build({
    stdin: {
      contents: `import { withLock } from ${JSON.stringify(source)};
        const locked = (work) => withLock(${JSON.stringify(join(home, 'state/locks'))}, 'it', work);
        ${script}`,
      resolveDir: '/',
    },
    bundle: true,
    platform: 'node',
    format: 'cjs',
    write: false,
  });
  const child = spawn(process.execPath, ['-e', outputFiles[0]!.text], { stdio: ['ignore', 'pipe', 'inherit'] });
  children.push(child);
  return child;
}

const holdForEver = `locked(() => new Promise(() => { console.log('held'); setInterval(() => {}, 1e6); }));`;

describe('a lock', () => {
  it('has one holder at a time', async () => {
    let inside = 0;
    const most: number[] = [];
    const work = async () => {
      most.push(++inside);
      await new Promise((resolve) => setImmediate(resolve));
      inside--;
    };
    await Promise.all(Array.from({ length: 20 }, () => locked(work)));
    expect(most).toEqual(Array(20).fill(1));
  });

  it('has one holding process at a time', { tags: ['slow'] }, async () => {
    const count = 50;
    const mark = JSON.stringify(join(home, 'inside'));
    // Whoever finds the mark of another inside fails.
    const script = `
      const { mkdirSync, rmdirSync } = require('node:fs');
      (async () => {
        for (let i = 0; i < ${count}; i++) await locked(async () => { mkdirSync(${mark}); await null; rmdirSync(${mark}); });
        console.log('done');
      })();`;
    const processes = await Promise.all(Array.from({ length: 4 }, () => another(script)));
    const codes = await Promise.all(processes.map(async (child) => (await once(child, 'exit'))[0]));
    expect(codes).toEqual([0, 0, 0, 0]);
  });

  it('returns the result of the work, is released when it throws, and leaves nothing behind', async () => {
    expect(await locked(async () => 42)).toBe(42);
    await expect(locked(() => Promise.reject(new Error('no')))).rejects.toThrow('no');
    expect(await locked(async () => 43)).toBe(43);
    expect(await readdir(home)).toEqual([]);
  });

  it("doesn't affect locks with other names", async () => {
    expect(await locked(() => locked(async () => 1, {}, 'another'))).toBe(1);
  });

  it('fails at once with a timeout of 0, and names the holder', async () => {
    // The holder has only a second to give its name.
    holdTimeouts();
    await locked(
      async () => {
        await expect(locked(async () => {}, { timeoutMs: 0 })).rejects.toMatchObject({
          kind: 'conflict',
          code: 'LOCK_HELD',
          details: { holder: 'up (process 7)' },
        });
      },
      { holder: 'up (process 7)' },
    );
  });

  it('is waited for as long as it passes on, however long that takes in total', async () => {
    holdTimeouts();
    const timers = vi.spyOn(globalThis, 'setTimeout').mock.calls;
    const options = { timeoutMs: timeoutUnderTest(1000) };
    const ends: (() => void)[] = [];
    const work = () => new Promise<void>((resolve) => ends.push(resolve));
    const first = locked(work);
    await untilTrue(() => ends.length === 1);
    const second = locked(work, options);
    await untilTrue(() => timers.length === 1);
    const third = locked(async () => 'last', options);
    await untilTrue(() => timers.length === 2);
    vi.advanceTimersByTime(900);
    ends[0]!();
    // Both learn of the release on their own, in either order: the second takes the lock, and the third waits for it.
    await untilTrue(() => ends.length === 2 && timers.length === 3);
    vi.advanceTimersByTime(900);
    ends[1]!();
    expect(await Promise.all([first, second, third])).toEqual([undefined, undefined, 'last']);
  });

  it('of a process that was killed is free at once', async () => {
    const child = await another(holdForEver);
    await once(child.stdout!, 'data');
    await expect(locked(async () => {}, { timeoutMs: 0 })).rejects.toMatchObject({ code: 'LOCK_HELD' });
    const waiting = locked(async () => 'mine');
    child.kill('SIGKILL');
    expect(await waiting).toBe('mine');
    expect(existsSync(join(home, 'state'))).toBe(false);
  });

  it('of a stopped process is refused with its pid', async () => {
    const child = await another(holdForEver);
    await once(child.stdout!, 'data');
    child.kill('SIGSTOP');
    await expect(locked(async () => {}, { timeoutMs: timeoutUnderTest(50) })).rejects.toThrow(`pid ${child.pid}`);
  });

  it('is not waited for after an interruption', async () => {
    const interrupted = new AbortController();
    await locked(async () => {
      const waiting = locked(async () => {}, { signal: interrupted.signal });
      interrupted.abort(new Error('Ctrl-C'));
      await expect(waiting).rejects.toThrow('Ctrl-C');
    });
  });

  it('works in a folder with a long path', async () => {
    const long = join(home, 'x'.repeat(120));
    expect(await withLock(long, 'it', async () => 1)).toBe(1);
  });

  it("reports that the folder can't be written", async () => {
    await mkdir(join(home, 'state'));
    await writeFile(join(home, 'state/locks'), '');
    await expect(locked(async () => 1)).rejects.toMatchObject({ code: 'EEXIST' });
  });
});

it("other users can't enter the folder of the locks", async () => {
  expect((await locked(() => stat(join(home, 'state/locks')))).mode & 0o777).toBe(0o700);
});
