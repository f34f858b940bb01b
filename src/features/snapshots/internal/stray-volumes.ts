// Finds the persistent volumes that a snapshot would miss in silence, because no instance has them on a running node.
import type { Workload } from '../../../protocols/marathon/workload.ts';
import { uniqueBy } from '../../../support/values/group-by.ts';
import { parseVolume, volumesOf } from '../../definitions/volumes.ts';
import type { AgentVolumes, Inventory, UncoveredData } from './inventory.ts';

interface Sources {
  workloads: readonly Workload[];
  nodes: readonly AgentVolumes[];
  /** The nodes that have left the cluster, with the persistence ids that they hold, if those are known. */
  removedNodes: readonly { node: string; volumes: readonly string[] | undefined }[];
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
    ...removedNodes.flatMap(({ node, volumes }): UncoveredData[] =>
      (volumes ?? missing).length > 0
        ? (volumes ?? missing).map((id) => ({ ...nameVolume(id), kind: 'removedNode', node }))
        : [{ app: '', kind: 'removedNode', source: '', node }],
    ),
    ...unlisted.map(({ id }): UncoveredData => ({ ...nameVolume(id), kind: 'unused' })),
  ];
  return {
    ...inventory,
    apps: inventory.apps.filter(({ id, holders }) => holders.length > 0 || !strays.some(({ app }) => app === id)),
    uncovered: [...inventory.uncovered, ...uniqueBy(strays, (stray) => JSON.stringify(stray))],
  };
}

function nameVolume(id: string): Pick<UncoveredData, 'app' | 'source'> {
  const { app = id, name = id } = parseVolume(id) ?? {};
  return { app, source: name };
}
