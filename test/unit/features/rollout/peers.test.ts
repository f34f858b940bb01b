import { beforeEach, expect, it, vi } from 'vitest';
import { createPeerGroup } from '../../../../src/features/rollout/peers.ts';
import { timeoutUnderTest } from '../../../support/deadline.ts';
import { holdTime } from '../../../support/fake-time.ts';

const timeoutMs = timeoutUnderTest(10_000);
const [progressing, hopeless, unplaced] = [
  { isHopeless: false, needsCapacity: false },
  { isHopeless: true, needsCapacity: false },
  { isHopeless: false, needsCapacity: true },
];

beforeEach(holdTime);

function startTwo() {
  const group = createPeerGroup();
  const deadline = performance.now() + timeoutMs;
  const [first, second] = [group.join(0, [1]), group.join(1)];
  for (const peer of [first, second]) peer.beginWait(() => deadline);
  const countMsLeft = (peer: typeof first) => deadline + peer.countExcusedMs() - performance.now();
  return { first, second, countMsLeft };
}

it('gives a deployment its whole timeout once an earlier one has succeeded', () => {
  const { first, second, countMsLeft } = startTwo();
  vi.advanceTimersByTime(9000);
  first.leave(true);
  expect(countMsLeft(second)).toBe(timeoutMs);
});

it('adds no time after an earlier one has failed, or a later one has succeeded', () => {
  const [failing, succeeding] = [startTwo(), startTwo()];
  vi.advanceTimersByTime(9000);
  failing.first.leave(false);
  succeeding.second.leave(true);
  expect([failing.countMsLeft(failing.second), succeeding.countMsLeft(succeeding.first)]).toEqual([1000, 1000]);
});

it("doesn't time out while an earlier one may succeed", () => {
  const { first, second, countMsLeft } = startTwo();
  first.beginWait(() => Infinity);
  vi.advanceTimersByTime(3 * timeoutMs);
  expect(countMsLeft(second)).toBeGreaterThan(0);
  first.recordCheck(hopeless);
  expect(countMsLeft(second)).toBeLessThan(0);
});

it('lets no two hopeless deployments excuse each other', () => {
  const { first, second } = startTwo();
  first.recordCheck(hopeless);
  expect(first.readExcuses().isNeededActive).toBe(true);
  second.recordCheck(hopeless);
  expect([first, second].map((peer) => peer.readExcuses().isNeededActive)).toEqual([false, false]);
});

it.each([
  ['makes progress', progressing, timeoutMs],
  ['waits for capacity too', unplaced, timeoutMs - 4000],
])('counts the wait for capacity by whether another deployment %s', (_, check, expected) => {
  const { first, second, countMsLeft } = startTwo();
  second.recordCheck(check);
  vi.advanceTimersByTime(4000);
  first.recordCheck(unplaced);
  expect(countMsLeft(first)).toBe(expected);
});

it('takes no job that waits for earlier deployments for a reason to wait', async () => {
  const { first, second } = startTwo();
  const wait = Promise.withResolvers<void>();
  const idle = second.whileIdle(wait.promise);
  expect(first.readExcuses().isNeededActive).toBe(false);
  wait.resolve();
  await idle;
  expect(first.readExcuses().isNeededActive).toBe(true);
});

it("isn't excused by a later deployment that it has no reason to need", () => {
  const group = createPeerGroup();
  const [first, second] = [group.join(0), group.join(1)];
  expect(first.readExcuses().isNeededActive).toBe(false);
  second.leave(true);
  expect(first.readLastSuccess()).toBeUndefined();
});
