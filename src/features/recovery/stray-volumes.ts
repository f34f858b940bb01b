// Finds the persistent volumes that a snapshot would miss in silence, because no instance has them on a running node.

import { parseVolume } from '#protocols/marathon/persistence-id';
import type { Workload } from '#protocols/marathon/workload';
import { uniqueBy } from '#support/values/group-by';
import type { RemovedNodeData } from '../../cluster/data/stored-data.ts';
import { volumesOf } from '../definitions/volumes.ts';
import type { AgentVolumes, Inventory, UncoveredData } from './inventory.ts';

interface Sources {
  workloads: readonly Workload[];
  nodes: readonly AgentVolumes[];
  removedNodes: readonly RemovedNodeData[];
}

/**
 * Adds the volumes of removed nodes, and those that their app no longer lists, to the uncovered data. An app whose
 * volumes are all among them leaves the inventory, since restoring it without any would empty its volumes.
 */
export function addStrayVolumes(inventory: Inventory, { workloads, nodes, removedNodes }: Sources): Inventory {
  const listed = workloads.flatMap(volumesOf).flat();
  const present = nodes.flatMap(({ volumes }) => volumes);
  const isDeployed = (id: string) => inventory.apps.some((app) => app.id === parseVolume(id)?.app);
  const missing = listed.filter((id) => isDeployed(id) && !present.some((volume) => volume.id === id));
  const unlisted = present.filter(({ id, isEmpty }) => isDeployed(id) && !isEmpty && !listed.includes(id));
  const strays: UncoveredData[] = [
    ...listDataOfRemovedNodes(removedNodes, missing),
    ...unlisted.map(({ id }): UncoveredData => ({ ...nameVolume(id), kind: 'unused' })),
  ];
  return {
    ...inventory,
    apps: inventory.apps.filter(({ id, holders }) => holders.length > 0 || !strays.some(({ app }) => app === id)),
    uncovered: [...inventory.uncovered, ...uniqueBy(strays, (stray) => JSON.stringify(stray))],
  };
}

/** @param missingIds the volumes that no node of the cluster has, which stand for those of a node that can't be listed */
function listDataOfRemovedNodes(nodes: readonly RemovedNodeData[], missingIds: readonly string[]): UncoveredData[] {
  return nodes.flatMap(({ node, ids }): UncoveredData[] => {
    const volumes = ids.isKnown ? ids.items : missingIds;
    if (volumes.length === 0) return [{ app: '', kind: 'removedNode', source: '', node }];
    return volumes.map((id) => ({ ...nameVolume(id), kind: 'removedNode', node }));
  });
}

function nameVolume(id: string): Pick<UncoveredData, 'app' | 'source'> {
  const { app = id, name = id } = parseVolume(id) ?? {};
  return { app, source: name };
}
