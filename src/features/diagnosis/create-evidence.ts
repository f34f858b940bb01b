// Creates the evidence of a cluster or target for commands. It comes from Mesos, the plan and the apps themselves.

import { readServerSettings } from '#protocols/devcluster/server-settings';
import { definitionOf } from '#protocols/marathon/workload';
import { withDeadline } from '#support/async/deadline';
import { shareRuns } from '#support/async/share-runs';
import { messageOf, systemCode } from '#support/errors';
import { httpCall, isHttpTimeout } from '#support/http/client';
import { publishIgnoredError } from '#support/ignored-errors';
import { readCpuContention } from '#support/time/cpu-contention';
import type { MasterState, MesosClient, TaskState } from '../../clients/mesos.ts';
import { createSecretStore, storedValues } from '../../cluster/data/secret-store.ts';
import { createLostNodesQuery } from '../../cluster/status.ts';
import type { LostNodes } from '../../components/outage.ts';
import { findNameserverChange } from '../../runtime/docker/network/resolvers.ts';
import { statePaths } from '../../runtime/paths.ts';
import type { Runtime } from '../../runtime/types.ts';
import { servicesOf } from '../../topology/services.ts';
import { nodeOfTask, offersPort, taskHost } from '../../topology/task-address.ts';
import type { ClusterPlan } from '../../topology/types.ts';
import type { ProjectApp } from '../app-index/names.ts';
import type { OperationContext } from '../context.ts';
import type { Destination } from '../targets/destination.ts';
import { lastTaskCheckFailure, lastTaskLines } from '../tasks/logs.ts';
import { listNodeCapacities } from './capacity.ts';
import { type CheckFailure, classifyProbe, type HttpCheck } from './check-failure.ts';
import { type Evidence, gather, type LocalEvidence, type MesosEvidence, type NodeEvidence } from './evidence.ts';
import { fetchBlockedLookups } from './fetch-blocked-lookups.ts';
import { fetchRefusedConnections } from './fetch-refusals.ts';
import { createObservationSources, type QueryMesos } from './internal/fetch-observations.ts';
import type { FindTaskNode } from './lost-nodes.ts';
import { findMarathonLimit, hasReservation, readLaunchNeeds, readMarathonSetup } from './marathon-limits.ts';
import { indexPastEnds } from './past-ends.ts';

/** How many of a failing task's last lines are shown. */
const outputLineCount = 10;
/**
 * Evidence is optional, so a hanging agent must not delay the diagnosis. On a busy machine, the timeout is extended.
 */
const readTimeoutMs = 1000;

export type Nodes = Pick<ClusterPlan, 'nodes' | 'runtime'> & Partial<Pick<ClusterPlan, 'domain' | 'hostNameservers'>>;

export interface EvidenceOptions extends Pick<Evidence, 'secrets' | 'projectApps'> {
  /** Is given a sentence for each piece of evidence that couldn't be gathered, for --verbose. */
  detail?: ((text: string) => void) | undefined;
  /** Is called for each request to a server that has timed out. */
  onTimeout?: (() => void) | undefined;
}

/**
 * Finds the names of unresponsive nodes, and of stopped agents on other nodes, such as `node-2/mesos-agent`.
 * @param thorough whether to find all stopped agents, even if that takes long
 */
export type FindLost = (thorough: boolean) => Promise<LostNodes>;

/**
 * Creates the `Evidence` for a cluster or target. It only makes requests when a diagnosis needs them.
 * @param mesos creates the client on first use, or returns undefined if the address of Mesos isn't known
 * @param plan the cluster's plan, unless this is a remote target
 * @param lost the nodes and agents that are down, if known
 */
export function createEvidence(
  mesos: () => Promise<MesosClient | undefined>,
  plan?: Nodes,
  lost?: LostNodes | FindLost,
  { secrets, projectApps, detail, onTimeout }: EvidenceOptions = {},
): Evidence {
  const findLost = typeof lost === 'function' ? lost : lost && (async () => lost);
  let clientPromise: Promise<MesosClient | undefined> | undefined;
  const queryMesos: QueryMesos = async (query, timeoutMs) => {
    clientPromise ??= mesos();
    const client = await clientPromise;
    const deadline = performance.now() + (timeoutMs ?? readTimeoutMs * readCpuContention());
    return client && withDeadline(query(client), deadline, () => new Error("Mesos didn't answer in time"));
  };
  let projectAppsPromise: Promise<readonly ProjectApp[]> | undefined;
  const closed = new AbortController();
  const { signal } = closed;
  const onFailure = (what: string, error: unknown) => {
    publishIgnoredError(error);
    if (isHttpTimeout(error)) onTimeout?.();
    if (!signal.aborted) detail?.(`The diagnosis lacks ${what}: ${messageOf(error)}`);
  };
  const reporter = { onFailure, signal };
  return {
    mesos: createMesosEvidence(queryMesos, reporter),
    nodes: createNodeEvidence(plan, findLost),
    // On a target, nothing is inspected.
    ...(plan && {
      local: createLocalEvidence(plan, findLost, queryMesos, reporter),
      ...createObservationSources(plan, queryMesos, reporter),
      refusedConnections: () => fetchRefusedConnections(plan, signal),
    }),
    faultOf: (check) => gather(reporter, `the response to GET ${check.path}`, () => probeHttpCheck(check, plan)),
    secrets,
    projectApps: projectApps && (() => (projectAppsPromise ??= projectApps())),
    onFailure,
    close: () => closed.abort(),
  };
}

export type DiagnosisContext = Pick<OperationContext, 'env'> & Partial<Pick<OperationContext, 'progress'>>;

type ClusterLists = Required<Pick<Destination, 'listSecretValues' | 'listProjectApps'>>;

export function openClusterLists({ env }: DiagnosisContext, cluster: string): ClusterLists {
  return {
    listSecretValues: () => storedValues(createSecretStore(statePaths(env).cluster(cluster).secretsDir)),
    listProjectApps: async () => (await import('../app-index/list.ts')).listProjectApps(env, cluster),
  };
}

/** What the evidence needs of a `Destination`. A caller that has asked the runtime already passes on what is lost. */
export interface EvidenceSource extends Pick<Destination, 'mesos'>, Partial<ClusterLists> {
  cluster?: ({ plan: ClusterPlan } & ({ runtime: Runtime } | { findLost: FindLost })) | undefined;
}

/** Returns the sources of information about nodes and tasks that a diagnosis uses. */
export function createDestinationEvidence(
  { mesos, cluster, listSecretValues: secrets, listProjectApps: projectApps }: EvidenceSource,
  options?: EvidenceOptions,
): Evidence {
  return createEvidence(mesos, cluster?.plan, cluster && toLostQuery(cluster), { secrets, projectApps, ...options });
}

/** The deployments of a command have the same object for their cluster, and share their queries of its runtime. */
const lostQueries = new WeakMap<object, FindLost>();

export function toLostQuery(cluster: NonNullable<EvidenceSource['cluster']>): FindLost {
  if ('findLost' in cluster) return cluster.findLost;
  return lostQueries.getOrInsertComputed(cluster, () => {
    const findLost = createLostNodesQuery(cluster);
    const [quick, thorough] = [shareRuns(() => findLost(false)), shareRuns(() => findLost(true))];
    return (isThorough) => (isThorough ? thorough() : quick());
  });
}

const fetchMasterState = (queryMesos: QueryMesos) => queryMesos((client) => client.state());

function createMesosEvidence(queryMesos: QueryMesos, reporter: Pick<Evidence, 'onFailure'>): MesosEvidence {
  return {
    lines: async (taskId) => (await queryMesos((client) => lastTaskLines(client, taskId, outputLineCount))) ?? [],
    checkFailure(taskId) {
      const read = (client: MesosClient) => lastTaskCheckFailure(client, taskId);
      return gather(reporter, `the failed check of ${taskId}`, () => queryMesos(read));
    },
    capacities: async () => listNodeCapacities((await fetchMasterState(queryMesos))?.slaves ?? []),
    async ends() {
      const state = await gather(reporter, 'the ends of earlier tasks', () => fetchMasterState(queryMesos));
      return indexPastEnds(state ? completedTasks(state) : []);
    },
  };
}

function createNodeEvidence(plan: Nodes | undefined, findLost: FindLost | undefined): NodeEvidence {
  return {
    async absent() {
      const lostNodes = await findLost?.(true);
      const names = [...(lostNodes ?? [])];
      const isAll = names.length > 0 && names.length === plan?.nodes.length;
      return { names, partitioned: lostNodes?.partitioned, isAll };
    },
    nodeAt: (host, ports) => plan && nodeOfTask(plan, host, ports)?.name,
    hasLeft: (host, ports) => plan !== undefined && hasLeft(plan, host, ports),
  };
}

function createLocalEvidence(
  plan: Nodes,
  findLost: FindLost | undefined,
  queryMesos: QueryMesos,
  reporter: Pick<Evidence, 'onFailure'>,
): LocalEvidence {
  const fetchState = () => fetchMasterState(queryMesos);
  const marathonSetup = readMarathonSetup(plan, async () => (await fetchState())?.version);
  return {
    async createNodeFinder() {
      if (!findLost) return undefined;
      const lostNodes = await findLost(false);
      const mayWait = lostNodes.size > 0 && waitsLongForAgents(plan);
      const state = mayWait ? await gather(reporter, 'the awaited agents', fetchState) : undefined;
      const awaitedAgents = state?.recovered_slaves ?? [];
      return createTaskNodeFinder(plan, lostNodes, new Set(awaitedAgents.map(({ id }) => id)));
    },
    async findLimit(workload) {
      const needs = { ...readLaunchNeeds({ ...definitionOf(workload) }), hasReservation: hasReservation(workload) };
      return marathonSetup && findMarathonLimit(marathonSetup, needs);
    },
    blockedLookups: () => fetchBlockedLookups(plan),
    nameserverChange: () => findNameserverChange(plan),
  };
}

/**
 * Whether the host no longer belongs to any node. If all nodes share 127.0.0.1, the task's port identifies its node.
 */
function hasLeft({ nodes }: Nodes, host: string, [port]: readonly number[]): boolean {
  const mayBeAt = (node: Nodes['nodes'][number]) =>
    node.allocation.address === host && (host !== '127.0.0.1' || !port || offersPort(node, port));
  return !nodes.some(mayBeAt);
}

/** Only embedded masters with `timing: development` have a setting that shortens `agent_reregister_timeout`. */
function waitsLongForAgents({ nodes }: Nodes): boolean {
  const master = nodes.flatMap(servicesOf).find(({ component }) => component === 'mesos-master');
  return master !== undefined && readServerSettings(master.env).agentReturnMs === undefined;
}

/** @param awaitedAgentIds the agents that the leading master only knows from the registry */
function createTaskNodeFinder(plan: Nodes, lost: LostNodes, awaitedAgentIds: ReadonlySet<string>): FindTaskNode {
  return (host = '', agentId = '', ports = []) => {
    if (host !== '' && hasLeft(plan, host, ports)) return { name: host, address: host, down: true, hasLeft: true };
    const node = nodeOfTask(plan, host, ports);
    return (
      node && {
        name: node.name,
        address: node.allocation.address,
        down: lost.has(node.name),
        isPartitioned: lost.partitioned?.includes(node.name) === true,
        isAwaitedByMaster: awaitedAgentIds.has(agentId),
      }
    );
  };
}

/**
 * Repeats a health or readiness check of a local app. Returns what is wrong, or undefined if nothing is known to be.
 */
async function probeHttpCheck(check: HttpCheck, plan: Nodes | undefined): Promise<CheckFailure | undefined> {
  const { host, port, path } = check;
  const address = plan ? taskHost(plan, host) : host;
  // Without a plan this is a remote target, whose tasks are only probed if they run on this machine.
  if (!plan && !address.startsWith('127.')) return undefined;
  try {
    const { status } = await httpCall(`http://${address}:${port}${path.replace(/^\/?/, '/')}`, {
      timeoutMs: readTimeoutMs * readCpuContention(),
    });
    return classifyProbe(check, { status });
  } catch (error) {
    // A port forwarder resets the connection if nothing listens inside the container.
    if (!['ECONNREFUSED', 'ECONNRESET'].includes(systemCode(error) ?? '')) throw error;
    return classifyProbe(check, { isRefused: true });
  }
}

function completedTasks({ frameworks, completed_frameworks }: MasterState): TaskState[] {
  return [...frameworks, ...completed_frameworks].flatMap(({ completed_tasks }) => completed_tasks);
}
