// Reads the part of Marathon's state that shows whether a change was stored.

import { isIdInGroup, toAbsoluteId } from '#protocols/marathon/definition/path-id';
import { graceMs, withDeadline } from '#support/async/deadline';
import { ifFound } from '#support/errors';
import { fallBackTo } from '#support/ignored-errors';
import type { MarathonClient } from '../../../clients/marathon.ts';
import { type DeployedDefinitions, fetchDeployedDefinitions } from '../../../clients/workloads.ts';
import { toAppDefinition } from '../../definitions/responses.ts';
import type { ChangeRequest } from '../change.ts';
import type { ComparableChange } from '../change-outcome.ts';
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

export async function readAffectedApps(marathon: MarathonClient, change: ChangeRequest): Promise<DeployedDefinitions> {
  const roots = listRoots(change);
  const isOfOneApp = ['putApp', 'patchApp', 'restoreVersion', 'restartApp', 'removeApp'].includes(change.kind);
  if (!isOfOneApp) return fetchDefinitionsWithin(marathon, roots);
  const app = await ifFound(marathon.app(roots[0]!));
  return new Map(app && [[app.id, app]]);
}

export async function fetchComparableChange(
  marathon: MarathonClient,
  change: ChangeRequest,
): Promise<ComparableChange> {
  if (change.kind !== 'restoreVersion') return change;
  return { kind: 'putApp', app: toAppDefinition(await marathon.version(change.id, change.version)) };
}

/** Lists the apps, pods and groups that a request names. */
export function listRoots(change: ChangeRequest): readonly string[] {
  switch (change.kind) {
    case 'putApp':
      return [change.app.id];
    case 'putApps':
      return change.apps.map(({ id }) => id);
    case 'putPod':
      return [change.pod.id];
    case 'putGroup':
      return [change.group.id];
    case 'cancelDeployment':
      return change.apps;
    default:
      return [change.id];
  }
}

export async function fetchDefinitionsWithin(
  marathon: MarathonClient,
  roots: readonly string[],
): Promise<DeployedDefinitions> {
  return roots.length > 0 ? selectWithin(await fetchDeployedDefinitions(marathon), roots) : new Map();
}

/** Selects the apps and pods that have these ids, or are in these groups. */
export function selectWithin(all: DeployedDefinitions, roots: readonly string[]): DeployedDefinitions {
  return new Map([...all].filter(([id]) => roots.some((root) => isIdInGroup(id, toAbsoluteId(root, '/')))));
}
