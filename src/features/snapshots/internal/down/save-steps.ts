// Saves a cluster for `down`, in whatever state it is: the nodes that still run stop, and then all disks are copied.
// The volumes go into one snapshot, and each removal in the trash into another.
//
// Stopping nodes instead of scaling apps needs no Marathon, which may have no quorum, and keeps the instance counts.
// The save has no limit on its time or size, since exceeding one could only end in lost data.

import { randomUUID } from 'node:crypto';
import { settleAll } from '#support/async/promises';
import { publishIgnoredError } from '#support/ignored-errors';
import { runStep, type StepHandle } from '#support/steps/run-steps';
import { listAgents } from '../../../../cluster/data/agents/choose.ts';
import type { AgentDisk } from '../../../../cluster/data/agents/types.ts';
import { listFound } from '../../../../cluster/data/listing.ts';
import {
  type ClusterData,
  listNodesWithData,
  mayHaveVolumes,
  type NodeData,
} from '../../../../cluster/data/stored-data.ts';
import { warnOfMissedVolumes } from '../../../../cluster/nodes/missed-volumes.ts';
import { openJournal } from '../../../../cluster/state/snapshot-journal.ts';
import { statePaths } from '../../../../runtime/paths.ts';
import { readEntryDataInfo } from '../../../catalog/data-info.ts';
import { readRecordedPassword } from '../../../catalog/recorded-passwords.ts';
import { volumesOf } from '../../../definitions/volumes.ts';
import { createSession } from '../../../recovery/session.ts';
import { finishEarlierCommand } from '../../../recovery/stopped-writers.ts';
import { createClusterDestination } from '../../../targets/destination.ts';
import { readTrash } from '../../../trash/content.ts';
import { finalSnapshotPrefix, trashInfix } from '../../down-snapshots.ts';
import type { SnapshotStore } from '../../store.ts';
import { type AppToCopy, copyApps, sumBytes, type VolumePacker } from '../copy-apps.ts';
import type { ManifestHeader } from '../manifest.ts';
import { writeSnapshot } from '../publish.ts';
import { type ClusterState, fetchClusterState, isFreeOfAppData } from './cluster-state.ts';
import { assessCoverage, type Coverage, toRemovedApp } from './coverage.ts';
import { stopWriters, type WriterStop } from './stop-writers.ts';

export interface SavedData {
  /** The snapshot with the volumes. */
  snapshot: string | undefined;
  /** Each of these has one removal from the trash. */
  trashSnapshots: string[];
  bytes: number;
}

/** The steps fill this in as they go, so that their work can be undone after a failure or a signal. */
export interface FinalSave extends WriterStop {
  store: SnapshotStore;
  header: ManifestHeader;
  /** The cluster's removal closes these, so only an interrupted save has to. */
  disks: AgentDisk[];
  saved: SavedData;
}

/** The caller holds the cluster's lock. @throws if anything can't be saved */
export async function runSaveSteps(save: FinalSave, data: ClusterData): Promise<void> {
  const { context, cluster } = save;
  await finishInterruptedRestore(save);
  const state = await fetchClusterState(cluster, data);
  if (isFreeOfAppData(cluster, data, state)) return;
  warnOfMissedVolumes(context.progress, cluster.record);
  await waitForTrash(save, data, state);

  const holders = listNodesWithData(data);
  const agents = listAgents({ plan: cluster.record.plan, runtime: cluster.runtime }, context.signal);
  context.signal.throwIfAborted();
  save.disks.push(...agents.filter(({ node }) => holders.includes(node.name)).map((agent) => agent.openDisk()));
  await settleAll([stopWriters(save, data, state), ...save.disks.map((disk) => disk.preparePacking())]);
  // The tasks may have written their data only now.
  const nodes = await Promise.all(save.disks.map((disk) => readDisk(disk, data)));
  const coverage = assessCoverage({ ...data, nodes }, state.marathon);
  if (coverage.problems.length > 0) throw new Error(coverage.problems.join('. '));
  await writeSnapshots(save, coverage, state);
}

async function finishInterruptedRestore({ context, cluster }: FinalSave): Promise<void> {
  const { name, phase, config } = cluster.record;
  const isHalfRestored = () => openJournal(statePaths(context.env), name).read()?.swap !== undefined;
  if (phase === 'up' && isHalfRestored()) {
    const destination = createClusterDestination(context, cluster);
    const session = createSession(context, destination, { timeoutSeconds: config.timeouts.deployment });
    await finishEarlierCommand(session).catch(publishIgnoredError);
  }
  if (isHalfRestored()) throw new Error('An interrupted restore has yet to move its data into the volumes');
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

async function writeSnapshots(
  save: FinalSave,
  { apps, hasFiles, removals }: Coverage,
  state: ClusterState,
): Promise<void> {
  const { context, cluster, store, disks, saved } = save;
  const { record } = cluster;
  // The clusters of a project's worktrees share the store, and may be removed in the same second.
  const name = store.chooseName(finalSnapshotPrefix, record.worktreeOf ? `-${record.name}` : '');
  const findDisk = (node: string) => disks.find((disk) => disk.node.name === node)!;
  if (hasFiles) {
    const environment = { runtime: record.runtime, env: context.env };
    const describeEntry = async ({ lastApp, ...app }: Coverage['apps'][number]): Promise<AppToCopy> => {
      const entry = lastApp && (await readEntryDataInfo(lastApp, environment));
      const recorded =
        entry && state.marathon ? undefined : await readRecordedPassword(context.env, record.name, app.id);
      if (!recorded) return { ...app, entry };
      return { ...app, entry: { runtime: record.runtime, options: [], secrets: [], ...entry, ...recorded } };
    };
    const pack: VolumePacker = ({ node, id }) => findDisk(node).packVolume(id);
    await writeFile(save, { name, title: 'copy the volumes' }, await Promise.all(apps.map(describeEntry)), pack);
    saved.snapshot = name;
  }
  for (const removal of removals) {
    const { app, id, entries } = removal;
    const file = { name: `${name}${trashInfix}${id}`, title: `copy ${app} from the trash (${id})` };
    const pack: VolumePacker = ({ node, id }) =>
      findDisk(node).packTrashEntry(entries.find(({ volume }) => volume === id)!);
    await writeFile(save, file, [toRemovedApp(removal, record.runtime)], pack);
    saved.trashSnapshots.push(file.name);
  }
}

async function writeFile(
  { context: { env, progress, signal }, store, header, saved }: FinalSave,
  { name, title }: { name: string; title: string },
  apps: readonly AppToCopy[],
  pack: VolumePacker,
): Promise<void> {
  signal.throwIfAborted();
  // The cluster's lock doesn't keep the project's other clusters from saving under the chosen name.
  const onExisting = () => {
    throw new Error(`Another command has just saved a snapshot named ${name}`);
  };
  const target = { path: store.pathOf(name), expectedBytes: sumBytes(apps), onExisting };
  const write = (step: StepHandle) =>
    writeSnapshot({ paths: statePaths(env), cluster: header.cluster }, target, async (writer) => {
      // The snapshots of one run share their time, and each has an id of its own.
      const bytes = await writer.finish({
        ...header,
        id: randomUUID(),
        apps: await copyApps(writer, apps, pack, step),
      });
      signal.throwIfAborted();
      return bytes;
    });
  saved.bytes += await runStep(progress, title, write);
}
