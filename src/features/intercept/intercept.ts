/** Runs an app on the host machine in place of its tasks. #protocols/marathon/interception says how. */
import { existsSync } from 'node:fs';
import { definitionVariables } from '#protocols/marathon/task-environment';
import type { AppDefinition } from '#protocols/marathon/types';
import { untilAborted } from '#support/async/promises';
import { retry, sleep } from '#support/async/retry';
import { createScope } from '#support/async/scope';
import { adaptCommands } from '#support/command-lines';
import { DevclusterError } from '#support/errors';
import { runStep } from '#support/steps/run-steps';
import { formatEngineOption, nameStatusCommand } from '#support/wording';
import { createSecretStore } from '../../cluster/data/secret-store.ts';
import { statePaths } from '../../runtime/paths.ts';
import { servicesOf } from '../../topology/services.ts';
import type { ClusterPlan } from '../../topology/types.ts';
import { explainApp } from '../app-state/observe.ts';
import type { OperationContext } from '../context.ts';
import { declaredVolumes } from '../definitions/volumes.ts';
import { guardLocalCommand } from '../jobs/local-command-guard.ts';
import { waitForApps } from '../rollout/wait-for-apps.ts';
import type { ClusterDestination } from '../targets/destination.ts';
import { failIfClusterRemoved } from '../targets/removed-cluster.ts';
import { findPod, readApp } from '../tasks/find-workload.ts';
import { grantTimeToStop } from '../volumes/stop-grant.ts';
import { buildCommandVariables, findFilePaths, listMissingFeatures, toAppDefinition } from './environment.ts';
import { forwardAddresses } from './internal/forwards.ts';
import { chooseCommandPorts } from './internal/ports.ts';
import { createSession, holdInterception, type Session } from './internal/session.ts';

export interface InterceptionRequest {
  id: string;
  /** The program that will run, and its arguments. It is empty if the user starts the program. */
  command: readonly string[];
  /** Asks whether the program may get the address of an outside database. Without it, such an address is refused. */
  confirmOutsideDatabase?: (() => Promise<void>) | undefined;
}

/** An interception that has begun. */
export interface Interception {
  /** The app's environment, for a program on the host machine. */
  variables: Record<string, string>;
  ports: readonly number[];
  /** Aborts with a DevclusterError if the interception can't go on, as when the app or the cluster is removed. */
  failed: AbortSignal;
}

/** Replacing a task takes this long at most, in addition to its grace period. */
const replaceTimeoutMs = 60_000;

/**
 * Intercepts an app while `work` runs, and then waits for the app's own tasks. If this process dies, Marathon restores
 * the app by itself.
 */
export async function withInterception<T>(
  context: OperationContext,
  destination: ClusterDestination,
  { id, command, confirmOutsideDatabase }: InterceptionRequest,
  work: (interception: Interception) => Promise<T>,
): Promise<T> {
  const { progress } = context;
  const { cluster } = destination;
  assertEmbedded(cluster.plan);
  const app = await readInterceptableApp(destination, id);
  const ownVariables = await resolveSecrets(context, destination, app);
  const scope = createScope();
  const session = createSession(id, cluster.plan, scope, progress);
  const failure = new AbortController();
  try {
    const apps = (await destination.marathon.apps()).map(toAppDefinition);
    const localVariables = await forwardAddresses({ session, record: cluster.record, apps }, ownVariables);
    await guardLocalCommand(context, destination, { app, variables: localVariables, command }, confirmOutsideDatabase);
    const ports = await chooseCommandPorts(context, cluster.plan, app, scope);
    session.ports = ports;
    progress.note(`Not provided on this machine: ${listMissingFeatures(app).join('; ')}`);
    const variables = buildCommandVariables(app, localVariables, ports);
    warnOfMissingPaths(context, variables);
    if (cluster.plan.router) progress.warn('`network.allowed` applies only to tasks, not to your command');
    else if (cluster.record.config.network.blocked?.length)
      progress.warn('`network.blocked` applies only to tasks, so the app can reach those hosts from this machine');
    if (app.instances === 0) progress.warn(`${id} has no instances, so its addresses lead nowhere until you scale it`);
    const stop = { id: app.id, keptInstances: 0, isRolling: true };
    const grant = declaredVolumes(app).length > 0 ? await grantTimeToStop(context, destination, [stop]) : undefined;
    failIfClusterRemoved(context, cluster, () => holdInterception(session)).catch((error) => failure.abort(error));
    const signal = AbortSignal.any([context.signal, failure.signal]);
    await runStep(progress, `Intercepting ${id}`, () =>
      waitForRelays(destination, session, app, signal, grant?.totalMs),
    ).finally(async () => {
      for (const warning of (await grant?.withdraw()) ?? []) progress.warn(warning);
    });
    return await work({ variables, ports, failed: failure.signal });
  } finally {
    const isHeld = session.leader?.control.destroyed === false && !failure.signal.aborted;
    await scope.close();
    if (isHeld) await waitForReturn(context, destination, id);
  }
}

function assertEmbedded({ nodes }: ClusterPlan): void {
  const upstream = nodes
    .flatMap(servicesOf)
    .find(({ component, engine }) => engine === 'mesos' && (component === 'marathon' || component === 'mesos-agent'));
  if (!upstream) return;
  const message = `Apps can't be intercepted with the upstream ${upstream.component}`;
  throw new DevclusterError('missing', 'INTERCEPT_NOT_POSSIBLE', message, {
    hint: `Use a cluster with ${formatEngineOption('embedded')}.`,
  });
}

async function readInterceptableApp({ marathon }: ClusterDestination, id: string): Promise<AppDefinition> {
  if (await findPod(marathon, id))
    throw new DevclusterError('usage', 'IS_A_POD', `${id} is a pod, and only apps can be intercepted`, {
      hint: 'The containers of a pod share a network and volumes, so none of them can leave it.',
    });
  return toAppDefinition(await readApp(marathon, id));
}

/** @returns the definition's `env`, with the values of its secrets */
async function resolveSecrets({ env }: OperationContext, { name }: ClusterDestination, app: AppDefinition) {
  const store = createSecretStore(statePaths(env).cluster(name).secretsDir);
  const entries = definitionVariables(app.env, app.secrets).map(async ({ name: variable, value = '', secret }) => {
    return [variable, secret?.reference ? String(await store.read(secret.reference.name)) : value] as const;
  });
  return Object.fromEntries(await Promise.all(entries));
}

async function waitForRelays(
  { marathon, mesos, cluster }: ClusterDestination,
  session: Session,
  { id, taskKillGracePeriodSeconds = 0 }: AppDefinition,
  signal: AbortSignal,
  grantedMs = 0,
): Promise<void> {
  const timeout = sleep(replaceTimeoutMs + grantedMs + taskKillGracePeriodSeconds * 1000, session.scope.signal);
  const isReady = Promise.race([session.ready.promise.then(() => true), timeout.then(() => false)]);
  if (await untilAborted(isReady, signal)) return;
  const reason = await explainApp({ marathon, mesos, cluster }, id);
  throw new DevclusterError('timeout', 'INTERCEPT_TIMEOUT', `No relay has started in place of ${id}`, {
    hint: reason ? `Why: ${reason}` : adaptCommands`See ${nameStatusCommand()} and \`devcluster logs ${id}\`.`,
  });
}

/** Never throws, since the command's exit code matters more. The first Ctrl-C doesn't end this wait. */
async function waitForReturn(context: OperationContext, { marathon, cluster }: ClusterDestination, id: string) {
  const stillIntercepted = new Error(`${id} is still intercepted`);
  const assertReleased = async () => {
    if ((await marathon.app(id)).intercepted) throw stillIntercepted;
  };
  try {
    await retry(assertReleased, {
      timeoutMs: 10_000,
      maxDelayMs: 100,
      retryable: (error) => error === stillIntercepted,
    });
    const started = { ...cluster, seconds: 0, awaitedApp: id, isRequired: () => false };
    await waitForApps({ ...context, signal: new AbortController().signal }, started);
    context.progress.note(`${id} is no longer intercepted`);
  } catch {
    context.progress.warn(adaptCommands`${id} is not back yet; see \`devcluster apps\`.`);
  }
}

/** The warning has no values, since they may be secrets. */
function warnOfMissingPaths({ progress }: OperationContext, variables: Record<string, string>): void {
  const names = Object.keys(variables).filter((name) => !findFilePaths(name, variables[name]!).every(existsSync));
  if (names.length === 0) return;
  const advice = `To use your own value, start the command with \`env ${names[0]}=…\``;
  progress.warn(`This machine lacks paths in the app's ${names.join(', ')}. ${advice}`);
}
