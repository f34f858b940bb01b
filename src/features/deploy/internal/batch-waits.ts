// The reasons for which a batch waits for an earlier one. Everything in this file is pure.

import { defaultModelConfig } from '#protocols/marathon/definition/config';
import { listServicePorts } from '#protocols/marathon-lb/services';
import { allApps, isPod } from '../../definitions/definition.ts';
import { listRelatedBatches } from '../../definitions/deployment-order.ts';
import type { WorkloadFields } from '../../definitions/shape.ts';
import { declaredVolumes } from '../../definitions/volumes.ts';
import type { AppStep, BatchWait, OrderFacts, PlannedBatch } from '../types.ts';

export type UnorderedBatch = Omit<PlannedBatch, 'after' | 'laterNeeds'>;

/** Lists what each batch waits for. One whose jobs turn out to be due also waits for all earlier ones. */
export function listWaits(batches: readonly UnorderedBatch[], facts: OrderFacts): BatchWait[][] {
  const related = listRelatedBatches(batches.map(({ definitions }) => definitions));
  const named = listAddressWaits(batches, facts);
  const traits = batches.map((batch) => describeBatch(batch, facts));
  const assignableBelow = traits.reduce((sum, { ports }) => sum + ports.length, defaultModelConfig.localPortMin);
  const claimsPort = ({ ports }: Traits) =>
    ports.some((port) => port >= defaultModelConfig.localPortMin && port < assignableBelow + facts.usedPortCount);
  const claiming = traits.map(claimsPort);
  return traits.map((own, i) => {
    const earlier = traits.slice(0, i);
    const lastWithJobs = earlier.findLastIndex(({ hasJobs }) => hasJobs);
    return earlier.flatMap((other, index): BatchWait | BatchWait[] => {
      if (related[i]!.includes(index) || named[i]!.includes(index) || isAffectedBy(own, other))
        return { index, until: 'up' };
      // Marathon assigns the lowest free service port, which must not be one that an earlier app names.
      if (claiming[index] && own.ports.includes(0)) return { index, until: 'stored' };
      const waits: BatchWait[] = index === lastWithJobs ? [{ index, until: 'prepared' }] : [];
      return other.isCrowded && own.isChanging ? [...waits, { index, until: 'stored', isForCapacity: true }] : waits;
    });
  });
}

/** Lists for each batch the indexes of the others whose addresses it names. */
export function listAddressWaits(batches: readonly UnorderedBatch[], { namedIds }: OrderFacts): number[][] {
  const ids = batches.map(({ definitions }) => allApps(definitions).map(({ id }) => id));
  const indexes = new Map(ids.flatMap((own, i) => own.map((id) => [id, i] as const)));
  return ids.map((own, i) => {
    const named = own.flatMap((id) => namedIds.get(id) ?? []).flatMap((id) => indexes.get(id) ?? []);
    return [...new Set(named)].filter((index) => index !== i);
  });
}

interface Traits {
  hasJobs: boolean;
  isChanging: boolean;
  removesApps: boolean;
  isCrowded: boolean;
  changesAppWithVolume: boolean;
  /** The service ports of the apps that it changes. Marathon assigns those that are 0. */
  ports: number[];
  /** The indexes of Marathon's running deployments that include any of its apps. */
  locks: number[];
}

export const isChanging = ({ change, action }: AppStep): boolean => change !== 'none' || action.kind !== 'keep';

function describeBatch({ definitions, steps }: UnorderedBatch, { lockedIds, crowdedIds }: OrderFacts): Traits {
  const changedIds = new Set(steps.filter(isChanging).map(({ id }) => id));
  const changed = allApps(definitions).flatMap(({ id, definition }) => (changedIds.has(id) ? definition : []));
  return {
    hasJobs: steps.some(({ jobs }) => jobs.length > 0),
    isChanging: changedIds.size > 0,
    removesApps: steps.some(({ change }) => change === 'remove'),
    isCrowded: !changedIds.isDisjointFrom(crowdedIds),
    changesAppWithVolume: changed.some((definition) => declaredVolumes(definition).length > 0),
    ports: changed.flatMap(listRequestedPorts),
    locks: lockedIds.flatMap((ids, index) => (steps.some(({ id }) => ids.includes(id)) ? index : [])),
  };
}

/** An app that names no ports gets one. */
function listRequestedPorts(definition: WorkloadFields): number[] {
  if (isPod(definition)) return [];
  const app = definition as Parameters<typeof listServicePorts>[0] & { ports?: number[] };
  const ports = listServicePorts(app).map((port) => port ?? 0);
  return ports.length > 0 || app.portDefinitions ? ports : (app.ports ?? [0]);
}

/** Whether two batches overlap in other ways than by their ids. */
function isAffectedBy(own: Traits, earlier: Traits): boolean {
  // A renamed app may have the folders and the ports of the removed one.
  if (earlier.removesApps && own.isChanging) return true;
  // A new volume makes a job due, even if its app doesn't declare that database.
  if (earlier.changesAppWithVolume && own.hasJobs) return true;
  // A change of either would cancel that deployment for both.
  return own.locks.some((lock) => earlier.locks.includes(lock));
}
