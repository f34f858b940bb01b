// Warns if the apps of a test's or a worktree's cluster can write to files that another cluster uses, such as a database.

import { untilAborted } from '#support/async/promises';
import { createTimeoutSignal } from '#support/async/timeout-signal';
import { folderContains } from '#support/files/links';
import { fallBackTo } from '#support/ignored-errors';
import { fetchDeployedDefinitions } from '../../clients/workloads.ts';
import { createClusterClients } from '../../cluster/access/clients.ts';
import { locateOwnFolderRoot, usesOwnMounts } from '../../cluster/data/own-mounts.ts';
import { createRecordStore, isPlanned, type PlannedRecord, type RecordStore } from '../../cluster/state/record.ts';
import type { OperationContext } from '../context.ts';
import { allApps, type Definitions } from '../definitions/definition.ts';
import {
  describeMount,
  haveCommonFiles,
  isNamedVolume,
  listMounts,
  listWritableMounts,
  type MountSource,
} from '../definitions/mounts.ts';

interface AppMount extends MountSource {
  app: string;
}

/** A cluster that doesn't respond within this time counts as stopped. */
const timeoutMs = 3_000;

export async function warnOfSharedMounts(
  { env, progress }: OperationContext,
  record: PlannedRecord,
  definitions: readonly Definitions[],
): Promise<void> {
  const { name: ownName, worktree } = record;
  const writableMounts = definitions
    .flatMap(allApps)
    .flatMap(({ id, definition }) => selectShared(env, record, id, listWritableMounts(definition)));
  if (writableMounts.length === 0) return;
  const records = createRecordStore(env);
  const compareWith = async (name: string) => {
    const mounts = await untilAborted(fetchMounts(env, records, name), createTimeoutSignal(timeoutMs)).catch(
      fallBackTo([]),
    );
    for (const own of writableMounts) {
      const other = mounts.find((each) => haveCommonFiles(each, own) && !onlyEncloses(each, own, worktree?.folder));
      if (other) progress.warn(describeSharedMount(own, other, name, worktree ? 'This worktree' : 'Tests'));
    }
  };
  await Promise.all((await records.names()).filter((name) => name !== ownName).map(compareWith));
}

async function fetchMounts(env: OperationContext['env'], records: RecordStore, name: string): Promise<AppMount[]> {
  const record = await records.read(name);
  if (!isPlanned(record) || record.phase !== 'up') return [];
  const deployed = await fetchDeployedDefinitions(createClusterClients(record.plan, timeoutMs).marathon);
  return [...deployed].flatMap(([app, definition]) => selectShared(env, record, app, listMounts({ ...definition })));
}

/** A cluster with its own mounts shares neither its own folders nor the named volumes that it writes to. */
function selectShared(
  env: OperationContext['env'],
  record: PlannedRecord,
  app: string,
  mounts: readonly MountSource[],
): AppMount[] {
  const isOwn = (mount: MountSource) =>
    mount.kind === 'hostPath'
      ? folderContains(locateOwnFolderRoot(env, record.plan), mount.source)
      : isNamedVolume(mount);
  return mounts.filter((mount) => !(usesOwnMounts(record) && isOwn(mount))).map((mount) => ({ ...mount, app }));
}

/** A mount of the main checkout also contains the worktrees inside it, but its app doesn't use their files. */
function onlyEncloses(other: MountSource, own: MountSource, worktreeFolder: string | undefined): boolean {
  if (worktreeFolder === undefined) return false;
  return folderContains(worktreeFolder, own.source) && !folderContains(worktreeFolder, other.source);
}

function describeSharedMount(own: AppMount, other: AppMount, cluster: string, writer: string): string {
  const [theirs, noun] = own.kind === 'hostPath' ? [other.source, 'path'] : ['the same', 'volume'];
  return `${own.app} can write to ${describeMount(own)}, and ${other.app} of the running cluster '${cluster}' mounts ${theirs}. ${writer} may change its files. Mount the ${noun} read-only, or use a persistent volume.`;
}
