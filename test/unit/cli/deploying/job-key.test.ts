import { expect, it, vi } from 'vitest';
import { detectSingleKey } from '../../../../src/cli/deploying/job-key.ts';
import { holdTime } from '../../../support/fake-time.ts';

it.each([
  ['p', 1],
  ['P\n', 1],
  ['ppppp', 1],
  ['help', 0],
  ['ps', 0],
])('takes the typed keys %j for %i requests', (text, count) => {
  holdTime();
  const listener = vi.fn();
  const onKey = detectSingleKey('p', listener);
  for (const key of text) {
    onKey(key);
    vi.advanceTimersByTime(150);
  }
  vi.runAllTimers();
  expect(listener).toHaveBeenCalledTimes(count);
});
