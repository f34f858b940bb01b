// The steps of `deployBatch` in deploy.ts.

import { isIdInGroup } from '#protocols/marathon/definition/path-id';
import { sourceLabels } from '#protocols/marathon/source-labels';
import type { GroupInput } from '#protocols/marathon/types';
import { settleAll } from '#support/async/promises';
import { amendError, DevclusterError, ifFound, messageOf } from '#support/errors';
import { fallBackTo, publishIgnoredError } from '#support/ignored-errors';
import type { Json } from '#support/values/map-strings';
import { fetchDeployedDefinitions } from '../../../clients/workloads.ts';
import { deletesDestroyedVolumes } from '../../../cluster/data/agents/choose.ts';
import { allApps, isPod, withInstances } from '../../definitions/definition.ts';
import { listMembers } from '../../definitions/group-removals.ts';
import { mapDocumentApps } from '../../definitions/patches.ts';
import { toAppDefinition } from '../../definitions/responses.ts';
import { withMaskedOutput } from '../../loading/masked-output.ts';
import { recordBaselines } from '../../outdated/find.ts';
import { forceNewTasks } from '../../planner/plan.ts';
import { type ChangeRequest, emptyChange, type MarathonChange, toChange } from '../../rollout/change.ts';
import { isFailedDeployment } from '../../rollout/deployment-error.ts';
import { addPortIndexes } from '../../rollout/port-indexes.ts';
import { type Deployed, runDeployment } from '../../rollout/run-deployment.ts';
import { type DataLoss, describeLoss } from '../../trash/loss.ts';
import { announceLosses } from '../../trash/notices.ts';
import type { BatchRun } from '../types.ts';
import { applyKeepRule } from './keep-rule.ts';
import { recordGroups } from './restore-groups.ts';

interface CompletedChange {
  change: MarathonChange;
  removedIds: string[];
  /** The apps and pods that must run in the end, if those aren't all of the batch's roots. */
  awaitedIds?: string[] | undefined;
}

/** Runs the jobs of `prepare` that are due for the batch's apps. A target never runs any. */
export async function runPrepareJobs(run: BatchRun): Promise<void> {
  const { context, destination, request, options, batch, steps, turn, keptIds } = run;
  const { cluster } = destination;
  const { definitions, local, forcedJobs } = request;
  if (!cluster || !local?.prepare?.length) return;
  const { prepareApps } = await import('../../jobs/prepare.ts');
  const { timeoutSeconds, watch, onPrepared } = options;
  const jobSignal = watch?.jobSignal ?? context.signal;
  const sameSourceIds = steps.filter(({ hasSameSource }) => hasSameSource).map(({ id }) => id);
  const apps = { forcedJobs, keptIds, sameSourceIds };
  const jobOptions = { ...apps, local, turn, onPrepared, timeoutSeconds, jobSignal, jobWatch: watch?.jobs };
  await withMaskedOutput(context, definitions, (masked) =>
    prepareApps(masked, { ...destination, cluster }, batch, jobOptions),
  );
}

/** Stops the batch's apps and pods that are to restart. A label makes Marathon forget their failures, until the batch removes it. */
export async function stopRestartedApps({ context, destination, options, steps }: BatchRun): Promise<void> {
  const ids = [...new Set(steps.filter(({ stopsFirst }) => stopsFirst).map(({ id }) => id))];
  if (ids.length === 0) return;
  const running = await fetchDeployedDefinitions(destination.marathon);
  const stop = async (id: string) => {
    const current = running.get(id);
    if (!current) return;
    const stopped = forceNewTasks(withInstances(toAppDefinition(current), 0), new Date());
    const change: ChangeRequest = isPod(stopped)
      ? { kind: 'putPod', pod: stopped }
      : { kind: 'patchApp', id, fields: { instances: 0, labels: stopped.labels } };
    // An upgrade that this cancels must not begin again before its app has got its corrected definition.
    const deployment = { title: `stop ${id}`, apps: [id], change, laterApps: ['/'] };
    // Node.js warns of more than ten listeners on one signal, so each deployment gets its own.
    const signal = AbortSignal.any([context.signal]);
    await runDeployment({ ...context, signal }, destination, deployment, { ...options, stayUpMs: 0 });
  };
  await settleAll(ids.map(stop));
}

/** Records what the batch's new tasks have started from, before a later job can write their files. */
export async function recordNewTasks({ context, destination, options, batch, steps }: BatchRun): Promise<void> {
  // Under `--watch`, a write during the start is a save, and the next plan records the task.
  if (options.watch || context.signal.aborted) return;
  const isChanged = (id: string) => steps.find((each) => each.id === id)?.action.kind !== 'keep';
  const ids = allApps(batch).flatMap(({ id, definition }) =>
    definition.labels?.[sourceLabels.folder] && isChanged(id) ? id : [],
  );
  if (ids.length > 0) await recordBaselines(context, destination.cluster, ids);
}

/** Reads a group again, since it may have gained members after the plan, such as the catalog entries of the same `up`. */
export async function completeChange({
  destination,
  request: { mustStay },
  batch,
  steps,
  change,
  keptIds = [],
}: BatchRun): Promise<CompletedChange> {
  if (change) return { change, removedIds: [] };
  const [desired] = batch.groups;
  const apps = batch.apps.filter(({ id }) => !keptIds.includes(id));
  if (!desired) return { change: apps.length > 0 ? toChange({ ...batch, apps }) : emptyChange, removedIds: [] };
  const running = await ifFound(destination.marathon.group(desired.id));
  const startingIds = steps.flatMap(({ id, action: { kind } }) => (kind === 'create' || kind === 'replace' ? id : []));
  const kept = (running ? listMembers(running) : []).filter(({ id }) => keptIds.includes(id));
  const runningDefinitions = new Map(kept.map((member) => [member.id, toAppDefinition(member)]));
  const indexed = addPortIndexes(desired, startingIds) as Json;
  const carried = mapDocumentApps(indexed, (app, id) => runningDefinitions.get(id) ?? app) as GroupInput;
  const { group, removedIds, awaitedIds } = applyKeepRule(carried, running, mustStay);
  return { change: { kind: 'putGroup', group }, removedIds, awaitedIds };
}

export const formatTitle = ({ titlePrefix = '' }: BatchRun['request'], roots: readonly string[]): string =>
  `${titlePrefix}${roots.join(', ')}`;

/** Sends the batch to Marathon and waits until its apps run, or rolls it back on request. */
export async function submitBatch(
  run: BatchRun,
  { change, removedIds, awaitedIds }: CompletedChange,
): Promise<Deployed> {
  const { context, destination, request, options, roots, awaitedApps = roots, turn } = run;
  const losses = await announceLosses(context, destination, removedIds);
  const title = formatTitle(request, roots);
  const deployment = {
    title,
    apps: awaitedIds?.filter((id) => awaitedApps.some((root) => isIdInGroup(id, root))) ?? awaitedApps,
    change,
    listOtherApps: turn.listOtherRoots,
    peer: turn.peer,
    onStored: () => turn.reach('stored'),
  };
  return withMaskedOutput(context, request.definitions, async (masked) => {
    if (!options.rollback) return runDeployment(masked, destination, deployment, options);
    const { keepDataOfFailedApps } = await import('../../trash/remove.ts');
    const mayClone = destination.cluster && deletesDestroyedVolumes(destination.cluster);
    const recording = recordGroups(destination.marathon, roots);
    // A target may not let its user read the root group.
    const groups = await (mayClone ? recording : recording.catch(fallBackTo(undefined)));
    const beforeRollback = async (addedIds: string[], laterApps: readonly string[]) => {
      await keepDataOfFailedApps(masked, destination, { roots: addedIds, laterApps }, options);
      // A newly enforced role would keep the earlier apps out. What Marathon refuses now is tried again at the end.
      await groups?.restoreSettings().catch(publishIgnoredError);
    };
    return runDeployment(masked, destination, { ...deployment, beforeRollback }, options).catch(
      async (error: unknown) => {
        if (error instanceof DevclusterError && error.code === 'ROLLED_BACK')
          await groups
            ?.restoreAll()
            .catch((cause: unknown) => masked.progress.warn(`The groups weren't rolled back: ${messageOf(cause)}`));
        throw withLostData(error, losses);
      },
    );
  });
}

/** A rollback brings the apps back that a target has lost, but with empty volumes. */
function withLostData(error: unknown, losses: readonly DataLoss[]): unknown {
  if (!(error instanceof DevclusterError) || losses.length === 0) return error;
  // The error keeps the deployment's code if the rollback has failed too.
  if (error.code !== 'ROLLED_BACK' && !isFailedDeployment(error)) return error;
  const lines = losses.map((loss) => `${loss.app} has lost its data. ${describeLoss(loss)}`);
  return amendError(error, { message: [error.message, ...lines].join('\n') });
}
