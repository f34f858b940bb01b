// Reads the state of apps and pods, for the commands and the library. judge.ts decides what the observations mean.

import type { Component } from '#protocols/devcluster/components';
import { sleep } from '#support/async/retry';
import { fallBackTo } from '#support/ignored-errors';
import { readCpuContention } from '#support/time/cpu-contention';
import type { MarathonClient } from '../../clients/marathon.ts';
import type { MesosClient } from '../../clients/mesos.ts';
import { probe } from '../../cluster/readiness/probes.ts';
import type { StatusSources } from '../../cluster/status.ts';
import type { LostNodes } from '../../components/outage.ts';
import { servicesOf } from '../../topology/services.ts';
import type { ClusterPlan } from '../../topology/types.ts';
import {
  createDestinationEvidence,
  type DiagnosisContext,
  type EvidenceOptions,
  type EvidenceSource,
  openClusterLists,
  toLostQuery,
} from '../diagnosis/create-evidence.ts';
import type { Diagnosis } from '../diagnosis/diagnose.ts';
import { fetchMarathonState } from '../diagnosis/fetch.ts';
import type { InspectionScope } from '../diagnosis/inspect.ts';
import type { FindTaskNode } from '../diagnosis/lost-nodes.ts';
import type { PodVersionCache } from '../diagnosis/pod-versions.ts';
import type { Incident } from '../incidents/types.ts';
import { diagnoseWorkloads } from './diagnose.ts';
import { judgeWorkload } from './judge.ts';
import type { WorkloadState } from './state.ts';

/** What an observation needs of a `Destination`. */
export interface AppSource extends EvidenceSource {
  marathon: Parameters<typeof fetchMarathonState>[0] & Pick<MarathonClient, 'activity' | 'workloads'>;
}

export interface StateQuery extends InspectionScope, Pick<EvidenceOptions, 'detail'> {
  /** Without it, a cancelled upgrade of a pod that is otherwise sound isn't looked for. */
  podVersions?: PodVersionCache | undefined;
  /** The caller collects these, since it chooses how deep and how often. Without them, no app is `degraded`. */
  incidents?: Promise<readonly Incident[] | undefined> | undefined;
}

/** Rejects if Marathon doesn't respond. The apps come before the pods. */
export async function observeApps(source: AppSource, query: StateQuery = {}): Promise<WorkloadState[]> {
  const findLost = source.cluster && toLostQuery(source.cluster);
  const lost = findLost?.(false);
  // Only a thorough query, which also finds stopped agents, asks the runtime again.
  const cluster = source.cluster && {
    ...source.cluster,
    findLost: (isThorough: boolean) => (isThorough ? findLost!(true) : lost!),
  };
  const [{ responses, diagnoses, findNode }, silentNodes = [], incidents] = await Promise.all([
    diagnose({ ...source, cluster }, query),
    lost?.then((names) => findSilentNodes(cluster!.plan, names)),
    query.incidents,
  ]);
  const findReportingNode: FindTaskNode = (host = '', ...rest) => {
    const node = findNode?.(host, ...rest);
    // If nodes share an address, a task without ports may be on any of them.
    const isSilent = node ? silentNodes.includes(node.name) : silentNodes.length > 0;
    return { name: host, address: host, down: false, ...node, isSilent };
  };
  const { apps, pods, deployments } = responses;
  return [...apps, ...pods]
    .filter(({ id }) => query.isSelected?.(id) ?? true)
    .map((workload) => {
      const diagnosis = diagnoses.find(({ app }) => app === workload.id);
      return judgeWorkload(workload, { diagnosis, deployments, findNode: findReportingNode, incidents });
    });
}

async function diagnose(source: AppSource, query: StateQuery) {
  const { marathon } = source;
  const responses = await fetchMarathonState(marathon, query);
  const evidence = createDestinationEvidence(source, { detail: query.detail });
  const [diagnoses, findNode] = await Promise.all([
    diagnoseWorkloads(responses, { marathon, evidence }, query),
    evidence.local?.createNodeFinder(),
  ]).finally(evidence.close);
  return { responses, diagnoses, findNode };
}

/** While all nodes run, a service that doesn't respond is most likely slow. Otherwise it may wait for a lost node. */
const probeTimeoutMs = { whileAllRun: 5000, withLostNode: 1000 };

/** Lists the nodes whose tasks can't report to Marathon, because their agent isn't ready, or no master leads. */
async function findSilentNodes({ nodes }: ClusterPlan, lost: LostNodes): Promise<string[]> {
  const timeoutMs = probeTimeoutMs[lost.size > 0 ? 'withLostNode' : 'whileAllRun'] * readCpuContention();
  const probeAll = (component: Component, skipped: ReadonlySet<string>) =>
    nodes.flatMap((node) =>
      servicesOf(node)
        .filter((service) => service.component === component)
        .map(async (service) => ({
          name: node.name,
          health: skipped.has(node.name) ? undefined : await probe(service, node, { timeoutMs }),
        })),
    );
  // An upstream master outlives its node's agent. A partitioned one believes for a while that it still leads.
  const leaders = probeAll('mesos-master', new Set(lost.partitioned)).map(async (master) => {
    const { health } = await master;
    if (!health?.ready || !health.leader) throw new Error("It doesn't lead");
    return true;
  });
  const [agents, hasLeader] = await Promise.all([
    Promise.all(probeAll('mesos-agent', lost)),
    Promise.any(leaders).catch(() => false),
  ]);
  return agents.filter(({ health }) => !hasLeader || !health?.ready).map(({ name }) => name);
}

/** Like `observeApps`, but only says why apps don't run. */
export async function readDiagnoses(source: AppSource, query: StateQuery = {}): Promise<Diagnosis[]> {
  return (await diagnose(source, query)).diagnoses;
}

/** Returns the sentence that explains why an app or pod doesn't run, or undefined if it runs or can't be read. */
export async function explainApp(source: AppSource, id: string): Promise<string | undefined> {
  const diagnoses = await readDiagnoses(source, { isSelected: (each) => each === id }).catch(fallBackTo([]));
  return diagnoses[0]?.sentence;
}

/** Builds the source from what `inspectCluster` has found out. */
export function toStatusSource(
  context: DiagnosisContext | undefined,
  ...[marathon, mesos, plan, lost]: [MarathonClient, MesosClient, ClusterPlan, LostNodes]
): AppSource {
  const lists = context && openClusterLists(context, plan.name);
  return { marathon, mesos: async () => mesos, cluster: { plan, findLost: async () => lost }, ...lists };
}

/** Returns the function by which a status gets its diagnoses. */
export function createDiagnoser(context: DiagnosisContext): NonNullable<StatusSources['troubles']> {
  return (...found) => readDiagnoses(toStatusSource(context, ...found), { detail: context.progress?.detail });
}

const reconnectDelayMs = 2000;

/** Calls `onChange` with each of Marathon's events, and without one whenever their stream breaks, until the signal aborts. */
export async function followChanges<Event>(
  marathon: { events(signal: AbortSignal): AsyncIterable<Event> },
  onChange: (isBroken: boolean, event?: Event) => void,
  signal: AbortSignal,
): Promise<void> {
  while (!signal.aborted) {
    try {
      for await (const event of marathon.events(signal)) onChange(false, event);
    } catch {
      // The next observation finds out whether Marathon responds.
    }
    onChange(true);
    await sleep(reconnectDelayMs, signal).catch(() => {});
  }
}
