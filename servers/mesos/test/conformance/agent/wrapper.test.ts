import { existsSync } from 'node:fs';
import { mkdir, mkdtemp, readFile, rm, symlink } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import { findTaskRecords, readTaskRecord } from '#protocols/mesos/task-processes';
import { identifyProcess } from '#support/processes/process';
import { systemClock } from '#support/time/clock';
import { deadlineMs } from '#test/support/deadline';
import { skipped } from '#test/support/skipped';
import { createCommandLauncher } from '../../../src/agent/processes/commands.ts';
import { createProcessScans } from '../../../src/agent/processes/scans.ts';

let folder: string;
let directory: string;
beforeEach(async () => {
  folder = await mkdtemp(join(tmpdir(), 'devcluster-wrapper-'));
  directory = join(folder, 'sandbox');
  await mkdir(directory);
});
afterEach(() => rm(folder, { recursive: true, force: true }));

const shells = ['/bin/sh', '/bin/dash', '/bin/bash', '/bin/ash'].filter(existsSync);

for (const shell of shells)
  describe(`the wrapper run by ${shell}`, { tags: shell === '/bin/sh' ? [] : ['extended'] }, () => testWrapper(shell));

function testWrapper(shell: string): void {
  const scans = createProcessScans(systemClock);
  const launch = (...command: [string, ...string[]]) =>
    createCommandLauncher({ clock: systemClock, scans, folder, shell }).launch({
      directory,
      command,
      environment: { PATH: '/usr/bin:/bin', MESOS_SANDBOX: directory },
    });
  const run = async (script: string) => (await launch('/bin/sh', '-c', script)).exited;

  test.each([
    ['exit 0', { status: 0 }],
    ['exit 77', { status: 77 }],
    ['exit 143', { status: 143 }],
    ['exit 255', { status: 255 }],
    ['kill -TERM $$', { signal: 'SIGTERM' }],
    ['kill -KILL $$', { signal: 'SIGKILL' }],
    ['kill -HUP $$', { signal: 'SIGHUP' }],
    ['kill -INT $$', { signal: 'SIGINT' }],
    ['kill -ABRT $$', { signal: 'SIGABRT' }],
    // A signal to the whole group passes the wrapper by.
    ['kill -TERM 0', { signal: 'SIGTERM' }],
  ])('records how `%s` ends, also for a later reader', async (script, end) => {
    expect(await run(script)).toMatchObject(end);
    expect((await readTaskRecord(directory))?.end).toMatchObject(end);
  });

  test('records its process before the command runs', async () => {
    const container = await launch('/bin/sh', '-c', 'cat .devcluster-task; exec sleep 1000');
    await expect.poll(() => readFile(join(directory, 'stdout'), 'utf8').catch(() => '')).toMatch(/^started .*\n/);
    expect((await readTaskRecord(directory))?.leader).toEqual(identifyProcess(container.pid));
    container.kill(deadlineMs);
    expect(await container.exited).toMatchObject({ signal: 'SIGTERM' });
    expect(await findTaskRecords(directory)).toEqual([]);
  });

  test('has its record when the launch ends, even if it is slow to start', async () => {
    const enterNames = async () => ['/bin/sh', '-c', 'sleep 0.2; exec "$@"', 'sh'];
    const launcher = createCommandLauncher({ clock: systemClock, scans, folder, shell, enterNames });
    const environment = { PATH: '/usr/bin:/bin', MESOS_SANDBOX: directory };
    const command = await launcher.launch({ directory, command: ['true'], environment });
    expect((await readTaskRecord(directory))?.leader.pid).toBe(command.pid);
    await command.exited;
  });

  test('ends the launch if it never runs', async () => {
    const launcher = createCommandLauncher({ clock: systemClock, scans, folder, enterNames: async () => ['false'] });
    const command = await launcher.launch({ directory, command: ['true'], environment: { PATH: '/usr/bin:/bin' } });
    expect(await command.exited).toEqual({ status: 1 });
  });

  describe('for a job', () => {
    const launchJob = async (script: string, hasInput = false) => {
      const launcher = createCommandLauncher({ clock: systemClock, scans, folder, shell });
      const environment = { PATH: '/usr/bin:/bin', MESOS_SANDBOX: directory };
      const job = await launcher.launch({ directory, command: ['sh', '-c', script], environment, job: { hasInput } });
      return { ...job, input: launcher.findInput(directory) };
    };
    const readOutput = () => Promise.all(['stdout', 'stderr'].map((name) => readFile(join(directory, name), 'utf8')));

    test('keeps what was written before a redirection to /dev/stdout or /dev/stderr', async () => {
      const job = await launchJob('echo 1; echo 2 >/dev/stdout; echo a >/dev/stderr; echo b >/dev/stderr; exit 3');
      expect(await job.exited).toEqual({ status: 3 });
      expect(await readOutput()).toEqual(['1\n2\n', 'a\nb\n']);
    });

    test('ends although a process that the command left behind has its output open', async () => {
      expect(await (await launchJob('sleep 1000 & echo done')).exited).toEqual({ status: 0 });
      expect(await readOutput()).toEqual(['done\n', '']);
    });

    test.runIf(shell === '/bin/sh')(
      'ends although a daemon that ignores SIGTERM has its output open',
      { tags: ['slow'] },
      async () => {
        expect(await (await launchJob("trap '' TERM; sleep 1000 & echo done")).exited).toEqual({ status: 0 });
        expect(await readOutput()).toEqual(['done\n', '']);
      },
    );

    test.skipIf(skipped(process.platform === 'linux', "a job's full disk", 'only Linux has /dev/full'))(
      'records that the disk is full, and lets the command run to its end',
      async () => {
        await symlink('/dev/full', join(directory, 'stdout'));
        expect(await (await launchJob('seq 100000 && echo end >&2')).exited).toEqual({ status: 0 });
        expect(await readFile(join(directory, 'stderr'), 'utf8')).toBe('end\n');
        expect((await readTaskRecord(directory))?.outputLoss).toContain('No space left on device');
      },
    );

    test('passes input that the command opens as /dev/stdin', async () => {
      const job = await launchJob('cat /dev/stdin', true);
      job.input?.end('rows\n');
      expect(await job.exited).toEqual({ status: 0 });
      expect(await readOutput()).toEqual(['rows\n', '']);
    });

    test("doesn't end the input of a command that outlasts a kill's SIGTERM", async () => {
      const job = await launchJob("trap '' TERM; read a; kill -TERM 0; echo $a; read b; echo $b", true);
      job.input?.write('first\n');
      await expect.poll(async () => (await readOutput().catch(() => []))[0]).toContain('first');
      job.input?.end('second\n');
      await job.exited;
      expect(await readOutput()).toEqual(['first\nsecond\n', '']);
    });

    test('ends with a command that leaves its input unread', async () => {
      expect(await (await launchJob('exit 4', true)).exited).toEqual({ status: 4 });
    });
  });

  test('runs programs only, never builtins of the shell', async () => {
    expect(await (await launch('exit', '7')).exited).toEqual(expect.objectContaining({ status: expect.any(Number) }));
    expect((await readTaskRecord(directory))?.end).not.toEqual({ status: 7 });
  });

  test('passes arguments, the environment and an empty input as they are', async () => {
    const odd = `a  b\n'"$HOME\\ *`;
    await (await launch('sh', '-c', 'printf %s "$1"; printf %s "$MESOS_SANDBOX"; cat', 'x', odd)).exited;
    expect(await readFile(join(directory, 'stdout'), 'utf8')).toBe(odd + directory);
  });

  test.skipIf(skipped(process.platform === 'linux', 'open files of a command', 'only Linux has /proc'))(
    'leaves only its own two files open in the command',
    async () => {
      await run('ls -l /proc/self/fd');
      const open = await readFile(join(directory, 'stdout'), 'utf8');
      const ours = open.split('\n').filter((line) => line.includes(directory));
      expect(ours.map((line) => line.replace(/.*\//, ''))).toEqual(['stdout', 'stderr']);
    },
  );
}
