import { deployAndWait, type FailedDeployment, isFailedDeployment } from '../../apps/deployments/deployment.ts';
import { removalOf } from '../../apps/deployments/removal.ts';
import type { Change } from '../../apps/deployments/unlocked-change.ts';
import type { Trouble } from '../../apps/troubles/trouble.ts';
import type { Force, MarathonClient } from '../../clients/marathon.ts';
import type { DeploymentResult } from '../../protocols/marathon/types.ts';
import { DevclusterError, ifFound, messageOf } from '../../support/errors.ts';
import type { OperationContext } from '../context.ts';
import { type Destination, evidenceAt } from '../destination.ts';

/** How to restore each existing app and pod. */
export async function restorersOf(marathon: MarathonClient): Promise<Map<string, Change>> {
  const [apps, pods] = await Promise.all([marathon.apps(), marathon.pods()]);
  return new Map<string, Change>([
    ...apps.map(({ id, version }) => [id, (force: Force) => marathon.restoreVersion(id, version, force)] as const),
    ...pods.map(({ id, spec }) => [id, (force: Force) => marathon.putPod({ ...spec }, force)] as const),
  ]);
}

/** Restores what ran before a failed deployment. @returns its error, with the result of the rollback */
export async function rollBack(
  context: OperationContext,
  destination: Destination,
  error: DevclusterError & { details: FailedDeployment },
  before: ReadonlyMap<string, Change>,
  { timeoutMs, stayUpMs }: { timeoutMs: number; stayUpMs: number },
): Promise<DevclusterError> {
  const { kind, message, details } = error;
  // There is nothing to undo if no app was changed.
  if (details.apps.length === 0) return error;
  const { marathon } = destination;
  const [step] = context.progress.steps(['roll back']);
  const evidence = evidenceAt(destination);
  const waiting: string[] = [];
  const run = async (apps: readonly string[], change: () => Promise<DeploymentResult>) => {
    const proof = { apps, stayUpMs, evidence };
    // What was on a node that is away can't run before that is back.
    const restored = new AbortController();
    const onProgress = (text: string, trouble?: Trouble) => {
      if (trouble?.kind !== 'unplaced' || !trouble.away) return;
      waiting.push(text);
      restored.abort();
    };
    const signal = AbortSignal.any([context.signal, restored.signal]);
    const outcome = await deployAndWait(marathon, change, { timeoutMs, signal, proof, onProgress }).catch(
      (failure: unknown) => {
        if (isFailedDeployment(failure))
          for (const trouble of failure.details.troubles) onProgress(`${trouble.app}: ${trouble.sentence}`, trouble);
        if (!restored.signal.aborted) throw failure;
      },
    );
    if (outcome?.state === 'failed') throw new Error(outcome.reason);
    return true;
  };
  try {
    // Marathon may be done at once, so its events are read from before the request on.
    const cancel = async () => (await marathon.cancelDeployment(details.deployment))!;
    const reverted = await ifFound(run(details.apps, cancel));
    // If tasks began to run and ended later, Marathon has already finished the deployment.
    if (!reverted)
      for (const app of details.apps) {
        const change = before.get(app) ?? (await removalOf(marathon, app));
        await run([app], () => change({ force: true }));
      }
    step?.done();
    const again =
      waiting.length > 0 ? `What ran before is restored, but waits. ${waiting}` : 'What ran before runs again';
    const then = details.apps.some((app) => before.has(app)) ? again : 'It was removed again';
    const hint = `${then}. Correct the app, then deploy it again.`;
    return new DevclusterError(kind, 'ROLLED_BACK', message, { hint, details, cause: error });
  } catch (failure) {
    step?.fail(messageOf(failure));
    const hint = 'It could not be rolled back either; see `devcluster apps`.';
    return new DevclusterError(kind, error.code, message, { hint, details, cause: error });
  }
}
