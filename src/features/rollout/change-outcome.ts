// Decides from Marathon's state before and after a change whether it was stored. Everything in this file is pure.

import { completePartialUpdate } from '#protocols/marathon/definition/partial-update';
import { parentOf, toAbsoluteId } from '#protocols/marathon/definition/path-id';
import type { AppInfo, DeploymentInfo, GroupInput } from '#protocols/marathon/types';
import { listAffectedIds } from '#protocols/marathon/workload';
import type { DeployedDefinitions } from '../../clients/workloads.ts';
import { toAppDefinition } from '../definitions/responses.ts';
import type { WorkloadDefinition } from '../definitions/shape.ts';
import { differencesOf } from '../versions/differences.ts';
import type { ChangeContent, ChangeState } from './change-types.ts';

export type ChangeOutcome =
  | { kind: 'running'; deployment: DeploymentInfo }
  /** A removal leaves no app that has its version. */
  | { kind: 'finished'; end: { state: 'success'; apps: string[]; removed?: string[] }; version: string | undefined }
  /** Marathon has none of the change, or only some of the requests that a group was split into. */
  | { kind: 'missing' }
  /** Upstream Marathon lists a deployment before it shows the new definitions. */
  | { kind: 'pending' }
  | { kind: 'conflicting'; apps: string[] };

/** A restored version is compared as the `putApp` of its definition. */
export type ComparableChange = Exclude<ChangeContent, { kind: 'restoreVersion' }>;

/** An id with the definition that it should have, or with undefined if it should be gone. */
type Expectation = [id: string, definition: WorkloadDefinition | undefined];

export function decideChangeOutcome(change: ComparableChange, before: ChangeState, now: ChangeState): ChangeOutcome {
  const ids = [...new Set([...before.apps.keys(), ...now.apps.keys()])];
  const expectations = listExpectations(change, before.apps);
  const changed = ids.filter((id) => before.apps.get(id)?.version !== now.apps.get(id)?.version);
  const unmet = expectations.filter((each) => !isMet(each, now.apps)).map(([id]) => id);
  const conflicting = unmet.filter((id) => changed.includes(id));
  if (conflicting.length > 0) return { kind: 'conflicting', apps: conflicting };
  const findNewDeployment = (apps: readonly string[]) =>
    now.deployments.find(
      (deployment) =>
        !before.deployments.some((earlier) => earlier.id === deployment.id) &&
        listAffectedIds(deployment).some((app) => apps.includes(app)),
    );
  if (unmet.length > 0) return { kind: findNewDeployment(unmet) ? 'pending' : 'missing' };
  if (changed.length === 0) return { kind: findNewDeployment(ids) ? 'pending' : 'missing' };
  const kept = changed.filter((id) => now.apps.has(id));
  const removed = changed.filter((id) => !now.apps.has(id));
  const deployment = findNewDeployment(kept.length > 0 ? kept : removed);
  if (deployment) return { kind: 'running', deployment };
  const versions = kept.map((id) => now.apps.get(id)!.version).sort();
  const end = { state: 'success' as const, apps: changed, ...(removed.length > 0 && { removed }) };
  return { kind: 'finished', end, version: versions.at(-1) };
}

function isMet([id, definition]: Expectation, apps: DeployedDefinitions): boolean {
  const current = apps.get(id);
  if (!current || !definition) return !current && !definition;
  return differencesOf(current, { ...definition, id }, parentOf(id)).length === 0;
}

/** @param before the apps and pods that the change can affect */
export function listExpectations(change: ComparableChange, before: DeployedDefinitions): Expectation[] {
  const expectDefinition = (app: WorkloadDefinition): Expectation => [toAbsoluteId(app.id, '/'), app];
  switch (change.kind) {
    case 'putApp':
      return [expectDefinition(change.app)];
    case 'putApps':
      return change.apps.map(expectDefinition);
    case 'putPod':
      return [expectDefinition(change.pod)];
    case 'putGroup':
      return listGroupExpectations(change.group, '/', before);
    case 'patchApp':
      return [...before].map(([id, app]) => {
        const sent = change.isRaw ? change.fields : completePartialUpdate(app as AppInfo, change.fields);
        return [id, applyPatch(toAppDefinition(app), sent)];
      });
    case 'restartApp':
      return [...before].map(([id, app]) => [id, toAppDefinition(app)]);
    case 'cancelDeployment':
      return change.apps.map((id) => [id, undefined]);
    default:
      return [...before.keys()].map((id) => [id, undefined]);
  }
}

/** Marathon's legacy fields replace their modern forms. */
function applyPatch(app: WorkloadDefinition, fields: object): WorkloadDefinition {
  const patched: Record<string, unknown> = { ...app };
  if ('ports' in fields) delete patched.portDefinitions;
  if ('uris' in fields) delete patched.fetch;
  return { ...patched, ...fields, id: app.id };
}

/** A group that lists its apps loses its other apps. */
function listGroupExpectations(group: GroupInput, base: string, before: DeployedDefinitions): Expectation[] {
  const groupId = toAbsoluteId(group.id, base);
  const { apps, pods, groups } = group as Partial<Record<string, WorkloadDefinition[] | null>>;
  const listed = new Map([...(apps ?? []), ...(pods ?? [])].map((each) => [toAbsoluteId(each.id, groupId), each]));
  const dropped = [...before]
    .filter(([id, app]) => apps && parentOf(id) === groupId && !listed.has(id) && !('containers' in app))
    .map(([id]): Expectation => [id, undefined]);
  return [...listed, ...dropped, ...(groups ?? []).flatMap((child) => listGroupExpectations(child, groupId, before))];
}
