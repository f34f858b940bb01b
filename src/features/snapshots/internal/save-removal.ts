// Saves one removal from the trash as a snapshot of its app.

import { openEntryData } from '../../../cluster/data/trash.ts';
import type { AppInfo } from '../../../protocols/marathon/types.ts';
import { runStep } from '../../../support/steps/run-steps.ts';
import { groupBy } from '../../../support/values/group-by.ts';
import { readDataLabel } from '../../catalog/data-info.ts';
import { parseVolume } from '../../definitions/volumes.ts';
import type { ClusterTrash } from '../../trash/content.ts';
import type { LocatedTrashEntry, Removal } from '../../trash/removals.ts';
import { findNode } from '../../volumes/nodes.ts';
import type { Session } from '../session.ts';
import type { SnapshotWriter } from './file.ts';
import type { ManifestHeader, SavedApp, SavedVolume } from './manifest.ts';
import { writeSnapshot } from './publish.ts';

/** The caller holds the cluster's lock. The removal must be complete, and of one of Marathon's apps. @returns the file's size */
export async function saveRemoval(
  session: Session,
  { trash, removal }: { trash: ClusterTrash; removal: Removal },
  { path, header }: { path: string; header: ManifestHeader },
): Promise<number> {
  const { progress, signal } = session.context;
  const openData = ({ node, id }: LocatedTrashEntry) => openEntryData(findNode(trash.nodes, node), id, signal);
  const fill = async (writer: SnapshotWriter) =>
    writer.finish({ ...header, apps: [await copyRemoval(removal, writer, openData)] });
  const save = () => writeSnapshot(session, { path }, { apps: [removal.app], bytes: removal.bytes }, fill);
  return runStep(progress, describeRemovalStep(removal), save, { signal });
}

export function describeRemovalStep({ app, id }: Removal): string {
  return `copy ${app} from the trash (${id})`;
}

export async function copyRemoval(
  { app: id, entries }: Removal,
  writer: SnapshotWriter,
  openData: (entry: LocatedTrashEntry) => Promise<AsyncIterable<Buffer>>,
): Promise<SavedApp> {
  const instances: SavedApp['instances'] = [];
  for (const instanceEntries of groupBy(entries, ({ instance }) => instance).values()) {
    const volumes: SavedVolume[] = [];
    for (const entry of instanceEntries) {
      const added = await writer.addVolume(await openData(entry));
      volumes.push({ ...added, id: entry.volume, name: parseVolume(entry.volume)!.name, bytes: entry.bytes ?? 0 });
    }
    instances.push({ volumes });
  }
  const definition = entries[0]?.definition as AppInfo | undefined;
  const entry = definition?.labels && readDataLabel(definition);
  return { id, running: instances.length, instances, entry };
}
