import { resolve } from 'node:path';
import { adaptCommands, verbatim } from '#support/command-lines';
import { DevclusterError } from '#support/errors';
import { formatShellLine } from '#support/processes/shell-quoting';
import { formatByteSize } from '#support/text/byte-size';
import { warnOfDaemonMismatch } from '../../cluster/daemon/mismatch.ts';
import { withClusterLock } from '../../cluster/state/lock.ts';
import { assertOwnStateFolder } from '../../cluster/state/record.ts';
import { openEntryPorts } from '../../features/catalog/local-ports.ts';
import { createSession, type Session } from '../../features/recovery/session.ts';
import { listUndoLines } from '../../features/recovery/undo.ts';
import { listSnapshots } from '../../features/snapshots/list.ts';
import { restoreSnapshotAndWait } from '../../features/snapshots/restore.ts';
import { resolveOutputFile, saveSnapshot } from '../../features/snapshots/save.ts';
import {
  formatLocalTime,
  looksLikeFile,
  openSnapshotStore,
  type SnapshotStore,
} from '../../features/snapshots/store.ts';
import { createClusterDestination } from '../../features/targets/destination.ts';
import { withScope } from '../cluster/configuration.ts';
import { openCluster, resolveProjectName } from '../cluster/open-cluster.ts';
import { announceCluster } from '../cluster/owner.ts';
import type { Context } from '../commands.ts';
import { readDeployOptions } from '../deploying/change-apps.ts';
import { formatTable } from '../terminal/table.ts';
import { confirm } from '../terminal/user-input.ts';

type SnapshotContext = Context<'snapshot'>;

/** `snapshot [save|restore|list|remove] [NAME]`: manages copies of the cluster's persistent volumes. */
export async function run(command: SnapshotContext): Promise<void> {
  const { action = 'list' } = command.arguments;
  validateArguments(command);
  const context = await withScope(command);
  const store = openSnapshotStore(context.env, await resolveProjectName(context), context.scope.cluster);
  return { list, save, restore, remove }[action](context, store);
}

function validateArguments({ arguments: { action = 'list', name }, options: { file } }: SnapshotContext): void {
  const fail = (message: string, hint: string) => {
    throw new DevclusterError('usage', 'USAGE', message, { hint });
  };
  if (action === 'list' && name !== undefined) fail('`snapshot list` takes no name', 'Leave it out.');
  if (file === undefined) {
    if (name === undefined && (action === 'restore' || action === 'remove'))
      fail(`Name the snapshot to ${action}`, adaptCommands('`devcluster snapshot list` shows them.'));
    return;
  }
  if (action === 'list' || action === 'remove') fail('--file is only for save and restore', 'Leave it out.');
  if (name !== undefined) fail("A name and --file can't be used together", 'Leave one out.');
  if (file === '' || file === '-' || file.endsWith('/'))
    fail(`'${file}' is not a file`, 'Name a regular file, such as seed.tar.');
}

/** Runs `work` while no other command changes the cluster. */
async function withSession<T>(context: SnapshotContext, work: (session: Session) => Promise<T>): Promise<T> {
  const cluster = await openCluster(context);
  await warnOfDaemonMismatch(cluster.context, cluster.record);
  await announceCluster(context);
  const { paths } = cluster.context.records;
  await assertOwnStateFolder(paths);
  const destination = createClusterDestination(context, cluster);
  const { timeoutSeconds } = await readDeployOptions(context, destination);
  const command = verbatim`devcluster snapshot ${context.arguments.action}`;
  const lock = { command, wait: context.options.wait === true, signal: context.signal };
  return withClusterLock(paths, destination.name, lock, () =>
    work(createSession(context, destination, { timeoutSeconds, confirm: (...args) => confirm(context, ...args) })),
  );
}

async function save(context: SnapshotContext, store: SnapshotStore): Promise<void> {
  const { file, force } = context.options;
  const name = file === undefined ? (context.arguments.name ?? store.chooseName()) : undefined;
  const path = name === undefined ? resolveOutputFile(context.cwd, file!) : store.pathOf(name);
  const onExisting = () => {
    if (force) return;
    const hint = 'Choose another name, or add --force to replace it.';
    throw name === undefined
      ? new DevclusterError('conflict', 'FILE_EXISTS', `${file} already exists`, { hint })
      : new DevclusterError('conflict', 'SNAPSHOT_EXISTS', `The snapshot '${name}' already exists`, { hint });
  };
  const saved = await withSession(context, (session) =>
    saveSnapshot(session, { path, onExisting, rejectsEmpty: true }),
  );
  if (name !== undefined && looksLikeFile(name))
    context.progress.warn(`'${name}' is a snapshot's name, and no file in this folder. For one, write --file ${name}.`);
  if (file !== undefined && /\.(t?gz|zip)$/.test(file))
    context.progress.warn(`${file} is a tar archive that isn't compressed.`);
  const source = formatShellLine(name === undefined ? ['--file', file!] : [name]);
  const lines = [
    `saved: ${name ?? file} (${formatByteSize(saved.bytes)}), with ${saved.apps.join(', ')}`,
    adaptCommands`\`devcluster snapshot restore ${source}\` brings this data back.`,
  ];
  context.output.result({ name, file: path, ...saved }, lines.join('\n'));
}

async function restore(context: SnapshotContext, store: SnapshotStore): Promise<void> {
  const { name } = context.arguments;
  const { file } = context.options;
  const path = name === undefined ? resolve(context.cwd, file!) : store.find(name);
  const request = { path, isTrusted: name !== undefined };
  const restored = await withSession(context, async (session) => {
    const result = await restoreSnapshotAndWait(session, request);
    await openEntryPorts(context, session.destination.cluster.record);
    return result;
  });
  const summary = `restored: ${restored.apps.map(({ id }) => id).join(', ')} from ${name ?? file}`;
  context.output.result({ name, file: path, ...restored }, [summary, ...listUndoLines(restored.apps)].join('\n'));
}

async function list({ output }: SnapshotContext, store: SnapshotStore): Promise<void> {
  const snapshots = await listSnapshots(store);
  const rows = snapshots.map(({ name, createdAt, bytes = 0, apps = [], problem }) =>
    createdAt === undefined
      ? [name, '', '', problem ?? '']
      : [name, formatLocalTime(new Date(createdAt)).slice(0, -3), formatByteSize(bytes), apps.join(', ')],
  );
  const text =
    rows.length > 0
      ? formatTable([['NAME', 'SAVED', 'SIZE', 'APPS'].map(output.style.bold), ...rows], output.style)
      : adaptCommands('There are no snapshots. `devcluster snapshot save` saves one.');
  output.result({ snapshots, folder: store.folder }, text);
}

async function remove(context: SnapshotContext, store: SnapshotStore): Promise<void> {
  const { name = '' } = context.arguments;
  store.find(name);
  await announceCluster(context);
  store.remove(name);
  context.output.result({ removed: name }, `removed: ${name}`);
}
