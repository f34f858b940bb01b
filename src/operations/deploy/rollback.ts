import { changesOf } from '../../apps/deployments/defined-changes.ts';
import { deployAndWait, type FailedDeployment, isFailedDeployment } from '../../apps/deployments/deployment.ts';
import { removalOf } from '../../apps/deployments/removal.ts';
import { planRestore, type SourceMismatch, type StoredVersion } from '../../apps/deployments/restore-plan.ts';
import type { Change } from '../../apps/deployments/unlocked-change.ts';
import { findSourceFolder } from '../../apps/source/folder.ts';
import type { Trouble } from '../../apps/troubles/trouble.ts';
import type { AppInput, MarathonClient } from '../../clients/marathon.ts';
import type { DeploymentResult } from '../../protocols/marathon/types.ts';
import { DevclusterError, ifFound, messageOf } from '../../support/errors.ts';
import type { OperationContext } from '../context.ts';
import { type Destination, evidenceAt } from '../destination.ts';

/** An app or pod as it was before a deployment. */
interface Restorer {
  stored: StoredVersion;
  change: Change;
}

/** How to restore each existing app and pod. */
export async function restorersOf(marathon: MarathonClient): Promise<Map<string, Restorer>> {
  const [apps, pods] = await Promise.all([marathon.apps(), marathon.pods()]);
  const restorers = [
    ...apps.map(
      (app): Restorer => ({ stored: app, change: (force) => marathon.restoreVersion(app.id, app.version, force) }),
    ),
    ...pods.map(({ spec }): Restorer => ({ stored: spec, change: (force) => marathon.putPod({ ...spec }, force) })),
  ];
  return new Map(restorers.map((each) => [each.stored.id, each]));
}

/** Restores what ran before a failed deployment. @returns its error, with the result of the rollback */
export async function rollBack(
  context: OperationContext,
  destination: Destination,
  error: DevclusterError & { details: FailedDeployment },
  before: ReadonlyMap<string, Restorer>,
  limits: { timeoutMs: number; stayUpMs: number },
): Promise<DevclusterError> {
  const { kind, message, details } = error;
  // There is nothing to undo if no app was changed.
  if (details.apps.length === 0) return error;
  const { marathon } = destination;
  const [step] = context.progress.steps(['roll back']);
  const waiting: string[] = [];
  const run: Run = (apps, change) => awaitRestored(context, destination, { apps, change, waiting, ...limits });
  const { relabelled, mismatches } = await withOtherFiles(marathon, details.apps, before);
  const files = mismatches.map((each) => `${each.message}. ${each.hint}`);
  try {
    await revert(marathon, details, before, relabelled, run);
    step?.done();
    const restored = files.length > 0 ? 'The earlier definition' : 'What ran before';
    const again = waiting.length > 0 ? `${restored} is restored, but waits. ${waiting}` : `${restored} runs again`;
    const then = details.apps.some((app) => before.has(app)) ? again : 'It was removed again';
    const hint = [`${then}. Correct the app, then deploy it again.`, ...files].join('\n');
    return new DevclusterError(kind, 'ROLLED_BACK', message, { hint, details, cause: error });
  } catch (failure) {
    step?.fail(messageOf(failure));
    const hint = ['It could not be rolled back either; see `devcluster apps`.', ...files].join('\n');
    return new DevclusterError(kind, error.code, message, { hint, details, cause: error });
  }
}

type Run = (apps: readonly string[], change: () => Promise<DeploymentResult>) => Promise<true>;

/** The earlier definitions of those apps whose folders have other files now, with labels that say so. */
async function withOtherFiles(marathon: MarathonClient, ids: readonly string[], before: ReadonlyMap<string, Restorer>) {
  const now = await restorersOf(marathon).catch(() => undefined);
  const relabelled: AppInput[] = [];
  const mismatches: SourceMismatch[] = [];
  for (const { stored } of ids.flatMap((id) => before.get(id) ?? [])) {
    const current = now?.get(stored.id)?.stored;
    const plan = planRestore(current, stored, await findSourceFolder(stored, current), new Date());
    if (plan.kind === 'stored') continue;
    relabelled.push(plan.definition);
    if (plan.mismatch) mismatches.push(plan.mismatch);
  }
  return { relabelled, mismatches };
}

/** Cancels the deployment. Marathon restores the old labels with that, so `relabelled` replaces its result. */
async function revert(
  marathon: MarathonClient,
  { apps, deployment }: FailedDeployment,
  before: ReadonlyMap<string, Restorer>,
  relabelled: readonly AppInput[],
  run: Run,
): Promise<void> {
  const relabellings = changesOf(marathon, { apps: [...relabelled], groups: [] });
  const relabelling = { force: true, isDefinitionRollback: true };
  const others = apps.filter((app) => !relabelled.some(({ id }) => id === app));
  const cancel = async () => (await marathon.cancelDeployment(deployment))!;
  try {
    if (others.length === 0) await ifFound(cancel());
    // Marathon may be done at once, so its events are read from before the request on.
    else if (!(await ifFound(run(apps, cancel))))
      // If tasks began to run and ended later, Marathon has already finished the deployment.
      for (const app of others) {
        const change = before.get(app)?.change ?? (await removalOf(marathon, app));
        await run([app], () => change({ force: true }));
      }
    for (let next = relabellings.shift(); next; next = relabellings.shift()) {
      const { change } = next;
      await run(next.apps, () => change(relabelling));
    }
  } catch (failure) {
    // The labels must be true even if the apps don't run.
    for (const { change } of relabellings) await change(relabelling);
    throw failure;
  }
}

interface Restoring {
  apps: readonly string[];
  change: () => Promise<DeploymentResult>;
  timeoutMs: number;
  stayUpMs: number;
  /** Gets a sentence for each app that waits for a node. */
  waiting: string[];
}

async function awaitRestored(
  context: OperationContext,
  destination: Destination,
  { apps, change, timeoutMs, stayUpMs, waiting }: Restoring,
): Promise<true> {
  const proof = { apps, stayUpMs, evidence: evidenceAt(destination) };
  // What was on a node that is away can't run before that is back.
  const restored = new AbortController();
  const onProgress = (text: string, trouble?: Trouble) => {
    if (trouble?.kind !== 'unplaced' || !trouble.away) return;
    waiting.push(text);
    restored.abort();
  };
  const signal = AbortSignal.any([context.signal, restored.signal]);
  const outcome = await deployAndWait(destination.marathon, change, { timeoutMs, signal, proof, onProgress }).catch(
    (failure: unknown) => {
      if (isFailedDeployment(failure))
        for (const trouble of failure.details.troubles) onProgress(`${trouble.app}: ${trouble.sentence}`, trouble);
      if (!restored.signal.aborted) throw failure;
    },
  );
  if (outcome?.state === 'failed') throw new Error(outcome.reason);
  return true;
}
