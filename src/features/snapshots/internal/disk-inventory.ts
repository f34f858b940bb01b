// Lists the volumes and the trash that lie on the nodes' disks, without any server.

import type { OpenCluster } from '../../../cluster/context.ts';
import { listRemovedNodeData } from '../../../cluster/data/removed-nodes.ts';
import { servicesOf } from '../../../plan/services.ts';
import { parseJournal } from '../../../protocols/mesos/agent-records.ts';
import type { TrashEntry } from '../../../protocols/trash.ts';
import { statePaths } from '../../../runtime/paths.ts';
import type { NodeData } from '../../../runtime/types.ts';
import { settleAll } from '../../../support/async/promises.ts';
import { valueOr } from '../../../support/errors.ts';
import { awaitOnInterrupt, type OperationContext } from '../../context.ts';
import { type LocatedTrashEntry, type Removal, removalsOf } from '../../trash/removals.ts';
import { assessCoverage } from './final-snapshots.ts';
import { type JournalVolume, listJournalVolumes } from './journal-volumes.ts';
import { addStrayVolumes } from './stray-volumes.ts';

/** The data folders of the nodes that have an agent, by the nodes' names. */
export type Disks = ReadonlyMap<string, NodeData>;

export type DiskVolume = JournalVolume & { node: string; hasFiles: boolean };

export interface DiskInventory {
  volumes: DiskVolume[];
  /** The removals in the trash that can be copied. */
  removals: Removal[];
  /** Names all other data, each within a sentence. */
  gaps: string[];
}

export const inWorkFolder = (path: string) => `mesos-agent/${path}`;

/** Ctrl-C waits until the disks are closed again. */
export function withDisks<T>(
  context: OperationContext,
  { record, runtime }: OpenCluster,
  work: (disks: Disks) => Promise<T>,
): Promise<T> {
  const disks = new Map<string, NodeData>();
  const nodes = record.plan.nodes.filter((node) => servicesOf(node).some((each) => each.component === 'mesos-agent'));
  const open = async (node: string) => {
    const disk = await runtime.openNodeData({ cluster: record.name, node }, context.signal);
    if (disk) disks.set(node, disk);
  };
  const working = settleAll(nodes.map(({ name }) => open(name)))
    .then(() => work(disks))
    .finally(() => settleAll([...disks.values()].map((disk) => disk.close())));
  return awaitOnInterrupt(context, working);
}

export async function readDiskInventory(
  { env }: OperationContext,
  { record }: OpenCluster,
  disks: Disks,
): Promise<DiskInventory> {
  const nodes = await settleAll([...disks.keys()].sort().map((node) => readNode(node, disks.get(node)!)));
  const inventory = addStrayVolumes(
    { apps: [], unavailable: [], uncovered: nodes.flatMap(({ uncovered }) => uncovered) },
    { workloads: [], nodes: [], removedNodes: listRemovedNodeData(record, statePaths(env)) },
  );
  const { removals, gaps } = assessCoverage(inventory, {
    removals: removalsOf(nodes.flatMap(({ entries }) => entries)),
    unreachableNodes: [],
    unlistedNodes: [],
    isSettled: true,
  });
  const damaged = nodes.flatMap(({ node, isIntact }) =>
    isIntact ? [] : `any volumes on ${node} that its agent's damaged journal lacks`,
  );
  return { volumes: nodes.flatMap(({ volumes }) => volumes), removals, gaps: [...gaps, ...damaged] };
}

async function readNode(node: string, disk: NodeData) {
  const journal = await disk.readFile(inWorkFolder('meta/journal'));
  const { records, unreadableLines } = parseJournal(journal?.toString() ?? '');
  const { volumes: listed, uncovered } = listJournalVolumes(records);
  const volumes: DiskVolume[] = [];
  for (const volume of listed)
    volumes.push({ ...volume, node, hasFiles: await disk.hasFiles(inWorkFolder(volume.folder)) });
  const isIntact = records.agent !== undefined && unreadableLines.length === 0;
  return { node, volumes, uncovered, isIntact, entries: await readTrashEntries(node, disk) };
}

async function readTrashEntries(node: string, disk: NodeData): Promise<LocatedTrashEntry[]> {
  const entries: LocatedTrashEntry[] = [];
  for (const id of await disk.listFolder(inWorkFolder('trash'))) {
    const content = await disk.readFile(inWorkFolder(`trash/${id}/entry.json`));
    const entry = valueOr(() => JSON.parse(String(content)) as TrashEntry, undefined);
    if (!entry) continue;
    const hasFiles = await disk.hasFiles(inWorkFolder(`trash/${id}/data`));
    entries.push({ ...entry, node, bytes: hasFiles ? entry.bytes || 1 : 0 });
  }
  return entries;
}
