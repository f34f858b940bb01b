// Recognises the upgrades in which the upstream Marathon stops no old task; see #protocols/marathon/upgrade-stall.
import type { MarathonReader } from '#protocols/marathon/reader';
import type { AppInfo, MarathonInfo } from '#protocols/marathon/types';
import { canStallUpgrades, forbidsExtraTask, hasUncountedTasks } from '#protocols/marathon/upgrade-stall';
import { countDesiredInstances, type Workload } from '#protocols/marathon/workload';
import { type Cause, type MarathonResponses, usualStartMs } from './cause.ts';
import { describeMesosCheck, formatScaleCommand } from './upgrade-advice.ts';

/** Fetches the value of `appsKeepingOldTasks`. An upgrade that makes progress costs no request. Never rejects. */
export async function fetchAppsKeepingOldTasks(
  { apps, deployments, at = Date.now() }: Pick<MarathonResponses, 'apps' | 'deployments' | 'at'>,
  marathon: Pick<MarathonReader, 'version'> & { info(): Promise<MarathonInfo> },
): Promise<string[]> {
  const restartingIds = deployments
    .filter(({ version }) => at - Date.parse(version) >= usualStartMs)
    .flatMap(({ currentActions }) => currentActions.filter(({ action }) => action === 'RestartApplication'))
    .map(({ app }) => app);
  const keepsOldTasks = async ({ id, tasks = [] }: AppInfo) => {
    if (!canStallUpgrades(await marathon.info())) return false;
    const versions = [...new Set(tasks.map(({ version }) => version!))];
    return (await Promise.all(versions.map((version) => marathon.version(id, version)))).every(hasUncountedTasks);
  };
  const waiting = apps.filter((app) => restartingIds.includes(app.id) && runsOnlyOldTasks(app));
  const results = await Promise.all(waiting.map((app) => keepsOldTasks(app).catch(() => false)));
  return waiting.filter((_, i) => results[i]).map(({ id }) => id);
}

function runsOnlyOldTasks({ tasks = [], instances, version }: AppInfo): boolean {
  return (
    tasks.length >= instances &&
    tasks.every((task) => task.state === 'TASK_RUNNING' && task.version && task.version !== version)
  );
}

/** Corrects an app's cause if Marathon stops none of its old tasks. */
export function addStalledUpgrade(
  app: AppInfo,
  cause: Cause | undefined,
  { appsKeepingOldTasks }: MarathonResponses,
): Cause | undefined {
  if (!appsKeepingOldTasks?.includes(app.id)) return cause;
  if (!forbidsExtraTask(app)) return cause?.kind === 'unplaced' ? { ...cause, keepsOldTasks: true } : cause;
  const problem =
    'Marathon stops no old task, since Mesos runs none of its health checks, and `upgradeStrategy` allows no extra one';
  return {
    kind: 'starting',
    reason: { type: 'stalled-upgrade' },
    awaits: `an upgrade that has stalled: ${problem}. ${describeStallRemedy(app)}`,
  };
}

export function describeUnhealthyStall(workload: Workload): string {
  return `${workload.id}: this will stall, since Marathon replaces no unhealthy instance that has a volume. ${suggestStopAndStart(workload)}.`;
}

function suggestStopAndStart(workload: Workload): string {
  const stop = formatScaleCommand(workload.id, 0, { force: true });
  const start = formatScaleCommand(workload.id, countDesiredInstances(workload));
  return `Run ${stop} and, once it has stopped, ${start}, which keeps its data`;
}

/** The last sentence has no full stop, like that of a diagnosis. */
export function describeStallRemedy(app: AppInfo): string {
  const prevention = hasUncountedTasks(app)
    ? `. To prevent this, ${describeMesosCheck(app)}, and deploy that while it is stopped`
    : '';
  return suggestStopAndStart(app) + prevention;
}

export const isStalledUpgrade = (cause: Cause): boolean =>
  cause.kind === 'starting' && cause.reason.type === 'stalled-upgrade';
