/**
 * All that `devcluster up` does: cluster/up.ts starts the nodes, and this file adds the secrets, sample apps, catalog
 * entries and apps. Each step loads its code only if the configuration needs it, which keeps a plain `up` fast.
 */

import { dirname } from 'node:path';
import { appComponents, componentTable } from '#protocols/devcluster/components';
import { isIdInGroup } from '#protocols/marathon/definition/path-id';
import { publishIgnoredError } from '#support/ignored-errors';
import { trace } from '#support/logging/trace';
import { nameSettings } from '#support/wording';
import { createSharedTimeout, withSharedTimeout } from '../../clients/timeout.ts';
import { createClusterContext } from '../../cluster/context.ts';
import { describeUndo, undoUp } from '../../cluster/up/undo.ts';
import type { UpResult } from '../../cluster/up.ts';
import type { LoadedConfig } from '../../config/load.ts';
import type { ClusterConfig } from '../../config/types.ts';
import { componentsIn } from '../../topology/services.ts';
import { readListedApps } from '../app-index/listed-apps.ts';
import { openEntryPorts } from '../catalog/local-ports.ts';
import type { OperationContext } from '../context.ts';
import { allApps } from '../definitions/definition.ts';
import { runGroupChange } from '../deploy/change-group.ts';
import { finishHandover, resumeAfterDown } from '../down/resume.ts';
import { clusterValuesOf } from '../loading/cluster-values.ts';
import { finishInterruptedCommand } from '../recovery/interrupted.ts';
import { retryWhenUnlocked } from '../rollout/retry-when-unlocked.ts';
import { type Deployed, type DeployOptions, runDeployment } from '../rollout/run-deployment.ts';
import { createClusterDestination, type Destination } from '../targets/destination.ts';
import { type LoadAndStartOptions, loadAndStart } from './load-and-start.ts';
import { clearPendingSamples, markSamplesPending } from './pending-samples.ts';
import type { Project } from './project.ts';
import { isSampleGroupInUse, planSampleRepair, renderSampleGroup } from './samples.ts';

export type BringUpOptions = LoadAndStartOptions &
  Pick<DeployOptions, 'logsInstanceChanges'> & {
    /** A command that retries passes the same object again, so that the retry continues what the first attempt began. */
    firstAttempt?: { outcome?: UpResult['outcome'] } | undefined;
  };

export interface BringUpResult extends UpResult {
  deployed: Deployed[];
  /** The project's apps and pods that it has brought up to date. */
  plannedIds: string[];
  /** The apps whose jobs of `prepare` it has run. */
  preparedIds: string[];
}

/** What the steps share after `cluster/up.ts` has made the cluster ready. */
interface DeployPhase {
  context: OperationContext;
  cluster: UpResult;
  loaded: LoadedConfig;
  logsInstanceChanges: boolean;
  hasReachedSamples?: boolean;
  plannedIds?: string[];
  preparedIds: string[];
  /** The project's apps and pods, also those that a selection leaves out. */
  projectIds?: string[];
}

/**
 * Creates or repairs the cluster of a configuration, and deploys what the configuration lists. Invalid definitions are
 * reported before anything is started. An interrupt removes what this call has created.
 * @throws DevclusterError
 */
export async function bringUp(
  context: OperationContext,
  { logsInstanceChanges = false, firstAttempt = {}, ...options }: BringUpOptions,
): Promise<BringUpResult> {
  const { loaded } = options;
  const { project, started, clusterContext } = await loadAndStart(context, options);
  const isRetry = firstAttempt.outcome !== undefined;
  firstAttempt.outcome ??= started.outcome;
  const cluster = { ...started, outcome: firstAttempt.outcome };
  const interruptEffect = context.cleansUp && !options.keepFailed ? describeUndo(cluster.existing) : undefined;
  const phase: DeployPhase = {
    context: { ...context, interruptEffect },
    cluster,
    loaded,
    logsInstanceChanges,
    preparedIds: [],
  };
  let hasHandover = false;
  try {
    hasHandover = !cluster.record.owner && (await resumeAfterDown(context, started));
    if (!isRetry) await setUpNewWorktree(phase);
    if (!loaded.isRecorded && !isRetry) await storeSecretsOrWarn(phase);
    await finishInterruptedCommand(context, cluster);
    if (cluster.existing !== 'nothing') await openEntryPorts(context, cluster.record);
    const deployed = await (options.wait ? deployWhenUnlocked : deploySamplesAndProject)(phase, await project);
    const waitedSeconds = await waitForExistingApps(phase);
    context.signal.throwIfAborted();
    const { plannedIds = [], preparedIds } = phase;
    return { ...cluster, seconds: cluster.seconds + waitedSeconds, deployed, plannedIds, preparedIds };
  } catch (error) {
    if (context.signal.aborted && !options.keepFailed) await undoInterruptedUp(phase);
    else await deferSamples(phase);
    throw error;
  } finally {
    if (hasHandover) await finishHandover(clusterContext, cluster.record);
  }
}

/** A worktree's cluster that comes back with kept data has its own secrets already. */
async function setUpNewWorktree({ context, cluster, loaded: { scope } }: DeployPhase): Promise<void> {
  const { worktreeOf: main } = cluster.record;
  if (!main || !scope || cluster.outcome !== 'created' || cluster.existing === 'data') return;
  await (await import('./new-worktree.ts')).setUpWorktreeCluster(context, cluster, { scope, main });
}

async function storeSecretsOrWarn({ context, cluster, loaded }: DeployPhase): Promise<void> {
  for (const problem of await storeLoadedSecrets(context, cluster, loaded)) context.progress.warn(problem);
}

/** The samples are deployed after the project has been checked, so that an invalid project changes no app. */
async function deploySamplesAndProject(phase: DeployPhase, project: Project | undefined): Promise<Deployed[]> {
  const { context, cluster, loaded, logsInstanceChanges } = phase;
  const destination = createClusterDestination(context, cluster, async () => secretSourcesOf(context, loaded));
  if (!project) {
    await warnOfOrphansWithoutProject(phase, destination);
    return ensureSamples(phase, destination);
  }
  const { deployProject, planProject } = await import('./deploy-project.ts');
  const desired = await project.fillIn(clusterValuesOf(destination));
  const planned = await planProject(context, destination, project, desired);
  phase.plannedIds = planned.changes.map(({ id }) => id);
  phase.projectIds = (desired.outlines ?? desired.definitions).flatMap(allApps).map(({ id }) => id);
  const samples = await ensureSamples(phase, destination);
  const onPrepared = (id: string) => void phase.preparedIds.push(id);
  const options = { ...configuredTimeout(loaded.config), logsInstanceChanges, onPrepared };
  return [...samples, ...(await deployProject(context, destination, project, planned, options))];
}

/** A configuration that lists nothing may have listed apps or entries before. */
async function warnOfOrphansWithoutProject(phase: DeployPhase, destination: Destination): Promise<void> {
  const { context, cluster, loaded } = phase;
  if (loaded.isRecorded || Object.keys(await readListedApps(context, cluster.record.name)).length === 0) return;
  const { trackOrphans } = await import('../deploy/orphans.ts');
  await trackOrphans(context, destination, { command: 'up', paths: [], definitions: [] });
}

function deployWhenUnlocked(phase: DeployPhase, project: Project | undefined): Promise<Deployed[]> {
  const { marathon } = createClusterDestination(phase.context, phase.cluster);
  return retryWhenUnlocked(phase.context, marathon, () => deploySamplesAndProject(phase, project));
}

/**
 * Repairs the samples if the cluster or its data existed before this command, and deploys them on a new cluster. Both
 * apply to a cluster that is created with kept data.
 */
async function ensureSamples(phase: DeployPhase, destination: Destination): Promise<Deployed[]> {
  const repaired = phase.cluster.existing === 'nothing' ? [] : await repairSamplePaths(phase, destination);
  const created = (await claimSampleDeployment(phase, destination)) ? await deploySamples(phase, destination) : [];
  return [...repaired, ...created];
}

/** A cluster gets its samples once, from the first `up` that reaches them. @returns whether this `up` deploys them */
async function claimSampleDeployment(phase: DeployPhase, { marathon }: Destination): Promise<boolean> {
  const { outcome, record } = phase.cluster;
  phase.hasReachedSamples = true;
  const werePending = await clearPendingSamples(phase.context, record.name);
  if (!record.config.samples) return false;
  return outcome === 'created' || (werePending && !(await isSampleGroupInUse(marathon, record)));
}

/** Leaves the samples of a new cluster to the next `up`, if this one has failed before it reached them. */
async function deferSamples({ context, cluster: { outcome, record }, hasReachedSamples }: DeployPhase): Promise<void> {
  if (outcome === 'created' && record.config.samples && !hasReachedSamples)
    await markSamplesPending(context, record.name).catch(publishIgnoredError);
}

/** Updates sample apps that refer to a Node.js or a devcluster that was moved or removed since they were deployed. */
async function repairSamplePaths({ context, cluster }: DeployPhase, destination: Destination): Promise<Deployed[]> {
  const { record, seconds, stopSeconds } = cluster;
  // Planning the repair may use what the cluster's start has left of `timeouts.up`.
  const remainingTime = createSharedTimeout((record.config.timeouts.up - seconds + stopSeconds) * 1000);
  const repair = await planSampleRepair(withSharedTimeout(destination.marathon, remainingTime), record);
  return repair ? [await runDeployment(context, destination, repair, sampleOptions(record.config))] : [];
}

async function deploySamples({ context, cluster }: DeployPhase, destination: Destination): Promise<Deployed[]> {
  const { plan, config } = cluster.record;
  const missingComponents = appComponents.filter((component) => !componentsIn(plan).includes(component));
  if (missingComponents.length > 0) {
    const titles = missingComponents.map((component) => componentTable[component].title);
    context.progress.note(`no sample apps: the cluster has no ${titles.join(' and no ')}`);
    return [];
  }
  const group = await renderSampleGroup(cluster);
  const change = { kind: 'putGroup', group } as const;
  const deployment = { title: 'Sample apps', apps: [group.id], change };
  const deployed = await runGroupChange(context, destination, deployment, sampleOptions(config));
  trace('samples deployed');
  return [deployed];
}

/** The samples are known to stay up, so the user isn't kept waiting to verify that. */
function sampleOptions(config: ClusterConfig): DeployOptions {
  return { ...configuredTimeout(config), stayUpMs: 0 };
}

/**
 * Waits until the apps of a repaired or changed cluster run again. Only the project's own apps can fail the command, since
 * it couldn't mend the others.
 * @returns the seconds that it has waited
 */
async function waitForExistingApps({ context, cluster, loaded, projectIds = [] }: DeployPhase): Promise<number> {
  if (cluster.existing === 'nothing' || cluster.outcome === 'unchanged') return 0;
  const { waitForApps } = await import('../rollout/wait-for-apps.ts');
  const listed = loaded.isRecorded ? Object.values(await readListedApps(context, cluster.record.name)) : [];
  const roots = [...projectIds, ...listed.flatMap(Object.keys)];
  const isRequired = (id: string) => roots.some((root) => isIdInGroup(id, root));
  return waitForApps(context, { ...cluster, isRequired }, loaded.givenTimeout);
}

/** The clean-up gets a new signal, because the command's signal is aborted already. */
async function undoInterruptedUp({ context, cluster }: DeployPhase): Promise<void> {
  await undoUp(createClusterContext({ ...context, signal: new AbortController().signal }), cluster);
}

export function configuredTimeout({ timeouts }: ClusterConfig): DeployOptions {
  return {
    timeoutSeconds: timeouts.deployment,
    timeoutSetting: `a larger \`timeouts.deployment\` in ${nameSettings()}`,
  };
}

/**
 * Copies the configured secrets into the cluster's store.
 * @returns a message for each secret that can't be read
 */
export async function storeLoadedSecrets(
  context: OperationContext,
  cluster: UpResult,
  loaded: LoadedConfig,
): Promise<string[]> {
  if (Object.keys(loaded.config.secrets).length === 0) return [];
  const { storeSecrets } = await import('../secrets/cluster-secrets.ts');
  return [...(await storeSecrets(context, cluster, secretSourcesOf(context, loaded))).problems.values()];
}

function secretSourcesOf({ cwd }: OperationContext, { config, file }: LoadedConfig) {
  return { sources: config.secrets, folder: file === undefined ? cwd : dirname(file) };
}
