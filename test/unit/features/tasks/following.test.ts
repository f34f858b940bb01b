import { Writable } from 'node:stream';
import { expect, it } from 'vitest';
import { createOutput } from '../../../../src/cli/terminal/output.ts';
import { createTaskLinePrinter } from '../../../../src/cli/terminal/task-lines.ts';
import type { MesosClient, Sandbox } from '../../../../src/clients/mesos.ts';
import type { TaskLines } from '../../../../src/features/tasks/files.ts';
import { createStreamReader, readSome } from '../../../../src/features/tasks/internal/stream-reader.ts';

/** Follows a task as `logs -f` does. `poll` gives a file new content, and returns all that was printed so far. */
function follow(showsUnfinished = true) {
  const files = { stdout: '', stderr: '' };
  const read = async (_sandbox: Sandbox, file: TaskLines['stream'], offset: number) =>
    offset < 0 ? { offset: files[file].length, data: '' } : { offset, data: files[file].slice(offset) };
  const mesos = { read, readRaw: async () => undefined } as unknown as MesosClient;
  let printed = '';
  const stdout = new Writable({
    write(chunk, _encoding, done) {
      printed += chunk;
      done();
    },
  });
  const print = createTaskLinePrinter({ output: createOutput({ write() {} }, { json: false, color: false }) }, stdout);
  const open = (stream: TaskLines['stream']) =>
    createStreamReader({ mesos, sandbox: { taskId: 'web' } as Sandbox, stream }, { showsUnfinished }, print);
  const readers = { stdout: open('stdout'), stderr: open('stderr') };
  return async function poll(stream: TaskLines['stream'], content: string): Promise<string> {
    files[stream] = content;
    for (let round = 0; round < 3; round++) await readSome(readers[stream]);
    return printed;
  };
}

it('starts again when the task truncates its file', async () => {
  const poll = follow();
  await poll('stdout', 'a long first line\n');
  expect(await poll('stdout', 'after\n')).toBe('web  a long first line\nweb  after\n');
});

it('repeats nothing after the agent has not served the file for a moment', async () => {
  const poll = follow();
  await poll('stdout', 'one\n');
  await poll('stdout', '');
  expect(await poll('stdout', 'one\ntwo\n')).toBe('web  one\nweb  two\n');
});

it('shows an unfinished line, and continues it', async () => {
  const poll = follow();
  expect(await poll('stdout', 'migrating')).toBe('web  migrating');
  expect(await poll('stdout', 'migrating..')).toBe('web  migrating..');
  expect(await poll('stdout', 'migrating... done\nnext\n')).toBe('web  migrating... done\nweb  next\n');
});

it('shows a line whole after another one has interrupted it', async () => {
  const poll = follow();
  await poll('stdout', 'migra');
  await poll('stderr', 'warning\n');
  expect(await poll('stdout', 'migrating\n')).toBe('web  migra\nweb! warning\nweb  migrating\n');
});

it('gives programs only whole lines', async () => {
  const poll = follow(false);
  expect(await poll('stdout', 'migra')).toBe('');
  expect(await poll('stdout', 'migrating\n')).toBe('web  migrating\n');
});
