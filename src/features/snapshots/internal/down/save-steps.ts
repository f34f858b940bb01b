// Saves a cluster for `down`, in whatever state it is: the nodes that still run stop, and then all disks are copied.

import { settleAll } from '#support/async/promises';
import { publishIgnoredError } from '#support/ignored-errors';
import { listAgents } from '../../../../cluster/data/agents/choose.ts';
import type { Agent, AgentDisk } from '../../../../cluster/data/agents/types.ts';
import { listFound } from '../../../../cluster/data/listing.ts';
import {
  type ClusterData,
  listNodesWithData,
  mayHaveVolumes,
  type NodeData,
} from '../../../../cluster/data/stored-data.ts';
import { warnOfMissedVolumes } from '../../../../cluster/nodes/missed-volumes.ts';
import { findClusterFolder } from '../../../../cluster/state/checkouts.ts';
import { assertOwnStateFolder, type PlannedRecord } from '../../../../cluster/state/record.ts';
import { openJournal } from '../../../../cluster/state/snapshot-journal.ts';
import { statePaths } from '../../../../runtime/paths.ts';
import { volumesOf } from '../../../definitions/volumes.ts';
import { createClusterDestination } from '../../../targets/destination.ts';
import { readTrash } from '../../../trash/content.ts';
import { createSession } from '../../session.ts';
import { describeUncovered, isPersistentVolume, listUncoveredMounts, toScalableApp } from '../inventory.ts';
import { createManifestHeader, type ManifestHeader } from '../manifest.ts';
import { finishEarlierCommand } from '../recovery.ts';
import { type ClusterState, fetchClusterState, isFreeOfAppData } from './cluster-state.ts';
import { assessCoverage } from './coverage.ts';
import type { FinalSave } from './save-state.ts';
import { stopWriters } from './stop-writers.ts';
import { writeSnapshots } from './write-snapshots.ts';

/** The caller holds the cluster's lock. @throws if nothing more can be saved */
export async function runSaveSteps(save: FinalSave, data: ClusterData): Promise<void> {
  const { context, cluster, kind } = save;
  const agents = listAgents({ plan: cluster.record.plan, runtime: cluster.runtime }, context.signal);
  if (kind === 'shared') assertSavableForOtherCheckout(cluster.record, agents, data);
  if (kind === 'expiring') await assertOwnStateFolder(statePaths(context.env));
  await finishInterruptedRestore(save);
  const state = await fetchClusterState(cluster, data);
  save.header = createHeader(save, state);
  save.hasNoAppData = isFreeOfAppData(cluster, data, state);
  if (kind !== 'expiring') warnOfOutsideData(save, state);
  warnOfMissedVolumes(context.progress, cluster.record);
  await waitForTrash(save, data, state);

  const holders = listNodesWithData(data);
  context.signal.throwIfAborted();
  save.disks.push(...agents.filter(({ node }) => holders.includes(node.name)).map((agent) => agent.openDisk()));
  await settleAll([stopWriters(save, data, state), ...save.disks.map((disk) => disk.preparePacking())]);
  // The tasks may have written their data only now.
  const nodes = await Promise.all(save.disks.map((disk) => readDisk(disk, data)));
  context.signal.throwIfAborted();
  save.coverage = assessCoverage({ ...data, nodes }, state.marathon);
  if (isHalfRestored(save)) save.failures.push(halfRestoredFailure);
  await writeSnapshots({ ...save, header: save.header }, save.coverage);
}

const halfRestoredFailure = {
  data: 'the data that a restore has yet to move into its volumes',
  reason: 'An interrupted restore is unfinished',
};

function isHalfRestored({ context, cluster }: FinalSave): boolean {
  return openJournal(statePaths(context.env), cluster.record.name).read()?.swap !== undefined;
}

/** This starts the restored apps, which an expiring snapshot must not do. An unfinished restore is a failure. */
async function finishInterruptedRestore(save: FinalSave): Promise<void> {
  const { context, cluster, kind } = save;
  const { phase, config } = cluster.record;
  if (kind === 'expiring' || phase !== 'up' || !isHalfRestored(save)) return;
  const destination = createClusterDestination(context, cluster);
  const session = createSession(context, destination, { timeoutSeconds: config.timeouts.deployment });
  await finishEarlierCommand(session).catch(publishIgnoredError);
}

/** Scripts of the other checkout rely on finding kept data, and the volumes of upstream agents, at their next `up`. */
function assertSavableForOtherCheckout(record: PlannedRecord, agents: readonly Agent[], data: ClusterData): void {
  if (record.phase === 'kept') throw new Error("The cluster isn't running");
  if (mayHaveVolumes(data.nodes) && !agents.every(({ keepsDestroyedVolumes }) => keepsDestroyedVolumes))
    throw new Error('Upstream agents keep their volumes in place instead');
}

function createHeader({ cluster: { record }, kind }: FinalSave, { isPartlyStopped }: ClusterState): ManifestHeader {
  if (kind === 'shared') return createManifestHeader({ cluster: record.name, isAutomatic: true });
  const undo = { folder: findClusterFolder(record), ...(isPartlyStopped && { isOfStoppedNodes: true }) };
  return createManifestHeader({ cluster: record.name, undo });
}

function warnOfOutsideData({ context }: FinalSave, { marathon }: ClusterState): void {
  for (const data of (marathon?.workloads ?? []).map(toScalableApp).flatMap(listUncoveredMounts))
    if (!isPersistentVolume(data)) context.progress.warn(`The snapshot doesn't cover ${describeUncovered(data)}.`);
}

/** The volumes of an app that was just removed are on their way to the trash. Any that don't arrive are saved in place. */
async function waitForTrash({ context, cluster }: FinalSave, data: ClusterData, state: ClusterState): Promise<void> {
  if (!state.marathon || state.units.some((unit) => unit.state !== 'running')) return;
  const usedIds = state.marathon.workloads.flatMap(volumesOf).flat();
  if (!mayHaveVolumes(data.nodes, ({ id }) => !usedIds.includes(id))) return;
  const destination = createClusterDestination(context, cluster);
  await readTrash(destination, '/', context.signal).catch(publishIgnoredError);
}

/** The sizes are those from before the stop, since measuring again would take as long as listing all files. */
async function readDisk(disk: AgentDisk, before: ClusterData): Promise<NodeData> {
  const content = await disk.list({ searchesFolders: true });
  const measured = before.nodes.flatMap(({ volumes }) => listFound(volumes));
  for (const volume of listFound(content.volumes)) volume.bytes = measured.find(({ id }) => id === volume.id)?.bytes;
  return { node: disk.node.name, ...content };
}
