// Stops apps and pods by scaling them to 0, and records their numbers of instances for `start`.
// That works with every Marathon, and `up` and `deploy` need no special case. Each member of a group gets its own
// deployment, since Marathon would stop them in the order in which it starts them.

import { listAffectedIds } from '#protocols/marathon/workload';
import { poll } from '#support/async/poll';
import { adaptCommands } from '#support/command-lines';
import { DevclusterError } from '#support/errors';
import { runStep } from '#support/steps/run-steps';
import { mayHaveBeenProcessed } from '../../clients/http.ts';
import type { AcceptedChange, ChangeRequest } from '../rollout/change.ts';
import { type DeployOptions, runDeployment } from '../rollout/run-deployment.ts';
import { planScaling } from '../rollout/scaling.ts';
import { openStopRecords, type StopRecords } from '../versions/stop-records.ts';
import type { StoppingApp } from '../volumes/grace-periods.ts';
import { withGracePeriods } from '../volumes/graceful-stop.ts';
import { describeSpareVolumes } from '../volumes/spare-volumes.ts';
import { fetchAppsWithData } from './internal/apps-with-data.ts';
import { changeTogether, type Member, refreshLevel, toMember, withSelection } from './internal/selection.ts';
import type { AppOutcome, AppsRequest } from './types.ts';

const pollIntervalMs = 100;

type StopRequest = Pick<AppsRequest, 'context' | 'destination'> & { options: DeployOptions };

/**
 * Stops an app, a pod or the members of a group, each before those that it depends on. The cluster stays locked until
 * the tasks have ended, so that no snapshot, `up` or `down` interrupts their last writes.
 */
export function stopApps(request: AppsRequest): Promise<AppOutcome[]> {
  return withSelection(request, 'stop', async ({ levels }) => {
    const running = levels.flat().filter(({ instances }) => instances > 0);
    const appsWithData = await fetchAppsWithData(request, running);
    const outcomes: AppOutcome[] = [];
    for (const level of levels.toReversed()) {
      request.context.signal.throwIfAborted();
      const levelWithData = appsWithData.filter(({ id }) => level.some((member) => member.id === id));
      outcomes.push(...(await stopLevel(request, await refreshLevel(request, level), levelWithData)));
    }
    return outcomes;
  });
}

/** Stops one app for a command that holds its own locks, and waits until its tasks have ended. */
export async function stopAppWithoutLock(request: StopRequest, id: string): Promise<void> {
  await stopMember(request, toMember(await request.destination.marathon.app(id)), []);
}

async function stopLevel(
  request: AppsRequest,
  level: readonly Member[],
  appsWithData: readonly StoppingApp[],
): Promise<AppOutcome[]> {
  const { context, destination } = request;
  const idsWithData = appsWithData.map(({ id }) => id);
  let outcomes: AppOutcome[] = [];
  const stopAll = async () => {
    outcomes = await changeTogether(level, (member) => stopMember(request, member, idsWithData));
  };
  await (appsWithData.length > 0 ? withGracePeriods({ context, destination }, appsWithData, stopAll) : stopAll());
  return outcomes;
}

async function stopMember(
  request: StopRequest,
  member: Member,
  appsWithGracePeriods: readonly string[],
): Promise<AppOutcome> {
  const { context, destination, options } = request;
  const { id } = member;
  if (member.instances === 0) {
    await waitForEarlierStop(request, id);
    return { id, change: 'none', instances: 0 };
  }
  // `withGracePeriods` gives this warning for its own apps.
  const warning = !appsWithGracePeriods.includes(id) && describeSpareVolumes(destination.cluster.plan, member);
  if (warning) context.progress.warn(warning);
  const records = openStopRecords(context, destination);
  let submission: Promise<AcceptedChange> | undefined;
  const change = (submit: Submit) => (submission = submitAndRecordStop(records, member, submit));
  try {
    const stop = { title: `stop ${id}`, apps: [], change, appsWithGracePeriods };
    const deployment = await runDeployment(context, destination, stop, { ...options, throwsIfReplaced: true });
    return { id, change: 'stopped', instances: 0, deployment };
  } finally {
    // Ctrl-C ends the wait but not the request, whose version still has to be recorded.
    await Promise.allSettled([submission]);
  }
}

type Submit = (request: ChangeRequest) => Promise<AcceptedChange>;

/** The number is stored before the request is sent, so that a killed command can't lose it. */
async function submitAndRecordStop(records: StopRecords, member: Member, submit: Submit): Promise<AcceptedChange> {
  const { id, instances, current } = member;
  const before = records.read(id);
  const stoppedFrom = { version: current.version, instances };
  records.write(id, { ...before, stoppedFrom });
  const accepted = await submit(planScaling(member, 0)).catch((error: unknown) => {
    if (!mayHaveBeenProcessed(error)) records.write(id, before);
    throw error;
  });
  records.write(id, { versions: [...before.versions, accepted.version], stoppedFrom });
  return accepted;
}

/** An app without instances may still have tasks, if an earlier command was interrupted while they were ending. */
async function waitForEarlierStop({ context, destination, options }: StopRequest, id: string): Promise<void> {
  const { progress, signal } = context;
  const isDeploying = async () => (await destination.marathon.deployments()).flatMap(listAffectedIds).includes(id);
  if (!(await isDeploying())) return;
  await runStep(progress, `stop ${id}`, async () => {
    const timing = { timeoutMs: options.timeoutSeconds * 1000, intervalMs: pollIntervalMs, signal };
    if (!(await poll(isDeploying, { until: (isBusy) => !isBusy, ...timing }))) return;
    const message = `${id} hasn't stopped after ${options.timeoutSeconds} s`;
    throw new DevclusterError('deployment', 'DEPLOYMENT_TIMEOUT', message, {
      hint: adaptCommands('`devcluster apps` says why.'),
    });
  });
}
