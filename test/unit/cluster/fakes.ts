import { Agent } from 'node:http';
import type { Component } from '#protocols/devcluster/components';
import type { probe } from '../../../src/cluster/readiness/probes.ts';
import type { OtherProgram } from '../../../src/compatibility/node-programs.ts';
import type { Health } from '../../../src/components/definition.ts';
import type { ClusterConfig } from '../../../src/config/types.ts';
import { openLocalFolder } from '../../../src/runtime/process/agent-folder.ts';
import type { DockerFeatures, FoundCluster, Runtime, UnitEvent, UnitState } from '../../../src/runtime/types.ts';
import type { Allocation, ClusterPlan, NodeAllocation, NodePlan, ServicePlan } from '../../../src/topology/types.ts';
import { standardPorts } from '../../../src/topology/types.ts';

/** Places on 127.9.9.x; nothing is listened on. */
export function makeAllocation(config: ClusterConfig): Allocation {
  return {
    nodes: config.nodes.map((node, i): NodeAllocation => {
      const address = `127.9.9.${i + 1}`;
      return {
        name: node.name,
        address,
        ports: standardPorts,
        published: Object.fromEntries(
          Object.entries(standardPorts).map(([name, port]) => [name, { host: address, port }]),
        ) as NodeAllocation['published'],
        taskPorts: { begin: 20000 + i * 100, end: 20000 + i * 100 + (node.taskPorts ?? 20) - 1 },
        dataDir: `/nowhere/${node.name}/data`,
      };
    }),
    warnings: [],
    nodeBinary: process.execPath,
    samplesDir: '/nowhere/samples',
  };
}

export interface FakeRuntime extends Runtime {
  /** The calls in order: `start node-1`, `remove test`, … */
  readonly calls: string[];
  readonly units: Map<string, UnitState>;
  readonly stopped: Map<string, Set<Component>>;
  /** Units that run another build. A start ends that. */
  readonly others: Map<string, OtherProgram>;
  /** The clusters that `clusters` returns. */
  found: FoundCluster[];
  emit(event: UnitEvent): void;
  /** Called at the start of a unit; may throw or emit. */
  onStart: (unit: string) => void | Promise<void>;
}

/** A runtime that only keeps books. By default the services of a started unit are ready at once. */
export function fakeRuntime(logText = 'the last words'): FakeRuntime {
  const calls: string[] = [];
  const units = new Map<string, UnitState>();
  const stopped = new Map<string, Set<Component>>();
  const others = new Map<string, OtherProgram>();
  const watchers = new Set<(event: UnitEvent) => void>();
  const partitioned = new Set<string>();
  const ready = (plan: ClusterPlan, unitId: string) => {
    const unit = plan.nodes.flatMap((node) => node.units).find((each) => each.id === unitId);
    for (const { component } of unit?.services ?? []) runtime.emit({ type: 'service-ready', unit: unitId, component });
  };
  const setUnits = (node: NodePlan, state: UnitState) => {
    for (const unit of node.units) units.set(unit.id, state);
  };
  const runtime: FakeRuntime = {
    kind: 'process',
    docker: undefined,
    startsAtOnce: Number.POSITIVE_INFINITY,
    taskStopper: { readJournal: async () => undefined, stopTasks: () => Promise.reject(new Error('it has no tasks')) },
    listTaskPaths: () => [],
    inspectFailures: async () => [],
    accessNotes: () => [],
    calls,
    units,
    stopped,
    others,
    found: [],
    onStart: () => {},
    emit(event) {
      for (const watcher of [...watchers]) watcher(event);
    },
    async reserve(request, known) {
      calls.push(`reserve${known ? ' known' : ''}`);
      return makeAllocation({
        nodes: request.nodes.map((node) => ({ ...node })),
      } as unknown as ClusterConfig);
    },
    async start(plan, unit) {
      calls.push(`start ${unit.id}`);
      await runtime.onStart(unit.id);
      units.set(unit.id, 'running');
      others.delete(unit.id);
      stopped.delete(unit.id);
      ready(plan, unit.id);
    },
    async stop(_plan, node) {
      calls.push(`stop ${node.name}`);
      setUnits(node, 'stopped');
      for (const unit of node.units) runtime.emit({ type: 'unit-exited', unit: unit.id, reason: 'it was stopped' });
    },
    async advance(_plan, node, ms) {
      calls.push(`advance ${node.name} ${ms}`);
    },
    async kill(_plan, node) {
      calls.push(`kill ${node.name}`);
      setUnits(node, 'failed');
    },
    async pause(_plan, node) {
      setUnits(node, 'paused');
    },
    async resume(plan, node) {
      calls.push(`resume ${node.name}`);
      setUnits(node, 'running');
      for (const unit of node.units) ready(plan, unit.id);
    },
    async partition(_plan, node, cut) {
      calls.push(`${cut ? 'partition' : 'heal'} ${node.name}`);
      if (cut) partitioned.add(node.name);
      else partitioned.delete(node.name);
    },
    async startService(_plan, node, component) {
      calls.push(`start ${node.name}/${component}`);
      stopped.get(node.name)?.delete(component);
      runtime.emit({ type: 'service-ready', unit: node.name, component });
    },
    async stopService(_plan, node, component) {
      calls.push(`stop ${node.name}/${component}`);
      stopped.set(node.name, new Set([...(stopped.get(node.name) ?? []), component]));
    },
    inspect: async (plan, { servicesOn = plan.nodes } = {}) =>
      plan.nodes.flatMap((node) =>
        node.units.map((unit) => ({
          id: unit.id,
          node: node.name,
          state: units.get(unit.id) ?? 'stopped',
          // As in Docker, only running units of the requested nodes report them.
          stoppedServices:
            units.get(unit.id) === 'running' && servicesOn.some(({ name }) => name === node.name)
              ? [...(stopped.get(unit.id) ?? [])].map((component) => ({ component, reason: 'stopped on request' }))
              : [],
          // A paused local host can't report its build.
          other: units.get(unit.id) === 'paused' ? undefined : others.get(unit.id),
          partitioned: partitioned.has(node.name),
        })),
      ),
    watch(plan, onEvent, signal) {
      watchers.add(onEvent);
      signal.addEventListener('abort', () => watchers.delete(onEvent));
      for (const [unit, state] of units) if (state === 'running') ready(plan, unit);
    },
    async remove(cluster, { keepData }) {
      calls.push(`remove ${cluster}${keepData ? ' but its data' : ''}`);
      units.clear();
    },
    clusters: async () => runtime.found,
    async *logs(_plan, { node, component }) {
      yield { source: `${node.name}/${component ?? 'host'}`, text: logText };
    },
    readNodeFile: async () => undefined,
    openAgentFolder: async (_plan, node, signal) => openLocalFolder(node.agentDir, signal, process.env.PATH),
    exec: async () => 0,
  };
  return runtime;
}

/** Adds the features of a local Docker daemon, in which nothing goes wrong. */
export function fakeDockerRuntime(features: Partial<DockerFeatures> = {}): FakeRuntime & { docker: DockerFeatures } {
  const address = 'unix:///nowhere/docker.sock';
  const docker: DockerFeatures = {
    daemons: {
      current: { address, resolvedAddress: address },
      findOtherJobError: async () => undefined,
      describeOtherOwner: async () => undefined,
      fetchRepository: async () => undefined,
      fetchContent: async () => ({ containers: [], volumes: [] }),
      probeOther: () => Promise.reject(new Error('there is no other daemon')),
    },
    sidecarConnections: new Agent(),
    readAgentVolumes: async () => [],
    missingParts: async () => ({ parts: [], nodesWithoutData: [] }),
    seesFolder: async () => true,
    hasNetwork: async () => true,
    samplesImage: async () => 'devcluster/node:test',
    ensureImages: async () => false,
    chooseClusterdTag: async () => 'test',
    fetchListInForce: async ({ allowed }) => allowed,
    inspectRouter: async ({ allowed }) => ({ name: 'router', state: 'running', allowed }),
    hasIsolatedNetwork: async () => undefined,
    canForwardPorts: async () => false,
    reviveTunnel: async () => false,
    describeLostConnection: () => undefined,
    inspectPorts: async () => undefined,
    readAccessProblems: async () => ({}),
    async createOwnVolume() {},
    listOwnVolumes: async () => [],
    inspectHostPath: async () => undefined,
    async createOwnFolders() {},
    async openPorts() {},
    async ensureRouter() {},
    async updateRouter() {},
    async assertCanIsolate() {},
    async copyFilesToNodes() {},
    keepTunnelOpen() {},
    ...features,
  };
  return Object.assign(fakeRuntime(), { kind: 'docker' as const, docker });
}

/** Probes that find everything ready except for the given services; the first control node leads everything. */
export function fakeProbe(plan: () => ClusterPlan, notReady: ReadonlyMap<string, string> = new Map()): typeof probe {
  return async (service: ServicePlan, node: NodePlan): Promise<Health> => {
    const reason = notReady.get(`${node.name}/${service.component}`) ?? notReady.get(service.component);
    if (reason !== undefined) return { ready: false, reason };
    const leader = node.name === 'node-1';
    switch (service.component) {
      case 'mesos-master':
        return leader
          ? {
              ready: true,
              leader,
              register: {
                agents: new Set(
                  plan()
                    .nodes.filter((each) => !notReady.has(`${each.name}/mesos-agent`))
                    .map((each) => `${each.allocation.address}:${each.allocation.ports['mesos-agent']}`),
                ),
                frameworks: [{ name: 'marathon', active: !notReady.has('framework') }],
                tasksRunning: 2,
              },
            }
          : { ready: true, leader };
      case 'marathon':
        return { ready: true, leader };
      default:
        return { ready: true, leader: leader && service.component === 'zookeeper' };
    }
  };
}
