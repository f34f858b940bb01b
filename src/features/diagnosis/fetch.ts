// Fetches what a diagnosis needs from Marathon, Mesos and the apps themselves. Only this file and
// fetch-observations.ts do I/O in this folder.

import type { MarathonClient } from '../../clients/marathon.ts';
import type { MasterState, MesosClient, TaskState } from '../../clients/mesos.ts';
import type { LostNodes } from '../../components/outage.ts';
import { servicesOf } from '../../plan/services.ts';
import { nodeOfTask, offersPort, taskHost } from '../../plan/task-address.ts';
import type { ClusterPlan } from '../../plan/types.ts';
import { definitionOf } from '../../protocols/marathon/workload.ts';
import { readServerSettings } from '../../protocols/server-settings.ts';
import { findNameserverChange } from '../../runtime/docker/network/resolvers.ts';
import { withDeadline } from '../../support/async/deadline.ts';
import { messageOf, systemCode } from '../../support/errors.ts';
import { httpCall } from '../../support/http/client.ts';
import { publishIgnoredError } from '../../support/ignored-errors.ts';
import { readCpuContention } from '../../support/time/cpu-contention.ts';
import { lastCheckFailure } from '../tasks/files.ts';
import { lastTaskLines } from '../tasks/logs.ts';
import { readerOf } from '../tasks/stream-reader.ts';
import { fetchBlockedLookups } from './fetch-blocked-lookups.ts';
import { listNodeCapacities } from './capacity.ts';
import type { MarathonResponses } from './cause.ts';
import { type CheckFailure, classifyProbe, type HttpCheck } from './check-failure.ts';
import { type Diagnosis, diagnoseApps, type Evidence, gather } from './diagnose.ts';
import { addStuckVersions, inspectApps } from './inspect.ts';
import { createObservationSources } from './internal/fetch-observations.ts';
import type { FindTaskNode } from './lost-nodes.ts';
import { findMarathonLimit, hasReservation, readLaunchNeeds, readMarathonSetup } from './marathon-limits.ts';
import { indexPastEnds } from './past-ends.ts';

/** How many of a failing task's last lines are shown. */
const outputLineCount = 10;
/**
 * Evidence is optional, so a hanging agent must not delay the diagnosis. On a busy machine, the timeout is extended.
 */
const readTimeoutMs = 1000;

export async function fetchMarathonState(
  marathon: Pick<MarathonClient, 'appsWithTasks' | 'pods' | 'queue' | 'deployments'>,
): Promise<MarathonResponses> {
  const [apps, pods, queue, deployments] = await Promise.all([
    marathon.appsWithTasks(),
    marathon.pods(),
    marathon.queue(),
    marathon.deployments(),
  ]);
  return { apps, pods, queue, deployments };
}

type Nodes = Pick<ClusterPlan, 'nodes' | 'runtime'> & Partial<Pick<ClusterPlan, 'domain' | 'hostNameservers'>>;

export interface EvidenceOptions extends Pick<Evidence, 'secrets'> {
  /** Is given a sentence for each piece of evidence that couldn't be gathered, for --verbose. */
  detail?: ((text: string) => void) | undefined;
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
  { secrets, detail }: EvidenceOptions = {},
): Evidence {
  const findLost = typeof lost === 'function' ? lost : lost && (async () => lost);
  let clientPromise: Promise<MesosClient | undefined> | undefined;
  const queryMesos = async <T>(query: (client: MesosClient) => Promise<T>): Promise<T | undefined> => {
    clientPromise ??= mesos();
    const client = await clientPromise;
    const deadline = performance.now() + readTimeoutMs * readCpuContention();
    return client && withDeadline(query(client), deadline, () => new Error("Mesos didn't answer in time"));
  };
  const fetchMasterState = () => queryMesos((client) => client.state());
  const marathonSetup = plan && readMarathonSetup(plan, async () => (await fetchMasterState())?.version);
  const closed = new AbortController();
  const { signal } = closed;
  const onFailure = (what: string, error: unknown) => {
    publishIgnoredError(error);
    if (!signal.aborted) detail?.(`The diagnosis lacks ${what}: ${messageOf(error)}`);
  };
  return {
    // On a target, nothing is inspected.
    ...(plan && createObservationSources(plan, queryMesos, { onFailure, signal })),
    domain: plan?.domain,
    nameserverChange: () => plan && findNameserverChange(plan),
    secrets,
    onFailure,
    close: () => closed.abort(),
    lines: async (taskId) => (await queryMesos((client) => lastTaskLines(client, taskId, outputLineCount))) ?? [],
    nodes: async () => listNodeCapacities((await fetchMasterState())?.slaves ?? []),
    async ends() {
      const state = await gather({ onFailure }, 'the ends of earlier tasks', fetchMasterState);
      return indexPastEnds(state ? completedTasks(state) : []);
    },
    nodeAt: (host, ports) => plan && nodeOfTask(plan, host, ports)?.name,
    hasLeft: (host, ports) => plan !== undefined && hasLeft(plan, host, ports),
    async findLimit(workload) {
      const needs = { ...readLaunchNeeds({ ...definitionOf(workload) }), hasReservation: hasReservation(workload) };
      return marathonSetup && findMarathonLimit(marathonSetup, needs);
    },
    async createNodeFinder() {
      if (!plan || !findLost) return undefined;
      const lostNodes = await findLost(false);
      const mayWait = lostNodes.size > 0 && waitsLongForAgents(plan);
      const state = mayWait ? await gather({ onFailure }, 'the awaited agents', fetchMasterState) : undefined;
      const awaitedAgents = state?.recovered_slaves ?? [];
      return createTaskNodeFinder(plan, lostNodes, new Set(awaitedAgents.map(({ id }) => id)));
    },
    async absent() {
      const lostNodes = await findLost?.(true);
      const names = [...(lostNodes ?? [])];
      return {
        names,
        partitioned: lostNodes?.partitioned,
        isAll: names.length > 0 && names.length === plan?.nodes.length,
      };
    },
    blockedLookups: async () => (plan ? fetchBlockedLookups(plan) : []),
    faultOf: (check) => gather({ onFailure }, `the response to GET ${check.path}`, () => probeHttpCheck(check, plan)),
    checkFailure(taskId) {
      const read = async (client: MesosClient) => lastCheckFailure(readerOf(client, await client.sandbox(taskId)));
      return gather({ onFailure }, `the failed check of ${taskId}`, () => queryMesos(read));
    },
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

/** Returns the sentence that explains why this app or pod doesn't run, or undefined if it runs. */
export async function describeAppState(
  id: string,
  marathon: MarathonClient,
  mesos: () => Promise<MesosClient | undefined>,
  plan?: Nodes,
  lost?: FindLost,
  options?: EvidenceOptions,
): Promise<string | undefined> {
  const diagnoses = await diagnoseApps(await fetchMarathonState(marathon), createEvidence(mesos, plan, lost, options));
  return diagnoses.find(({ app }) => app === id)?.sentence;
}

/** Diagnoses all apps and pods of a cluster that don't run as they should. It is quick, since it inspects no tasks. */
export async function fetchDiagnoses(
  marathon: MarathonClient,
  mesos: MesosClient,
  plan: Nodes,
  lost?: LostNodes | FindLost,
  options?: EvidenceOptions,
): Promise<Diagnosis[]> {
  const responses = await fetchMarathonState(marathon);
  const evidence = createEvidence(async () => mesos, plan, lost, options);
  return addStuckVersions(responses, await diagnoseApps(responses, evidence), evidence);
}

/** Like `fetchDiagnoses`, and also inspects the failing tasks of the selected apps. */
export async function fetchInspectedDiagnoses(
  { marathon, mesos, plan }: { marathon: MarathonClient; mesos: MesosClient; plan: Nodes },
  { lost, isSelected, ...options }: EvidenceOptions & { lost?: FindLost; isSelected?: (app: string) => boolean },
): Promise<Diagnosis[]> {
  const evidence = createEvidence(async () => mesos, plan, lost, options);
  return inspectApps(await fetchMarathonState(marathon), evidence, isSelected).finally(evidence.close);
}
