// `up` creates a cluster, or brings an existing one in line with its configuration. This file is the outline; the steps
// are in `up/`. Deploying apps comes afterwards, in `features/project/up.ts`. A unit is what a runtime starts: a process or a
// container with some of a node's services.

import { existsSync } from 'node:fs';
import { settleAll } from '#support/async/promises';
import { verbatim } from '#support/command-lines';
import { fallBackTo } from '#support/ignored-errors';
import { trace } from '#support/logging/trace';
import { isWsl } from '#support/processes/wsl';
import type { Authority } from '#support/secrets/x509';
import { runStages } from '#support/steps/run-steps';
import type { AccessProblems } from '../runtime/types.ts';
import { ensureConsoleToken } from './access/console-token.ts';
import type { ClusterContext, OpenCluster } from './context.ts';
import { findOtherJobError } from './daemon/other-job.ts';
import { warnOfMissedVolumes } from './nodes/missed-volumes.ts';
import type { Leaders } from './readiness/state.ts';
import { withClusterLock } from './state/lock.ts';
import { assertOwnStateFolder, type PlannedRecord } from './state/record.ts';
import { hasChangedAliases, storeAliases } from './up/aliases.ts';
import { allocateAddresses } from './up/allocate.ts';
import { loadAuthority, saveAuthority } from './up/authority.ts';
import { assertNamesCanBeBlocked } from './up/blocked-names.ts';
import { describeIgnoredDnsSettings } from './up/dns-settings.ts';
import { prepareFallback, withFallbackHint } from './up/docker-fallback.ts';
import { assertHttpsAliasesCanBeServed } from './up/https-alias-needs.ts';
import { noteNewAuthority, signHttpsAliases, storeAliasCertificates } from './up/https-aliases.ts';
import { describeListChange } from './up/isolation.ts';
import { describeListedProxy } from './up/listed-proxy.ts';
import { describeMovedAgentFolder } from './up/moved-agent-folder.ts';
import { type PlannedCluster, planCluster, savePlan, stopRemovedNodes } from './up/plan.ts';
import { prepareRun } from './up/prepare.ts';
import { storeProxyPasswords } from './up/proxy-passwords.ts';
import type { UpOptions, UpRun } from './up/run.ts';
import {
  createStartup,
  findPendingWork,
  pullMissingImages,
  restartOutdatedUnits,
  type Startup,
  startAndWaitUntilReady,
  updateRouter,
} from './up/start.ts';
import { cleanUpAfterFailure, type ExistingState } from './up/undo.ts';

export type { UpOptions };

export interface UpResult extends OpenCluster {
  leaders: Leaders;
  /**
   * - `created`: the cluster is ready for the first time, possibly with data that `down --keep-data` had kept.
   * - `changed`: nodes were added or removed, units were restarted, or the router, the aliases or the port forwarder changed.
   * - `repaired`: parts that were down, paused or partitioned run again.
   * - `unchanged`: everything already ran as configured.
   */
  outcome: 'created' | 'changed' | 'repaired' | 'unchanged';
  /** What existed before this command, which `undoUp` must not remove. */
  existing: ExistingState;
  /** How long the command took, without the time for pulling images. */
  seconds: number;
  /** How much of that time nodes took to stop, which counts towards no timeout. */
  stopSeconds: number;
  accessProblems?: AccessProblems | undefined;
}

/**
 * Creates or updates the cluster, and waits until it is ready. After a failure, a new cluster is removed again except
 * for data that existed before, and an existing cluster is left as it is.
 * @throws DevclusterError
 */
export async function up(context: ClusterContext, options: UpOptions): Promise<UpResult> {
  const { records, signal } = context;
  await assertOwnStateFolder(records.paths);
  const lock = { command: verbatim('devcluster up'), wait: options.wait, signal };
  return withClusterLock(records.paths, options.loaded.config.name, lock, () => upLocked(context, options));
}

async function upLocked(context: ClusterContext, options: UpOptions): Promise<UpResult> {
  const { signal } = context;
  trace('lock held');
  const run = await prepareRun(context, options);
  try {
    signal.throwIfAborted();
    return await planAndStart(run);
  } catch (error) {
    // A job that has taken the cluster's name in the meantime has also removed this one's containers.
    const conflict = signal.aborted
      ? undefined
      : await findOtherJobError(context, run.record).catch(fallBackTo(undefined));
    const withoutDocker = conflict || signal.aborted ? undefined : await prepareFallback(run, error);
    if (withoutDocker) return upLocked(withoutDocker, options);
    await cleanUpAfterFailure(context, run.record, options);
    throw conflict ?? withFallbackHint(error, run);
  }
}

async function planAndStart(run: UpRun): Promise<UpResult> {
  // A new authority's RSA keys take a few tenths of a second, so they are generated while the runtime works.
  const authority = loadAuthorityIfNeeded(run);
  const signedAliases = signHttpsAliases(run);
  const allocated = allocateAddresses(run);
  await settleAll<unknown>([allocated, authority, signedAliases]);
  const cluster = planCluster(run, await allocated, await signedAliases);
  assertHttpsAliasesCanBeServed(cluster.record);
  await assertNamesCanBeBlocked(cluster.record, run.context.env);
  warnOfRiskySettings(run, cluster);
  noteListChange(run);
  noteNewAuthority(run, await signedAliases);
  const startup = createStartup();
  await runStages([
    () => stopRemovedNodes(run, cluster),
    () => updateRouter(run, cluster, startup),
    () => storeAliases(run, cluster),
    () => savePlan(run, cluster),
    async () => storeAliasCertificates(run, cluster, await signedAliases),
    () => storeProxyPasswords(run, cluster),
    async () => prepareLoadBalancer(run, await authority),
    () => prepareConsoleForWindows(run, cluster),
    () => pullMissingImages(run, cluster),
    () => findPendingWork(run, cluster, startup),
    () => restartOutdatedUnits(run, cluster, startup),
    () => startAndWaitUntilReady(run, cluster, startup),
  ]);
  warnOfMissedVolumes(run.context.progress, cluster.record);
  return markClusterUp(run, cluster, startup);
}

function warnOfRiskySettings({ context }: UpRun, { record: { config, plan } }: PlannedCluster): void {
  for (const warning of [
    describeIgnoredDnsSettings(config, plan),
    describeMovedAgentFolder(plan),
    describeListedProxy(plan, context.env),
  ])
    if (warning) context.progress.warn(warning);
}

function noteListChange(run: UpRun): void {
  const note = describeListChange(run);
  if (note) run.context.progress.note(note);
}

async function loadAuthorityIfNeeded({ context, record: { name, config } }: UpRun): Promise<Authority | undefined> {
  return config.loadBalancer ? loadAuthority(name, context.records.paths.cluster(name).folder) : undefined;
}

async function prepareLoadBalancer({ context, record }: UpRun, authority: Authority | undefined): Promise<void> {
  if (authority) await saveAuthority(authority, context.records.paths.cluster(record.name).folder);
}

/** Nodes that already run get the token without a restart. */
async function prepareConsoleForWindows(
  { context, previous }: UpRun,
  { record, runtime }: PlannedCluster,
): Promise<void> {
  // Docker Desktop's containers have WSL's kernel too, but WSL relays none of their ports.
  if (!isWsl() || (!process.env.WSL_DISTRO_NAME && existsSync('/.dockerenv'))) return;
  await ensureConsoleToken(context.records.paths.cluster(record.name).folder);
  if (previous) await runtime.docker?.copyFilesToNodes(record.plan);
}

/** Stores that the cluster is ready, and builds the result of `up`. */
async function markClusterUp(run: UpRun, cluster: PlannedCluster, startup: Startup): Promise<UpResult> {
  const { startedMs, pullSeconds, stopSeconds } = run.timings;
  const seconds = Math.round(performance.now() - startedMs - pullSeconds * 1000) / 1000;
  const outcome = determineOutcome(run, cluster, startup);

  // `hasData` only matters until the cluster is first ready. Of the outdated units, only the deferred ones remain: they
  // run a newer devcluster, which this one doesn't restart.
  const { outdatedUnits: _, hasData: __, ...lastingFields } = cluster.record;
  const record: PlannedRecord = { ...lastingFields, phase: 'up' };
  if (startup.deferredUnits.length > 0) record.outdatedUnits = startup.deferredUnits;
  if (outcome !== 'unchanged') record.readyInSeconds = seconds;
  const [accessProblems] = await Promise.all([
    record.plan.portForwarder && cluster.runtime.docker?.readAccessProblems(record.plan).catch(fallBackTo(undefined)),
    run.context.records.write(record),
  ]);

  return {
    record,
    runtime: cluster.runtime,
    leaders: startup.leaders,
    outcome,
    existing: run.existing,
    seconds,
    stopSeconds,
    accessProblems,
  };
}

function determineOutcome(run: UpRun, cluster: PlannedCluster, startup: Startup): UpResult['outcome'] {
  const { previous } = run;
  // The phase `creating` means that the cluster has never been ready.
  if (!previous || previous.phase === 'creating') return 'created';
  const { addedNodes, removedNodes } = cluster.changes;
  const hasAddedOrRemovedNodes = addedNodes.length > 0 || removedNodes.length > 0;
  // The deferred units are a subset of the outdated ones. All other outdated units now run with the new plan.
  const hasReconfiguredUnits = cluster.record.outdatedUnits.length > startup.deferredUnits.length;
  const { router, portForwarder } = cluster.record.plan;
  const hasOtherRouter = JSON.stringify(previous.plan?.router) !== JSON.stringify(router);
  const hasNewForwarder = portForwarder !== undefined && previous.plan?.portForwarder === undefined;
  const hasOtherNetwork = hasOtherRouter || hasNewForwarder || hasChangedAliases(run);
  const hasRestartedUnits = startup.wereAllStopped || startup.restarts.length > 0;
  if (hasAddedOrRemovedNodes || hasReconfiguredUnits || hasOtherNetwork || hasRestartedUnits) return 'changed';
  return startup.actions.length > 0 || startup.wasRouterOutOfOrder ? 'repaired' : 'unchanged';
}
