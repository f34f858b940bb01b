import { dirname } from 'node:path';
import { adaptCommands } from '#support/command-lines';
import { DevclusterError, valueOr, withOutcome } from '#support/errors';
import { fallBackTo } from '#support/ignored-errors';
import { isInCi } from '#support/processes/variables';
import { downAll } from '../../cluster/down.ts';
import { listOtherProjects } from '../../cluster/state/checkouts.ts';
import { isPlanned } from '../../cluster/state/record.ts';
import type { Scope } from '../../config/scope.ts';
import { awaitOnInterrupt } from '../../features/context.ts';
import { type DownPlan, planDown, type Removal, runDown } from '../../features/down/down.ts';
import type { DownCall } from '../../features/down/types.ts';
import type { SecretSources } from '../../features/secrets/configured.ts';
import { removeExpiredSnapshots, type SnapshotName } from '../../features/snapshots/expiry.ts';
import { openSnapshotStore } from '../../features/snapshots/store.ts';
import { readConfiguration, withScope } from '../cluster/configuration.ts';
import { waitForCtrlC } from '../cluster/countdown.ts';
import {
  describeInterruptedRemoval,
  describeRemovals,
  findUndoSnapshot,
  printRemoval,
  reportExpiringUndo,
} from '../cluster/down-text.ts';
import { readRecordIfIntact, resolveProjectName, toClusterContext } from '../cluster/open-cluster.ts';
import { findNameConflict, waitBeforeChangingOtherProject, warnOfRemovedOwner } from '../cluster/wrong-cluster.ts';
import type { Context } from '../commands.ts';
import { isInForeground } from '../terminal/foreground.ts';

type DownContext = Context<'down'>;

/** `down`: removes the cluster, or all clusters with --all. */
export async function run(context: DownContext): Promise<void> {
  removeExpiredSnapshots(context.env);
  const removal = context.options.all === true ? removeAll(context) : removeOne(await withScope(context));
  // As in `stop`, the first Ctrl-C lets the tasks finish writing their data.
  return context.options.keepData === true ? awaitOnInterrupt(context, removal) : removal;
}

async function removeAll(context: DownContext): Promise<void> {
  if (context.globals.cluster !== undefined)
    throw new DevclusterError('usage', 'USAGE', "--all and -c can't be used together", { hint: 'Leave one out.' });
  const names = await toClusterContext(context).records.names();
  const call = describeCall(context, 'all');
  const plans = await Promise.all(names.map((cluster) => planDown(context, call, { cluster })));
  for (const plan of plans) printMessages(context, plan);
  if (plans.some(({ decision }) => decision.countdown)) await waitBeforeDataLoss(context);

  const snapshots: SnapshotName[] = [];
  const removing = downAll(context, plans, async (plan) => {
    const option = ` -c ${plan.name}`;
    const removal = await remove(context, plan, option);
    const snapshot = findUndoSnapshot(removal);
    if (snapshot) snapshots.push({ cluster: plan.name, name: snapshot });
    // These are reported at once, since the failure of another cluster suppresses the result.
    reportExpiringUndo(context, removal, option);
    reportKeptData(context, removal);
    return removal;
  }).finally(() => removeExpiredSnapshots(context.env, snapshots));
  const savesAny = plans.some(({ decision }) => decision.snapshot);
  // A signal during the removal of a temporary cluster must not leave the remaining clusters running.
  const removals = await (savesAny ? awaitOnInterrupt(context, removing) : removing);
  if (savesAny) assertNotInterrupted(context, removals, 'The removal had already begun.');
  const removed = removals.flatMap((removal) => (removal.removed ? removal.name : []));
  const undoSnapshot = Object.fromEntries(snapshots.map(({ cluster, name }) => [cluster, name]));
  context.output.result(
    { removed, ...(snapshots.length > 0 && { undoSnapshot }) },
    describeRemovals(removals, { keepsData: call.keepsData, isTerminal: call.showsResult }),
  );
  noteSnapshots(context, names);
}

async function removeOne(context: DownContext & { scope: Scope }): Promise<void> {
  const { scope } = context;
  const { cluster, isClusterNamed: isNamed } = scope;
  const [project, record] = await Promise.all([resolveProjectName(context), readRecordIfIntact(context, cluster)]);
  warnOfRemovedOwner(context, scope, record);
  const conflict = findNameConflict(scope, record);
  const call = describeCall(context, isNamed ? 'named' : 'own');
  const isShared = !isNamed && isPlanned(record) && listOtherProjects(record, scope, context.cwd).length > 0;
  const known = { cluster, isShared, isOfOtherProject: conflict?.isOfOtherProject === true };
  const plan = await planDown(context, call, known, isNamed ? undefined : () => readSecretSources(context));
  printMessages(context, plan);
  if (conflict) context.progress.warn(conflict.warning);
  if (conflict && plan.decision.countdown === 'otherProject') await waitBeforeChangingOtherProject(context, conflict);
  else if (plan.decision.countdown) await waitBeforeDataLoss(context);

  const removal = await remove(context, plan);
  const { rescue } = removal;
  const begun = `The removal of '${cluster}' had already begun.`;
  if (plan.decision.snapshot)
    assertNotInterrupted(
      context,
      [removal],
      rescue.kind === 'saved' ? describeInterruptedRemoval(cluster, rescue) : begun,
    );
  const undoSnapshot = findUndoSnapshot(removal);
  if (undoSnapshot) removeExpiredSnapshots(context.env, [{ cluster, name: undoSnapshot }]);
  // The result says that the data is deleted, which must not come first on a screen that shows both streams.
  reportExpiringUndo(context, removal);
  printRemoval(context, {
    ...removal,
    wasKept: record?.phase === 'kept',
    keepsData: call.keepsData,
    isShared,
    isNamed,
  });
  if (rescue.kind !== 'saved') noteSnapshots(context, [project]);
}

function describeCall({ options, globals, output, env }: DownContext, target: DownCall['target']): DownCall {
  return {
    target,
    keepsData: options.keepData === true,
    isConfirmed: globals.yes === true,
    isQuiet: globals.quiet === true,
    isInCi: isInCi(env),
    isWatched: !globals.json && isInForeground(),
    showsResult: output.isTerminal,
  };
}

async function readSecretSources(context: DownContext): Promise<SecretSources | undefined> {
  const current = await readConfiguration(context).catch(fallBackTo(undefined));
  return current?.file ? { sources: current.config.secrets, folder: dirname(current.file) } : undefined;
}

/** @param option selects the cluster in advised commands, if the command line doesn't */
function remove(context: DownContext, plan: DownPlan, option?: string): Promise<Removal> {
  return runDown(context, plan, {
    wait: context.options.wait === true,
    describeWayBack: (saved) => describeInterruptedRemoval(plan.name, saved, option),
  });
}

/** After a signal, `assertNotInterrupted` names the kept data instead. */
function reportKeptData({ progress, signal }: DownContext, { name, rescue }: Removal): void {
  if (rescue.kind === 'kept' && !signal.aborted)
    progress.warn(`No snapshot of '${name}' could be saved, so its data is kept. ${rescue.reason}.`);
}

/** A removal is finished despite a signal, but scripts still get the exit code of an interruption. */
function assertNotInterrupted({ signal }: DownContext, removals: readonly Removal[], outcome: string): void {
  if (!signal.aborted) return;
  const kept = removals.flatMap(({ name, rescue }) => (rescue.kind === 'kept' ? name : []));
  const keptOutcome = `The data of ${kept.join(', ')} is kept for the next \`up\`.\nNo snapshot of that data was saved, and any running tasks were killed.`;
  throw withOutcome(signal.reason, kept.length > 0 ? keptOutcome : outcome);
}

/** Says that snapshots outlive their cluster. */
function noteSnapshots({ env, progress }: DownContext, projects: readonly string[]): void {
  for (const project of projects.filter((each) => valueOr(openSnapshotStore(env, each).listNames, []).length > 0))
    progress.note(
      adaptCommands`Earlier snapshots of '${project}' are kept; \`devcluster snapshot list -c ${project}\` shows them.`,
    );
}

function printMessages({ progress }: DownContext, { decision }: DownPlan): void {
  for (const { level, text } of decision.messages) progress[level](text);
}

function waitBeforeDataLoss(context: DownContext): Promise<void> {
  return waitForCtrlC(context, 'keep the data', 'add --keep-data', { skipped: 'this wait, and saves no snapshot' });
}
