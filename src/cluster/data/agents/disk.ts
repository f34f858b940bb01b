// Reads an agent's data where it lies, without any server.

import type { TrashEntry } from '#protocols/devcluster/trash';
import { parseJournal } from '#protocols/mesos/agent-records';
import { messageOf, valueOr } from '#support/errors';
import { fallBackTo, publishIgnoredError } from '#support/ignored-errors';
import type { AgentFolder } from '../../../runtime/types.ts';
import { createListing, createUnknownListing, type Listing } from '../listing.ts';
import { type LocatedVolume, listJournalVolumes } from './journal-volumes.ts';
import type { AgentDisk, AgentNode, ListOptions } from './types.ts';

interface DiskOptions extends ListOptions {
  /** Without an embedded agent's journal, only the names of the folders tell whose the volumes are. */
  hasJournal: boolean;
  /** Whether the folders are searched even if the journal is intact. That is slow in Docker. */
  isLocal: boolean;
}

export function openAgentDisk(
  { runtime, plan, node, signal }: AgentNode,
  { hasJournal }: Pick<DiskOptions, 'hasJournal'>,
): AgentDisk {
  const options = { hasJournal, isLocal: plan.runtime === 'process' };
  let opening: Promise<AgentFolder> | undefined;
  return {
    node,
    async list(listOptions) {
      try {
        opening ??= runtime.openAgentFolder(plan, node, signal);
        return await readAgentFolder(await opening, { ...options, ...listOptions });
      } catch (error) {
        return { volumes: createUnknownListing(messageOf(error)), trash: createUnknownListing(messageOf(error)) };
      }
    },
    // The cluster's removal closes a disk that stays open.
    close: async () => opening?.then((folder) => folder.close()).catch(publishIgnoredError),
  };
}

export async function readAgentFolder(
  folder: AgentFolder,
  options: DiskOptions,
): Promise<{ volumes: Listing<LocatedVolume>; trash: Listing<TrashEntry> }> {
  // The trash is read second, so that a volume which moves there meanwhile isn't missed.
  return { volumes: await readVolumes(folder, options), trash: await readTrash(folder, options) };
}

async function readVolumes(folder: AgentFolder, options: DiskOptions): Promise<Listing<LocatedVolume>> {
  const journal = options.hasJournal ? await folder.readFile('meta/journal').catch(fallBackTo(undefined)) : undefined;
  const { records, unreadableLines } = parseJournal(journal?.toString() ?? '');
  const isIntact = records.agent !== undefined && unreadableLines.length === 0;
  const volumes = listJournalVolumes(records);
  let failure: string | undefined;
  try {
    if (!isIntact || options.isLocal || options.searchesFolders)
      volumes.push(...(await findUnlistedVolumes(folder, volumes, isIntact)));
  } catch (error) {
    failure = messageOf(error);
  }
  for (const volume of volumes.filter(({ isOnRootDisk }) => isOnRootDisk))
    volume.isEmpty = !(await mayHaveFiles(folder, volume.folder));
  return failure === undefined ? createListing(volumes) : createUnknownListing(failure, volumes);
}

/** Both engines keep a volume in `volumes/roles/ROLE/ID`. No instance has a volume that an intact journal lacks. */
async function findUnlistedVolumes(
  folder: AgentFolder,
  listed: readonly LocatedVolume[],
  isJournalIntact: boolean,
): Promise<LocatedVolume[]> {
  const found: LocatedVolume[] = [];
  for (const role of await folder.listFolder('volumes/roles'))
    for (const id of await folder.listFolder(`volumes/roles/${role}`))
      found.push({ id, folder: `volumes/roles/${role}/${id}`, isOnRootDisk: true, isInUse: !isJournalIntact });
  // The embedded agent nests the folders of a role such as `a/b`.
  return found.filter((volume) => !listed.some((each) => `${each.folder}/`.startsWith(`${volume.folder}/`)));
}

/** An unreadable folder counts as having files. */
function mayHaveFiles(folder: AgentFolder, path: string): Promise<boolean> {
  return folder.hasFiles(path).catch(fallBackTo(true));
}

async function readTrash(folder: AgentFolder, { hasJournal }: DiskOptions): Promise<Listing<TrashEntry>> {
  const entries: TrashEntry[] = [];
  let failure: string | undefined;
  const recordFailure = (error: unknown): never[] => {
    failure = messageOf(error);
    return [];
  };
  for (const id of await folder.listFolder('trash').catch(recordFailure))
    entries.push(...(await readTrashEntry(folder, id).catch(recordFailure)));
  // The sidecar of an upstream agent moves its clone of a destroyed volume to the trash only after some seconds.
  for (const id of hasJournal ? [] : await folder.listFolder('clones').catch(recordFailure))
    if (await mayHaveCloneData(folder, id)) failure = 'the removal of an app is unfinished';
  return failure === undefined ? createListing(entries) : createUnknownListing(failure, entries);
}

/** A clone without its record is outdated or incomplete, and only waits for its deletion. */
async function mayHaveCloneData(folder: AgentFolder, id: string): Promise<boolean> {
  const hasRecord = await folder.readFile(`clones/${id}/clone.json`).then(Boolean).catch(fallBackTo(true));
  return hasRecord && mayHaveFiles(folder, `clones/${id}/data`);
}

/** @returns no entry for what an interrupted deletion has left */
async function readTrashEntry(folder: AgentFolder, id: string): Promise<TrashEntry[]> {
  const hasFiles = await mayHaveFiles(folder, `trash/${id}/data`);
  const content = await folder.readFile(`trash/${id}/entry.json`);
  const entry = content && valueOr(() => JSON.parse(String(content)) as TrashEntry, undefined);
  if (content && !entry && hasFiles) throw new Error(`trash/${id}/entry.json is damaged`);
  return entry ? [{ ...entry, bytes: hasFiles ? entry.bytes || 1 : 0 }] : [];
}
