// Finds the apps and pods whose files or secrets have changed since a task started, for the planner and for `status`.
import { sourceLabels } from '#protocols/marathon/source-labels';
import { definitionOf, listTasks, type Workload } from '#protocols/marathon/workload';
import { createLimiter } from '#support/async/limiter';
import { fallBackTo, publishIgnoredError } from '#support/ignored-errors';
import { createSharedTimeout, withSharedTimeout } from '../../clients/timeout.ts';
import { fetchWorkloads } from '../../clients/workloads.ts';
import { createClusterClients } from '../../cluster/access/clients.ts';
import type { OpenCluster } from '../../cluster/context.ts';
import { createSecretStore } from '../../cluster/data/secret-store.ts';
import { statePaths } from '../../runtime/paths.ts';
import type { OperationContext } from '../context.ts';
import type { WorkloadFields } from '../definitions/shape.ts';
import type { FileCheck } from './internal/check-files.ts';
import { findChangedSecrets } from './internal/secrets.ts';
import { findDefinitionFile, listDefinitionPaths, toProjectPaths } from './project-paths.ts';
import type { FileComparison, GitReader, OutdatedApp } from './types.ts';

type Context = Pick<OperationContext, 'env'>;

interface OutdatedQuery {
  isSelected(id: string): boolean;
  /** All apps and pods of the cluster, if the command has just fetched them. */
  workloads?: readonly Workload[];
  /** Returns the readings that the command has taken already. Without it, git only runs if a file's time has changed. */
  readGit?: GitReader;
  /** The absolute paths of the definitions that the command has read, which the cluster may not know yet. */
  definitionFiles?: readonly string[];
}

type CheckOptions = Pick<FileCheck, 'readGit' | 'launchedSince'> & Pick<OutdatedQuery, 'definitionFiles'>;

/** How long a command that has done its work waits for Marathon's list of tasks. */
const taskListTimeoutMs = 5000;
const maxParallelChecks = 8;

export async function findOutdatedApps(
  context: Context,
  cluster: OpenCluster,
  query: OutdatedQuery,
): Promise<OutdatedApp[]> {
  return (await compareApps(context, cluster, query)).filter(({ files, secrets }) => files.length + secrets.length > 0);
}

/** Compares each selected app with what its tasks have started from, and also returns those that are current. */
export async function compareApps(
  context: Context,
  cluster: OpenCluster,
  { isSelected, workloads: knownWorkloads, ...options }: OutdatedQuery,
): Promise<OutdatedApp[]> {
  const { secretsDir } = statePaths(context.env).cluster(cluster.record.name);
  const [workloads, stored] = await Promise.all([
    knownWorkloads ?? fetchRunning(cluster),
    createSecretStore(secretsDir).list().catch(fallBackTo([])),
  ]);
  const checkFiles = createFileChecker(context, cluster, workloads, options);
  const checks = workloads
    .filter(({ id }) => isSelected(id))
    .map(async (workload) => ({
      app: workload.id,
      definitionFile: findDefinitionFile(workload),
      ...(await checkFiles(workload)),
      secrets: await findChangedSecrets(secretsDir, stored, workload),
    }));
  return Promise.all(checks);
}

/**
 * Records what the tasks that this command has launched have started from, before later edits put that in doubt.
 * It never fails.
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

/**
 * Records the paths that apps depend on, before they get new tasks. It never fails.
 * @param apps the definitions, by their absolute ids
 */
export async function recordPlannedApps(
  context: Context,
  cluster: OpenCluster,
  apps: ReadonlyMap<string, WorkloadFields>,
  options: Required<Pick<OutdatedQuery, 'readGit' | 'definitionFiles'>>,
): Promise<void> {
  const folderApps = [...apps].filter(([, { labels }]) => labels?.[sourceLabels.folder]);
  if (folderApps.length === 0) return;
  const { recordPlannedPaths } = await import('./internal/check-files.ts');
  const check = await createCheck(context, cluster, [], options);
  await Promise.all(folderApps.map(([id, app]) => recordPlannedPaths(check, id, app).catch(publishIgnoredError)));
}

async function fetchRunning({ record: { plan } }: OpenCluster): Promise<Workload[]> {
  if (plan.endpoints.marathon.length === 0) return [];
  const marathon = withSharedTimeout(createClusterClients(plan).marathon, createSharedTimeout(taskListTimeoutMs));
  return fetchWorkloads(marathon).catch(fallBackTo([]));
}

function createFileChecker(
  context: Context,
  cluster: OpenCluster,
  workloads: readonly Workload[],
  options: CheckOptions,
): (workload: Workload) => Promise<FileComparison> {
  let check: Promise<FileCheck> | undefined;
  const limit = createLimiter(maxParallelChecks);
  return async (workload) => {
    if (!definitionOf(workload).labels?.[sourceLabels.folder]) return { files: [] };
    const { checkFiles } = await import('./internal/check-files.ts');
    const shared = await (check ??= createCheck(context, cluster, workloads, options));
    return limit(() => checkFiles(shared, workload)).catch(fallBackTo({ files: [] }));
  };
}

async function createCheck(
  context: Context,
  cluster: OpenCluster,
  workloads: readonly Workload[],
  { definitionFiles = [], ...options }: CheckOptions,
): Promise<FileCheck> {
  const { name, configFile } = cluster.record;
  const knownPaths = await listDefinitionPaths(context, cluster, workloads);
  const project = toProjectPaths([...knownPaths, ...definitionFiles], configFile);
  return { ...options, env: context.env, cluster: name, project, readings: new Map() };
}
