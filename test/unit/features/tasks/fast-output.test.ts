/** @module-tag extended */
import { setImmediate } from 'node:timers/promises';
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import type { MesosClient } from '../../../../src/clients/mesos.ts';
import { copyTaskOutput } from '../../../../src/features/tasks/copy-output.ts';
import type { OnLines } from '../../../../src/features/tasks/internal/stream-reader.ts';
import { readTaskLogs, type TaskLogOptions } from '../../../../src/features/tasks/logs.ts';

interface File {
  /** Called once for each request. @returns the offsets of the oldest byte that is left and of the end */
  extent(): [number, number];
  bytes(from: number, to: number): Buffer;
}

const fixed = (bytes: Buffer): File => ({ extent: () => [0, bytes.length], bytes: (...at) => bytes.subarray(...at) });

/** Repeats a line, and grows by `step` bytes with each request. @param kept how much is left at the nth request */
function endless(line: string, step: number, kept = (_request: number) => Number.POSITIVE_INFINITY): File {
  let requests = 0;
  return {
    extent() {
      const size = ++requests * step;
      return [Math.max(0, size - kept(requests)), size];
    },
    bytes: (from, to) =>
      Buffer.alloc(to - from + line.length, line).subarray(from % line.length, to - from + (from % line.length)),
  };
}

function agentWith(files: Record<string, File>, isRaw: boolean) {
  const cost = { requests: 0, bytes: 0 };
  const page = async (name: string, from: number, length: number) => {
    await setImmediate();
    const file = files[name] ?? fixed(Buffer.alloc(0));
    const [oldest, size] = file.extent();
    const offset = from < 0 ? size : Math.max(from, oldest);
    const data = file.bytes(offset, Math.min(size, offset + length));
    cost.requests++;
    cost.bytes += data.length;
    return { offset, data };
  };
  const client: Pick<MesosClient, 'read' | 'readRaw'> = {
    async read(_sandbox, name, from, length = 65_536) {
      const { offset, data } = await page(name, from, length);
      return { offset, data: data.toString() };
    },
    readRaw: async (_sandbox, name, from, length) => (isRaw ? page(name, from, Math.min(length, 1 << 20)) : undefined),
  };
  const mesos = {
    ...client,
    state: async () => ({}),
    sandbox: async (taskId: string) => ({ taskId }),
  } as unknown as MesosClient;
  const defaults = { follow: false, streams: ['stdout', 'stderr'] as const, tasks: async () => [{ id: 'a' }] };
  const read = (options: Partial<TaskLogOptions>, onLines: OnLines) =>
    readTaskLogs(mesos, { ...defaults, signal: new AbortController().signal, ...options }, onLines);
  const linesOf = async (options: Partial<TaskLogOptions>) => {
    const seen: string[][] = [];
    await read(options, ({ lines }) => seen.push(lines));
    return seen.flat();
  };
  return { mesos, cost, read, linesOf };
}

type Agent = ReturnType<typeof agentWith>;

describe.each([
  ['bytes', true],
  ['only text', false],
])('from an agent that returns %s', (_, isRaw) => {
  it('the last lines are those of the whole output', async () => {
    const part = fc.constantFrom('\n', 'a\n', 'é€🙂', `${'€'.repeat(15_000)}\n`);
    await fc.assert(
      fc.property(fc.array(part), fc.option(fc.nat(6), { nil: undefined }), async (parts, tail) => {
        const text = parts.join('');
        const all = text === '' ? [] : text.replace(/\n$/, '').split('\n');
        const shown = await agentWith({ stdout: fixed(Buffer.from(text)) }, isRaw).linesOf({ tail });
        expect(shown).toEqual(all.slice(Math.max(0, all.length - (tail ?? all.length))));
      }),
    );
  });

  it('the last lines cost the same at any size and write rate', async () => {
    for (const step of [100_001, 1e9 + 1]) {
      const { linesOf, cost } = agentWith({ stdout: endless('yes\n', step) }, isRaw);
      expect(await linesOf({ tail: 3, streams: ['stdout'] })).toEqual(['yes', 'yes', 'yes']);
      expect(cost.requests).toBeLessThanOrEqual(4);
      expect(cost.bytes).toBeLessThan(200_000);
    }
  });

  it('the last lines are found again if they are dropped meanwhile', async () => {
    for (const trimmedAt of [2, 3]) {
      const stdout = endless('yes\n', 1e6, (request) =>
        request < trimmedAt ? 1e9 : (request - trimmedAt + 0.5) * 1e6,
      );
      expect(await agentWith({ stdout }, isRaw).linesOf({ tail: 2 })).toEqual(['yes', 'yes']);
    }
  });

  it('the end of a file without newlines is found without reading all of it', async () => {
    const { linesOf, cost } = agentWith({ stdout: { ...endless('.', 0), extent: () => [0, 1e9] } }, isRaw);
    expect((await linesOf({ tail: 1 })).join('')).toHaveLength(1 << 20);
    expect(cost.bytes).toBeLessThan(3e6);
  });

  it('stderr is followed while stdout never pauses', async () => {
    const files = { stdout: endless(`${'y'.repeat(999)}\n`, 1e7), stderr: fixed(Buffer.from('first\n')) };
    const done = new AbortController();
    const errors: string[] = [];
    await agentWith(files, isRaw).read({ follow: true, signal: done.signal }, ({ stream, lines }) => {
      if (stream === 'stdout') return;
      files.stderr = fixed(Buffer.from('first\nsecond\n'));
      if (errors.push(...lines) === 2) done.abort();
    });
    expect(errors).toEqual(['first', 'second']);
  });
});

describe('while following', () => {
  /** Follows stdout until `count` lines were shown. @param next called before each later search for tasks */
  async function follow(agent: Agent, count: number, options: Partial<TaskLogOptions>, next: () => string[]) {
    const done = new AbortController();
    const seen: string[] = [];
    let rounds = 0;
    const tasks = async () => {
      if (++rounds > 4) done.abort();
      return (rounds === 1 ? ['a'] : next()).map((id) => ({ id }));
    };
    await agent.read({ follow: true, streams: ['stdout'], signal: done.signal, tasks, ...options }, ({ lines }) => {
      if (seen.push(...lines) >= count) done.abort();
    });
    return seen;
  }

  it('a character is whole although the output paused within it', async () => {
    const bytes = Buffer.from('5 €\n');
    const files = { stdout: fixed(bytes.subarray(0, 3)) };
    const rest = () => {
      files.stdout = fixed(bytes);
      return ['a'];
    };
    expect(await follow(agentWith(files, true), 1, {}, rest)).toEqual(['5 €']);
  });

  it('a last line without a newline is shown when its task has ended', async () => {
    const agent = agentWith({ stdout: fixed(Buffer.from('started\nout of memory')) }, true);
    const ended = { frameworks: [{ tasks: [], completed_tasks: [{ id: 'a', statuses: [] }] }] };
    const end = () => {
      Object.assign(agent.mesos, { state: async () => ended });
      return [];
    };
    expect(await follow(agent, 2, {}, end)).toEqual(['started', 'out of memory']);
    expect(await follow(agent, 1, { tail: 1 }, end)).toEqual(['out of memory']);
  });

  it('a task that starts later is shown from its first line, whatever the tail', async () => {
    const agent = agentWith({ stdout: fixed(Buffer.from('one\ntwo\n')) }, true);
    expect(await follow(agent, 3, { tail: 1 }, () => ['a', 'b'])).toEqual(['two', 'one', 'two']);
  });
});

it('nothing more is read until the consumer has taken the last lines', async () => {
  const { read, cost } = agentWith({ stdout: endless('yes\n', 1e9) }, true);
  const [called, taken] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()];
  const reading = read({}, () => {
    called.resolve();
    return taken.promise;
  });
  await called.promise;
  for (let turn = 0; turn < 10; turn++) await setImmediate();
  expect(cost.bytes).toBe(1 << 20);
  taken.reject(new Error('closed'));
  await expect(reading).rejects.toThrow('closed');
});

it("a job's stderr is copied while its stdout never pauses", async () => {
  const files = { stdout: endless('yes\n', 1e6), stderr: fixed(Buffer.from('first\n')) };
  const ended = Promise.withResolvers<void>();
  let errors = '';
  const { mesos } = agentWith(files, false);
  await copyTaskOutput(mesos, await mesos.sandbox('a'), ended.promise, (data, stream) => {
    if (stream === 'stdout') return;
    const text = data.toString();
    errors += text;
    files.stderr = fixed(Buffer.from('first\nsecond\n'));
    if (text !== 'second\n') return;
    const extent = files.stdout.extent();
    files.stdout = { ...files.stdout, extent: () => extent };
    ended.resolve();
  });
  expect(errors).toBe('first\nsecond\n');
});

it("a job's output is still copied after a gap, which is reported at once and in the end", async () => {
  const stdout: File = { ...fixed(Buffer.from('lost kept')), extent: () => [5, 9] };
  const { mesos } = agentWith({ stdout }, true);
  const written = { stdout: '', stderr: '' };
  const copying = copyTaskOutput(mesos, await mesos.sandbox('a'), Promise.resolve(), (data, stream) => {
    written[stream] += data.toString();
  });
  await expect(copying).rejects.toThrow(/dropped 5 .* of stdout/);
  expect(written).toEqual({ stdout: 'kept', stderr: expect.stringContaining('dropped') });
});
