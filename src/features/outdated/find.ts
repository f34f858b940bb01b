// Finds the apps and pods whose files or secrets have changed since a task started, for the planner and for `status`.
import { resolve } from 'node:path';
import { sourceLabels } from '#protocols/marathon/source-labels';
import { definitionOf, listTasks, type Workload } from '#protocols/marathon/workload';
import { createLimiter } from '#support/async/limiter';
import { fallBackTo } from '#support/ignored-errors';
import { createSharedTimeout, withSharedTimeout } from '../../clients/timeout.ts';
import { fetchWorkloads } from '../../clients/workloads.ts';
import { createClusterClients } from '../../cluster/access/clients.ts';
import type { OpenCluster } from '../../cluster/context.ts';
import { createSecretStore } from '../../cluster/data/secret-store.ts';
import { statePaths } from '../../runtime/paths.ts';
import type { OperationContext } from '../context.ts';
import type { FileCheck } from './internal/check-files.ts';
import { findChangedSecrets } from './internal/secrets.ts';
import type { GitReader, OutdatedApp } from './types.ts';

type Context = Pick<OperationContext, 'env'>;

interface OutdatedQuery {
  isSelected(id: string): boolean;
  /** All apps and pods of the cluster, if the command has just fetched them. */
  workloads?: readonly Workload[];
  /** Returns the readings that the command has taken already. Without it, git only runs if a file's time has changed. */
  readGit?: GitReader;
}

/** How long a command that has done its work waits for Marathon's list of tasks. */
const taskListTimeoutMs = 5000;
const maxParallelChecks = 8;

export async function findOutdatedApps(
  context: Context,
  cluster: OpenCluster,
  { isSelected, readGit, ...query }: OutdatedQuery,
): Promise<OutdatedApp[]> {
  const { secretsDir } = statePaths(context.env).cluster(cluster.record.name);
  const [workloads, stored] = await Promise.all([
    query.workloads ?? fetchRunning(cluster),
    createSecretStore(secretsDir).list().catch(fallBackTo([])),
  ]);
  const checkFiles = createFileChecker(context, cluster, workloads, { readGit });
  const checks = workloads
    .filter(({ id }) => isSelected(id))
    .map(async (workload) => ({
      app: workload.id,
      definitionFile: findDefinitionFile(workload),
      files: await checkFiles(workload),
      secrets: await findChangedSecrets(secretsDir, stored, workload),
    }));
  return (await Promise.all(checks)).filter(({ files, secrets }) => files.length + secrets.length > 0);
}

/**
 * Records what the tasks that this command has launched have started from, which a later check could only infer. It takes
 * a file that was written during the start for the app's output. It never fails.
 * @param ids by default, all apps and pods are looked at
 */
export async function recordBaselines(
  context: Context,
  cluster: OpenCluster | undefined,
  ids?: readonly string[],
): Promise<void> {
  // A test runner's process outlasts many edits, so its start says nothing about a task.
  if (!cluster || cluster.record.owner) return;
  const workloads = await fetchRunning(cluster);
  const launchedSince = performance.timeOrigin;
  const hasNewTask = (workload: Workload) =>
    (ids?.includes(workload.id) ?? true) &&
    listTasks(workload).some(({ startedAt = '' }) => Date.parse(startedAt) >= launchedSince);
  await Promise.all(
    workloads.filter(hasNewTask).map(createFileChecker(context, cluster, workloads, { launchedSince })),
  );
}

async function fetchRunning({ record: { plan } }: OpenCluster): Promise<Workload[]> {
  if (plan.endpoints.marathon.length === 0) return [];
  const marathon = withSharedTimeout(createClusterClients(plan).marathon, createSharedTimeout(taskListTimeoutMs));
  return fetchWorkloads(marathon).catch(fallBackTo([]));
}

function createFileChecker(
  { env }: Context,
  { record }: OpenCluster,
  workloads: readonly Workload[],
  options: Pick<FileCheck, 'readGit' | 'launchedSince'>,
): (workload: Workload) => Promise<string[]> {
  const settingsFiles = [record.configFile, ...record.config.apps, ...workloads.map(findDefinitionFile)].filter(
    (path) => typeof path === 'string',
  );
  const check = { ...options, env, cluster: record.name, settingsFiles, readings: new Map() };
  const limit = createLimiter(maxParallelChecks);
  return async (workload) => {
    if (!definitionOf(workload).labels?.[sourceLabels.folder]) return [];
    const { checkFiles } = await import('./internal/check-files.ts');
    return limit(() => checkFiles(check, workload)).catch(fallBackTo([]));
  };
}

function findDefinitionFile(workload: Workload): string | undefined {
  const { [sourceLabels.folder]: folder, [sourceLabels.files]: files } = definitionOf(workload).labels ?? {};
  return folder && files ? resolve(folder, files.replace(/^\S+ /, '')) : undefined;
}
