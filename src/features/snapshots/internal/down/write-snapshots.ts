// Writes one snapshot of the volumes, and one of each removal in the trash. It saves as much as it can, since `down` may
// delete the rest.

import { randomUUID } from 'node:crypto';
import { messageOf } from '#support/errors';
import { runStep, type StepHandle } from '#support/steps/run-steps';
import type { AgentDisk } from '../../../../cluster/data/agents/types.ts';
import { openJournal, removePartialSnapshot } from '../../../../cluster/state/snapshot-journal.ts';
import { statePaths } from '../../../../runtime/paths.ts';
import { readEntryDataInfo } from '../../../catalog/data-info.ts';
import type { Removal } from '../../../trash/removals.ts';
import { expiringSnapshotPrefix, finalSnapshotPrefix, trashInfix } from '../../down-snapshots.ts';
import { createByteCounter } from '../../session.ts';
import { type AppToCopy, copyApps, sumBytes, type VolumePacker } from '../copy-apps.ts';
import type { ManifestHeader } from '../manifest.ts';
import { assertSpaceForFile, locatePartialFile, writeAndPublish } from '../publish.ts';
import { type Coverage, toRemovedApp } from './coverage.ts';
import { type FinalSave, firstLineOf } from './save-state.ts';

interface DiskCopy extends FinalSave {
  header: ManifestHeader;
}

interface SnapshotContent {
  name: string;
  title: string;
  apps: readonly AppToCopy[];
  pack(disk: AgentDisk, volume: string): AsyncIterable<Buffer>;
}

class UnreadableDataError extends Error {
  readonly app: string;

  constructor({ app, node }: { app: string; node: string }, cause: unknown) {
    super(`Reading the data of ${app} on ${node} failed: ${messageOf(cause)}`, { cause });
    this.app = app;
  }
}

export async function writeSnapshots(copy: DiskCopy, { apps, hasFiles, removals }: Coverage): Promise<void> {
  const { context, cluster, kind } = copy;
  const name = chooseName(copy);
  const environment = { runtime: cluster.record.runtime, env: context.env };
  const describeEntry = async ({ lastApp, ...app }: Coverage['apps'][number]) => ({
    ...app,
    entry: lastApp && (await readEntryDataInfo(lastApp, environment)),
  });
  // Scripts of another checkout get the name of a snapshot even for empty volumes.
  if (hasFiles || kind === 'shared') await saveReadableApps(copy, name, await Promise.all(apps.map(describeEntry)));
  for (const removal of removals) await saveRemoval(copy, `${name}${trashInfix}${removal.id}`, removal);
}

function chooseName({ store, kind, cluster: { record } }: DiskCopy): string {
  if (kind === 'expiring') return store.chooseName(expiringSnapshotPrefix);
  // The clusters of a project's worktrees share the store, and may be removed in the same second.
  return store.chooseName(finalSnapshotPrefix, record.worktreeOf ? `-${record.name}` : '');
}

/** A part of an app's volumes isn't consistent, so an unreadable file leaves out its whole app. */
async function saveReadableApps(copy: DiskCopy, name: string, apps: readonly AppToCopy[]): Promise<void> {
  if (apps.length === 0) return;
  try {
    await writeFile(copy, { name, title: 'copy the volumes', apps, pack: (disk, id) => disk.packVolume(id) });
    copy.saved.snapshot = name;
  } catch (error) {
    const lost = error instanceof UnreadableDataError ? [error.app] : apps.map(({ id }) => id);
    recordFailure(copy, `the volumes of ${lost.join(', ')}`, error);
    const remaining = apps.filter(({ id }) => !lost.includes(id));
    await saveReadableApps(copy, name, remaining);
  }
}

async function saveRemoval(copy: DiskCopy, name: string, removal: Removal): Promise<void> {
  const { app, id, entries } = removal;
  try {
    await writeFile(copy, {
      name,
      title: `copy ${app} from the trash (${id})`,
      apps: [toRemovedApp(removal)],
      pack: (disk, volume) => disk.packTrashEntry(entries.find((entry) => entry.volume === volume)!),
    });
    copy.saved.trashSnapshots.push(name);
  } catch (error) {
    recordFailure(copy, `the trash with the data of ${app}`, error);
  }
}

function recordFailure(copy: DiskCopy, data: string, error: unknown): void {
  copy.context.signal.throwIfAborted();
  copy.failures.push({ data, reason: firstLineOf(error) });
}

/** The journal names the partial file in case of a kill, and keeps what an interrupted command has left to do. */
async function writeFile(copy: DiskCopy, content: SnapshotContent): Promise<void> {
  const {
    context: { env, progress, signal },
    cluster: { record },
    saved,
  } = copy;
  const [paths, path] = [statePaths(env), copy.store.pathOf(content.name)];
  signal.throwIfAborted();
  assertSpaceForFile(path, sumBytes(content.apps));
  const journal = openJournal(paths, record.name);
  const earlier = journal.read();
  const partialFile = locatePartialFile(path, record.name);
  const write = (step: StepHandle) =>
    writeAndPublish(partialFile, { path }, async (writer) => {
      const apps = await copyApps(writer, content.apps, createPacker(copy, content, step));
      // The snapshots of one run share their time, and each has an id of its own.
      const bytes = await writer.finish({ ...copy.header, id: randomUUID(), apps });
      signal.throwIfAborted();
      return bytes;
    });
  removePartialSnapshot(paths, record.name);
  journal.write({ command: 'save', apps: [], ...earlier, partialFile });
  try {
    saved.bytes += await runStep(progress, content.title, write);
  } finally {
    removePartialSnapshot(paths, record.name);
    if (!earlier) journal.remove();
  }
}

function createPacker({ disks }: DiskCopy, content: SnapshotContent, step: StepHandle): VolumePacker {
  const countBytes = createByteCounter(step, sumBytes(content.apps));
  const read: VolumePacker = async function* (volume) {
    try {
      yield* content.pack(disks.find(({ node }) => node.name === volume.node)!, volume.id);
    } catch (error) {
      throw new UnreadableDataError(volume, error);
    }
  };
  return (volume) => countBytes(read(volume));
}
