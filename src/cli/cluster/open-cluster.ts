import { adaptCommands } from '#support/command-lines';
import { amendError, DevclusterError } from '#support/errors';
import type { MarathonClient } from '../../clients/marathon.ts';
import type { MesosClient } from '../../clients/mesos.ts';
import { createClusterClients } from '../../cluster/access/clients.ts';
import {
  type ClusterContext,
  createClusterContext,
  type OpenCluster,
  type OpenOptions,
  openCluster as open,
} from '../../cluster/context.ts';
import { withOwnDaemonInspection } from '../../cluster/daemon/mismatch.ts';
import type { ClusterRecord } from '../../cluster/state/record.ts';
import { loadClusterName } from '../../config/load.ts';
import type { Allocation, ClusterPlan } from '../../topology/types.ts';
import type { CommandContext } from '../table/spec.ts';
import { configSources, resolveScope } from './configuration.ts';

/** The cluster that a command applies to, with clients for its services. */
export interface CliCluster extends OpenCluster {
  context: ClusterContext;
  plan: ClusterPlan;
  allocation: Allocation;
  marathon: MarathonClient;
  mesos: MesosClient;
}

export function toClusterContext(context: CommandContext): ClusterContext {
  return createClusterContext({ env: context.env, progress: context.progress, signal: context.signal });
}

/** The name from -c, DEVCLUSTER_NAME, the configuration file or the default, in this order. */
export async function resolveClusterName(context: CommandContext): Promise<string> {
  return context.scope?.cluster ?? loadClusterName(configSources(context));
}

/** Reads a cluster's record, if it has one. A damaged record is reported by the steps that need the cluster. */
export function readRecordIfIntact(context: CommandContext, name: string): Promise<ClusterRecord | undefined> {
  return toClusterContext(context)
    .records.read(name)
    .catch(() => undefined);
}

/** The name under which snapshots are stored: the main checkout's for a worktree's own cluster, otherwise the cluster's. */
export async function resolveProjectName(context: CommandContext): Promise<string> {
  const { cluster, worktreeCluster } = await resolveScope(context);
  const record = await readRecordIfIntact(context, cluster);
  if (record) return record.worktreeOf ?? cluster;
  return worktreeCluster?.name === cluster ? worktreeCluster.worktreeOf : cluster;
}

/** @throws DevclusterError notFound if there is no such cluster; conflict if a node is incompatible */
export async function openCluster(context: CommandContext, options?: OpenOptions): Promise<CliCluster> {
  const clusterContext = toClusterContext(context);
  const name = await resolveClusterName(context);
  const cluster = await open(clusterContext, name, options).catch(async (error: unknown) => {
    throw await withWorktreeHint(context, name, error);
  });
  const { record } = cluster;
  const { plan, allocation } = record;
  const runtime = withOwnDaemonInspection(clusterContext, cluster);
  return { context: clusterContext, record, plan, allocation, runtime, ...createClusterClients(plan) };
}

/** The usual hint offers the existing clusters, which in a worktree would lead to the main checkout's data. */
async function withWorktreeHint(context: CommandContext, name: string, error: unknown): Promise<unknown> {
  if (!(error instanceof DevclusterError) || error.code !== 'NO_SUCH_CLUSTER') return error;
  const { worktreeCluster } = await resolveScope(context);
  if (worktreeCluster?.name !== name) return error;
  return amendError(error, {
    hint: adaptCommands('This worktree has its own cluster. Start it with `devcluster up`.'),
  });
}
