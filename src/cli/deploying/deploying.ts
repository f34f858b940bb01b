import type { Definitions } from '../../apps/definitions/definition.ts';
import { deployCompletely } from '../../apps/deployments/completion.ts';
import { changesOf } from '../../apps/deployments/defined-changes.ts';
import { type DeploymentOutcome, deployAndWait, type FailedDeployment } from '../../apps/deployments/deployment.ts';
import { removalOf } from '../../apps/deployments/removal.ts';
import type { Change } from '../../apps/deployments/unlocked-change.ts';
import { evidenceOf } from '../../apps/troubles/ask.ts';
import type { Evidence, Trouble } from '../../apps/troubles/trouble.ts';
import type { Force, MarathonClient } from '../../clients/marathon.ts';
import { askLostNodes } from '../../cluster/status.ts';
import { isWithin } from '../../protocols/marathon/definition/path-id.ts';
import type { DeploymentResult } from '../../protocols/marathon/types.ts';
import { DevclusterError, exitCodes, ifFound, messageOf } from '../../support/errors.ts';
import { whileItExists } from '../removed-cluster.ts';
import { type CommandContext, numberOption } from '../spec.ts';
import { confirmChange, type Destination } from './destination.ts';
import { withStartAdvice } from './start-advice.ts';
import { afterAcceptance, submitChange } from './submit-change.ts';

const defaultTimeoutSeconds = 120;
/**
 * Short, but long enough for programs that fail at their start because something is missing; the help of `deploy`
 * states it.
 */
const defaultStayUpMs = 1000;

/** How a deployment ended or, if nobody waited for that, only its id and version. */
export type Deployed = DeploymentOutcome | DeploymentResult;

/** A change of apps by a command. */
export interface Deploying {
  /** The title of its step. */
  title: string;
  /** The apps and groups that must run in the end, whether or not the change affects them. */
  apps: readonly string[];
  change: Change;
  /** Whether to print a line for each change of an instance. Default: unless a terminal shows their numbers. */
  instances?: boolean;
  /** Milliseconds for which instances without a health check must stay up. */
  stayUpMs?: number;
}

/**
 * Makes a change, waits until its apps run (unless --no-wait) and shows the progress as one step. With --rollback, a
 * deployment that fails or times out is undone.
 * @throws DevclusterError deployment / DEPLOYMENT_FAILED, DEPLOYMENT_TIMEOUT or ROLLED_BACK
 */
export async function runDeployment(
  context: CommandContext,
  destination: Destination,
  { title, apps, change, instances = !process.stderr.isTTY, stayUpMs = defaultStayUpMs }: Deploying,
): Promise<Deployed> {
  const { marathon, own } = destination;
  const [step] = context.progress.steps([title]);
  const before = context.options.rollback === true ? await restorersOf(marathon) : undefined;
  const goesOn = `'${title}' goes on without this command while the cluster runs. \`devcluster apps\` shows how; a corrected definition takes its place.`;
  let submitted: string | undefined;
  const submit = async (one: Change) => {
    const result = await submitChange(one, own.isAbandoned, context.options.force === true);
    if (submitted) own.end(submitted);
    submitted = result.deploymentId;
    own.begin(submitted);
    // The command may have been interrupted before Marathon answered.
    if (context.signal.aborted) own.leave(submitted);
    context.lastWords.add(goesOn);
    return result;
  };
  let ended = false;
  try {
    if (context.options.wait === false) {
      const result = await submit(change);
      step?.done('submitted');
      return result;
    }
    const options: Parameters<typeof deployCompletely>[3] = {
      ...limits(context),
      proof: { apps, stayUpMs, evidence: evidenceAt(destination) },
      onProgress: (text) => context.progress.note(`  ${text}`),
      onInstance: (text, summary) => {
        if (!ended) step?.update(summary);
        if (instances) context.progress.note(`  ${text}`);
      },
    };
    const outcome = await whileItExists(context, destination.cluster, () =>
      deployCompletely(marathon, submit, change, options),
    );
    ended = true;
    if (submitted) own.end(submitted);
    if (outcome.state === 'success') step?.done(`in ${outcome.seconds} s`);
    else step?.fail(outcome.reason);
    return outcome;
  } catch (error) {
    ended = true;
    if (submitted) own.leave(submitted);
    step?.fail();
    if (!isFailedDeployment(error)) throw submitted ? afterAcceptance(error, submitted) : error;
    if (before) throw await undone(context, destination, error, before);
    throw destination.cluster ? await withStartAdvice(error, marathon, destination.cluster.plan.runtime) : error;
  } finally {
    context.lastWords.delete(goesOn);
  }
}

/**
 * Deploys definitions, one deployment after the other.
 * @param verb precedes the apps' names in the titles of the steps
 */
export async function deployDefinitions(
  context: CommandContext,
  destination: Destination,
  definitions: readonly Pick<Definitions, 'apps' | 'groups'>[],
  verb = '',
): Promise<Deployed[]> {
  const deployed: Deployed[] = [];
  const changes = definitions.flatMap((each) => changesOf(destination.marathon, each));
  for (const [i, { apps, change }] of changes.entries())
    try {
      deployed.push(await runDeployment(context, destination, { title: `${verb}${apps.join(', ')}`, apps, change }));
    } catch (error) {
      const left = changes.slice(i + 1).flatMap((each) => each.apps);
      if (left.length > 0) context.progress.warn(`not deployed: ${left.join(', ')}`);
      throw error;
    }
  return deployed;
}

/** What is known about the nodes and tasks there. */
export function evidenceAt({ mesos, cluster }: Destination): Evidence {
  return evidenceOf(mesos, cluster?.plan, cluster && askLostNodes(cluster));
}

function limits(context: CommandContext): { timeoutMs: number; signal: AbortSignal } {
  return {
    timeoutMs: (numberOption(context, 'timeout') ?? defaultTimeoutSeconds) * 1000,
    signal: context.signal,
  };
}

function isFailedDeployment(error: unknown): error is DevclusterError & { details: FailedDeployment } {
  return error instanceof DevclusterError && ['DEPLOYMENT_FAILED', 'DEPLOYMENT_TIMEOUT'].includes(error.code);
}

/** How to restore each existing app and pod. */
async function restorersOf(marathon: MarathonClient): Promise<Map<string, Change>> {
  const [apps, pods] = await Promise.all([marathon.apps(), marathon.pods()]);
  return new Map<string, Change>([
    ...apps.map(({ id, version }) => [id, (force: Force) => marathon.restoreVersion(id, version, force)] as const),
    ...pods.map(({ id, spec }) => [id, (force: Force) => marathon.putPod({ ...spec }, force)] as const),
  ]);
}

/** Restores what ran before a failed deployment. @returns its error, with the result of the rollback */
async function undone(
  context: CommandContext,
  destination: Destination,
  error: DevclusterError & { details: FailedDeployment },
  before: ReadonlyMap<string, Change>,
): Promise<DevclusterError> {
  const { kind, message, details } = error;
  // There is nothing to undo if no app was changed.
  if (details.apps.length === 0) return error;
  const { marathon } = destination;
  const [step] = context.progress.steps(['roll back']);
  const evidence = evidenceAt(destination);
  const waiting: string[] = [];
  const run = async (apps: readonly string[], change: () => Promise<DeploymentResult>) => {
    const proof = { apps, stayUpMs: defaultStayUpMs, evidence };
    // What was on a node that is away can't run before that is back.
    const restored = new AbortController();
    const onProgress = (text: string, trouble?: Trouble) => {
      if (trouble?.kind !== 'unplaced' || !trouble.away) return;
      waiting.push(text);
      restored.abort();
    };
    const signal = AbortSignal.any([context.signal, restored.signal]);
    const outcome = await deployAndWait(marathon, change, { ...limits(context), signal, proof, onProgress }).catch(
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

/**
 * Asks for confirmation if needed, makes the command's change, and prints the outcome.
 * @param change its title says what is done: `scale /shop/web to 3`
 * @returns the exit code
 */
export async function changeApps(
  context: CommandContext,
  destination: Destination,
  change: Deploying,
  removed?: string,
): Promise<number> {
  await confirmChange(context, destination, `${change.title.charAt(0).toUpperCase()}${change.title.slice(1)}`);
  return reportDeployments(context, [await runDeployment(context, destination, change)], removed);
}

/**
 * Prints the deployments as `deploy --json` does.
 * @param removed the app or group that they remove; they may also complete upgrades of others
 * @returns the exit code
 */
export function reportDeployments(context: CommandContext, results: readonly Deployed[], removed?: string): number {
  const deployments = results.map((result) =>
    'state' in result ? result : { id: result.deploymentId, version: result.version, state: 'submitted' },
  );
  const failed = results.filter(
    (result): result is DeploymentOutcome => 'state' in result && result.state === 'failed',
  );
  const done = removed === undefined ? 'deployed' : 'removed';
  const named = (apps: readonly string[]) =>
    apps.filter((app) => removed === undefined || isWithin(app, removed)).join(', ');
  const text = results.map((result) =>
    'state' in result
      ? `${result.state === 'success' ? done : 'failed'}: ${named(result.apps) || 'nothing to change'}${result.reason ? ` (${result.reason})` : ''}`
      : `deployment ${result.deploymentId} goes on; see \`devcluster apps\``,
  );
  context.output.result({ deployments }, text.join('\n'));
  return failed.length > 0 ? exitCodes.deployment : exitCodes.ok;
}

/** `shop/web` → `/shop/web`. */
export function appId(text: string | undefined): string {
  return `/${(text ?? '').split('/').filter(Boolean).join('/')}`;
}
