import { EventEmitter, on } from 'node:events';
import { afterEach, beforeEach, expect, it, onTestFinished, vi } from 'vitest';
import type { KnownFile } from '#protocols/mesos/file-changes';
import { poll } from '#support/async/poll';
import { noProgress } from '#support/logging/progress';
import type { Sandbox } from '../../../../../src/clients/mesos.ts';
import type { Destination } from '../../../../../src/features/targets/destination.ts';
import { followOutput } from '../../../../../src/features/watch/internal/follow-output.ts';

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

const pass = (seconds: number) => vi.advanceTimersByTimeAsync(seconds * 1000);

/** Follows the tasks `web.1` and `web.2` of one agent until they are quiet. */
async function follow({ isTarget = false, hasRoute = true } = {}) {
  const stop = new AbortController();
  onTestFinished(() => stop.abort());
  const given = { taskIds: ['web.1', 'web.2'], isAgentDown: false };
  const files = new Map<string, string>();
  const events = new EventEmitter();
  const listTasks = () => given.taskIds.map((id) => ({ id, appId: '/web', statuses: [{ timestamp: 1 }] }));
  const readFile = (path: string) => {
    if (given.isAgentDown) throw new Error('connection refused');
    return files.get(path) ?? '';
  };
  const marathon = {
    tasks: vi.fn(async () => listTasks()),
    pods: async () => [],
    events: vi.fn((signal: AbortSignal) => on(events, 'event', { signal })),
  };
  const mesos = {
    request: async () => ({ tasks: listTasks().slice(-1) }),
    state: async () => ({ frameworks: [{ tasks: listTasks(), completed_tasks: [] }], completed_frameworks: [] }),
    sandbox: async (taskId: string) => ({ taskId, directory: taskId, agentUrl: 'agent' }),
    readRaw: async () => undefined,
    read: vi.fn(async ({ directory }: Sandbox, file: string, offset: number) => {
      const text = readFile(`${directory}/${file}`);
      return offset < 0 ? { offset: text.length, data: '' } : { offset, data: text.slice(offset) };
    }),
    waitForChanges: vi.fn(async (_url: string, known: readonly KnownFile[], signal: AbortSignal) => {
      const listChanged = () => known.flatMap(({ path, size }) => (readFile(path).length === size ? [] : path));
      const options = { intervalMs: 400, timeoutMs: 5000, signal };
      return hasRoute ? poll(listChanged, { ...options, until: ({ length }) => length > 0 }) : undefined;
    }),
  };
  const cluster = isTarget ? undefined : { plan: { nodes: [] } };
  const destination = { marathon, mesos: async () => mesos, cluster } as unknown as Destination;
  const printed: string[] = [];
  void followOutput(
    { env: {}, cwd: '/', progress: noProgress, signal: stop.signal },
    destination,
    { followedApps: new Set(['/web']), shownTasks: new Set() },
    { print: async ({ lines }) => void printed.push(...lines), sharesScreen: true },
  );
  await pass(5);
  for (const request of [marathon.tasks, mesos.read, mesos.waitForChanges]) request.mockClear();
  return { given, files, events, marathon, mesos, printed };
}

it('reads no file and rarely lists the tasks while nothing happens', async () => {
  const { marathon, mesos } = await follow();
  await pass(60);
  expect(mesos.read).not.toHaveBeenCalled();
  expect(mesos.waitForChanges.mock.calls.length).toBeLessThanOrEqual(12);
  expect(marathon.tasks.mock.calls.length).toBeLessThanOrEqual(6);
});

it.each([true, false])("prints a quiet task's next lines at once (the agent can wait: %s)", async (hasRoute) => {
  const { files, printed } = await follow({ hasRoute });
  for (const line of ['one', 'two']) {
    files.set('web.2/stderr', `${files.get('web.2/stderr') ?? ''}${line}\n`);
    await pass(0.4);
    expect(printed.at(-1)).toBe(line);
    await pass(7);
  }
});

it('asks an agent without the route to wait only once', async () => {
  const { mesos } = await follow({ hasRoute: false });
  await pass(10);
  expect(mesos.waitForChanges).not.toHaveBeenCalled();
});

it('prints what was written while the agent was down', async () => {
  const { given, files, printed } = await follow();
  given.isAgentDown = true;
  files.set('web.1/stdout', 'one\n');
  await pass(20);
  given.isAgentDown = false;
  await pass(0.4);
  expect(printed).toEqual(['one']);
});

it.each([
  ['an event', 'event', 0.4],
  ['the end of the event stream', 'error', 0.4],
  ['a while without an event', 'nothing', 10.4],
])('follows a new task after %s', async (_, event, seconds) => {
  const { given, files, events, printed } = await follow();
  given.taskIds.push('web.3');
  events.emit(event, new Error('closed'));
  await pass(seconds + 1);
  files.set('web.3/stdout', 'one\n');
  await pass(0.4);
  expect(printed).toEqual(['one']);
});

it("uses neither a target's events nor devcluster's own route", async () => {
  const { marathon, mesos } = await follow({ isTarget: true });
  await pass(10);
  expect([marathon.events.mock.calls, mesos.waitForChanges.mock.calls]).toEqual([[], []]);
});
