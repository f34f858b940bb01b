// Starts stopped apps and pods again, and restarts those that run.
import { adaptCommands } from '#support/command-lines';
import { DevclusterError } from '#support/errors';
import { finishCommandThatStopped } from '../recovery/interrupted.ts';
import { emptyChange } from '../rollout/change.ts';
import { prepareEdit } from '../rollout/prepare-edit.ts';
import { type Deployment, runDeployment } from '../rollout/run-deployment.ts';
import { fetchStoredVersions } from '../versions/history.ts';
import type { StoredVersion } from '../versions/restore-plan.ts';
import { maxStoredVersions, openStopRecords } from '../versions/stop-records.ts';
import { findInstancesBeforeScaling, findStoppedInstances, type ScaledVersion } from './internal/earlier-instances.ts';
import { changeTogether, type Member, refreshLevel, type Selection, withSelection } from './internal/selection.ts';
import type { AppOutcome, AppsRequest } from './types.ts';

type Action = 'start' | 'restart';

/** A member with the number of instances that it gets if it has none. */
interface PlannedMember extends Member {
  desired: number;
}

/** Starts an app, a pod or the members of a group, each after those that it depends on, and waits until they run. */
export function startApps(request: AppsRequest): Promise<AppOutcome[]> {
  return runInOrder(request, 'start');
}

/** Like `startApps`, but also replaces the tasks of those that run. */
export function restartApps(request: AppsRequest): Promise<AppOutcome[]> {
  return runInOrder(request, 'restart');
}

/** The cluster is only locked for the plan, so that an app that never gets healthy doesn't block other commands. */
async function runInOrder(request: AppsRequest, action: Action): Promise<AppOutcome[]> {
  const { context, destination } = request;
  const levels = await withSelection(request, action, (selection) => planLevels(request, selection));
  const outcomes: AppOutcome[] = [];
  for (const level of levels) {
    context.signal.throwIfAborted();
    // A `snapshot restore` may have begun since the plan, and no app may start with a part of its data.
    for (const { id } of level) await finishCommandThatStopped(context, destination.cluster, id);
    const members = await refreshLevel(request, level);
    outcomes.push(...(await changeTogether(members, (member) => runMember(request, action, member))));
  }
  return outcomes;
}

async function planLevels(request: AppsRequest, selection: Selection): Promise<PlannedMember[][]> {
  const planMember = async (member: Member) => ({ ...member, desired: await decideInstances(request, member) });
  const levels: PlannedMember[][] = [];
  for (const level of selection.levels) levels.push(await changeTogether(level, planMember));
  await warnOfStoppedDependencies(request, selection, levels.flat());
  return levels;
}

/**
 * A group's member only gets instances if `stop` has taken them. An app that is named itself also gets those from
 * before a `scale 0`.
 * @throws DevclusterError notFound / NO_EARLIER_INSTANCES
 */
async function decideInstances(request: AppsRequest, member: Member): Promise<number> {
  const { id, instances } = member;
  if (instances > 0) return instances;
  const { beforeStop, beforeScaling } = await fetchEarlierInstances(request, member);
  if (!request.ids.includes(id)) return beforeStop ?? 0;
  const earlier = beforeStop ?? beforeScaling;
  if (earlier !== undefined) return earlier;
  throw new DevclusterError('notFound', 'NO_EARLIER_INSTANCES', `${id} has 0 instances, and no number to return to`, {
    hint: adaptCommands`Choose one, for instance with \`devcluster scale ${id} 1\`.`,
  });
}

async function fetchEarlierInstances({ context, destination }: AppsRequest, { id, current }: Member) {
  const stored = await fetchStoredVersions(destination.marathon, current, maxStoredVersions);
  const history = [current, ...stored.filter(({ version }) => version < current.version)].map(toScaledVersion);
  return {
    beforeStop: findStoppedInstances(openStopRecords(context, destination).read(id), history),
    beforeScaling: findInstancesBeforeScaling(history),
  };
}

function toScaledVersion(stored: StoredVersion): ScaledVersion {
  const { version } = stored;
  if ('scaling' in stored) return { version, instances: stored.scaling.instances };
  return { version, instances: stored.instances, configChangedAt: stored.versionInfo?.lastConfigChangeAt };
}

async function warnOfStoppedDependencies(
  request: AppsRequest,
  { deployed, graph }: Selection,
  planned: readonly PlannedMember[],
): Promise<void> {
  const running = planned.filter(({ desired }) => desired > 0).map(({ id }) => id);
  for (const app of deployed.filter(({ id, instances }) => instances === 0 && !running.includes(id))) {
    const dependents = running.filter((each) => graph.get(each)?.includes(app.id));
    if (dependents.length === 0 || (await fetchEarlierInstances(request, app)).beforeStop === undefined) continue;
    request.context.progress.warn(
      adaptCommands`${app.id} is stopped, but is a dependency of ${dependents.join(', ')}. \`devcluster start ${app.id}\` starts it.`,
    );
  }
}

async function runMember(request: AppsRequest, action: Action, member: PlannedMember): Promise<AppOutcome> {
  const { context, destination, options } = request;
  const { id, instances, desired } = member;
  const outcome = { id, instances: instances || desired };
  const deploy = (verb: Action, change: Deployment['change']) =>
    runDeployment(
      context,
      destination,
      { title: `${verb} ${id}`, apps: [id], change },
      { ...options, throwsIfReplaced: true },
    );
  if (outcome.instances === 0) return { ...outcome, change: 'none' };
  if (instances === 0) {
    const { change } = await prepareEdit(context, destination, member.current, { instances: desired });
    return { ...outcome, change: 'started', deployment: await deploy('start', change) };
  }
  if (action === 'restart') {
    const { change } = await prepareEdit(context, destination, member.current, 'restart');
    return { ...outcome, change: 'restarted', deployment: await deploy('restart', change) };
  }
  // An app that has instances may still be starting or failing, so it is checked before its dependents start.
  await deploy('start', emptyChange);
  return { ...outcome, change: 'none' };
}
