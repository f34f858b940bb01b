// Builds the document that `status` prints: the state of each node according to the runtime, the readiness of each
// service according to its own protocol, and the leaders' counts of agents, tasks and apps.

import { type Component, components, type EndpointName, portsOf, portTable } from '#protocols/devcluster/components';
import { adaptCommands } from '#support/command-lines';
import { fallBackTo } from '#support/ignored-errors';
import { describeMachineLoad, readCpuContention } from '#support/time/cpu-contention';
import { describeOverload } from '#support/time/lag-aware-clock';
import type { MarathonClient } from '../clients/marathon.ts';
import type { MesosClient } from '../clients/mesos.ts';
import { describeOtherProgram } from '../compatibility/node-programs.ts';
import { publishedAddress } from '../components/context.ts';
import { type Health, type MasterRegistry, notReady } from '../components/definition.ts';
import { componentDefinitions } from '../components/index.ts';
import { findOutage, type LostNodes, type Outage } from '../components/outage.ts';
import type { Engine, RuntimeKind } from '../config/types.ts';
import { stoppedOnRequest } from '../runtime/stopped-services.ts';
import type {
  AccessProblems,
  Inspector,
  PortsStatus,
  RouterReport,
  Runtime,
  UnitFailure,
  UnitStatus,
} from '../runtime/types.ts';
import { componentsIn, hasService, servicesOf, unitOf } from '../topology/services.ts';
import type { ClusterPlan, NodePlan, ServicePlan } from '../topology/types.ts';
import { createClusterClients } from './access/clients.ts';
import { credentialsOf } from './access/credentials.ts';
import { findMissingProtections, type ProtectedCluster } from './access/protections.ts';
import type { ClusterContext } from './context.ts';
import { openInspector } from './daemon/mismatch.ts';
import { defectDescriptions, describeNodeFailure, type NodeFailure } from './nodes/node-failure.ts';
import { probe, timeoutReason } from './readiness/probes.ts';
import type { Leaders } from './readiness/state.ts';
import { isPlanned, type PlannedRecord } from './state/record.ts';

type ClusterState = 'running' | 'degraded' | 'stopped' | 'absent';
type NodeState = 'running' | 'stopped' | 'paused' | 'partitioned' | 'failed';

interface ServiceReport {
  component: Component;
  state: 'running' | 'stopped' | 'paused' | 'failed';
  ready: boolean;
  leader: boolean;
  url?: string | undefined;
  version: string;
  engine: Engine;
  image?: string | undefined;
  pid?: number | undefined;
  containerId?: string | undefined;
  /** Why it isn't ready. */
  reason?: string | undefined;
}

export interface NodeReport {
  name: string;
  address: string;
  state: NodeState;
  /** Says that the node is overloaded, has a problem with its data, or runs another version of devcluster. */
  warning?: string;
  isOverloaded?: true;
  /** Why the node has failed; if it was restarted automatically, why it failed last. */
  failure?: NodeFailure;
  services: ServiceReport[];
}

/**
 * One address for each kind of service that the cluster has: the leader's if there is one; for ZooKeeper, all of them.
 */
export type Endpoints = { readonly [Name in EndpointName]?: string };

/** What `status --json` prints. */
export interface StatusDocument {
  name: string;
  state: ClusterState;
  /** Is set for an absent cluster whose data `down` has kept. */
  dataKept?: true | undefined;
  runtime?: RuntimeKind | undefined;
  engine?: Engine | 'mixed' | undefined;
  readyInSeconds?: number | undefined;
  /** Says that the cluster is, or may be, in another Docker daemon than the current one. */
  warning?: string | undefined;
  /** Sentences about who can use the cluster, if not simply its owner. */
  accessNotes?: string[] | undefined;
  /** The addresses on the host machine; `mesos` and `marathon` are those of the leaders. */
  endpoints?: Endpoints | undefined;
  nodes: NodeReport[];
  /** What is down while other parts run, and how to bring it back. */
  outage?: Outage | undefined;
  /** The state of the container that opens the cluster's ports on this machine, if Docker needs one. */
  portForwarder?: PortsStatus | undefined;
  /** The router of an isolated cluster, with its list. */
  router?: RouterReport | undefined;
  /** `leader` is a node's name. Without a leader the numbers are unknown, and null. */
  mesos?: { leader: string | null; agents: number | null; frameworks: number | null; tasksRunning: number | null };
  marathon?: { leader: string | null; apps: number | null; deployments: number | null };
  /** Why apps don't run. It is only set if requested, and if Marathon responds. */
  troubles?: readonly AppDiagnosisSummary[] | undefined;
}

/** What keeps an app from running; `sentence` is shown after the id and a colon. */
export interface AppDiagnosisSummary {
  app: string;
  kind: string;
  sentence: string;
  observations?: readonly { rule: string; remedy?: string | undefined }[];
  /** Set if the app or devcluster intended this, so that it is no failure. */
  isExpected?: true;
}

/** Where the information for a status comes from. */
export interface StatusSources {
  /** Replaces the probes of the services. */
  probe?: typeof probe | undefined;
  /** Whether all services were ready a moment ago, so that a slow response is worth waiting for. */
  ready?: boolean;
  /** Returns how many processes compete for each core. By default, the machine's load is read. */
  readLoad?: () => number;
  /** Finds out why apps don't run. The result becomes the document's `troubles`. */
  troubles?:
    | ((
        marathon: MarathonClient,
        mesos: MesosClient,
        plan: ClusterPlan,
        lost: LostNodes,
      ) => Promise<readonly AppDiagnosisSummary[]>)
    | undefined;
}

/** The timeouts for one response. They grow with the machine's load, from `idleMs` to `maxMs`. */
const probeTimeouts = { withLostNode: { idleMs: 800, maxMs: 2000 }, whileAllRun: { idleMs: 5000, maxMs: 10_000 } };

/**
 * While the runtime says that every node runs, a service that doesn't respond is most likely slow. Otherwise it may wait
 * for the lost node, and the cluster is degraded whatever it responds.
 */
function chooseProbeTimeout(
  units: readonly UnitStatus[],
  { ready, readLoad = readCpuContention }: StatusSources,
): number {
  if (ready) return probeTimeouts.whileAllRun.maxMs;
  const doAllRun = units.every(({ state, partitioned }) => state === 'running' && !partitioned);
  const { idleMs, maxMs } = doAllRun ? probeTimeouts.whileAllRun : probeTimeouts.withLostNode;
  return Math.min(maxMs, Math.round(idleMs * readLoad()));
}

/** The status of a cluster, even if it doesn't exist. @internal */
export async function fetchClusterStatus(
  context: ClusterContext,
  name: string,
  diagnose?: StatusSources['troubles'],
): Promise<StatusDocument> {
  const record = await context.records.read(name);
  if (record?.phase === 'kept') return { name, state: 'absent', dataKept: true, nodes: [] };
  if (!isPlanned(record)) return { name, state: 'absent', nodes: [] };
  // The record isn't read again, since the cluster may be removed at any moment.
  return inspectInOwnDaemon(context, record, { probe: context.probe, troubles: diagnose });
}

/** Like `inspectCluster`, but also finds a cluster in another Docker daemon than the current one. @internal */
export async function inspectInOwnDaemon(
  context: Pick<ClusterContext, 'runtime' | 'signal'>,
  record: PlannedRecord,
  sources: StatusSources,
): Promise<StatusDocument> {
  const { inspector, warning } = await openInspector(context, record);
  const status = await inspectCluster(record, inspector, sources);
  return warning ? { ...status, warning } : status;
}

/**
 * Builds the status document from the runtime's state and from probes of all services, which run in parallel.
 * @internal
 */
export async function inspectCluster(
  record: PlannedRecord,
  runtime: Inspector,
  { troubles: diagnose, ...sources }: StatusSources = {},
): Promise<StatusDocument> {
  const { plan } = record;
  const portsPromise = runtime.docker?.inspectPorts(plan);
  // This promise is awaited later, so an early rejection must not count as unhandled.
  portsPromise?.catch(() => {});
  const { units, observed, timeoutMs } = await observeServices(plan, runtime, sources);
  // Failures explain the nodes' states, so they are read after those states.
  const failuresPromise = runtime.inspectFailures(plan).catch(fallBackTo([]));

  const services = listPartitionedLast(observed, units);
  const clients = createClusterClients(plan, timeoutMs);
  const diagnosesPromise =
    findLeader(services, 'marathon') &&
    diagnose?.(clients.marathon, clients.mesos, plan, findLostNodes(plan, [...units.values()])).catch(
      fallBackTo(undefined),
    );
  const counts = await fetchFigures(plan, services, timeoutMs);
  const diagnoses = await diagnosesPromise;
  const routerPromise = plan.router && runtime.docker?.inspectRouter(plan.router);
  const [portForwarder, router, failures] = await Promise.all([portsPromise, routerPromise, failuresPromise]);
  const accessNotes = accessNotesOf(record, runtime, portForwarder);

  const register = services.flatMap(({ health }) => (health.ready ? (health.register ?? []) : []))[0];
  const nodes = plan.nodes.map((node): NodeReport => {
    const nodeServices = observed.filter((each) => each.node === node);
    return {
      name: node.name,
      address: node.allocation.address,
      state: nodeState(node, units),
      ...warningOf(node, units, nodeServices),
      ...failureOf(node, units, failures),
      services: nodeServices.map((service) => reportService(service, units, register)),
    };
  });

  return {
    name: plan.name,
    state: clusterState(nodes, [portForwarder, router]),
    runtime: plan.runtime,
    engine: plan.engine,
    readyInSeconds: record.readyInSeconds,
    accessNotes: accessNotes.length > 0 ? accessNotes : undefined,
    endpoints: endpointsByLeaders(plan, chooseEndpointNodes(plan, services)),
    nodes,
    outage: outageOf(plan, [...units.values()]),
    portForwarder,
    ...(router && { router }),
    ...counts,
    troubles: diagnoses,
  };
}

/** A service with its state according to the runtime, and its response to a probe. */
interface ObservedService {
  node: NodePlan;
  service: ServicePlan;
  state: ReturnType<typeof serviceState>;
  health: Health;
}

/** A partitioned leader believes for a while that it still leads, so searches must find the other nodes first. */
function listPartitionedLast(
  observed: readonly ObservedService[],
  units: ReadonlyMap<string, UnitStatus>,
): ObservedService[] {
  const rank = ({ node }: ObservedService) => Number(nodeState(node, units) === 'partitioned');
  return observed.toSorted((a, b) => rank(a) - rank(b));
}

function findLeader(services: readonly ObservedService[], component: Component): ObservedService | undefined {
  return services.find(({ service, health }) => service.component === component && health.ready && health.leader);
}

/** Fetches the document's `mesos` and `marathon` fields from the leaders. */
async function fetchFigures(
  plan: ClusterPlan,
  services: readonly ObservedService[],
  timeoutMs: number,
): Promise<Pick<StatusDocument, 'mesos' | 'marathon'>> {
  const entries = componentsIn(plan).flatMap((component) => {
    const leader = findLeader(services, component);
    const leaderHealth = leader && { url: leader.service.url ?? '', ...leader.health };
    const countsPromise = componentDefinitions[component].figures?.(leaderHealth, { timeoutMs });
    // The document's field, `mesos` or `marathon`, has the name of the component's main endpoint.
    const field = portTable[portsOf(component)[0]!].endpoint;
    return countsPromise
      ? [countsPromise.then((counts) => [field, { leader: leader?.node.name ?? null, ...counts }])]
      : [];
  });
  return Object.fromEntries(await Promise.all(entries));
}

/** For each component, the node whose address is shown: the leader, or else any node on which the service is ready. */
function chooseEndpointNodes(plan: ClusterPlan, services: readonly ObservedService[]): Leaders {
  const chooseService = (component: Component) =>
    findLeader(services, component) ??
    services.find(({ service, health }) => service.component === component && health.ready);
  return Object.fromEntries(componentsIn(plan).map((component) => [component, chooseService(component)?.node.name]));
}

/** @param register the services that have registered with the leading master; undefined if no master leads */
function reportService(
  { node, service, state: { state }, health }: ObservedService,
  units: ReadonlyMap<string, UnitStatus>,
  register: MasterRegistry | undefined,
): ServiceReport {
  const { registration } = componentDefinitions[service.component];
  const isUnregistered = register !== undefined && registration?.each && !registration.isIn(register, node.allocation);
  const registrationProblem = isUnregistered ? 'the leading master does not list it' : undefined;
  const unit = units.get(unitOf(node, service).id);
  return {
    component: service.component,
    state,
    ready: health.ready && !isUnregistered,
    leader: health.ready && health.leader,
    url: service.url,
    version: service.version,
    engine: service.engine,
    image: service.image,
    pid: state === 'stopped' ? undefined : unit?.pid,
    containerId: unit?.containerId,
    reason: health.ready ? registrationProblem : health.reason,
  };
}

/** Gets the state of the units from the runtime, and probes the services of the running ones. */
async function observeServices(
  plan: ClusterPlan,
  runtime: Inspector,
  { probe: runProbe = probe, ...sources }: StatusSources,
) {
  const inspect = async (servicesOn: readonly NodePlan[]) =>
    new Map((await runtime.inspect(plan, { servicesOn })).map((unit) => [unit.id, unit]));
  let units = await inspect([]);
  const timeoutMs = chooseProbeTimeout([...units.values()], sources);
  const toDownHealth = ({ state, reason = `it is ${state}` }: ObservedService['state']) => notReady(reason);
  const observe = async (node: NodePlan, service: ServicePlan): Promise<ObservedService> => {
    const state = serviceState(node, service, units);
    const health = state.state === 'running' ? await runProbe(service, node, { timeoutMs }) : toDownHealth(state);
    return { node, service, state, health };
  };
  const probed = await Promise.all(plan.nodes.flatMap((node) => servicesOf(node).map((each) => observe(node, each))));
  // Listing a node's stopped services is slow in Docker, so that is only done for nodes with an unready service.
  const isUnready = ({ state, health }: ObservedService) => state.state === 'running' && !health.ready;
  const unreadyNodes = plan.nodes.filter((node) => probed.some((each) => each.node === node && isUnready(each)));
  if (unreadyNodes.length > 0) units = await inspect(unreadyNodes);
  const observed = probed.map((each) => {
    if (!isUnready(each)) return each;
    const state = serviceState(each.node, each.service, units);
    return state.state === 'running' ? each : { ...each, state, health: toDownHealth(state) };
  });
  // Further requests would wait for the same unresponsive service again.
  const hasTimedOut = probed.some(({ health }) => !health.ready && health.reason === timeoutReason);
  return { units, observed, timeoutMs: hasTimedOut ? probeTimeouts.withLostNode.idleMs : timeoutMs };
}

/** Lists sentences about who can use the cluster. There are none in the usual case, in which only its owner can. */
export function accessNotesOf(record: ProtectedCluster, runtime: Inspector, problems: AccessProblems = {}): string[] {
  const { config, plan } = record;
  if (credentialsOf(plan))
    return [adaptCommands('Clients need a user and a password: `devcluster env` prints addresses with both.')];
  if (config.network.share) return ['Everybody who reaches its ports may use this cluster (network.share).'];
  return [
    ...runtime.accessNotes(plan, problems.gateProblem),
    ...findMissingProtections(record, problems).map(({ title, hint }) => `${title}. ${hint}`),
  ];
}

function serviceState(
  node: NodePlan,
  service: ServicePlan,
  units: ReadonlyMap<string, UnitStatus>,
): { state: ServiceReport['state']; reason?: string } {
  const unit = units.get(unitOf(node, service).id);
  if (!unit) return { state: 'stopped' };
  if (unit.state !== 'running') return { state: unit.state };
  const stoppedService = unit.stoppedServices.find(({ component }) => component === service.component);
  if (!stoppedService) return { state: 'running' };
  return { state: stoppedService.reason === stoppedOnRequest ? 'stopped' : 'failed', reason: stoppedService.reason };
}

/**
 * Finds the nodes that are down or partitioned, and the stopped agents of other nodes (`node-2/mesos-agent`). The
 * runtime knows of these before Mesos does.
 * @internal
 */
export function findLostNodes({ nodes }: Pick<ClusterPlan, 'nodes'>, units: readonly UnitStatus[]): LostNodes {
  const findLostPart = (node: NodePlan) => {
    const agent = servicesOf(node).find(({ component }) => component === 'mesos-agent');
    const unit = agent && units.find(({ id }) => id === unitOf(node, agent).id);
    if (!unit) return [];
    if (unit.state !== 'running' || unit.partitioned) return node.name;
    return unit.stoppedServices.some(({ component }) => component === 'mesos-agent') ? `${node.name}/mesos-agent` : [];
  };
  const partitioned = units.filter((unit) => unit.state === 'running' && unit.partitioned).map(({ node }) => node);
  return Object.assign(new Set(nodes.flatMap(findLostPart)), { partitioned });
}

/**
 * Returns a function that queries the runtime for lost nodes, and finds none if the query fails. With `thorough`,
 * stopped agents are looked for too.
 */
export function createLostNodesQuery({ plan, runtime }: { plan: ClusterPlan; runtime: Runtime }) {
  return (thorough: boolean): Promise<LostNodes> =>
    runtime.inspect(plan, { servicesOn: thorough ? plan.nodes : [] }).then(
      (units) => findLostNodes(plan, units),
      () => new Set(),
    );
}

/** What is down according to the runtime, unless the whole cluster is stopped. @internal */
export function outageOf(plan: ClusterPlan, statuses: readonly UnitStatus[]): Outage | undefined {
  const units = new Map(statuses.map((unit) => [unit.id, unit]));
  const nodes = plan.nodes.map((node) => ({
    name: node.name,
    state: availabilityOf(node, units),
    services: servicesOf(node).map((service) => ({
      component: service.component,
      isStopped: serviceState(node, service, units).state === 'stopped',
    })),
  }));
  return nodes.every(({ state }) => state === 'stopped') ? undefined : findOutage(nodes);
}

/**
 * The node's state for the search for outages. With upstream programs a node has several containers; if some are
 * stopped while another runs, the node counts as running, and only those services as down.
 */
function availabilityOf(node: NodePlan, units: ReadonlyMap<string, UnitStatus>): NodeState {
  const state = nodeState(node, units);
  const unitStates = node.units.flatMap((unit) => units.get(unit.id)?.state ?? []);
  return state === 'failed' && unitStates.includes('running') && !unitStates.includes('failed') ? 'running' : state;
}

function nodeState(node: NodePlan, units: ReadonlyMap<string, UnitStatus>): NodeState {
  const nodeUnits = node.units.flatMap((unit) => units.get(unit.id) ?? []);
  if (nodeUnits.length === 0 || nodeUnits.every((unit) => unit.state === 'stopped')) return 'stopped';
  if (nodeUnits.some((unit) => unit.state === 'failed' || unit.state === 'stopped')) return 'failed';
  if (nodeUnits.some((unit) => unit.state === 'paused')) return 'paused';
  return nodeUnits.some((unit) => unit.partitioned) ? 'partitioned' : 'running';
}

function warningOf(
  node: NodePlan,
  units: ReadonlyMap<string, UnitStatus>,
  services: readonly { health: Health }[],
): Pick<NodeReport, 'warning' | 'isOverloaded'> {
  const nodeUnits = node.units.flatMap((unit) => units.get(unit.id) ?? []);
  // `lostMs` is how long a busy machine kept the unit from running; `other` is set if it runs another devcluster build.
  const reports = [...nodeUnits, ...services.flatMap(({ health }) => (health.ready ? health : []))];
  const lostMs = Math.max(0, ...reports.map((each) => each.lostMs ?? 0));
  // A node that is too starved to say so only shows in the machine's load.
  const isUnresponsive =
    nodeUnits.some(({ state }) => state === 'running') &&
    services.some(({ health }) => !health.ready && health.reason === timeoutReason);
  const overload = describeOverload('this node', lostMs) ?? (isUnresponsive ? describeMachineLoad() : undefined);
  const buildWarnings = nodeUnits.flatMap(({ state, other }) =>
    other && state !== 'stopped' ? describeOtherProgram(other) : [],
  );
  const serviceWarnings = services.flatMap(({ health }) => (health.ready ? (health.troubles ?? []) : []));
  const defectWarnings = nodeUnits.flatMap(({ defect, other }) => {
    if (!defect) return [];
    return other
      ? defectDescriptions[defect]
      : adaptCommands`${defectDescriptions[defect]}; \`devcluster up\` repairs that and keeps tasks and data`;
  });
  const warnings = [overload ?? [], serviceWarnings, defectWarnings, buildWarnings].flat();
  return warnings.length === 0 ? {} : { warning: warnings.join('; '), ...(overload && { isOverloaded: true }) };
}

/** Picks the failure to show for a node. A unit that is down matters more than one that runs again. */
function failureOf(
  node: NodePlan,
  units: ReadonlyMap<string, UnitStatus>,
  failures: readonly UnitFailure[],
): Pick<NodeReport, 'failure'> {
  const nodeFailures = failures.filter(({ unit }) => units.get(unit)?.node === node.name);
  const failure = nodeFailures.find(({ restart }) => restart !== 'done') ?? nodeFailures[0];
  return failure ? { failure: describeNodeFailure(node.name, failure) } : {};
}

/** @param helpers the port forwarder and the router, where the cluster has them */
function clusterState(
  nodes: readonly NodeReport[],
  helpers: readonly (Pick<PortsStatus, 'state'> | undefined)[],
): ClusterState {
  if (nodes.every((node) => node.state === 'stopped')) return 'stopped';
  const areAllReady = nodes.every(
    (node) => node.state === 'running' && node.services.every((service) => service.ready),
  );
  return areAllReady && helpers.every((helper) => helper === undefined || helper.state === 'running')
    ? 'running'
    : 'degraded';
}

/**
 * Picks each component's address: the leader's if it is known, and otherwise the first node's.
 * @internal
 */
export function endpointsByLeaders(plan: ClusterPlan, leaders: Leaders): Endpoints {
  const addresses = components.flatMap((component) => {
    const nodes = plan.nodes.filter((node) => hasService(node, component));
    const node = nodes.find(({ name }) => name === leaders[component]) ?? nodes[0];
    return portsOf(component).map((port) => [
      portTable[port].endpoint,
      node && publishedAddress(node.allocation, port),
    ]);
  });
  const knownAddresses = addresses.filter(([name, address]) => name !== undefined && address !== undefined);
  return { ...Object.fromEntries(knownAddresses), zookeeper: plan.endpoints.zookeeper };
}
