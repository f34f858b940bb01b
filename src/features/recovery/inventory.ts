// Combines what Marathon and the agents know about persistent volumes, and finds the data that a snapshot can't cover.

import type { ListedVolume } from '#protocols/devcluster/volumes';
import { parseVolume } from '#protocols/marathon/persistence-id';
import type { StopTimes } from '#protocols/marathon/stop-times';
import { countDesiredInstances, definitionOf, type Workload } from '#protocols/marathon/workload';
import type { AgentState } from '../../cluster/data/agent-requests.ts';
import { isSettled } from '../app-state/counts.ts';
import { describeMount, listWritableMounts } from '../definitions/mounts.ts';
import { toAppDefinition } from '../definitions/responses.ts';
import type { WorkloadDefinition } from '../definitions/shape.ts';
import { declaredVolumes, volumesOf } from '../definitions/volumes.ts';
import type { VolumeHolder } from '../volumes/nodes.ts';

/** An app or pod, as far as stopping and starting it is concerned. */
export interface ScalableApp {
  id: string;
  version: string;
  definition: WorkloadDefinition;
  instances: number;
  isHealthy: boolean;
}

/** An app or pod whose persistent volumes can be copied. */
export interface VolumeApp extends ScalableApp {
  /** The instances that have volumes, in the order in which Marathon starts them. */
  holders: VolumeHolder<NamedVolume>[];
}

interface NamedVolume {
  id: string;
  name: string;
  bytes: number;
}

/** Data that snapshots leave out. Commands print it with `--json`. */
export interface UncoveredData {
  /** For a volume of a framework other than Marathon, this is the persistence id. */
  app: string;
  kind: 'hostPath' | 'dockerVolume' | 'disk' | 'upstream' | 'framework' | 'removedNode' | 'unused';
  /** The path, or the volume's name. Like `app`, it is empty if it isn't known what a removed node holds. */
  source: string;
  /** The node that has left the cluster. */
  node?: string;
}

export interface Inventory {
  apps: VolumeApp[];
  uncovered: UncoveredData[];
  /** The apps with a volume that only an unreachable or outdated agent can have. */
  unavailable: string[];
}

export interface AgentVolumes {
  node: string;
  state: AgentState;
  volumes: readonly ListedVolume[];
}

export function toScalableApp(workload: Workload): ScalableApp {
  return {
    id: workload.id,
    definition: toAppDefinition(workload),
    version: definitionOf(workload).version,
    instances: countDesiredInstances(workload),
    isHealthy: isSettled(workload),
  };
}

/** @param stopTimes undefined for an upstream Marathon, whose instances without a task are taken for stopped ones */
export function takeInventory(
  workloads: readonly Workload[],
  nodes: readonly AgentVolumes[],
  stopTimes: StopTimes = listUnusedVolumes(nodes),
): Inventory {
  const rankOf = ({ volumes }: VolumeHolder<NamedVolume>) => stopTimes[volumes[0]!.id] ?? Number.MAX_SAFE_INTEGER;
  const inventory: Inventory = { apps: [], uncovered: [], unavailable: [] };
  const hasState = (state: AgentState) => nodes.some((node) => node.state === state);
  for (const workload of [...workloads].sort((a, b) => a.id.localeCompare(b.id))) {
    const app = toScalableApp(workload);
    inventory.uncovered.push(...listUncoveredMounts(app));
    const names = declaredVolumes(app.definition).flatMap(({ name, isOnRootDisk }) => (isOnRootDisk ? name : []));
    if (names.length === 0) continue;
    const listed = volumesOf(workload);
    // If all agents have responded, an instance that none has is one that Marathon is releasing.
    const holders = listed.flatMap((ids) => findHolder(ids, nodes) ?? []);
    const isAnyMissing = holders.length < listed.length;
    if (isAnyMissing && hasState('unreachable')) inventory.unavailable.push(app.id);
    // An upstream Marathon may not list the volumes of stopped instances.
    else if ((isAnyMissing || listed.length === 0) && hasState('upstream'))
      inventory.uncovered.push(...names.map((source) => ({ app: app.id, kind: 'upstream' as const, source })));
    else inventory.apps.push({ ...app, holders: holders.sort((a, b) => rankOf(b) - rankOf(a)) });
  }
  for (const { id } of nodes.flatMap(({ volumes }) => volumes))
    if (!parseVolume(id)) inventory.uncovered.push({ app: id, kind: 'framework', source: id });
  return inventory;
}

function listUnusedVolumes(nodes: readonly AgentVolumes[]): StopTimes {
  const unused = nodes.flatMap(({ volumes }) => volumes.filter(({ isInUse }) => !isInUse));
  return Object.fromEntries(unused.map(({ id }) => [id, 0]));
}

function listUncoveredMounts({ id: app, definition }: ScalableApp): UncoveredData[] {
  const onOtherDisks = declaredVolumes(definition).filter(({ isOnRootDisk }) => !isOnRootDisk);
  return [
    ...listWritableMounts({ ...definition }).map((mount) => ({ app, ...mount })),
    ...onOtherDisks.map(({ name }) => ({ app, kind: 'disk' as const, source: name })),
  ];
}

function findHolder(ids: readonly string[], nodes: readonly AgentVolumes[]): VolumeHolder<NamedVolume> | undefined {
  for (const { node, volumes } of nodes) {
    const own = volumes.filter(({ id, isOnRootDisk }) => isOnRootDisk && ids.includes(id));
    if (own.length === 0) continue;
    return {
      node,
      volumes: own.map(({ id, bytes = 0 }) => ({ id, name: parseVolume(id)?.name ?? id, bytes })),
    };
  }
  return undefined;
}

/** Whether the data is in a persistent volume, and not in a host path or a Docker volume. */
export function isPersistentVolume({ kind }: UncoveredData): boolean {
  return kind !== 'hostPath' && kind !== 'dockerVolume';
}

/** Names the data within a sentence, as in `/srv/data of /shop/db`. */
export function describeUncovered({ app, kind, source, node }: UncoveredData): string {
  switch (kind) {
    case 'hostPath':
      return `the host path ${source} of ${app}`;
    case 'dockerVolume':
      return `${describeMount({ kind, source })} of ${app}`;
    case 'disk':
      return `the volume '${source}' of ${app}, which is on a path or mount disk`;
    case 'upstream':
      return `the volume '${source}' of ${app}, whose upstream agent can't copy it`;
    case 'framework':
      return `the volume '${source}' of a framework other than Marathon`;
    case 'removedNode':
      return `${app ? `the volume '${source}' of ${app}` : 'any data'} on ${node}, which has left the cluster`;
    case 'unused':
      return `a volume '${source}' of ${app} that none of its instances has`;
  }
}
