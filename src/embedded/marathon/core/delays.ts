import { delayAfter, delayDeadline, delayKey, isDelayOver, type LaunchDelay } from '../model/backoff.ts';
import type { Condition } from '../model/instance.ts';
import type { RunSpec } from '../model/run-spec.ts';
import { schedule } from './agenda.ts';
import { reconsiderDemand } from './demand.ts';
import type { Delay, Marathon } from './state.ts';

/** Tracks the launch delays of apps whose tasks keep ending. model/backoff.ts computes their length. */

/** Updates the launch delay when an instance changes to `condition`. */
export function noteCondition(marathon: Marathon, spec: RunSpec, condition: Condition): void {
  const key = delayKey(spec);
  const now = marathon.sources.now();
  const last = marathon.delays.get(key)?.delay;
  const before = last && !isDelayOver(last, now) ? last : undefined;
  const after = delayAfter(before, spec, condition, now);
  if (after === last) return;
  if (after) setDelay(marathon, key, after);
  else marathon.delays.delete(key);
}

function setDelay(marathon: Marathon, key: string, launchDelay: LaunchDelay): void {
  const wait = delayDeadline(launchDelay) - marathon.sources.now();
  const delay: Delay = { delay: launchDelay, passed: wait <= 0 };
  marathon.delays.set(key, delay);
  if (!delay.passed) schedule(marathon, wait, { do: 'end delay', key, delay });
}

export function endDelay(marathon: Marathon, key: string, delay: Delay): void {
  if (marathon.delays.get(key) !== delay) return;
  delay.passed = true;
  reconsiderDemand(marathon, true);
}

/** Returns when the app's launch delay ends, in milliseconds since 1970, or undefined if the app may launch now. */
export function delayedUntil(marathon: Marathon, spec: RunSpec): number | undefined {
  const delay = marathon.delays.get(delayKey(spec));
  if (!delay || delay.passed || isDelayOver(delay.delay, marathon.sources.now())) return undefined;
  return delayDeadline(delay.delay);
}

export function resetDelay(marathon: Marathon, spec: RunSpec): void {
  if (marathon.delays.delete(delayKey(spec))) reconsiderDemand(marathon, true);
}
