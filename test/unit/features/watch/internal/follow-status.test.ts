import { EventEmitter, on } from 'node:events';
import { afterEach, beforeEach, expect, it, onTestFinished, vi } from 'vitest';
import { judgeWorkload } from '../../../../../src/features/app-state/judge.ts';
import { followStatus, type StatusSources } from '../../../../../src/features/watch/internal/follow-status.ts';
import type { WatchStatus } from '../../../../../src/features/watch/status.ts';

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

const workload = { id: '/web', instances: 1, tasks: [{ state: 'TASK_RUNNING' }] } as never;
const running = judgeWorkload(workload, {});
const unhealthy = judgeWorkload(workload, {
  diagnosis: { kind: 'unhealthy', sentence: 'unhealthy: GET / fails' } as never,
});
const pass = (seconds: number) => vi.advanceTimersByTimeAsync(seconds * 1000);

async function follow({ isTarget = false } = {}) {
  const stop = new AbortController();
  onTestFinished(() => stop.abort());
  const marathon = new EventEmitter();
  const observeApps = vi.fn(async (): Promise<object[]> => [running]);
  const observeNodes = vi.fn(async (): Promise<object> => ({}));
  const events = (signal: AbortSignal) => on(marathon, 'event', { signal });
  const saveState = { apps: new Map() };
  const sources = {
    name: 'shop',
    saveState,
    observeApps,
    readLoad: () => 1,
    cluster: isTarget ? undefined : { observeNodes, events },
  };
  const shown: string[] = [];
  const show = ({ problems, apps }: WatchStatus) =>
    shown.push([...problems.map(({ message }) => message), ...apps.map(({ state }) => state)].join('; '));
  const follower = followStatus(sources as unknown as StatusSources, show, stop.signal);
  await pass(0);
  observeApps.mockClear();
  return { follower, stop, marathon, observeApps, observeNodes, saveState, shown };
}

it('asks Marathon twice a minute while nothing happens', async () => {
  const { observeApps } = await follow();
  await pass(60);
  expect(observeApps).toHaveBeenCalledTimes(2);
});

it('asks once for a burst of events', async () => {
  const { observeApps, marathon, shown } = await follow();
  observeApps.mockResolvedValue([unhealthy]);
  for (let i = 0; i < 50; i++) marathon.emit('event');
  await pass(1);
  expect(observeApps).toHaveBeenCalledTimes(1);
  expect(shown.at(-1)).toBe('unhealthy');
});

it('notices a recovery that causes no event', async () => {
  const { observeApps, marathon, shown } = await follow();
  observeApps.mockResolvedValueOnce([unhealthy]);
  marathon.emit('event');
  await pass(3);
  expect(shown.slice(-2)).toEqual(['unhealthy', 'running']);
});

it('shows a lost node, of which Marathon says nothing, and asks for its apps', async () => {
  const { observeApps, observeNodes, shown } = await follow();
  observeNodes.mockResolvedValue({ problem: { message: 'node-2 is down' } });
  await pass(3);
  expect(shown.slice(-2)).toEqual(['node-2 is down; unknown', 'node-2 is down; running']);
  expect(observeApps).toHaveBeenCalledTimes(1);
});

it('says that Marathon does not respond while a request hangs, and takes that back', async () => {
  const { observeApps, marathon, shown } = await follow();
  observeApps.mockImplementationOnce(() => new Promise((resolve) => setTimeout(resolve, 20_000, [running])));
  marathon.emit('event');
  await pass(5);
  expect(shown.at(-1)).toBe("The Marathon of shop doesn't respond; unknown");
  await pass(20);
  expect(shown.at(-1)).toBe('running');
});

it("never shows the replaced version's failure after a deployment", async () => {
  const { follower, observeApps, marathon, saveState, shown } = await follow();
  observeApps.mockResolvedValueOnce([unhealthy]);
  marathon.emit('event');
  await pass(1);
  saveState.apps.set('/web', { phase: 'deploying' });
  follower.onSaveStateChange();
  saveState.apps.clear();
  follower.onSaveStateChange();
  await pass(0);
  expect(shown.slice(-3)).toEqual(['unhealthy', 'deploying', 'running']);
});

it('asks a target every ten seconds, even about a failing app', async () => {
  const { observeApps } = await follow({ isTarget: true });
  observeApps.mockResolvedValue([unhealthy]);
  await pass(60);
  expect(observeApps).toHaveBeenCalledTimes(6);
});

it('leaves no timer when it ends', async () => {
  const { stop, marathon } = await follow();
  marathon.emit('event');
  await pass(0);
  stop.abort();
  await pass(0);
  expect(vi.getTimerCount()).toBe(0);
});
