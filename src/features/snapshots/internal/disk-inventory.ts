// Lists the volumes and the trash that lie on the nodes' disks, without any server.

import type { OpenCluster } from '../../../cluster/context.ts';
import { listRemovedNodeData } from '../../../cluster/data/removed-nodes.ts';
import { parseJournal } from '../../../protocols/mesos/agent-records.ts';
import type { TrashEntry } from '../../../protocols/trash.ts';
import { statePaths } from '../../../runtime/paths.ts';
import type { NodeData } from '../../../runtime/types.ts';
import { settleAll } from '../../../support/async/promises.ts';
import { messageOf } from '../../../support/errors.ts';
import { fallBackTo, publishIgnoredError } from '../../../support/ignored-errors.ts';
import { servicesOf } from '../../../topology/services.ts';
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
  // A disk that stays open doesn't spoil a finished copy, and the cluster's removal closes it.
  const close = (disk: NodeData) => disk.close().catch((error: unknown) => context.progress.warn(messageOf(error)));
  const working = settleAll(nodes.map(({ name }) => open(name)))
    .then(() => work(disks))
    .finally(() => settleAll([...disks.values()].map(close)));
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
    damagedNodes: nodes.flatMap(({ node, isTrashDamaged }) => (isTrashDamaged ? node : [])),
    isSettled: true,
  });
  const damaged = nodes.flatMap(({ node, isComplete }) =>
    isComplete ? [] : `any volumes on ${node} that its agent's damaged journal lacks`,
  );
  return { volumes: nodes.flatMap(({ volumes }) => volumes), removals, gaps: [...gaps, ...damaged] };
}

/** Reads only the journals, which is much quicker than an inventory. @returns the node of each persistence id */
export async function locateVolumes(disks: Disks): Promise<Map<string, string>> {
  const nodes = new Map<string, string>();
  for (const [node, disk] of disks)
    for (const { id } of listJournalVolumes((await readJournal(disk)).records).volumes) nodes.set(id, node);
  return nodes;
}

async function readJournal(disk: NodeData): Promise<ReturnType<typeof parseJournal>> {
  return parseJournal((await disk.readFile(inWorkFolder('meta/journal')))?.toString() ?? '');
}

/** The copy of an unreadable folder fails later, and then affects only its own app. */
function mayHaveFiles(disk: NodeData, folder: string): Promise<boolean> {
  return disk.hasFiles(inWorkFolder(folder)).catch(fallBackTo(true));
}

async function readNode(node: string, disk: NodeData) {
  const { records, unreadableLines } = await readJournal(disk);
  const { volumes: listed, uncovered } = listJournalVolumes(records);
  const volumes: DiskVolume[] = [];
  for (const volume of listed) volumes.push({ ...volume, node, hasFiles: await mayHaveFiles(disk, volume.folder) });
  const isIntact = records.agent !== undefined && unreadableLines.length === 0;
  const isComplete = isIntact || !(await mayHaveFiles(disk, 'volumes'));
  return { node, volumes, uncovered, isComplete, ...(await readTrashEntries(node, disk)) };
}

async function readTrashEntries(
  node: string,
  disk: NodeData,
): Promise<{ entries: LocatedTrashEntry[]; isTrashDamaged: boolean }> {
  const entries: LocatedTrashEntry[] = [];
  const ids = await disk.listFolder(inWorkFolder('trash')).catch(fallBackTo(undefined));
  let isTrashDamaged = ids === undefined;
  for (const id of ids ?? []) {
    const hasFiles = await mayHaveFiles(disk, `trash/${id}/data`);
    try {
      const content = await disk.readFile(inWorkFolder(`trash/${id}/entry.json`));
      // A folder without an entry is what an interrupted deletion has left.
      const entry = content && (JSON.parse(String(content)) as TrashEntry);
      if (entry) entries.push({ ...entry, node, bytes: hasFiles ? entry.bytes || 1 : 0 });
    } catch (error) {
      publishIgnoredError(error);
      isTrashDamaged ||= hasFiles;
    }
  }
  return { entries, isTrashDamaged };
}
