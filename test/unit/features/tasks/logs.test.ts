import * as fc from 'fast-check';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import type { MesosClient, Sandbox } from '../../../../src/clients/mesos.ts';
import { readTextChunk } from '../../../../src/features/tasks/files.ts';
import {
  createStreamReader,
  readSome,
  type StreamReader,
} from '../../../../src/features/tasks/internal/stream-reader.ts';
import { timeOfLine } from '../../../../src/features/tasks/line-time.ts';
import { lastTaskLines, readTaskLogs } from '../../../../src/features/tasks/logs.ts';

const sandbox = {} as Sandbox;

/** The files API over some bytes. */
function files(bytes: Buffer): Pick<MesosClient, 'read' | 'readRaw'> {
  return {
    readRaw: async () => undefined,
    read: async (_sandbox, _file, offset, length = 65_536) =>
      offset < 0
        ? { offset: bytes.length, data: '' }
        : { offset, data: bytes.subarray(offset, offset + length).toString('utf8') },
  };
}

async function readAll(bytes: Buffer): Promise<string> {
  let text = '';
  let offset = 0;
  for (;;) {
    const piece = await readTextChunk((...at) => files(bytes).read(sandbox, ...at), 'stdout', offset);
    if (piece.next === offset) return text;
    offset = piece.next;
    text += piece.text;
  }
}

describe('the output of a task', () => {
  it('is complete when a chunk ends in the middle of a character', async () => {
    for (const shift of ['', 'a', 'aa', 'aaa']) {
      const text = `${shift}${'äöü€🙂'.repeat(20_000)}`;
      expect((await readAll(Buffer.from(text))) === text).toBe(true);
    }
  });

  it('continues after bytes that are not valid text', async () => {
    const bytes = Buffer.concat([Buffer.alloc(100_000, 0xff), Buffer.from('\nend\n')]);
    expect((await readAll(bytes)).endsWith('\ufffd\nend\n')).toBe(true);
  });

  it('is never read twice, and ends', async () => {
    const pieces = fc.array(fc.oneof(fc.uint8Array({ maxLength: 9 }), fc.constant(Buffer.from('é€\n'))));
    await fc.assert(
      fc.property(pieces, async (parts) => {
        const bytes = Buffer.concat([...parts, Buffer.from('\nlast')]);
        const text = await readAll(bytes);
        expect(text.split('\n').at(-1)).toBe('last');
        expect(text.split('\n').length).toBe(bytes.toString('utf8').split('\n').length);
      }),
    );
  });

  it('ends with a whole line if the task writes faster than it is read', async () => {
    let size = 0;
    const read: MesosClient['read'] = async (_sandbox, _file, offset) => {
      size += 100_000;
      if (offset < 0) return { offset: size, data: '' };
      return { offset, data: 'yes yes yes\n'.repeat(6000).slice(offset % 12, (offset % 12) + 65_536) };
    };
    const mesos = {
      read,
      readRaw: async () => undefined,
      state: async () => ({}),
      sandbox: async () => sandbox,
    } as unknown as MesosClient;
    const seen = new Set<string>();
    const options = { follow: false, signal: new AbortController().signal, tasks: async () => [{ id: 'a' }] };
    await readTaskLogs(mesos, { ...options, streams: ['stdout'] }, ({ lines }) => lines.map((text) => seen.add(text)));
    expect([...seen]).toEqual(['yes yes yes']);
  });

  it('is read from near its end when only the last lines are wanted', async () => {
    const line = (n: number) => `line ${n} ${'ü'.repeat(20)}`;
    const bytes = Buffer.from(`${Array.from({ length: 100_000 }, (_, n) => line(n)).join('\n')}\nunfinished`);
    let read = 0;
    const mesos = {
      ...files(bytes),
      read: async (...call: Parameters<MesosClient['read']>) => {
        const answer = await files(bytes).read(...call);
        read += answer.data.length;
        return answer;
      },
      state: async () => ({}),
      sandbox: async (taskId: string) => ({ taskId }),
    } as unknown as MesosClient;
    const tasks = async () => [{ id: 'a' }];
    const signal = new AbortController().signal;
    const seen: string[] = [];
    const options = { tail: 3, follow: false, streams: ['stdout'], signal, tasks } as const;
    await readTaskLogs(mesos, options, ({ lines }) => seen.push(...lines));
    expect(seen).toEqual([line(99_998), line(99_999), 'unfinished']);
    expect(read).toBeLessThan(bytes.length / 10);
  });
});

/** Reads the output of a task that has run since the year 2025. */
async function readSince(text: string, since: string, modifiedAt: number, follow = false): Promise<string[]> {
  const task = { id: 'a', statuses: [{ timestamp: Date.UTC(2025, 0) / 1000 }] };
  const mesos = {
    ...files(Buffer.from(text)),
    modifiedAt: async () => modifiedAt,
    state: async () => ({ frameworks: [{ tasks: [task], completed_tasks: [] }], completed_frameworks: [] }),
    sandbox: async (taskId: string) => ({ taskId }),
  } as unknown as MesosClient;
  const seen: string[] = [];
  // With an aborted signal, following ends after the existing lines.
  const signal = follow ? AbortSignal.abort() : new AbortController().signal;
  const options = { since: Date.parse(since), follow, streams: ['stdout'], signal, tasks: async () => [task] } as const;
  await readTaskLogs(mesos, options, ({ lines }) => seen.push(...lines));
  return seen;
}

it('filters lines by their timestamps with since', async () => {
  const shown = (text: string, since: string, modifiedAt = Date.parse('2026-01-02T03:10:00Z')) =>
    readSince(text, since, modifiedAt);
  const timed = '2026-01-02T03:01:00Z a\n[02/Jan/2026:03:05:00 +0000] b\n  more of b\n2026-01-02 03:06:00,5+00:00 c\n';
  expect(await shown(timed, '2026-01-02T03:04:00Z')).toHaveLength(3);
  expect(await shown(timed, '2026-01-02T03:05:30Z')).toEqual([expect.stringMatching(/ c$/)]);
  expect(await shown(timed, '2026-01-02T02:00:00Z')).toHaveLength(4);
  expect(await shown('plain\n', '2026-01-02T03:04:00Z')).toEqual(['plain']);
  const fetched = "I0101 03:04:05.678901  4711 fetcher.cpp:562] Fetched '/a' to '/b'\n";
  expect(await shown(`${fetched}plain\n`, '2026-01-02T03:04:00Z')).toContain('plain');
  expect(await shown('plain\n', '2026-01-02T03:04:00Z', Date.parse('2026-01-02T03:01:00Z'))).toEqual([]);
});

it('shows whatever a task writes while it is followed, even if its lines state an old time', async () => {
  const old = Buffer.from('2020-01-01T00:00:00Z old\n');
  const withContent = (content: Buffer) => ({ ...files(content), modifiedAt: async () => Date.now() });
  const mesos = withContent(old);
  const seen: string[] = [];
  const source = { mesos, sandbox: { taskId: 'a' }, stream: 'stdout' } as unknown as StreamReader;
  const reader = createStreamReader(source, { since: Date.UTC(2025, 0) }, ({ lines }) => void seen.push(...lines));
  await readSome(reader);
  Object.assign(mesos, withContent(Buffer.concat([old, Buffer.from('2020-01-01T00:00:01Z new\n')])));
  await readSome(reader);
  expect(seen).toEqual(['2020-01-01T00:00:01Z new']);
});

function setTimeZone(zone: string): void {
  vi.stubEnv('TZ', zone);
  onTestFinished(() => void vi.unstubAllEnvs());
}

describe.each(['UTC', 'Europe/Berlin', 'America/New_York', 'Asia/Kathmandu'])('since, on a machine in %s,', (zone) => {
  const formatIn = (timeZone: string, time: string) =>
    new Date(`2026-01-02T${time}Z`).toLocaleString('sv-SE', { timeZone });
  const readRecent = (lines: string[], modifiedAt: string, follow?: boolean) => {
    setTimeZone(zone);
    return readSince(`${lines.join('\n')}\n`, '2026-01-02T03:04:00Z', Date.parse(`2026-01-02T${modifiedAt}Z`), follow);
  };

  it.each([
    ['UTC', ''],
    ['UTC', ' UTC'],
    ['Europe/Berlin', ' CET'],
    ['Etc/GMT-3', ' +03'],
    ['Asia/Kathmandu', ''],
    ['America/Los_Angeles', ''],
  ])('finds the recent lines of a task in %s whose times end in "%s"', async (taskZone, name) => {
    const lines = ['03:03:59', '03:04:00', '03:06:00'].map((time) => `${formatIn(taskZone, time)}${name} tick`);
    expect(await readRecent(lines, '03:06:01')).toEqual(lines.slice(1));
    expect(await readRecent(lines, '03:06:01', true)).toEqual(lines.slice(1));
  });

  it.each(['UTC', zone, 'Asia/Tokyo', 'America/Los_Angeles'])(
    'hides no recent line of a task in %s that has since written lines without times',
    async (taskZone) => {
      const line = `${formatIn(taskZone, '03:05:00')} tick`;
      expect(await readRecent([line, 'plain'], '03:12:00')).toEqual([line, 'plain']);
    },
  );

  it('hides the old lines of a task in UTC whose last time is followed by much later output', async () => {
    const lines = [`${formatIn('UTC', '03:00:00')} old`, `${formatIn('UTC', '03:05:00')} recent`, 'plain'];
    expect(await readRecent(lines, '05:12:00')).toEqual(lines.slice(1));
  });

  it.each(['03:12:00', '04:05:00', '00:05:00'])("doesn't take %s in a message for the logger's time", async (time) => {
    const stamped = ['03:03:00', '03:05:00'].map((each) => `${formatIn('UTC', each)} tick`);
    const lines = [...stamped, `token valid until ${formatIn('UTC', time)}`];
    expect(await readRecent(lines, '03:05:00')).toEqual(lines.slice(1));
  });

  it("doesn't take an entrypoint's old line for the logger's", async () => {
    const logged = ['02:00:00', '03:05:00'].map((time) => `[INFO] ${formatIn('UTC', time)} tick`);
    expect(await readRecent([`${formatIn('UTC', '00:20:00')} start`, ...logged], '03:05:00')).toEqual(logged.slice(1));
  });

  it("keeps the logger's line above several messages with later times", async () => {
    const token = `  token: until ${formatIn('UTC', '04:05:00')}`;
    const lines = [`${formatIn('UTC', '03:05:00')} issued tokens`, token, token];
    expect(await readRecent(lines, '03:05:00')).toEqual(lines);
  });

  it('shows a recent message whose only time lies ahead', async () => {
    const lines = [`next run at ${formatIn('UTC', '03:12:00')}`];
    expect(await readRecent(lines, '03:05:00')).toEqual(lines);
  });

  it("doesn't read an upstream agent's line in the task's zone", async () => {
    const ticks = ['03:03:00', '03:05:00'].map((time) => `${formatIn('America/Los_Angeles', time)} tick`);
    const fetched = "I20260102 03:00:00.678901  4711 fetcher.cpp:562] Fetched '/a' to '/b'";
    expect(await readRecent([fetched, ...ticks], '03:05:00')).toEqual(ticks.slice(1));
  });
});

it("keeps to this machine's zone across a change to summer time", async () => {
  setTimeZone('Europe/Berlin');
  const text = '2026-03-29 01:40:00 old\n2026-03-29 01:55:00 winter\n2026-03-29 03:05:00 summer\n';
  expect(await readSince(text, '2026-03-29T00:50:00Z', Date.parse('2026-03-29T01:05:00Z'))).toHaveLength(2);
});

it.each([
  '2026-01-02 03:04:05.000 UTC [1] LOG:  checkpoint starting: time',
  'Fri Jan  2 03:04:05 UTC 2026',
  'Fri, 02 Jan 2026 03:04:05 GMT express:router dispatching GET /',
])('reads the name of UTC in %s', (line) => {
  setTimeZone('Europe/Berlin');
  expect(timeOfLine(line, Date.UTC(2026, 0, 3))).toBe(Date.UTC(2026, 0, 2, 3, 4, 5));
});

it('dates a line without a year in the new year, if that has begun in its zone', () => {
  expect(timeOfLine('Jan  1 08:00:00 app', Date.UTC(2025, 11, 31, 23), 9 * 3_600_000)).toBe(Date.UTC(2025, 11, 31, 23));
});

it('parses the timestamp formats of common programs', () => {
  const now = Date.parse('2026-01-02T12:00:00Z');
  const local = (text: string) => new Date(text).getTime();
  const lines: [string, number][] = [
    ["<34>Oct 11 22:14:15 mymachine su: 'su root' failed for lonvick on /dev/pts/8", local('2025-10-11T22:14:15')],
    ['<13>Jan  2 11:59:00 host app: order of 2020-01-01 00:00:00', local('2026-01-02T11:59:00')],
    [
      "<34>1 2003-10-11T22:14:15.003Z mymachine.example.com su - ID47 - 'su root'",
      Date.UTC(2003, 9, 11, 22, 14, 15, 3),
    ],
    ['<165>1 2003-08-24T05:14:15.000003-07:00 192.0.2.1 myproc 8710 - - %%', Date.UTC(2003, 7, 24, 12, 14, 15)],
    ["E0423 11:41:45.456532       1 reconcile.go:30] Upsert role 'xxx' failed", local('2025-04-23T11:41:45.456')],
    ['I20201020 11:41:45.456532  4711 main.cc:30] Started', local('2020-10-20T11:41:45.456')],
    [
      '{"level":30,"time":1531171074631,"msg":"hello world","pid":657,"hostname":"Davids-MBP-3.fritz.box"}',
      1531171074631,
    ],
    [`{"pid":94473,"msg":"${'long '.repeat(50)}","time":1459529098958,"v":1}`, 1459529098958],
    ['{"level":"info","ts":1503012042.5,"msg":"started"}', 1503012042500],
    [
      '{"name":"myapp","pid":40161,"msg":"hi","time":"2013-01-04T18:46:23.851Z","v":0}',
      Date.UTC(2013, 0, 4, 18, 46, 23, 851),
    ],
    ['2009/01/01 19:45:44 [error] 29874#0: *98 open() "/a" failed (2: No such file)', local('2009-01-01T19:45:44')],
    [
      '[Fri Sep 09 10:42:29.902022 2011] [core:error] [pid 35708] File does not exist',
      local('2011-09-09T10:42:29.902'),
    ],
    ['1:M 05 Mar 2023 12:34:56.789 * Ready to accept connections', local('2023-03-05T12:34:56.789')],
  ];
  for (const [line, time] of lines) expect([line, timeOfLine(line, now)]).toEqual([line, time]);
  for (const line of ['1531171074', 'Started 12:00:00', '{"time":5}', 'Abc 99 12:00:00'])
    expect([line, timeOfLine(line, now)]).toEqual([line, undefined]);
});

it.for([
  "Fetching URI '/a' to '/b'\nI0102 03:04:05.678901  4711 fetcher.cpp:562] Fetched '/a' to '/b'\n",
  // clusterd 0.7.1 has written this line. Its glog puts the year before the date.
  'I20261227 06:54:13.480331  2051 executor.cpp:1041] Command exited with status 3 (pid: 2055)\n',
  'I0102 03:04:05.678901  4711 executor.cpp:969] Sent SIGTERM to the following process trees:\n[ \n--- 12 serve \n]\n',
])("the last lines of a task exclude the agent's lines %j", async (stderr) => {
  const written: Record<string, string> = { stderr, stdout: 'no database\n' };
  const mesos: Pick<MesosClient, 'sandbox' | 'read'> = {
    sandbox: async () => sandbox,
    read: (_sandbox, file, ...rest) => files(Buffer.from(written[file]!)).read(_sandbox, file, ...rest),
  };
  expect(await lastTaskLines(mesos, 'a', 3)).toEqual(['no database']);
});

it("a crashed task's last lines have its error, even if a long stack follows it", async () => {
  const error = "Error: Cannot find module './config'";
  const stack = Array.from({ length: 25 }, (_, i) => `    at frame${i}`);
  const { read } = files(Buffer.from(['  throw err;', error, ...stack, 'Node.js v20.20.2', ''].join('\n')));
  const mesos = { sandbox: async () => sandbox, read };
  expect(await lastTaskLines(mesos, 'a', 2)).toEqual([error, '…', '    at frame24', 'Node.js v20.20.2']);
  expect(await lastTaskLines(mesos, 'a', 26)).toEqual([error, ...stack, 'Node.js v20.20.2']);
});
