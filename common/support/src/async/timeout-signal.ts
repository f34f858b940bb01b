import { toTimerDelay } from '../time/timer-limit.ts';

/**
 * Replaces `AbortSignal.timeout()`, which node:test's fake timers take over. The library's bundles have a `setTimeout`
 * that no fake reaches. As with the original, the timer doesn't keep the process alive.
 */
export function createTimeoutSignal(ms: number): AbortSignal {
  const controller = new AbortController();
  const abort = () => controller.abort(new DOMException('The operation was aborted due to timeout', 'TimeoutError'));
  setTimeout(abort, toTimerDelay(ms)).unref();
  return controller.signal;
}
