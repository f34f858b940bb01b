// Counts and removes the sandboxes of ended tasks for `prune`: through the agents of a running cluster, or directly on
// the disk for a stopped one.

import { type EndedSandboxes, endedSandboxesPath } from '#protocols/devcluster/budgets';
import { messageOf, systemCode } from '#support/errors';
import { httpJson } from '#support/http/client';
import { fallBackTo } from '#support/ignored-errors';
import { hasService } from '../../topology/services.ts';
import type { NodePlan } from '../../topology/types.ts';
import type { ClusterContext } from '../context.ts';
import { isPlanned, type PlannedRecord } from '../state/record.ts';
import { findSandboxesOnDisk, isStoppedLocalCluster, type NodeSandboxes } from './stopped-sandboxes.ts';

/** The sandboxes of a cluster's ended tasks. */
export interface ClusterSandboxes {
  name: string;
  count: number;
  bytes: number;
  /** The nodes that have such sandboxes. */
  nodes: NodeSandboxes[];
  /** The nodes whose sandboxes couldn't be counted, and why. */
  skipped: { node: string; why: string }[];
}

/** A working agent responds to `/health` within this time; a paused one never does. */
const healthTimeoutMs = 3000;
/** Counting and removing may mean millions of files. */
const workTimeoutMs = 600_000;
const notRunning = "the agent isn't running";

/** Finds the sandboxes of ended tasks in all clusters, except temporary clusters and the named ones. */
export async function findEndedSandboxes(
  context: ClusterContext,
  except: readonly string[],
): Promise<ClusterSandboxes[]> {
  const names = (await context.records.names()).filter((name) => !except.includes(name));
  const records = await Promise.all(names.map((name) => context.records.read(name).catch(fallBackTo(undefined))));
  // Only temporary clusters have an owner.
  const candidates = records.filter(isPlanned).filter(({ owner, phase }) => !owner && phase !== 'creating');
  return Promise.all(candidates.map((record) => findInCluster(context, record)));
}

async function findInCluster(context: ClusterContext, { name, phase, plan }: PlannedRecord): Promise<ClusterSandboxes> {
  const isStopped = await isStoppedLocalCluster(context, name).catch(fallBackTo(false));
  const find = async (node: NodePlan) => {
    if (isStopped) return findSandboxesOnDisk(context, name, node);
    // The ports of a cluster that doesn't run may belong to another cluster by now.
    if (phase !== 'up') throw new Error(notRunning);
    return fetchEndedSandboxes(node, context.signal);
  };
  const results = await Promise.all(
    plan.nodes
      // Upstream agents can't remove sandboxes on request.
      .filter((node) => hasService(node, 'mesos-agent', 'embedded'))
      .map((node) => find(node).catch((error) => ({ node: node.name, why: describeSkipReason(error) }))),
  );
  context.signal.throwIfAborted();
  const nodes = results.flatMap((result) => ('count' in result && result.count > 0 ? [result] : []));
  return {
    name,
    count: nodes.reduce((sum, { count }) => sum + count, 0),
    bytes: nodes.reduce((sum, { bytes }) => sum + bytes, 0),
    nodes,
    skipped: results.filter((result) => 'why' in result),
  };
}

function describeSkipReason(error: unknown): string {
  const code = systemCode(error);
  if (code === 'ECONNREFUSED') return notRunning;
  return code === 'ETIMEDOUT' || code === 'ECONNRESET' ? "the agent doesn't answer" : messageOf(error);
}

/** In a cluster that runs, only an agent knows which of its tasks have ended. */
async function fetchEndedSandboxes(node: NodePlan, signal: AbortSignal): Promise<NodeSandboxes> {
  const { host, port } = node.allocation.published['mesos-agent'];
  const callAgent = async (method: string, query = '') => {
    const url = `http://${host}:${port}${endedSandboxesPath}${query}`;
    const { status, json, text } = await httpJson<EndedSandboxes>(url, { method, timeoutMs: workTimeoutMs, signal });
    if (status === 200 && json) return json;
    throw new Error(`the agent answered ${status}: ${text.trim().slice(0, 200)}`);
  };
  await httpJson(`http://${host}:${port}/health`, { timeoutMs: healthTimeoutMs, signal });
  // `until` is the agent's time of the count. Passing it back spares the sandboxes of tasks that have ended since.
  const { count, bytes, until } = await callAgent('GET');
  return { node: node.name, count, bytes, remove: () => callAgent('DELETE', `?until=${until}`) };
}

/** @returns what was removed, and why anything is left */
export async function removeEndedSandboxes(
  { nodes }: ClusterSandboxes,
  signal: AbortSignal,
): Promise<{ count: number; bytes: number; failures: string[] }> {
  const result = { count: 0, bytes: 0, failures: [] as string[] };
  for (const { node, remove } of nodes) {
    const { count, bytes, failure } = await remove().catch((error) => ({
      count: 0,
      bytes: 0,
      failure: describeSkipReason(error),
    }));
    signal.throwIfAborted();
    result.count += count;
    result.bytes += bytes;
    if (failure !== undefined) result.failures.push(`${node}: ${failure}`);
  }
  return result;
}
