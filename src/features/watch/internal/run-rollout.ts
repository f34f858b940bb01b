// Carries out one rollout with the steps of plain `deploy`.
import { toAbsoluteId } from '#protocols/marathon/definition/path-id';
import { allApps, isPod, mapApps } from '../../definitions/definition.ts';
import { selectMembers } from '../../definitions/select-apps.ts';
import type { WorkloadDefinition } from '../../definitions/shape.ts';
import { deployBatch, prepareBatch } from '../../deploy/deploy.ts';
import type { BatchRun, Command } from '../../deploy/types.ts';
import { type ChangeRequest, emptyChange, type MarathonChange, toChange } from '../../rollout/change.ts';
import type { Deployed } from '../../rollout/run-deployment.ts';
import { isLeftAlone } from './apply-rollout.ts';
import { type Attempt, listAttempts, type Rollout, type Schedule } from './schedule.ts';
import type { Scheduler } from './scheduler.ts';

/** What a rollout needs from the latest save. */
export type RolloutRun = Command & Pick<BatchRun, 'turn'>;

/** Runs the members' jobs, and deploys the members. It may be repeated. @returns undefined if only jobs were to run */
export async function runRollout(
  run: RolloutRun,
  scheduler: Scheduler,
  rollout: Rollout,
): Promise<Deployed | undefined> {
  const listMembers = () => listAttempts(scheduler.schedule, rollout.keys).filter(({ goal }) => goal !== 'jobs');
  await runJobs(run, scheduler, rollout);
  run.context.signal.throwIfAborted();
  if (listMembers().length === 0) return undefined;
  scheduler.dispatch({ kind: 'sending', rollout: rollout.id, now: new Date() });
  const request = { ...run.request, local: undefined };
  const batchRun = { ...run, ...describeBatch(scheduler.schedule, rollout, listMembers()), request };
  const outcome = await deployBatch(batchRun);
  run.context.signal.throwIfAborted();
  // Another app's deployment may have cancelled the upgrade meanwhile. The next deployment notices that at its start.
  const isInterrupted = listMembers().some(({ goal, sent }) => goal === 'follow' && sent?.progress === 'starting');
  return isInterrupted ? deployBatch(batchRun) : outcome;
}

/** The jobs run app by app, so that a failure shows whose it is. */
async function runJobs(run: RolloutRun, scheduler: Scheduler, { id: rollout, batch, keys }: Rollout): Promise<void> {
  const { local } = run.request;
  for (const id of new Set(local?.prepare?.map(({ app }) => toAbsoluteId(app)))) {
    run.context.signal.throwIfAborted();
    const member = listAttempts(scheduler.schedule, keys).find(({ plan, sent }) => plan.key === id && !sent);
    if (!member || member.origin.skipsJobs) continue;
    scheduler.dispatch({ kind: 'preparing', rollout, app: id });
    const request = { ...run.request, local: { ...local!, prepare: member.plan.jobs } };
    const keptIds = isLeftAlone(scheduler.schedule, member) ? [id] : [];
    await prepareBatch({ ...run, ...batch, request, batch: batch.definitions, keptIds });
  }
}

function describeBatch(
  schedule: Schedule,
  { batch, isWhole }: Rollout,
  members: readonly Attempt[],
): Omit<BatchRun, keyof RolloutRun> {
  const ids = members.flatMap(({ sent }) => sent?.definition.id ?? []);
  const keptIds = [...schedule.deployedInputs.keys()];
  const { definitions, roots, steps } = batch;
  if (!isWhole) {
    const unstored = listUnstoredDefinitions(members).filter(({ id }) => !keptIds.includes(id));
    const change = toPartialChange(unstored, listGroupFields(schedule, batch));
    return { batch: selectMembers(definitions, (id) => ids.includes(id)), roots: ids, steps, change };
  }
  const withStoredDefinition = (app: WorkloadDefinition, id: string) => {
    const { sent, plan } = schedule.attempts.get(id) ?? {};
    return sent?.definition ?? (plan?.kind === 'app' ? plan.definition : app);
  };
  const { apps: allDefinitions, groups } = mapApps({ ...definitions, source: '' }, withStoredDefinition);
  const hasAllApps = allApps(definitions).every(({ id }) => ids.includes(id));
  return {
    batch: { ...definitions, apps: allDefinitions, groups },
    roots,
    steps,
    keptIds,
    ...(!hasAllApps && { awaitedApps: ids }),
  };
}

/**
 * Leaves out the apps that Marathon is known to have. It gives an app in a group other defaults than one that is sent
 * alone, so it would restart them, and cancel the deployment that they are part of.
 */
export function listUnstoredDefinitions(members: readonly Attempt[]): WorkloadDefinition[] {
  const isStored = ({ goal, sent }: Attempt) =>
    goal === 'confirm' || (goal === 'follow' && sent?.progress !== undefined);
  return members.flatMap((member) => (isStored(member) ? [] : (member.sent?.definition ?? [])));
}

/** Returns the change of a group's own fields, if the group waits. Marathon keeps the lists that a group omits. */
function listGroupFields({ attempts }: Schedule, batch: Rollout['batch']): ChangeRequest[] {
  const isPending = ({ plan, phase }: Attempt) => plan.batch === batch && plan.kind === 'group' && phase !== 'done';
  if (![...attempts.values()].some(isPending)) return [];
  return batch.definitions.groups.map(({ apps: _apps, pods: _pods, groups: _groups, ...group }) => ({
    kind: 'putGroup',
    group,
  }));
}

/** Only a whole group can have its fields, pods and apps in one request. */
function toPartialChange(
  definitions: readonly WorkloadDefinition[],
  groupFields: readonly ChangeRequest[],
): MarathonChange {
  const parts = [...definitions.filter(isPod).map((pod) => [pod]), definitions.filter((app) => !isPod(app))];
  const requests = parts.filter(({ length }) => length > 0).map((apps) => toChange({ apps, groups: [] }));
  return [...groupFields, ...requests.slice(0, -1), requests.at(-1) ?? emptyChange];
}
