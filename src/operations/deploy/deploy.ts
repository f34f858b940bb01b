import type { Definitions } from '../../apps/definitions/definition.ts';
import { deployCompletely } from '../../apps/deployments/completion.ts';
import { changesOf } from '../../apps/deployments/defined-changes.ts';
import { type DeploymentOutcome, isFailedDeployment } from '../../apps/deployments/deployment.ts';
import { orderByDependencies } from '../../apps/deployments/deployment-order.ts';
import { removedBy } from '../../apps/deployments/plan-changes.ts';
import type { Change } from '../../apps/deployments/unlocked-change.ts';
import { changeUnansweredWithin } from '../../clients/timeout.ts';
import type { DeploymentResult } from '../../protocols/marathon/types.ts';
import { adaptCommands } from '../../support/command-lines.ts';
import { byDeadline, graceMs } from '../../support/deadline.ts';
import { DevclusterError, ifFound } from '../../support/errors.ts';
import type { Step } from '../../support/progress.ts';
import type { OperationContext } from '../context.ts';
import { type Destination, evidenceAt } from '../destination.ts';
import { whileItExists } from '../removed-cluster.ts';
import { announceLosses, noteEarlierData, type VolumeLoss } from '../trash/notices.ts';
import { readSnapshot, rollBack } from './rollback.ts';
import { withStartAdvice } from './start-advice.ts';
import { afterAcceptance, submitChange } from './submit-change.ts';

/** How a deployment ended or, if nobody waited for that, only its id and version. */
export type Deployed = DeploymentOutcome | DeploymentResult;

/** A change of apps. */
export interface Deployment {
  /** The title of its step. */
  title: string;
  /** The apps and groups that must run in the end, whether or not the change affects them. */
  apps: readonly string[];
  change: Change;
  /** The data of the apps that it removes, which a rollback restores. */
  losses?: readonly VolumeLoss[];
  /** The apps and groups that the same command has deployed before. */
  siblings?: readonly string[];
}

export interface DeployOptions {
  timeoutSeconds: number;
  /** What sets the timeout, for the hint when it has passed. Default: `--timeout`. */
  timeoutSetting?: string;
  /** `false` returns when Marathon has accepted the change. */
  wait?: boolean | undefined;
  /** Cancels other deployments of the same apps. */
  force?: boolean | undefined;
  /** Undoes a deployment that fails or times out. */
  rollback?: boolean | undefined;
  /** Milliseconds for which instances without a health check must stay up. */
  stayUpMs?: number;
  /** Accepts apps that end. */
  mayEnd?: boolean | undefined;
  /** Whether to note each change of an instance, besides updating the step. */
  notesInstances?: boolean;
  /** Whether it is an error that another deployment replaces this one; otherwise the outcome says so. */
  throwsIfReplaced?: boolean;
  /** Whether the definitions are objects of a program, where hints about `{{folder}}` don't apply. */
  isLiteral?: boolean;
}

/**
 * Short, but long enough for programs that fail at their start because something is missing; the help of `deploy`
 * states it.
 */
const defaultStayUpMs = 1000;

/**
 * Makes a change, waits until its apps run and shows the progress as one step.
 * @throws DevclusterError deployment / DEPLOYMENT_FAILED, DEPLOYMENT_TIMEOUT or ROLLED_BACK
 */
export async function runDeployment(
  context: OperationContext,
  destination: Destination,
  deployment: Deployment,
  options: DeployOptions,
): Promise<Deployed> {
  const { marathon, own, cluster } = destination;
  const [step] = context.progress.steps([deployment.title]);
  const before = options.rollback ? await readSnapshot(marathon) : undefined;
  const timeoutMs = options.timeoutSeconds * 1000;
  const deadline = performance.now() + Math.max(0, timeoutMs - (destination.timeout?.restart() ?? 0));
  const goesOn = adaptCommands`'${deployment.title}' goes on without this command while the cluster runs. \`devcluster apps\` shows how; a corrected definition takes its place.`;
  let submitted: string | undefined;
  let hasFailed = false;
  const submit = async (one: Change) => {
    const result = await submitChange(one, own.isAbandoned, options.force === true);
    if (submitted) own.end(submitted);
    submitted = result.deploymentId;
    own.begin(submitted);
    // The command may have been interrupted, or have timed out, before Marathon answered.
    if (context.signal.aborted || hasFailed) own.leave(submitted);
    context.lastWords?.add(goesOn);
    return result;
  };
  let outcome: DeploymentOutcome;
  try {
    if (options.wait === false) {
      const result = await byDeadline(submit(deployment.change), deadline + graceMs, () =>
        changeUnansweredWithin(timeoutMs),
      );
      step?.done('submitted');
      return result;
    }
    outcome = await submitAndWait(context, destination, deployment, options, { submit, step, deadline });
  } catch (error) {
    hasFailed = true;
    if (submitted) own.leave(submitted);
    step?.fail();
    if (!isFailedDeployment(error)) throw submitted ? afterAcceptance(error, submitted) : error;
    const limits = { timeoutMs, stayUpMs: defaultStayUpMs };
    if (before) {
      destination.timeout?.restart();
      const rolledBack = await rollBack(context, destination, error, before, limits);
      const { losses = [] } = deployment;
      if (losses.length === 0) throw rolledBack;
      const { withDataRestored } = await import('../trash/roll-back.ts');
      throw await withDataRestored(context, destination, rolledBack, { ...options, losses });
    }
    if (!cluster || options.isLiteral) throw error;
    throw await byDeadline(
      withStartAdvice(error, marathon, cluster.plan.runtime),
      performance.now() + graceMs,
      () => error,
    );
  } finally {
    destination.timeout?.restart();
    context.lastWords?.delete(goesOn);
  }
  if (submitted) own.end(submitted);
  if (outcome.state === 'success') step?.done(`in ${outcome.seconds} s`);
  else step?.fail(outcome.reason);
  if (outcome.state === 'success' || !options.throwsIfReplaced) return outcome;
  const message = `The deployment of ${outcome.apps.join(', ')} failed: ${outcome.reason}`;
  throw new DevclusterError('deployment', 'DEPLOYMENT_FAILED', message, { details: outcome });
}

async function submitAndWait(
  context: OperationContext,
  destination: Destination,
  { apps, change, siblings = [] }: Deployment,
  { timeoutSeconds, timeoutSetting, stayUpMs = defaultStayUpMs, mayEnd, notesInstances }: DeployOptions,
  {
    submit,
    step,
    deadline,
  }: { submit: (change: Change) => Promise<DeploymentResult>; step: Step | undefined; deadline: number },
): Promise<DeploymentOutcome> {
  let ended = false;
  const findProblems = async () =>
    (await import('../definitions/preflight.ts')).findDeploymentProblems(context, destination, apps, siblings);
  const options: Parameters<typeof deployCompletely>[3] = {
    timeoutMs: timeoutSeconds * 1000,
    deadline,
    timeoutSetting,
    signal: context.signal,
    proof: { apps, stayUpMs, mayEnd, evidence: evidenceAt(destination), findProblems },
    onProgress: (text) => context.progress.note(`  ${text}`),
    onInstance: (text, summary) => {
      if (!ended) step?.update(summary);
      if (notesInstances) context.progress.note(`  ${text}`);
    },
  };
  try {
    return await whileItExists(context, destination.cluster, () =>
      deployCompletely(destination.marathon, submit, change, options),
    );
  } finally {
    ended = true;
  }
}

/**
 * Deploys definitions, one deployment after the other, in the order of their dependencies.
 * @param options `verb` precedes the apps' names in the titles of the steps
 */
export async function deployDefinitions(
  context: OperationContext,
  destination: Destination,
  definitions: readonly Pick<Definitions, 'apps' | 'groups'>[],
  { verb = '', ...options }: DeployOptions & { verb?: string },
): Promise<Deployed[]> {
  const deployed: Deployed[] = [];
  const changes = orderByDependencies(definitions).flatMap((each) => changesOf(destination.marathon, each));
  await noteEarlierData(context, destination, definitions);
  for (const [i, { apps, change, group }] of changes.entries())
    try {
      const before = group && (await ifFound(destination.marathon.group(group.id)));
      const losses = await announceLosses(context, destination, group && before ? removedBy(group, before) : []);
      const title = `${verb}${apps.join(', ')}`;
      const siblings = changes.slice(0, i).flatMap((each) => each.apps);
      deployed.push(await runDeployment(context, destination, { title, apps, change, losses, siblings }, options));
    } catch (error) {
      const left = changes.slice(i + 1).flatMap((each) => each.apps);
      if (left.length > 0) context.progress.warn(`not deployed: ${left.join(', ')}`);
      throw error;
    }
  return deployed;
}
