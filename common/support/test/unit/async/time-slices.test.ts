import { expect, test } from 'vitest';
import { type Interruptible, runInTimeSlices, runToCompletion, timeSliceMs } from '../../../src/async/time-slices.ts';

/** Work of so many parts, each as long as a turn may be. */
function* work(parts: number): Interruptible<number> {
  for (let part = 0; part < parts; part++) {
    for (const end = performance.now() + timeSliceMs; performance.now() < end;);
    yield;
  }
  return parts;
}

test('long work lets everything else in the process run in between', async () => {
  let turns = 0;
  let over = false;
  const count = () => {
    turns++;
    if (!over) setImmediate(count);
  };
  setImmediate(count);
  expect(await runInTimeSlices(work(10))).toBe(10);
  over = true;
  expect(turns).toBeGreaterThanOrEqual(10);
});

test('the same work can be done without interruptions', () => {
  expect(runToCompletion(work(2))).toBe(2);
});
