import { adaptCommands } from '#support/command-lines';
import { DevclusterError, messageOf } from '#support/errors';
import { fallBackTo } from '#support/ignored-errors';
import type { Progress } from '#support/logging/progress';
import {
  createIncompatibleNodesError,
  hasIncompatiblePlan,
  mayRunIncompatibleNode,
  runsIncompatibleNode,
} from '../compatibility/node-programs.ts';
import type { ClusterConfig, RuntimeKind } from '../config/types.ts';
import { type DockerDetection, detectDocker } from '../runtime/docker/engine/detect.ts';
import { createRuntime } from '../runtime/index.ts';
import type { Runtime } from '../runtime/types.ts';
import { probe } from './readiness/probes.ts';
import { createRecordStore, isPlanned, type PlannedRecord, type RecordStore } from './state/record.ts';

/** What every operation on clusters needs. */
export interface ClusterContext {
  records: RecordStore;
  /** The variables of the user's shell. */
  env: Readonly<Record<string, string | undefined>>;
  progress: Progress;
  /** Aborted when the user interrupts the command. */
  signal: AbortSignal;
  runtime(kind: RuntimeKind): Promise<Runtime>;
  /**
   * Detects the Docker engine, once per command. Resolves with undefined for the runtime `process`.
   * @param config is left out by a command that only looks for leftovers, and so waits less for a slow engine
   */
  detectDocker(config?: Pick<ClusterConfig, 'runtime'>): Promise<DockerDetection | undefined>;
  /** Checks whether a service is ready. */
  probe: typeof probe;
  /** Whether a node stops without giving more time to its tasks with volumes. The library sets this. */
  stopsQuickly?: boolean;
}

export function createClusterContext(options: {
  env: Readonly<Record<string, string | undefined>>;
  progress: Progress;
  signal: AbortSignal;
}): ClusterContext {
  const runtimes = new Map<RuntimeKind, Promise<Runtime>>();
  let detection: Promise<DockerDetection> | undefined;
  const records = createRecordStore(options.env);
  return {
    records,
    env: options.env,
    progress: options.progress,
    signal: options.signal,
    probe,
    async detectDocker(config) {
      if (config?.runtime === 'process') return undefined;
      const { env, progress, signal } = options;
      detection ??= detectDocker(env, { isOptional: !config, progress, signal });
      return detection;
    },
    runtime(kind) {
      return runtimes.getOrInsertComputed(kind, () => createRuntime(kind, options));
    },
  };
}

/** An existing cluster, with its runtime. */
export interface OpenCluster {
  record: PlannedRecord;
  runtime: Runtime;
}

export interface OpenOptions {
  /** Is set by the commands that only show, stop or replace nodes, which must work whatever the nodes run. */
  allowsIncompatibleNodes?: boolean;
}

/**
 * Reads an existing cluster's record, and loads its runtime. A cluster in the phase `kept`, of which `down`
 * has left only the data, counts as missing.
 * @throws DevclusterError notFound; conflict if a node is incompatible
 */
export async function openCluster(
  context: ClusterContext,
  name: string,
  { allowsIncompatibleNodes }: OpenOptions = {},
): Promise<OpenCluster> {
  const record = await context.records.read(name);
  if (!isPlanned(record) || record.phase === 'kept')
    throw await noSuchClusterError(context, name, record?.phase === 'kept');
  const cluster = await connectToCluster(context, record);
  if (!allowsIncompatibleNodes && (await hasIncompatibleNodes(cluster))) throw createIncompatibleNodesError(name);
  return cluster;
}

/** If the runtime can't be queried, the command goes on, since it may need only the cluster's ports. */
export async function hasIncompatibleNodes({ record, runtime }: OpenCluster): Promise<boolean> {
  if (hasIncompatiblePlan(record.plan)) return true;
  if (!mayRunIncompatibleNode(record)) return false;
  return runsIncompatibleNode(await runtime.inspect(record.plan, { servicesOn: [] }).catch(fallBackTo([])));
}

/** Loads a cluster's runtime, and opens its tunnel again if that has ended. A failure of the tunnel is only a warning. */
export async function connectToCluster(context: ClusterContext, record: PlannedRecord): Promise<OpenCluster> {
  const { progress, signal } = context;
  const runtime = await context.runtime(record.runtime);
  try {
    if (record.phase !== 'kept' && (await runtime.docker?.reviveTunnel(record.plan, signal)))
      progress.note(`Opened the tunnel to the cluster '${record.name}' again`);
  } catch (error) {
    signal.throwIfAborted();
    progress.warn(messageOf(error));
  }
  return { record, runtime };
}

async function noSuchClusterError(context: ClusterContext, name: string, isKept: boolean): Promise<DevclusterError> {
  const clusters = await context.records.names().catch(() => []);
  const otherNames = clusters.filter((other) => other !== name);
  const hint =
    otherNames.length > 0
      ? adaptCommands`Existing clusters: ${otherNames.join(', ')}. Choose one with -c, or create this one with \`devcluster up -c ${name}\`.`
      : adaptCommands('Create it with `devcluster up`.');
  const message = isKept ? `The cluster '${name}' is down` : `There is no cluster '${name}'`;
  return new DevclusterError('notFound', 'NO_SUCH_CLUSTER', message, {
    hint: isKept ? adaptCommands('Its data is kept: `devcluster up` starts it with that.') : hint,
    details: { cluster: name, clusters },
  });
}
