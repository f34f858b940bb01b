import { isUnreachable } from '../../clients/http.ts';
import type { MarathonClient } from '../../clients/marathon.ts';
import { createNoResponseError } from '../../clients/timeout.ts';
import { isWithin } from '../../protocols/marathon/definition/path-id.ts';
import type { PodStatus } from '../../protocols/marathon/pods.ts';
import type { DeploymentInfo, DeploymentResult } from '../../protocols/marathon/types.ts';
import { graceMs, withDeadline } from '../../support/async/deadline.ts';
import { retry } from '../../support/async/retry.ts';
import { ifFound } from '../../support/errors.ts';
import { hasOldTasks } from '../diagnosis/cause.ts';
import {
  type DeploymentOutcome,
  type DeploymentVerification,
  type DeploymentWaitOptions,
  deployAndWait,
} from './deployment.ts';
import type { DeploymentEnd } from './events.ts';
import type { MarathonChange } from './submit-when-unlocked.ts';

/**
 * Makes a change and waits as `deployAndWait` does. It also restarts upgrades that the change has cancelled, because
 * Marathon would leave their old instances running forever.
 * @param submit sends a change to Marathon, and lets the caller record its deployment
 */
export async function deployCompletely(
  client: MarathonClient,
  submit: (change: MarathonChange) => Promise<DeploymentResult>,
  change: MarathonChange,
  options: DeploymentWaitOptions & { proof: DeploymentVerification },
): Promise<DeploymentOutcome> {
  const { proof: verification, timeoutMs, deadline = performance.now() + timeoutMs, onProgress } = options;
  const createTimeoutError = () => createNoResponseError('Marathon', timeoutMs);
  const earlierDeployments = (await withDeadline(client.deployments(), deadline + graceMs, createTimeoutError)).map(
    appsOf,
  );
  const complete = async (end: DeploymentEnd): Promise<DeploymentEnd> => {
    const { apps } = end;
    // The change has cancelled each earlier deployment that shares an app with it.
    const cancelledDeployments = earlierDeployments.filter((others) => others.some((id) => apps.includes(id)));
    const roots = [...verification.apps, ...cancelledDeployments.flat()];
    const affectedIds = new Set(apps);
    const isOurs = (id: string) => roots.some((root) => isWithin(id, root));
    const retryOptions = { timeoutMs: deadline - performance.now(), retryable: isUnreachable };
    for (const [id, restart] of await retry(() => findInterruptedUpgrades(client, isOurs), retryOptions)) {
      onProgress(`${id}: its upgrade was cancelled, and begins again`);
      const restartOptions = { ...options, proof: { ...verification, apps: [id] }, deadline };
      const { state, reason = '' } = await deployAndWait(client, () => submit(restart), restartOptions);
      affectedIds.add(id);
      if (state === 'failed') return { state, apps: [...affectedIds], reason };
    }
    return { ...end, apps: [...affectedIds] };
  };
  return deployAndWait(client, () => submit(change), { ...options, deadline, complete });
}

const appsOf = ({ affectedApps, affectedPods = [] }: DeploymentInfo) => [...affectedApps, ...affectedPods];

/** Finds apps and pods whose outdated instances no deployment is replacing, each with the change that restarts it. */
async function findInterruptedUpgrades(
  client: MarathonClient,
  isOurs: (id: string) => boolean,
): Promise<Map<string, MarathonChange>> {
  const [apps, pods, deployments] = await Promise.all([client.appsWithTasks(), client.pods(), client.deployments()]);
  const idsInDeployment = deployments.flatMap(appsOf);
  const isOursAndIdle = ({ id }: { id: string }) => isOurs(id) && !idsInDeployment.includes(id);
  const restarts = new Map<string, MarathonChange>();
  for (const app of apps.filter(isOursAndIdle))
    if (hasOldTasks(app)) restarts.set(app.id, (force) => client.restartApp(app.id, force));
  for (const pod of pods.filter(isOursAndIdle))
    if (await hasOldInstances(client, pod)) restarts.set(pod.id, (force) => client.putPod({ ...pod.spec }, force));
  return restarts;
}

/** A pod doesn't report when its configuration last changed, so compare its running versions, ignoring the scaling. */
async function hasOldInstances(client: MarathonClient, { id, spec, instances }: PodStatus): Promise<boolean> {
  const liveInstances = instances.filter(({ status }) => status !== 'TERMINAL');
  const versions = new Set(
    liveInstances.map(({ specReference }) => specReference.split('::versions/')[1] ?? spec.version),
  );
  versions.delete(spec.version);
  if (versions.size === 0) return false;
  const { differencesOf } = await import('./differences.ts');
  for (const version of versions) {
    const old = await ifFound(client.podVersion(id, version));
    if (!old || differencesOf(old, { ...spec }).some(({ path }) => !path.startsWith('scaling'))) return true;
  }
  return false;
}
