// Lists the persistent volumes of one app or pod, with their nodes and the space that they take.

import { fetchNodeVolumes } from '../../cluster/data/volumes.ts';
import type { ClusterPlan } from '../../plan/types.ts';
import { definitionOf, listInstances, type Workload } from '../../protocols/marathon/workload.ts';
import type { ListedVolume } from '../../protocols/volumes.ts';
import { createTimeoutSignal } from '../../support/async/timeout-signal.ts';
import { fallBackTo } from '../../support/ignored-errors.ts';
import { declaredVolumes, parseVolume } from '../definitions/volumes.ts';

/** A persistent volume, as `status APP --json` prints it. */
export interface AppVolume {
  name: string;
  /** The persistence id. It is undefined if Marathon lists no instance with this volume. */
  id?: string;
  node?: string | undefined;
  /** The size in the definition. */
  sizeMb: number | undefined;
  /** The space that the volume takes. It is undefined if its agent hasn't told. */
  bytes?: number | undefined;
}

/** Measuring takes as long as listing all files of a node's volumes, which nobody should have to wait for. */
const measureTimeoutMs = 5000;

/** @param findNodeOf returns the name of a task's node */
export function listAppVolumes(workload: Workload, findNodeOf: (taskId: string) => string | undefined): AppVolume[] {
  const declared = declaredVolumes(definitionOf(workload));
  const created = listInstances(workload).flatMap(({ volumes, tasks }) =>
    volumes.map((id) => {
      const name = parseVolume(id)?.name ?? id;
      const node = tasks.map((task) => findNodeOf(task.id)).find(Boolean);
      return { name, id, node, sizeMb: declared.find((each) => each.name === name)?.sizeMb };
    }),
  );
  const unlisted = declared.filter(({ name }) => !created.some((each) => each.name === name));
  return [...created, ...unlisted.map(({ name, sizeMb }) => ({ name, sizeMb }))];
}

/** Adds `bytes` to the volumes whose agents tell it in time. Only those in `nodes` are asked. */
export async function measureAppVolumes(
  plan: ClusterPlan,
  volumes: readonly AppVolume[],
  { nodes, signal }: { nodes: readonly string[]; signal: AbortSignal },
): Promise<AppVolume[]> {
  const holders = plan.nodes.filter(({ name }) => nodes.includes(name) && volumes.some(({ node }) => node === name));
  const query = { measures: true, signal: AbortSignal.any([signal, createTimeoutSignal(measureTimeoutMs)]) };
  // Each node is asked by itself, so that a slow one doesn't cost the results of the others.
  const agents = await Promise.all(
    holders.map((node) => fetchNodeVolumes({ ...plan, nodes: [node] }, query).catch(fallBackTo([]))),
  );
  const measured: ListedVolume[] = agents.flat().flatMap((agent) => agent.volumes);
  return volumes.map((volume) => ({ ...volume, bytes: measured.find(({ id }) => id === volume.id)?.bytes }));
}
