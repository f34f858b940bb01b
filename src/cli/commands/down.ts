import { type DaemonMismatch, findDaemonMismatch } from '../../cluster/daemon/mismatch.ts';
import { type DownOptions, down, downAll } from '../../cluster/down.ts';
import { listOtherProjects } from '../../cluster/state/checkouts.ts';
import { type ClusterRecord, isPlanned, type PlannedRecord } from '../../cluster/state/record.ts';
import type { Scope } from '../../config/scope.ts';
import type { Purpose, Rescue } from '../../features/snapshots/before-down.ts';
import { openSnapshotStore } from '../../features/snapshots/store.ts';
import { adaptCommands } from '../../support/command-lines.ts';
import { DevclusterError } from '../../support/errors.ts';
import { withScope } from '../cluster/configuration.ts';
import { shouldWaitForCtrlC, waitForCtrlC } from '../cluster/countdown.ts';
import { describeInterruptedRemoval, describeRemovals, printRemoval } from '../cluster/down-text.ts';
import { readRecordIfIntact, resolveProjectName, toClusterContext } from '../cluster/open-cluster.ts';
import { findNameConflict, waitBeforeChangingOtherProject, warnOfRemovedOwner } from '../cluster/wrong-cluster.ts';
import type { Context } from '../commands.ts';

type DownContext = Context<'down'>;

/** `down`: removes the cluster, or all clusters with --all. */
export async function run(context: DownContext): Promise<void> {
  const options = { keepData: context.options.keepData === true, wait: context.options.wait === true };
  return context.options.all === true ? removeAll(context, options) : removeOne(await withScope(context), options);
}

async function removeAll(context: DownContext, options: DownOptions): Promise<void> {
  if (context.globals.cluster !== undefined)
    throw new DevclusterError('usage', 'USAGE', "--all and -c can't be used together", { hint: 'Leave one out.' });
  const clusterContext = toClusterContext(context);
  const names = await clusterContext.records.names();
  if (await warnOfDataLoss(context, names)) await waitBeforeDataLoss(context);
  const leftBehind: DaemonMismatch[] = [];
  const onLeftBehind = (mismatch: DaemonMismatch) => leftBehind.push(mismatch);
  const removed = await downAll(clusterContext, { ...options, onLeftBehind });
  context.output.result({ removed }, describeRemovals({ names, removed, leftBehind, keepsData: options.keepData }));
  noteSnapshots(context, names);
}

async function removeOne(context: DownContext & { scope: Scope }, options: DownOptions): Promise<void> {
  const { scope } = context;
  const name = scope.cluster;
  const [project, record] = await Promise.all([resolveProjectName(context), readRecordIfIntact(context, name)]);
  warnOfRemovedOwner(context, scope, record);
  const conflict = findNameConflict(scope, record);
  if (conflict) context.progress.warn(conflict.warning);

  const isShared = !options.keepData && isUsedByOtherProject(context, record);
  const losesData = !isShared && (await warnOfDataLoss(context, [name]));
  const undo = losesData ? await announceUndo(context, record) : undefined;
  if (conflict?.isOfOtherProject && shouldWaitForCtrlC(context))
    await waitBeforeChangingOtherProject(context, conflict);
  else if (losesData) await waitBeforeDataLoss(context);

  const purpose = isShared ? ({ kind: 'otherCheckout' } as const) : undo;
  const leftBehind: DaemonMismatch[] = [];
  const onLeftBehind = (mismatch: DaemonMismatch) => leftBehind.push(mismatch);
  const { removed, rescue } =
    purpose && isPlanned(record)
      ? await saveAndRemove(context, record, { ...options, purpose, onLeftBehind })
      : { removed: await down(toClusterContext(context), name, { ...options, onLeftBehind }), rescue: undefined };
  const wasKept = record?.phase === 'kept';
  printRemoval(context, {
    name,
    removed,
    wasKept,
    keepsData: options.keepData,
    isShared,
    rescue,
    leftBehind: leftBehind[0],
  });
  if (rescue?.kind !== 'saved') noteSnapshots(context, [project]);
}

function isUsedByOtherProject({ scope, cwd }: DownContext & { scope: Scope }, record: ClusterRecord | undefined) {
  return !scope.isClusterNamed && isPlanned(record) && listOtherProjects(record, scope, cwd).length > 0;
}

/** Says what a snapshot will hold, if a person reads the result of a plain `down`. @returns undefined to save none */
async function announceUndo(
  context: DownContext & { scope: Scope },
  record: ClusterRecord | undefined,
): Promise<Purpose | undefined> {
  const { scope, output, progress } = context;
  if (scope.isClusterNamed || !output.isTerminal || !isPlanned(record) || record.owner) return undefined;
  const { predictSave } = await import('../../features/snapshots/before-down.ts');
  const runtime = await toClusterContext(context).runtime(record.runtime);
  const prediction = await predictSave(context, { record, runtime });
  if (prediction.kind === 'impossible')
    progress.warn(`No snapshot can be saved, so this can't be undone. ${prediction.reason}.`);
  if (prediction.kind !== 'possible') return undefined;
  const { gaps } = prediction;
  if (gaps.length > 0) progress.warn(`A snapshot is saved first, but it can't cover ${gaps.join(', nor ')}.`);
  else progress.note('A snapshot of that data is saved first, unless you add --yes.');
  return { kind: 'undo', gaps };
}

async function saveAndRemove(
  context: DownContext,
  record: PlannedRecord,
  options: DownOptions & { purpose: Purpose },
): Promise<{ removed: boolean; rescue: Rescue | undefined }> {
  const { downAfterSaving } = await import('../../features/snapshots/before-down.ts');
  return downAfterSaving(context, record, { ...options, describeWayBack: describeInterruptedRemoval });
}

/** Says that snapshots outlive their cluster. */
function noteSnapshots({ env, progress }: DownContext, projects: readonly string[]): void {
  for (const project of projects.filter((each) => openSnapshotStore(env, each).listNames().length > 0))
    progress.note(
      adaptCommands`Earlier snapshots of '${project}' are kept; \`devcluster snapshot list -c ${project}\` shows them.`,
    );
}

/** Names the data that is about to be deleted, if the user could still prevent that. @returns whether it has warned */
async function warnOfDataLoss(context: DownContext, names: readonly string[]): Promise<boolean> {
  if (context.options.keepData || !shouldWaitForCtrlC(context)) return false;
  const { describeStoredData } = await import('../../features/trash/stored-data.ts');
  const describe = async (name: string) => {
    const clusters = toClusterContext(context);
    const record = await clusters.records.read(name);
    if (!isPlanned(record)) return [];
    const mismatch = await findDaemonMismatch(clusters, record);
    // `down` refuses to remove a cluster that only the recorded daemon has.
    if (mismatch?.location === 'recorded') return [];
    if (mismatch?.isDataElsewhere)
      return [
        `removing '${name}' deletes its record and secrets, although its Docker daemon at ${mismatch.recorded.address} can't be reached`,
      ];
    const data = await describeStoredData(context, { record, runtime: await clusters.runtime(record.runtime) });
    return data.length > 0 ? [`removing '${name}' deletes ${data.join(', and ')}`] : [];
  };
  // A cluster in any state must be removable, also with a damaged record.
  const losses = (await Promise.all(names.map((name) => describe(name).catch(() => [])))).flat();
  for (const loss of losses) context.progress.warn(loss);
  return losses.length > 0;
}

function waitBeforeDataLoss(context: DownContext): Promise<void> {
  return waitForCtrlC(context, 'keep the data', 'add --keep-data');
}
