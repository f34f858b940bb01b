// Reads the part of Marathon's state that shows whether a change was stored.
import type { MarathonClient } from '../../../clients/marathon.ts';
import { type DeployedDefinitions, fetchDeployedDefinitions } from '../../../clients/workloads.ts';
import { isIdInGroup, toAbsoluteId } from '../../../protocols/marathon/definition/path-id.ts';
import { graceMs, withDeadline } from '../../../support/async/deadline.ts';
import { ifFound } from '../../../support/errors.ts';
import { fallBackTo } from '../../../support/ignored-errors.ts';
import type { ChangeRequest } from '../change.ts';
import type { ChangeState } from '../change-types.ts';

export interface ChangeStateWithLeader extends ChangeState {
  /** The leader's address is undefined if the user may not read it. */
  leader: string | undefined;
}

export async function readChangeState(marathon: MarathonClient, change: ChangeRequest): Promise<ChangeStateWithLeader> {
  const [leader, apps] = await Promise.all([
    withDeadline(marathon.leader(), performance.now() + graceMs, () => new Error('no leader in time')).catch(
      fallBackTo(undefined),
    ),
    readAffectedApps(marathon, change),
  ]);
  // Deployments are read last, so that a changed app without a deployment proves that the deployment has ended.
  return { leader, apps, deployments: await marathon.deployments() };
}

async function readAffectedApps(marathon: MarathonClient, change: ChangeRequest): Promise<DeployedDefinitions> {
  const readWithin = (roots: readonly string[]) => fetchDefinitionsWithin(marathon, roots);
  switch (change.kind) {
    case 'putApps':
      return readWithin(change.apps.map(({ id }) => id));
    case 'putPod':
      return readWithin([change.pod.id]);
    case 'putGroup':
      return readWithin([change.group.id]);
    case 'cancelDeployment':
      return readWithin(change.apps);
    case 'removePod':
    case 'removeGroup':
      return readWithin([change.id]);
    default: {
      const app = await ifFound(marathon.app(change.kind === 'putApp' ? change.app.id : change.id));
      return new Map(app && [[app.id, app]]);
    }
  }
}

/** Fetches the apps and pods that have these ids, or are in these groups. */
export async function fetchDefinitionsWithin(
  marathon: MarathonClient,
  roots: readonly string[],
): Promise<DeployedDefinitions> {
  const all = roots.length > 0 ? [...(await fetchDeployedDefinitions(marathon))] : [];
  return new Map(all.filter(([id]) => roots.some((root) => isIdInGroup(id, toAbsoluteId(root, '/')))));
}
