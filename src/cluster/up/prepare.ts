// The first step of `up`: it checks the configuration against the stored record, and creates the record of a new cluster.

import { appGraceMs } from '#protocols/devcluster/graceful-stops';
import { amendError } from '#support/errors';
import { adviseRecreation } from '#support/recreation-advice';
import { chooseWording } from '#support/wording';
import { chooseComponentEngine } from '../../components/image-sets.ts';
import { newMarathonPrincipal } from '../../components/marathon.ts';
import { resolveEngine } from '../../config/defaults.ts';
import { isIsolated, withDefaultIsolation } from '../../config/isolation.ts';
import type { LoadedConfig } from '../../config/load.ts';
import type { ClusterConfig } from '../../config/types.ts';
import { type ClusterContext, connectToCluster } from '../context.ts';
import { assertInCurrentDaemon } from '../daemon/mismatch.ts';
import { assertNoOtherJob } from '../daemon/other-job.ts';
import { mayHaveOwnMounts } from '../data/own-mounts.ts';
import { loadDockerFeatures } from '../docker-features.ts';
import { readRecordAfterRemoval } from '../down.ts';
import { assertSeedIsSupported } from '../nodes/determinism.ts';
import { pickOwnership, recordCheckout } from '../state/checkouts.ts';
import { assertSameOwner } from '../state/owner.ts';
import { type ClusterRecord, isPlanned, newRecord, type RegisteredAgents } from '../state/record.ts';
import { findRegisteredAgents } from './agent-flags.ts';
import { chooseGate } from './choose-gate.ts';
import { assertDockerSuits, chooseRuntimeAndEngine, type RuntimeNeeds } from './choose-runtime.ts';
import {
  assertAgentsCanRecover,
  assertClusterCanChange,
  assertKeptDataIsUsable,
  assertRuntimeIsKept,
  NeedsRecreationError,
} from './config-changes.ts';
import { createEarlierLocalNodesError, hasEarlierLocalNodes } from './earlier-local-nodes.ts';
import { createEarlierUpstreamNodesError, hasEarlierUpstreamNodes } from './earlier-upstream-nodes.ts';
import { assertDataCanBeIsolated, createProcessClusterError } from './isolation.ts';
import { adoptLeftData } from './left-data.ts';
import { omitProxyPasswords } from './proxy-passwords.ts';
import { findRemoteEngineError } from './remote-engine.ts';
import type { UpOptions, UpRun } from './run.ts';
import { applyStoredOverrides } from './stored-overrides.ts';
import { findExistingState, hasDataWithoutRecord } from './undo.ts';

/**
 * A new cluster's record is stored here, before anything is started, so that `down` can remove whatever follows.
 * @throws DevclusterError if the configuration doesn't fit the existing cluster, its kept data, or this machine
 */
export async function prepareRun(context: ClusterContext, options: UpOptions): Promise<UpRun> {
  const { loaded, owner } = options;
  const startedMs = performance.now();
  const storedRecord = await readRecordAfterRemoval(context, loaded.config.name);
  assertSameOwner(storedRecord, owner);
  const claimant = await options.claim?.(storedRecord);
  const daemonMismatch = await assertInCurrentDaemon(context, storedRecord);

  const config = applyStoredOverrides(loaded, storedRecord);
  // In the phase `kept`, only the data that `down` has kept is left, so the cluster is created anew around that data.
  const keptRecord = storedRecord?.phase === 'kept' ? storedRecord : undefined;
  const previous = keptRecord ? undefined : storedRecord;
  if (isPlanned(previous)) await connectToCluster(context, previous);
  const registeredAgents = storedRecord && (await validateChange(storedRecord, config));
  if (storedRecord) await assertMayUseDaemon(context, { ...storedRecord, config }, loaded, storedRecord);
  const needs = (config.runtime !== 'process' && (await options.findNeeds?.())) || {};
  assertDockerSuits(config, needs);

  const base = previous ?? (await createInitialRecord(context, config, keptRecord, options, needs));
  const closedConfig = base.runtime === 'docker' ? withDefaultIsolation(config) : config;
  const checkout = recordCheckout(loaded, storedRecord);
  const record: ClusterRecord = {
    ...base,
    config: omitProxyPasswords(closedConfig, base.engine, base.allocation?.imageSet),
    registeredAgents,
    gate: previous?.gate ?? chooseGate({ ...base, config }, keptRecord),
    ...checkout,
    hasOwnMounts: storedRecord ? storedRecord.hasOwnMounts : await decideOwnMounts(context, { ...base, ...checkout }),
    ...(claimant ?? pickOwnership(storedRecord ?? base)),
    overrides: { ...storedRecord?.overrides, ...loaded.overrides },
    isOpenedByVariable: loaded.isOpenedByVariable,
    ...(owner && { owner }),
  };
  assertSeedIsSupported(config, record.engine);
  if (!previous) {
    await assertDataCanBeIsolated(context, record, keptRecord);
    await context.records.write(record);
    options.onRecordCreated?.();
  }
  // Local nodes whose record is lost may still run, on addresses that the new nodes don't get.
  if (!storedRecord && record.hasData && record.runtime === 'process')
    await (await context.runtime('process')).remove(record.name, { keepData: true, graceMs: appGraceMs });

  const timings = { startedMs, pullSeconds: 0, stopSeconds: 0, imagesMs: startedMs };
  const existing = findExistingState(record);
  return { context, options, previous, record, daemonMismatch, existing, needs, timings };
}

/** A worktree's new cluster gets its own mounts. One whose record is lost goes on with those that it has left. */
async function decideOwnMounts(context: ClusterContext, record: ClusterRecord): Promise<true | undefined> {
  const { name, worktreeOf, hasData } = record;
  return worktreeOf !== undefined || (hasData && (await mayHaveOwnMounts(context, name))) || undefined;
}

/** @throws DevclusterError if the Docker daemon may be production's, or has another job's cluster of this name */
async function assertMayUseDaemon(
  context: ClusterContext,
  record: ClusterRecord,
  loaded: LoadedConfig,
  stored?: ClusterRecord,
): Promise<void> {
  if (record.runtime !== 'docker') return;
  const error = await findRemoteEngineError(context, { ...loaded, config: record.config }, stored);
  if (error) throw error;
  await assertNoOtherJob(context, record);
}

/** @returns the flags with which the agents have registered @throws DevclusterError CLUSTER_DIFFERS */
async function validateChange(stored: ClusterRecord, config: ClusterConfig): Promise<RegisteredAgents | undefined> {
  if (stored.runtime === 'process' && isIsolated(config)) throw createProcessClusterError(stored.name);
  assertRuntimeIsKept(stored, config);
  try {
    if (stored.phase === 'kept') assertKeptDataIsUsable(stored, config);
    else assertClusterCanChange(stored, config);
    const registeredAgents = await findRegisteredAgents(stored);
    if (registeredAgents) assertAgentsCanRecover(stored, config, registeredAgents);
    return registeredAgents;
  } catch (error) {
    if (!(error instanceof NeedsRecreationError)) throw error;
    const cli = `${error.hint}\nTo make the change, ${adviseRecreation('this command again')}`;
    throw amendError(error, { hint: chooseWording({ cli, library: 'Undo that change, or use another name.' }) });
  }
}

/** @param kept the record that `down` left; the new cluster takes over its addresses and ports */
async function createInitialRecord(
  context: ClusterContext,
  config: ClusterConfig,
  kept: ClusterRecord | undefined,
  options: UpOptions,
  needs: RuntimeNeeds,
): Promise<ClusterRecord> {
  const { loaded } = options;
  const desired = await followKeptData(context, { ...loaded, config }, kept);
  const docker = await context.detectDocker(desired);
  const { runtime, engine, explanation } = chooseRuntimeAndEngine({ ...desired, needs }, docker);
  if (explanation) context.progress.note(explanation);

  const record = newRecord({ name: config.name, runtime, engine, config });
  if (!kept) await assertMayUseDaemon(context, record, loaded);
  if (kept || (await hasDataWithoutRecord(context, record))) record.hasData = true;
  if (record.hasData && !kept) Object.assign(record, await adoptLeftData(context, record, options));
  if (runtime === 'docker') {
    const { daemons } = await loadDockerFeatures(context);
    if (daemons.remote) context.progress.note(`Docker is on another machine, at ${daemons.current.address}`);
    record.marathonPrincipal = record.hasData ? kept?.marathonPrincipal : newMarathonPrincipal;
    record.dockerDaemon = kept ? kept.dockerDaemon : daemons.current;
  }
  if (kept?.wasTemporary) record.wasTemporary = true;
  if (!kept?.allocation) return record;
  if (needsNewAddresses(kept, config)) record.needsNewAddresses = true;
  const { allocation, removedNodeAllocations, removedNodeVolumes } = kept;
  return { ...record, allocation, removedNodeAllocations, removedNodeVolumes };
}

/**
 * Kept data belongs to one runtime and engine. Without a record, only what the nodes have left tells which.
 * @throws DevclusterError CLUSTER_DIFFERS
 */
async function followKeptData(
  context: ClusterContext,
  loaded: LoadedConfig,
  kept: ClusterRecord | undefined,
): Promise<ClusterConfig> {
  const { config } = loaded;
  if (kept) return { ...config, runtime: kept.runtime, engine: kept.engine };
  if (config.runtime === 'process') return config;
  if (!(await hasEarlierLocalNodes(context, config.name))) return followUpstreamData(context, loaded);
  if (config.runtime === 'docker' || isIsolated(config)) throw createEarlierLocalNodesError(config);
  context.progress.note(`An earlier cluster '${config.name}' has left data that only local processes can use`);
  return { ...config, runtime: 'process' };
}

/** @throws DevclusterError CLUSTER_DIFFERS */
async function followUpstreamData(context: ClusterContext, loaded: LoadedConfig): Promise<ClusterConfig> {
  const { config } = loaded;
  const hasUpstreamAgents = chooseComponentEngine(config, resolveEngine(config), 'mesos-agent') === 'mesos';
  if (hasUpstreamAgents || !(await hasEarlierUpstreamNodes(context, loaded))) return config;
  if (config.engine !== 'auto' || config.components['mesos-agent'].engine)
    throw createEarlierUpstreamNodesError(config);
  context.progress.note(`An earlier cluster '${config.name}' has left data that only the upstream programs can use`);
  return { ...config, runtime: 'docker', engine: 'mesos' };
}

function needsNewAddresses(kept: ClusterRecord, { network }: ClusterConfig): boolean {
  const { addresses, publish, fixedPorts } = kept.config.network;
  // In a worktree's cluster, the apps' fixed ports decide which services move.
  const movesServices = kept.worktreeOf !== undefined && String(fixedPorts) !== String(network.fixedPorts);
  return kept.needsNewAddresses || movesServices || addresses !== network.addresses || publish !== network.publish;
}
