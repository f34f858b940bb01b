import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import type { MesosClient, Sandbox } from '../../../../src/clients/mesos.ts';
import {
  createStreamReader,
  readSome,
  readToEnd,
  type StreamOptions,
} from '../../../../src/features/tasks/internal/stream-reader.ts';

const formatInfo = (file: string, message: string) => `I1122 17:55:36.396212 15135 ${file}.cpp:164] ${message}`;
const check = formatInfo('checker_process', "HTTP health check for task 'api.1' returned: 200");
const repeatCheck = (count: number) => Array<string>(count).fill(check);

type Options = StreamOptions & { stream?: 'stdout' | 'stderr'; taskId?: string; follows?: boolean };

/** Returns the lines that a terminal gets of a file on an upstream agent. */
async function readVisible(
  lines: string[],
  { stream = 'stderr', taskId = 'api.1', follows, ...options }: Options = {},
) {
  const bytes = Buffer.from(lines.map((line) => `${line}\n`).join(''));
  const read: MesosClient['read'] = async (_sandbox, _file, offset, length = 65_536) =>
    offset < 0 ? { offset: bytes.length, data: '' } : { offset, data: bytes.toString('utf8', offset, offset + length) };
  const mesos = { read, readRaw: async () => undefined, modifiedAt: async () => Date.now() } as unknown as MesosClient;
  const visible: string[] = [];
  const file = { mesos, sandbox: { taskId } as Sandbox, stream };
  const reader = createStreamReader(file, { hidesRoutineLines: true, ...options }, (batch) =>
    visible.push(...batch.lines),
  );
  if (follows) while (await readSome(reader));
  else await readToEnd(reader);
  return visible;
}

it.each([
  check,
  check.replace('I1122', 'I20261122'),
  formatInfo('exec', 'Version: 1.12.0'),
  formatInfo('exec', 'Executor registered on agent 631e30a7-37e6-4974-b6d2-f1c03f9f57e8-S1'),
  formatInfo('executor', 'Received SUBSCRIBED event'),
  formatInfo('executor', 'Subscribed executor on node-1'),
  formatInfo('executor', 'Registered docker executor on node-1'),
  formatInfo('executor', 'Starting task api.1'),
  formatInfo('executor', 'Forked command at 15162'),
  formatInfo('executor', 'Received task health update, healthy: true'),
  formatInfo('executor', 'Received kill for task api.1 with grace period of 3secs'),
  formatInfo('executor', 'Received killTask for task api.1'),
  formatInfo('health_checker', "Ignoring failure of HTTP health check for task 'api.1': still in grace period"),
  formatInfo('process', 'Stopped the socket accept loop'),
  formatInfo('fetcher', "Fetching URI '/a'"),
  formatInfo('fetcher', "Fetched '/a' to '/b'"),
])('hides %s', async (line) => {
  expect(await readVisible([line, 'own'])).toEqual(['own']);
});

it.each([
  "W1122 17:55:36.683434 15146 health_checker.cpp:273] HTTP health check for task 'api.1' failed: curl exited with status 7",
  check.replace('I', 'E'),
  `an unfinished line${check}`,
  formatInfo('executor', 'Command exited with status 3 (pid: 2055)'),
  formatInfo('executor', 'Received task health update, healthy: false'),
  formatInfo('executor', 'Starting task 17'),
  formatInfo('executor', 'Shutting down'),
  formatInfo('main', 'Version: 1.12.0'),
])('shows %s', async (line) => {
  expect(await readVisible([line])).toEqual([line]);
});

it('hides nothing of stdout', async () => {
  expect(await readVisible([check], { stream: 'stdout' })).toEqual([check]);
});

it("hides the output of a passed pg_isready only for the catalog's tasks", async () => {
  const lines = ['127.0.0.1:5432 - no response', '127.0.0.1:5432 - accepting connections'];
  expect(await readVisible(lines, { taskId: 'catalog_postgres.1' })).toEqual([lines[0]]);
  expect(await readVisible(lines)).toEqual(lines);
});

it('counts only visible lines for the tail, wherever the chunks end', async () => {
  const gaps = fc.array(fc.nat(1500), { maxLength: 6 });
  await fc.assert(
    fc.property(gaps, fc.nat(7), fc.boolean(), async (counts, tail, follows) => {
      const lines = [check, ...counts.flatMap((count, i) => [`${i} ${'ü'.repeat(count)}`, ...repeatCheck(count)])];
      const own = lines.filter((line) => line !== check);
      expect(await readVisible(lines, { tail, follows })).toEqual(own.slice(Math.max(0, own.length - tail)));
    }),
  );
});

it("finds the last line before a day's health checks", async () => {
  expect(await readVisible(['first', 'last', ...repeatCheck(43_200)], { tail: 1 })).toEqual(['last']);
});

it('dates a line without a timestamp by the hidden line before it', async () => {
  const lines = ['2020-01-01T00:00:00Z started', check, 'panic'];
  expect(await readVisible(lines, { since: Date.parse('2021-01-01') })).toEqual(['panic']);
});

const treesHead = formatInfo('executor', 'Sent SIGTERM to the following process trees:');
const trees = [treesHead, '[ ', '-+- 12 sh -c set -e', 'serve & wait ', ' \\--- 13 serve ', ']'];

it("hides the process trees of a stop, but not an app's lines that look like them", async () => {
  const own = ['[ ', '--- 1 failed', ']'];
  expect(await readVisible([...own, ...trees, ...own])).toEqual([...own, ...own]);
  expect(await readVisible([treesHead, 'own', ']'])).toEqual(['own', ']']);
});

it('shows the lines after process trees that glog has cut', async () => {
  expect(await readVisible([...trees.slice(0, -1), check, 'own'])).toEqual(['own']);
});

it('counts no line of the process trees for the tail, wherever the chunks end', async () => {
  const own = [...'abcdef'];
  for (let length = 65_380; length < 65_540; length++) {
    const last = 'x'.repeat(length);
    expect(await readVisible(['first', ...own, ...trees, last], { tail: 7 })).toEqual([...own, last]);
  }
});
