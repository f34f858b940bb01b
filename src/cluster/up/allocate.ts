// The step of `up` in which the runtime reserves the cluster's allocation: the addresses, ports and folders of its nodes.

import { DevclusterError } from '#support/errors';
import { trace } from '#support/logging/trace';
import { listUpstreamComponents } from '../../components/image-sets.ts';
import { listEnabledComponents } from '../../config/enabled-components.ts';
import { isIsolated } from '../../config/isolation.ts';
import type { ClusterConfig, Engine } from '../../config/types.ts';
import { formatSubnetNote } from '../../runtime/allocation/subnet-note.ts';
import type { AllocationRequest, Runtime } from '../../runtime/types.ts';
import type { Allocation, NodeAllocation } from '../../topology/types.ts';
import { withCredentials } from '../access/credentials.ts';
import { reportMissingParts, reportSubnetChange } from '../nodes/missing-parts.ts';
import { removeKeepingData } from '../nodes/stop-nodes.ts';
import { formatOwnerMark, type Ownership } from '../state/checkouts.ts';
import { type ClusterRecord, isPlanned } from '../state/record.ts';
import { closeToOtherUsers } from './close-cluster.ts';
import { canFallBack } from './docker-fallback.ts';
import { removeOutdatedNetwork } from './isolation.ts';
import type { UpRun } from './run.ts';

/** A cluster whose addresses and ports are reserved. Its record isn't stored yet. */
export interface AllocatedCluster {
  record: ClusterRecord & { allocation: Allocation };
  runtime: Runtime;
}

/** Reserves addresses and ports, and tells the user what is new about them. */
export async function allocateAddresses(run: UpRun): Promise<AllocatedCluster> {
  const { context, previous } = run;
  const { progress } = context;
  if (isPlanned(previous) && previous.phase !== 'creating')
    await reportMissingParts(context, await context.runtime(previous.runtime), previous.plan, run.daemonMismatch);
  await removeOutdatedNetwork(run);
  const record = await closeToOtherUsers(run);
  const runtime = await context.runtime(record.runtime);
  const reservedAllocation = await reserveInRuntime(run, record);
  const allocation = withCredentials(reservedAllocation, record.allocation, record.config, record.runtime);
  trace('addresses and ports reserved');

  if (record.allocation) reportSubnetChange(progress, record.allocation, allocation);
  const alreadyReported = previous?.allocation?.warnings ?? [];
  // A note that only names the subnet is of use in a log, but not to a person.
  const isRoutine = (warning: string) => progress.isBrief && warning === formatSubnetNote(allocation.subnet ?? '');
  for (const warning of allocation.warnings)
    if (!alreadyReported.includes(warning) && !isRoutine(warning)) progress.note(warning);

  return {
    runtime,
    record: {
      ...record,
      allocation: await withClusterdTag(run, runtime, allocation),
      dockerDaemon: runtime.docker?.daemons.current,
      needsNewAddresses: undefined,
      removedNodeAllocations: findRemovedNodeAllocations(record, allocation),
    },
  };
}

/** A cluster keeps the tag that it was created with, since another image would restart its agents' tasks. */
async function withClusterdTag({ context, options, record }: UpRun, runtime: Runtime, allocation: Allocation) {
  const { imageSet } = allocation;
  if (!imageSet) return allocation;
  const { config, configFolder, allocation: stored } = record;
  const request = { config, configFolder, imageSet, policy: options.pull ?? 'missing', signal: context.signal };
  const clusterdTag = stored?.imageSet ? stored.clusterdTag : await runtime.docker?.chooseClusterdTag(request);
  return { ...allocation, clusterdTag };
}

/**
 * A cluster keeps its addresses and ports. If they are taken now, it only gets new ones when no client can depend on the
 * old ones: after `down --keep-data`, or if it was never ready. Task ports stay the same even then, because an agent
 * with data refuses to start with other ones.
 */
async function reserveInRuntime(run: UpRun, record: ClusterRecord): Promise<Allocation> {
  const { context } = run;
  const existed = run.previous !== undefined;
  const runtime = await context.runtime(record.runtime);
  const { config, engine, allocation, removedNodeAllocations = [], needsNewAddresses, phase } = record;
  const request = {
    ...buildAllocationRequest(config, engine, record),
    canFallBack: canFallBack(run),
    ...(run.options.endsWithJob && { isTemporary: true }),
    yieldsToFixedPorts: record.worktreeOf !== undefined,
  };
  if (needsCheckpointedPorts(record)) {
    const { readCheckpointedTaskPorts } = await import('./checkpointed-ports.ts');
    return runtime.reserve({ ...request, keptTaskPorts: await readCheckpointedTaskPorts(runtime, request) });
  }
  try {
    const previousAllocation = allocation && { ...allocation, nodes: [...allocation.nodes, ...removedNodeAllocations] };
    return await runtime.reserve({ ...request, needsNewAddresses }, previousAllocation);
  } catch (error) {
    const isTaken = error instanceof DevclusterError && error.kind === 'conflict' && error.code !== 'NAME_IN_USE';
    const mayMove = !existed || phase === 'creating';
    if (!isTaken || !mayMove || !allocation) throw error;
    // An unfinished `up` may have left nodes running at the old addresses.
    if (existed) await removeKeepingData(context, record);
    const hasAgents = listEnabledComponents(config).includes('mesos-agent');
    return runtime.reserve({ ...request, keptTaskPorts: hasAgents ? allocation.nodes : undefined });
  }
}

/** Data without an allocation has lost its record. Agents with the user's own `resources` don't offer the reserved ports. */
function needsCheckpointedPorts({ hasData, allocation, config }: ClusterRecord): boolean {
  return hasData === true && !allocation && config.components['mesos-agent'].flags.resources === undefined;
}

/** The allocations to remember for nodes that have left the cluster. They are useless once the cluster has moved. */
function findRemovedNodeAllocations(record: ClusterRecord, current: Allocation): NodeAllocation[] | undefined {
  const earlierNodes = [...(record.allocation?.nodes ?? []), ...(record.removedNodeAllocations ?? [])];
  const findCurrent = ({ name }: NodeAllocation) => current.nodes.find((node) => node.name === name);
  const hasMoved = earlierNodes.some((node) => (findCurrent(node) ?? node).address !== node.address);
  const removedNodes = earlierNodes.filter((node) => !findCurrent(node));
  return hasMoved || removedNodes.length === 0 ? undefined : removedNodes;
}

/** What a runtime needs to know to reserve ports and addresses for a cluster. */
export function buildAllocationRequest(
  config: ClusterConfig,
  engine: Engine,
  { gate, ...ownership }: Pick<ClusterRecord, 'gate'> & Ownership = {},
): AllocationRequest {
  const upstreamComponents = listUpstreamComponents(config, engine);
  return {
    cluster: config.name,
    repository: formatOwnerMark(ownership),
    nodes: config.nodes.map(({ name, control, taskPorts }) => ({
      name,
      control,
      ...(taskPorts === undefined ? {} : { taskPorts }),
    })),
    components: listEnabledComponents(config),
    ports: config.ports,
    fixedPorts: config.network.fixedPorts,
    dockerNetworks: config.network.dockerNetworks,
    addresses: config.network.addresses,
    publish: config.network.publish,
    subnet: config.network.subnet,
    ...(gate && { isIpv4Only: true }),
    ...(isIsolated(config) && { isIsolated: true }),
    timeoutSeconds: config.timeouts.up,
    programs:
      upstreamComponents.length === 0
        ? undefined
        : upstreamComponents.map((component) => ({ component, version: config.components[component].version })),
  };
}
