import type { UpgradeStrategy } from '../../../protocols/marathon/types.ts';

/** Converts Marathon's upgrade strategy to the numbers of pods that may be missing or added during a rolling update. */
export function rollingUpdate(instances: number, { minimumHealthCapacity, maximumOverCapacity }: UpgradeStrategy) {
  const maxUnavailable = instances - Math.ceil(instances * minimumHealthCapacity);
  const maxSurge = Math.floor(instances * maximumOverCapacity);
  // If both are 0, Marathon starts one extra instance, while Kubernetes would reject the manifest.
  return { maxUnavailable, maxSurge: maxUnavailable + maxSurge === 0 ? 1 : maxSurge };
}

/** Traffic still arrives after a pod is told to stop, so the pod keeps serving for this long. */
const stillServesSeconds = 5;

/** Returns the fields of a container and of its pod that make it shut down gracefully. */
export function convertShutdown(graceSeconds: number | undefined, serves: boolean) {
  return {
    container: serves ? { lifecycle: { preStop: { sleep: { seconds: stillServesSeconds } } } } : {},
    pod:
      graceSeconds === undefined
        ? {}
        : { terminationGracePeriodSeconds: Math.ceil(graceSeconds) + (serves ? stillServesSeconds : 0) },
  };
}
