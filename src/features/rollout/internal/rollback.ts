import { adaptCommands } from '#support/command-lines';
import { amendError, type DevclusterError, ifFound, messageOf } from '#support/errors';
import { runStep } from '#support/steps/run-steps';
import { chooseDeployWording } from '#support/wording';
import { fetchDeployedDefinitions } from '../../../clients/workloads.ts';
import type { OperationContext } from '../../context.ts';
import type { WorkloadDefinition } from '../../definitions/shape.ts';
import { createDestinationEvidence } from '../../diagnosis/create-evidence.ts';
import type { Diagnosis } from '../../diagnosis/diagnose.ts';
import { warnThatSchemaStays } from '../../jobs/prepare-record.ts';
import type { Destination } from '../../targets/destination.ts';
import { findSourceFolder } from '../../versions/folder.ts';
import { replaceOutdatedRole } from '../../versions/outdated-role.ts';
import { withRestoredImages } from '../../versions/restore-images.ts';
import { planRestore, type StoredVersion } from '../../versions/restore-plan.ts';
import type { ChangeRequest } from '../change.ts';
import { type FailedDeployment, isFailedDeployment } from '../deployment-error.ts';
import { withHealthyTasksKept } from '../keep-healthy-tasks.ts';
import { planRemoval } from '../removal.ts';
import { submitOnce } from '../submit-once.ts';
import { applyChange } from '../wait.ts';
import {
  type DefinitionSnapshot,
  findRestoredVersions,
  listUndoDefinitions,
  type StateBefore,
} from './rollback-plan.ts';
import { createTimeToStop } from './time-to-stop.ts';

/** What a rollback needs on upstream agents, where apps are stopped before their removal. */
export interface RollbackPreparation {
  /** The callback gets the apps that the rollback will remove, and all that it will change. */
  beforeRollback?: ((removedIds: string[], changedIds: readonly string[]) => Promise<void>) | undefined;
}

/** The state of one call of `rollBack`. */
interface Rollback extends RollbackPreparation {
  context: OperationContext;
  destination: Destination;
  before: StateBefore;
  /** The apps and pods that were removed just before the deployment, since its group was sent in parts. */
  removedEarlier?: readonly string[] | undefined;
  timeoutMs: number;
  stayUpMs: number;
  /** Collects a sentence for each restored app that waits for a node. */
  waiting: string[];
}

/**
 * Restores what ran before a failed deployment, for `--rollback`.
 * @returns the deployment's error, with the result of the rollback as its hint
 */
export async function rollBack(
  context: OperationContext,
  destination: Destination,
  error: DevclusterError & { details: FailedDeployment },
  options: Pick<Rollback, 'before' | 'removedEarlier' | 'timeoutMs' | 'stayUpMs' | keyof RollbackPreparation>,
): Promise<DevclusterError> {
  const details = { ...error.details, apps: [...new Set([...error.details.apps, ...(options.removedEarlier ?? [])])] };
  // There is nothing to undo if no app was changed.
  if (details.apps.length === 0) return error;
  const waiting: string[] = [];
  const rollback = { ...options, context, destination, waiting };
  let fileWarnings: string[] = [];
  try {
    const {
      versions: restored,
      unrestoredIds,
      notes,
    } = await findRestoredVersions(destination, details.apps, options.before);
    for (const note of notes) context.progress.note(note);
    const addedIds = details.apps.filter((id) => !options.before.definitions.has(id));
    const unrestored = unrestoredIds.map(
      (id) => `${id} isn't rolled back, since none of its earlier versions has worked.`,
    );
    if (restored.size + addedIds.length === 0)
      return amendError(error, { hint: [...unrestored, error.hint].join('\n') });
    const earlierVersions = [...restored.values()];
    fileWarnings = await describeOtherFiles(earlierVersions);
    await warnThatSchemaStays(context, destination, details.apps);
    await options.beforeRollback?.(addedIds, details.apps);
    const undo = () => revert(rollback, details, { addedIds, restored });
    const restore = () => withRestoredImages(context, destination, earlierVersions, undo);
    await runStep(context.progress, 'roll back', restore, { describeError: messageOf });
    const idsAtRisk = details.apps.filter((id) => destination.appsAtRisk?.has(id));
    const subject = fileWarnings.length > 0 || idsAtRisk.length > 0 ? 'The earlier definition' : 'What ran before';
    const restoredText = waiting.length > 0 ? `${subject} is restored, but waits. ${waiting}` : `${subject} runs again`;
    const outcomeText = earlierVersions.length > 0 ? restoredText : 'It was removed again';
    const nextStep = chooseDeployWording({ deploy: 'deploy it again', save: 'save' });
    const outage =
      idsAtRisk.length > 0 ? [`Healthy tasks of ${idsAtRisk.join(', ')} may have been stopped meanwhile.`] : [];
    const hint = [`${outcomeText}. Correct the app, then ${nextStep}.`, ...unrestored, ...outage, ...fileWarnings].join(
      '\n',
    );
    return amendError(error, { code: 'ROLLED_BACK', hint });
  } catch (failure) {
    // The step isn't shown with --quiet, so the hint repeats the reason.
    const failureText = adaptCommands`It could not be rolled back either; see \`devcluster apps\`. ${messageOf(failure)}`;
    return amendError(error, { hint: [failureText, ...fileWarnings].join('\n') });
  }
}

/** Returns a sentence for each app whose folder no longer has the files of the restored version. */
async function describeOtherFiles(versions: readonly StoredVersion[]): Promise<string[]> {
  const sentences: string[] = [];
  for (const stored of versions) {
    const plan = planRestore(undefined, stored, await findSourceFolder(stored), new Date());
    if (plan.kind === 'relabelled' && plan.mismatch) sentences.push(`${plan.mismatch.message}. ${plan.mismatch.hint}`);
  }
  return sentences;
}

/**
 * Sends the earlier definitions. A cancellation would stamp them with a time from Marathon's own start, which disorders
 * their history, and makes all tasks count as current. So only a deployment that has changed no app is cancelled.
 */
async function revert(
  rollback: Rollback,
  failed: FailedDeployment,
  { addedIds, restored }: { addedIds: readonly string[]; restored: DefinitionSnapshot },
): Promise<void> {
  const { marathon } = rollback.destination;
  const cancel = { kind: 'cancelDeployment', id: failed.deployment, apps: failed.apps } as const;
  if (addedIds.length === failed.apps.length && (await ifFound(applyAndWait(rollback, [], cancel)))) return;
  const options = { force: true, purpose: 'rollback' } as const;
  const [now, deployments] = await Promise.all([fetchDeployedDefinitions(marathon), marathon.deployments()]);
  const earlier = listUndoDefinitions(restored, now, !deployments.some(({ id }) => id === failed.deployment));
  const adaptRoles = (definitions: readonly WorkloadDefinition[]) =>
    Promise.all(definitions.map((each) => replaceOutdatedRole(marathon, each, now.get(each.id))));
  const [apps, pods] = await Promise.all([adaptRoles(earlier.apps), adaptRoles(earlier.pods)]);
  // Added apps go first, since they may hold ports and resources that the earlier ones need.
  for (const id of addedIds.filter((each) => now.has(each)))
    await applyAndWait(rollback, [], { ...(await planRemoval(marathon, id)), options });
  const appIds = [...restored.keys()].filter((id) => !pods.some((pod) => pod.id === id));
  if (appIds.length > 0) await applyAndWait(rollback, appIds, { kind: 'putApps', apps, options });
  for (const pod of pods) await applyAndWait(rollback, [pod.id], { kind: 'putPod', pod, options });
}

/** Sends one change of the rollback, and waits for these apps. It returns true so that `ifFound` can tell success. */
async function applyAndWait(
  { context, destination, timeoutMs, stayUpMs, waiting }: Rollback,
  apps: readonly string[],
  change: ChangeRequest,
): Promise<true> {
  const verification = { apps, stayUpMs, evidence: createDestinationEvidence(destination) };
  // An app that needs an unreachable node can't run until the node returns, so the wait is aborted.
  const stopWaiting = new AbortController();
  const onProgress = (text: string, diagnosis?: Diagnosis) => {
    const needsUnreachableNode = diagnosis?.kind === 'unplaced' && diagnosis.away;
    if (!needsUnreachableNode) return;
    waiting.push(text);
    stopWaiting.abort();
  };
  const signal = AbortSignal.any([context.signal, stopWaiting.signal]);
  const { beforeSend, waitForVolumes, countStoppingMs, finish, leave } = createTimeToStop(context, destination);
  const options = { timeoutMs, countStoppingMs, signal, verification, onProgress };
  const deadline = performance.now() + timeoutMs;
  const guard = { progress: context.progress, signal, deadline, destination };
  const limits = { signal, deadline, waitForVolumes, beforeSend: withHealthyTasksKept(guard, beforeSend) };
  const { ownDeployments } = destination;
  let deploymentId: string | undefined;
  const send = async () => {
    const accepted = await submitOnce(destination.marathon, change, { purpose: 'rollback' }, limits);
    deploymentId = accepted.deploymentId;
    ownDeployments.begin(deploymentId);
    return accepted;
  };
  const outcome = await applyChange(destination.marathon, send, options).catch(async (failure: unknown) => {
    if (deploymentId) ownDeployments.leave(deploymentId);
    await leave();
    if (isFailedDeployment(failure))
      for (const diagnosis of failure.details.troubles)
        onProgress(`${diagnosis.app}: ${diagnosis.sentence}`, diagnosis);
    if (!stopWaiting.signal.aborted) throw failure;
  });
  if (outcome) {
    ownDeployments.end(outcome.id);
    await finish();
  }
  if (outcome?.state === 'failed') throw new Error(outcome.reason);
  return true;
}
