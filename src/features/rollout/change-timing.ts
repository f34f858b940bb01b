// The limits of the search for a change whose response was lost, for the commands and the console's page.
import type { ChangeContent } from './change-types.ts';

/** How long it may take until another Marathon leads. */
export const takeoverMs = 30_000;
export const pollIntervalMs = 500;
/** A change must be missing for this long before it is repeated, since Marathon may still be storing it. */
export const settleMs = 2000;
/** A restart gets longer, since it would take effect twice. */
export const restartSettleMs = 10_000;

/** The embedded Marathon restarts a pod whenever it is put. */
export const isRestart = ({ kind }: ChangeContent): boolean => kind === 'restartApp' || kind === 'putPod';
