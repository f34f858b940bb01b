// Decides what the snapshots of `down` can hold of a cluster's data.

import { parseVolume } from '#protocols/marathon/persistence-id';
import type { StopTimes } from '#protocols/marathon/stop-times';
import type { AppInfo } from '#protocols/marathon/types';
import { countDesiredInstances, isPodStatus, listInstances, type Workload } from '#protocols/marathon/workload';
import type { StoredVolume, VolumeUse } from '../../../../cluster/data/agents/types.ts';
import { listFound } from '../../../../cluster/data/listing.ts';
import {
  type ClusterData,
  mayHaveFiles,
  type NodeData,
  type UnrecordedNode,
} from '../../../../cluster/data/stored-data.ts';
import type { RuntimeKind } from '../../../../config/types.ts';
import { readRemovedDataInfo } from '../../../catalog/data-info.ts';
import { describeUncovered, type UncoveredData } from '../../../recovery/inventory.ts';
import { listDataOfRemovedNodes } from '../../../recovery/stray-volumes.ts';
import { hasData, hasSwappedData, type Removal, removalsOf } from '../../../trash/removals.ts';
import type { AppToCopy } from '../copy-apps.ts';

/** What Marathon knows of the volumes. It is more recent than the journal of a node that is down. */
export interface MarathonState {
  workloads: readonly Workload[];
  stopTimes: StopTimes | undefined;
}

export interface Coverage {
  /** `lastApp` describes the data of a catalog entry. */
  apps: (AppToCopy & { lastApp: AppInfo | undefined })[];
  /** Whether any volume of those apps may have files. */
  hasFiles: boolean;
  removals: Removal[];
  /** Says in a sentence each what can't be saved. */
  problems: string[];
}

type AppVolume = StoredVolume & { node: string; app: string; name: string; use: VolumeUse };

export function assessCoverage(data: ClusterData, marathon?: MarathonState): Coverage {
  const { nodes, removedNodes, unrecordedNodes = [] } = data;
  const { volumes, uncovered } = findAppVolumes(nodes, marathon);
  const volumesByApp = [...Map.groupBy(volumes, ({ app }) => app)].sort(([a], [b]) => a.localeCompare(b));
  const apps = volumesByApp.flatMap(([id, own]) => groupIntoInstances(id, own) ?? []);
  const isCovered = (app: string) => apps.some(({ id }) => id === app);
  const entries = nodes.flatMap(({ node, trash }) => listFound(trash).map((entry) => ({ ...entry, node })));
  const removals = removalsOf(entries).filter(hasData);
  const gaps = [
    ...[...uncovered, ...listDataOfRemovedNodes(removedNodes)].map(describeUncovered),
    ...removals.filter((removal) => !isCopyable(removal)).map(({ app }) => `the trash with the data of ${app}`),
  ];
  const problems = [
    ...(gaps.length > 0 ? [`Snapshots can't cover ${[...new Set(gaps)].join(', nor ')}`] : []),
    ...volumesByApp.flatMap(([app]) =>
      isCovered(app) ? [] : `Only Marathon knows which instances the volumes of ${app} belong to`,
    ),
    ...nodes.flatMap(describeUnknownData),
    ...unrecordedNodes.map(describeUnrecordedNode),
  ];
  return { apps, hasFiles: volumes.some(mayHaveFiles), removals, problems };
}

function findAppVolumes(nodes: readonly NodeData[], marathon: MarathonState | undefined) {
  const volumes: AppVolume[] = [];
  const uncovered: UncoveredData[] = [];
  for (const { node, volumes: listing } of nodes)
    for (const volume of listFound(listing)) {
      const owner = parseVolume(volume.id);
      if (owner && volume.isOnRootDisk)
        volumes.push({ ...volume, ...owner, node, use: determineUse(volume, marathon) });
      else if (!mayHaveFiles(volume)) continue;
      else if (owner) uncovered.push({ app: owner.app, kind: 'disk', source: owner.name });
      else uncovered.push({ app: volume.id, kind: 'framework', source: volume.id });
    }
  return { volumes, uncovered };
}

/** If nothing is known of a volume, it counts as active, so that a restore can't leave it out. */
function determineUse(
  { id, use = { isActive: true, usedAt: 0 } }: StoredVolume,
  marathon: MarathonState | undefined,
): VolumeUse {
  if (!marathon) return use;
  const findInstance = (workload: Workload) => listInstances(workload).find(({ volumes }) => volumes.includes(id));
  const workload = marathon.workloads.find(findInstance);
  if (!workload) return { ...use, isActive: false, usedAt: 0 };
  const stoppedAt = marathon.stopTimes?.[id];
  return {
    instance: findInstance(workload)?.id,
    isActive: stoppedAt === undefined && listNeededVolumes(workload).includes(id),
    usedAt: stoppedAt ?? use.usedAt,
    app: isPodStatus(workload) ? undefined : workload,
  };
}

/** A killed instance starts again only while its app has too few others. */
function listNeededVolumes(workload: Workload): string[] {
  const instances = listInstances(workload);
  const alive = instances.filter(({ tasks }) => tasks.some(({ state }) => state !== 'TASK_KILLED'));
  return (alive.length >= countDesiredInstances(workload) ? alive : instances).flatMap(({ volumes }) => volumes);
}

/** @returns undefined if it isn't known which volumes belong to one instance */
function groupIntoInstances(id: string, volumes: readonly AppVolume[]): Coverage['apps'][number] | undefined {
  // Of the stopped instances, Marathon first starts the one that ran last.
  const sorted = volumes.toSorted(
    ({ use: a }, { use: b }) => Number(b.isActive) - Number(a.isActive) || b.usedAt - a.usedAt,
  );
  const countNames = (some: readonly AppVolume[]) => new Set(some.map(({ name }) => name)).size;
  // An instance has one volume of each name, and all of them on one node.
  const identifyInstance = (volume: AppVolume) =>
    volume.use.instance ?? (countNames(volumes) === 1 ? volume.id : volume.node);
  const instances = [...Map.groupBy(sorted, identifyInstance).values()];
  if (instances.some((own) => countNames(own) < own.length)) return undefined;
  return {
    id,
    running: instances.filter((own) => own.some(({ use }) => use.isActive)).length,
    // A restore takes the archive's size for a volume that wasn't measured.
    holders: instances.map((own) => ({
      node: own[0]!.node,
      volumes: own.map(({ id, name, bytes = 0 }) => ({ id, name, bytes })),
    })),
    lastApp: sorted[0]!.use.app,
  };
}

/** An interrupted restore may have moved a part of the data into a volume, or to another node. */
function isCopyable(removal: Removal): boolean {
  const { entries } = removal;
  const isScattered = entries.some((a) => entries.some((b) => a.instance === b.instance && a.node !== b.node));
  return !hasSwappedData(removal) && !isScattered && entries.every(({ volume }) => parseVolume(volume));
}

function describeUnknownData({ node, volumes, trash }: NodeData): string[] {
  if (!volumes.isKnown) return [`The data on ${node} can't be listed (${volumes.reason})`];
  return trash.isKnown ? [] : [`The trash on ${node} can't be read (${trash.reason})`];
}

function describeUnrecordedNode({ node, ids, runtime, hasOtherWorkDir }: UnrecordedNode): string {
  if (!ids.isKnown) return `The data of earlier nodes can't be listed (${ids.reason})`;
  if (hasOtherWorkDir) return `The agent of ${node} has left data in an earlier work_dir`;
  const where = runtime === 'process' ? 'as a local process' : 'in Docker';
  return `An earlier ${node} ran ${where}, and has left data that the cluster's record doesn't name`;
}

/** Describes a removal in the trash as the app that it was. */
export function toRemovedApp({ app: id, entries }: Removal, runtime: RuntimeKind): AppToCopy {
  const holders = [...Map.groupBy(entries, ({ instance }) => instance).values()].map((own) => ({
    node: own[0]!.node,
    volumes: own.map(({ volume, bytes = 0 }) => ({ id: volume, name: parseVolume(volume)!.name, bytes })),
  }));
  const definition = entries[0]?.definition as AppInfo | undefined;
  return { id, running: holders.length, holders, entry: readRemovedDataInfo(definition, runtime) };
}
