import { randomBytes } from 'node:crypto';
import { adaptCommands } from '#support/command-lines';
import { messageOf } from '#support/errors';
import { fallBackTo } from '#support/ignored-errors';
import { homeFolder } from '#support/processes/user';
import type { Variables } from '#support/processes/variables';
import { buildTestEnvironment } from '../../cluster/access/environment.ts';
import { removeClustersOfKilledRuns } from '../../cluster/cleanup/killed-runs.ts';
import { type ClusterContext, createClusterContext } from '../../cluster/context.ts';
import { down } from '../../cluster/down.ts';
import type { ClusterOwner } from '../../cluster/state/owner.ts';
import { openOwnerSocket } from '../../cluster/state/owner-socket.ts';
import { endpointsByLeaders } from '../../cluster/status.ts';
import type { RuntimeNeeds } from '../../cluster/up/choose-runtime.ts';
import { type UpResult, up } from '../../cluster/up.ts';
import type { LoadedConfig } from '../../config/load.ts';
import { findTemporaryStateHome } from '../../runtime/paths.ts';
import type { OperationContext } from '../context.ts';
import { storeLoadedSecrets } from '../project/up.ts';
import { keepUnreadyCluster, shouldKeepFailedCluster } from './keep.ts';
import { type CommandOutputs, chooseTemporaryRuntime, type FirstApps, findProjectNeeds } from './project-needs.ts';
import { acquireReaper, currentOwner } from './reaper.ts';

/** A temporary cluster that is ready. */
export interface TemporaryCluster extends UpResult {
  environment: Record<string, string>;
  /** `deployFirstApps` uses each of these once, in place of running the command. */
  commandOutputs: CommandOutputs;
  /** Removes it, even if its signal was aborted. */
  remove(): Promise<void>;
}

/**
 * Creates a cluster for tests or `run`, with its secrets. It is removed when its owner ends, even by a crash.
 * @param firstApps the runtime is chosen for them, unless it is named
 * @param owner by default, this process
 * @throws DevclusterError after removing what was created
 */
export async function startTemporaryCluster(
  context: OperationContext,
  requested: LoadedConfig,
  firstApps: FirstApps,
  owner?: ClusterOwner,
): Promise<TemporaryCluster> {
  const clusterContext = createClusterContext(context);
  const { name } = requested.config;
  await removeClustersOfKilledRuns(clusterContext, name);
  const commandOutputs: CommandOutputs = new Map();
  const { loaded, needs } = await prepareRuntimeChoice(context, clusterContext, requested, firstApps, commandOutputs);
  // A reaper is a detached process that removes the cluster if its owner dies. Another owner has its own reaper.
  const releaseReaper = owner ? async () => {} : acquireReaper(clusterContext.records.paths.root, context.env);
  const released = new AbortController();
  const onRecordCreated = () => {
    if (!owner) openOwnerSocket(clusterContext.records.paths.cluster(name).folder, released.signal);
  };
  const removing = new AbortController();
  const release = () => {
    removing.abort();
    released.abort();
    return releaseReaper();
  };
  const remove = async () => {
    removing.abort();
    const cleanupContext = createClusterContext({ ...context, signal: new AbortController().signal });
    const record = await cleanupContext.records.read(name).catch(fallBackTo(undefined));
    // A record without an owner means that the cluster is kept because a test has failed.
    if (!record || record.owner) await down(cleanupContext, name, { keepData: false, wait: true });
    await release();
  };
  const keepsFailed = () => shouldKeepFailedCluster(context.env) && !context.signal.aborted;
  let result: UpResult | undefined;
  try {
    const options = {
      loaded,
      // `up` reads this after a failure, when it is known whether that was an interrupt.
      get keepFailed() {
        return keepsFailed();
      },
      wait: true,
      owner: owner ?? currentOwner(),
      endsWithJob: !shouldKeepFailedCluster(context.env),
      findNeeds: async () => needs,
      onRecordCreated,
    };
    result = await up(clusterContext, options);
    result.runtime.docker?.keepTunnelOpen(result.record.plan, removing.signal);
    // A secret that can't be read only stops the deployment of an app that uses it.
    for (const problem of await storeLoadedSecrets(context, result, loaded)) context.progress.warn(problem);
    const endpoints = endpointsByLeaders(result.record.plan, result.leaders);
    return { ...result, environment: buildTestEnvironment(result.record, endpoints), commandOutputs, remove };
  } catch (error) {
    if (!result && keepsFailed()) await keepUnreadyCluster(context, name, owner ?? currentOwner());
    await (result?.outcome === 'created' ? remove().catch(warnNotRemoved(context, name)) : release());
    throw error;
  }
}

/** A worker's cluster, which each of its test files starts again, keeps its runtime. */
async function prepareRuntimeChoice(
  context: OperationContext,
  { records }: ClusterContext,
  requested: LoadedConfig,
  firstApps: FirstApps,
  commandOutputs: CommandOutputs,
): Promise<{ loaded: LoadedConfig; needs: RuntimeNeeds }> {
  const { raw, config, file } = requested;
  const existing = await records.read(config.name);
  const usesNeeds = config.runtime !== 'process' || firstApps.onlyApps !== undefined;
  // A command can read a cluster whose name the user has chosen, so it must run again once that cluster exists.
  const keepsOutputs = isGeneratedName(config.name);
  const apps =
    usesNeeds || keepsOutputs ? firstApps.apps : firstApps.apps.filter((app) => typeof app === 'string' || 'id' in app);
  // The preview also rejects an unknown id and a missing secret, before anything is started.
  const found = existing ? {} : await findProjectNeeds(context, requested, { ...firstApps, apps }, commandOutputs);
  const needs = usesNeeds ? found : {};
  if (!keepsOutputs) commandOutputs.clear();
  if (file !== undefined) return { loaded: requested, needs };
  const runtime = raw.runtime ?? existing?.config.runtime ?? chooseTemporaryRuntime(requested, needs);
  return { loaded: { ...requested, raw: { ...raw, runtime }, config: { ...config, runtime } }, needs };
}

/** Handles a failed removal that follows another failure, which it must not hide. */
export function warnNotRemoved({ progress }: OperationContext, name: string): (error: unknown) => void {
  return (error) =>
    progress.warn(
      adaptCommands`'${name}' was not removed: ${messageOf(error)}. If it stays, run \`devcluster prune --test\`.`,
    );
}

/** Tests deploy many apps, so those without a health check need to stay up for a shorter time than for commands. */
export const testDeployOptions = { stayUpMs: 250, throwsIfReplaced: true } as const;

/**
 * Returns the environment for a test's cluster. If the user can't write the state folder, as with a random user id in a
 * container, XDG_STATE_HOME is set to a temporary folder.
 */
export function resolveTestEnvironment(
  { stateHome }: { stateHome?: string | undefined },
  env: Variables = process.env,
): Variables {
  if (stateHome !== undefined) return { ...env, XDG_STATE_HOME: stateHome };
  const temporaryHome = env.XDG_STATE_HOME ? undefined : findTemporaryStateHome(homeFolder(env));
  return temporaryHome ? { ...env, XDG_STATE_HOME: temporaryHome } : env;
}

/** Generates a unique name for a temporary cluster. */
export function generateClusterName(kind: 'test' | 'run'): string {
  return `${kind}-${randomBytes(5).toString('hex')}`;
}

/** Whether a name is from `generateClusterName`, with or without a worker's suffix. */
const isGeneratedName = (name: string): boolean => /^(test|run)-[0-9a-f]{10}(-|$)/.test(name);
