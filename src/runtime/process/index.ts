import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { nodeStopGraceMs } from '#protocols/devcluster/graceful-stops';
import { journalPath } from '#protocols/mesos/task-processes';
import { readTextIfExists } from '#support/files/file-io';
import { packageRoot } from '#support/package/package-root';
import type { Allocation, ClusterPlan, NodePlan, PortName } from '../../topology/types.ts';
import { claimsFolder as defaultClaimsFolder } from '../allocation/claims.ts';
import { reserveAllocation } from '../allocation/reserve.ts';
import { type StatePaths, statePaths } from '../paths.ts';
import type { AllocationRequest, Runtime } from '../types.ts';
import { listProcessAccessNotes } from './access.ts';
import { execOnNode } from './exec.ts';
import { createExits } from './exits.ts';
import { inspectFailures } from './failures.ts';
import { findHost, readTaskPath } from './hosts.ts';
import { inspectUnits } from './inspect.ts';
import {
  advanceClock,
  controlService,
  endHost,
  killNode,
  partitionNode,
  pauseNode,
  resumeNode,
  stopNode,
} from './lifecycle.ts';
import { readLogs } from './logs.ts';
import { processesByCluster } from './processes.ts';
import { findPrograms } from './programs.ts';
import { removeCluster } from './remove.ts';
import { killOrphanedPrograms, startUnit } from './start.ts';
import { stopProcessTasks } from './stop-tasks.ts';
import { watchUnit } from './watch.ts';

export interface ProcessRuntimeOptions {
  paths?: StatePaths;
  /** The bundled node host. */
  hostScript?: string;
  /** PATH, JAVA_HOME and ZOOKEEPER_HOME determine where upstream programs are found. Default: this process's own. */
  env?: Readonly<Record<string, string | undefined>>;
  nodeBinary?: string;
  claimsFolder?: string;
  /** The preferred ports instead of the standard ones. */
  standardPorts?: Readonly<Record<PortName, number>>;
  /** The time between SIGTERM and SIGKILL for tasks when their node is stopped. Catalog entries get longer. */
  taskGraceMs?: number;
}

/** Runs each node as a local process that hosts its services; tasks are local processes too. */
export function createProcessRuntime(options: ProcessRuntimeOptions = {}): Runtime {
  const { claimsFolder = defaultClaimsFolder, taskGraceMs = nodeStopGraceMs } = options;
  const paths = options.paths ?? statePaths();
  const program = {
    nodeBinary: options.nodeBinary ?? process.execPath,
    script: options.hostScript ?? join(packageRoot(), 'dist', 'node-host.cjs'),
  };
  const exits = createExits();
  const clusterOf = (plan: ClusterPlan) => paths.cluster(plan.name);
  const pathsOf = (plan: ClusterPlan, node: NodePlan) => clusterOf(plan).node(node.name);
  return {
    kind: 'process',
    docker: undefined,
    startsAtOnce: Number.POSITIVE_INFINITY,
    reserve: (request, stored) => reserve(paths, program.nodeBinary, options, request, stored),
    readNodeFile: ({ cluster, node, path }) =>
      readFile(join(paths.cluster(cluster).node(node).dataDir, path)).catch(() => undefined),
    async openAgentFolder(_plan, node) {
      const { openLocalFolder } = await import('./agent-folder.ts');
      return openLocalFolder(node.agentDir);
    },
    async start(plan, unit) {
      await startUnit(clusterOf(plan), plan, unit, { program, claimsFolder, onExit: exits.add });
      exits.changed();
    },
    stop: (plan, node, unit) =>
      unit ? endHost(pathsOf(plan, node)) : stopNode(pathsOf(plan, node), node.agentDir, taskGraceMs),
    taskStopper: {
      readJournal: (_plan, _node, workDir) => readTextIfExists(journalPath(workDir)),
      stopTasks: (_plan, _node, request) => stopProcessTasks(request),
    },
    kill: (plan, node) => killNode(pathsOf(plan, node)),
    pause: (plan, node) => pauseNode(pathsOf(plan, node), plan, node),
    resume: (plan, node) => resumeNode(pathsOf(plan, node), plan, node),
    partition: (plan, node, cut) => partitionNode(clusterOf(plan), plan, node, cut),
    startService: (plan, node, component) => controlService(pathsOf(plan, node), plan, node, component, 'start'),
    stopService: (plan, node, component) => controlService(pathsOf(plan, node), plan, node, component, 'stop'),
    advance: (plan, node, ms) => advanceClock(pathsOf(plan, node), plan, node, ms),
    inspect: (plan) => inspectUnits(clusterOf(plan), plan),
    inspectFailures: (plan) => inspectFailures(clusterOf(plan), plan),
    listTaskPaths: (plan) => [...new Set(plan.nodes.flatMap((node) => readTaskPath(pathsOf(plan, node)) ?? []))],
    accessNotes: listProcessAccessNotes,
    watch(plan, onEvent, signal) {
      for (const node of plan.nodes)
        for (const unit of node.units) void watchUnit(unit.id, pathsOf(plan, node), exits, onEvent, signal);
    },
    remove: (cluster, options) => removeCluster(paths.root, paths.cluster(cluster), { ...options, claimsFolder }),
    async clusters() {
      const counts = [...(await processesByCluster(paths.root))];
      return counts.map(([name, n]) => ({ name, parts: n === 1 ? '1 process' : `${n} processes` }));
    },
    logs: (plan, { node, component }, query) =>
      readLogs({ ...query, node: node.name, logsDir: pathsOf(plan, node).logsDir, component }),
    exec: execOnNode,
  };
}

/** @throws DevclusterError missing: an upstream program isn't installed */
async function reserve(
  paths: StatePaths,
  nodeBinary: string,
  options: ProcessRuntimeOptions,
  request: AllocationRequest,
  stored: Allocation | undefined,
): Promise<Allocation> {
  const cluster = paths.cluster(request.cluster);
  const programs = findPrograms(request.programs ?? [], stored?.programs, options.env ?? process.env);
  if (stored?.programs) await killOrphanedPrograms(stored.nodes.map(({ name }) => cluster.node(name)));
  const allocation = await reserveAllocation(request, stored, {
    paths: cluster,
    nodeBinary,
    samplesDir: join(packageRoot(), 'templates', 'samples'),
    isRunning: async (node) => ['running', 'paused'].includes((await findHost(cluster.node(node))).state),
    claimsFolder: options.claimsFolder,
    standard: options.standardPorts,
  });
  return programs === undefined ? allocation : { ...allocation, programs };
}
