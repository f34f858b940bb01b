// The changes that commands make to apps, and the requests to Marathon that they become.

import { completePartialUpdate } from '#protocols/marathon/definition/partial-update';
import { sourceLabels } from '#protocols/marathon/source-labels';
import type { AppInfo, DeploymentInfo, DeploymentResult } from '#protocols/marathon/types';
import { ifFound } from '#support/errors';
import type { ChangeOptions, MarathonClient } from '../../clients/marathon.ts';
import type { GroupResult } from '../../clients/put-group-in-parts.ts';
import type { DeployedDefinitions } from '../../clients/workloads.ts';
import { isPod } from '../definitions/definition.ts';
import type { Batch } from '../definitions/deployment-order.ts';
import type { WorkloadDefinition } from '../definitions/shape.ts';
import { findPod } from '../tasks/find-workload.ts';
import type { ChangeContent } from './change-types.ts';
import type { DeploymentEnd } from './internal/events.ts';
import { keepStoredPortIndexes } from './port-indexes.ts';

/** A change with `options` that override those of the sender. */
export type ChangeRequest = ChangeContent & { options?: ChangeOptions };

/** The deployment of a change that Marathon has stored. */
export interface AcceptedChange extends GroupResult {
  /** This is set if the response was lost, and the deployment had ended when the change was found. */
  end?: DeploymentEnd;
  /** This is set if the response was lost, and the deployment was found while it ran. */
  plan?: DeploymentInfo;
}

/** Leaves out the fields that users don't see. */
export function toDeploymentResult({
  end: _end,
  plan: _plan,
  removedEarlier: _removed,
  ...result
}: AcceptedChange): DeploymentResult {
  return result;
}

/**
 * The requests of a list are sent in order, and the last one's deployment is followed. A change that has to read the
 * current state at each attempt is a function, which passes its request to `submit`.
 */
export type MarathonChange =
  | ChangeRequest
  | readonly [...ChangeRequest[], ChangeRequest]
  | ((submit: (request: ChangeRequest) => Promise<AcceptedChange>) => Promise<AcceptedChange>);

/** An empty update changes nothing, but yields a deployment to wait for. */
export const emptyChange: ChangeRequest = { kind: 'putApps', apps: [] };

/** Returns the change that deploys one group, one pod, or any number of apps. */
export function toChange({ apps, groups, enclosingGroups }: Batch): ChangeRequest {
  const [first] = apps;
  if (!first) return { kind: 'putGroup', group: groups[0]! };
  // The embedded Marathon restarts a pod that is put unchanged, although it leaves an unchanged app alone.
  if (isPod(first)) return { kind: 'putPod', pod: first, onlyIfChanged: true };
  // Marathon gives an app other defaults alone than in its group, so it would restart an unchanged member.
  if (enclosingGroups?.length) return { kind: 'putApps', apps, onlyIfChanged: true };
  return apps.length === 1 ? { kind: 'putApp', app: first } : { kind: 'putApps', apps };
}

/** Sends the request for a change. `submitOnce` also handles a lost response. */
export async function sendChange(
  marathon: MarathonClient,
  change: ChangeRequest,
  senderOptions: ChangeOptions,
  before?: DeployedDefinitions,
): Promise<DeploymentResult> {
  const options = { ...senderOptions, ...change.options };
  switch (change.kind) {
    case 'putApp':
      return marathon.putApp(change.app, options);
    case 'putApps':
      return marathon.putApps(change.onlyIfChanged ? await selectChanged(marathon, change.apps) : change.apps, options);
    case 'putPod':
      if (change.onlyIfChanged && (await isDeployed(marathon, change.pod)))
        return sendChange(marathon, emptyChange, options);
      return marathon.putPod(change.pod, options);
    case 'putGroup':
      return marathon.putGroup(await keepStoredPortIndexes(marathon, change.group), options);
    case 'patchApp':
      return marathon.patchApp(change.id, await completePatch(marathon, change, before), options);
    case 'restoreVersion':
      return marathon.restoreVersion(change.id, change.version, options);
    case 'restartApp':
      return marathon.restartApp(change.id, options);
    case 'cancelDeployment':
      // Only a forced cancellation has no deployment.
      return (await marathon.cancelDeployment(change.id, options))!;
    default: {
      const removal = marathon[change.kind](change.id, options);
      return change.mayBeGone ? ((await ifFound(removal)) ?? sendChange(marathon, emptyChange, options)) : removal;
    }
  }
}

/** @param before the caller's recent reading of the app, which saves a request */
async function completePatch(
  marathon: MarathonClient,
  { id, fields, isRaw }: Extract<ChangeContent, { kind: 'patchApp' }>,
  before: DeployedDefinitions | undefined,
): Promise<Record<string, unknown>> {
  if (isRaw) return fields;
  const stored = before?.get(id) ?? (await ifFound(marathon.app(id)));
  return stored ? completePartialUpdate(stored as AppInfo, fields) : fields;
}

async function selectChanged(
  marathon: MarathonClient,
  apps: readonly WorkloadDefinition[],
): Promise<WorkloadDefinition[]> {
  const current = new Map((await marathon.apps()).map((app) => [app.id, app]));
  const { differencesOf } = await import('../versions/differences.ts');
  return apps.filter((app) => !current.has(app.id) || differencesOf(current.get(app.id)!, app).length > 0);
}

async function isDeployed(marathon: MarathonClient, pod: WorkloadDefinition): Promise<boolean> {
  const current = await findPod(marathon, pod.id);
  const { differencesOf } = await import('../versions/differences.ts');
  // The library sends definitions without a plan, so they lack the label of an earlier restart.
  return (
    current !== undefined &&
    differencesOf(current, pod).every(
      ({ path, kind }) => kind === 'removed' && path === `labels.${sourceLabels.restarted}`,
    )
  );
}
