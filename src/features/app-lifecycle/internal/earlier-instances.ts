// Decides from Marathon's versions how many instances an app or pod gets back that has none now.
import type { StopRecord } from '../../versions/stop-records.ts';

export interface ScaledVersion {
  version: string;
  instances: number;
  /** When the rest of the definition last changed. Marathon doesn't report that for a pod. */
  configChangedAt?: string | undefined;
}

/**
 * Returns the number that `stop` has recorded, unless the app has had instances since. A change of the stopped app's
 * definition keeps the number.
 * @param history newest first, beginning with the current version
 */
export function findStoppedInstances(
  { stoppedFrom, versions }: StopRecord,
  history: readonly ScaledVersion[],
): number | undefined {
  const lastRunning = history.find(({ instances }) => instances > 0);
  // Marathon may have dropped the version that ran. The version that `stop` has made then shows that it is the same app.
  const isStillStopped = lastRunning
    ? lastRunning.version === stoppedFrom?.version
    : history.some(({ version }) => version === versions.at(-1));
  return isStillStopped ? stoppedFrom?.instances : undefined;
}

/**
 * Returns the number of the previous version, if the current one has only scaled the app to 0.
 * @param history newest first, beginning with the current version
 */
export function findInstancesBeforeScaling([current, previous]: readonly ScaledVersion[]): number | undefined {
  if (!current || !previous || previous.instances === 0) return undefined;
  return (current.configChangedAt ?? '') <= previous.version ? previous.instances : undefined;
}
