// Adds to diagnoses what the cluster can see of the failing tasks. No verdict depends on anything in this file.

import { definitionOf, isPodStatus, listTasks, type Workload } from '#protocols/marathon/workload';
import { maskSecrets } from '#support/secrets/mask';
import { omitUndefined } from '#support/values/omit-undefined';
import { awaitLaunch, type Cause, hasOldTasks, type MarathonResponses } from './cause.ts';
import { type Diagnosis, diagnoseApps } from './diagnose.ts';
import { domainOf, type Evidence, gather, gatherProjectApps } from './evidence.ts';
import { fetchFailureLines, findUnhealthyPeriod } from './internal/failure-output.ts';
import { findPodCause, findUnrecoveredPodEnd } from './internal/pod-cause.ts';
import { readCheckStatus, wasKilledByCheck } from './internal/rules/checks.ts';
import { applyRules } from './internal/rules/index.ts';
import type { Situation } from './internal/rules/types.ts';
import { findStuckPodCause, findStuckTask, listStuckContainers, withoutOldTasks } from './internal/stuck-tasks.ts';
import { listQuotedSecrets, listQuotedTexts, listSecretsOf, removeSecrets } from './masking.ts';
import type { Observation } from './observation.ts';
import { listCurrentRefusals } from './refusals.ts';
import { describeTask, type TaskProfile } from './task-profile.ts';
import { inspectInTime } from './timed-inspection.ts';

/** If more apps than this fail at once, the others keep their plain diagnosis. */
const maxObservedApps = 20;
const conditionalAfterSeconds = 30;

export interface InspectionScope {
  isSelected?: ((app: string) => boolean) | undefined;
  /** Whether to add all that can be observed of the failing tasks, which may take seconds. */
  inspectsTasks?: boolean;
}

/** Says why apps and pods don't work, including those that only seem to run. */
export async function inspectApps(
  responses: MarathonResponses,
  evidence: Evidence,
  { isSelected = () => true, inspectsTasks }: InspectionScope,
): Promise<Diagnosis[]> {
  const selected = selectApps(responses, isSelected);
  const { at = Date.now() } = responses;
  const findCauseOfPod: typeof findPodCause = (pod, queued, endOf = () => undefined) => {
    const cause = findPodCause(pod, queued, endOf);
    return cause && cause.kind !== 'starting' ? cause : (findUnrecoveredPodEnd(pod, { endOf, at }) ?? cause);
  };
  const diagnoses = await addStuckVersions(selected, await diagnoseApps(selected, evidence, findCauseOfPod), evidence);
  if (!inspectsTasks) return diagnoses;
  return (await addObservations(responses, diagnoses, evidence)).map(withoutEarlyRemedies);
}

function selectApps(responses: MarathonResponses, isSelected: (app: string) => boolean): MarathonResponses {
  const { apps, pods } = responses;
  return { ...responses, apps: apps.filter(({ id }) => isSelected(id)), pods: pods.filter(({ id }) => isSelected(id)) };
}

/** Adds a diagnosis for each app or pod that seems to run, although the tasks of its current version are stuck. */
export async function addStuckVersions(
  responses: MarathonResponses,
  diagnoses: readonly Diagnosis[],
  evidence: Evidence,
): Promise<Diagnosis[]> {
  const { deployments, at = Date.now() } = responses;
  const seemsToRun = ({ id }: Workload) => !diagnoses.some(({ app }) => app === id);
  const apps = responses.apps
    .filter((app) => seemsToRun(app) && hasOldTasks(app) && findStuckTask(app, deployments, at))
    .map(withoutOldTasks);
  const pods = responses.pods.filter((pod) => seemsToRun(pod) && findStuckPodCause(pod, at));
  if (apps.length + pods.length === 0) return [...diagnoses];
  const stuck = await diagnoseApps({ ...responses, apps, pods }, evidence, (pod) => findStuckPodCause(pod, at));
  return [...diagnoses, ...stuck];
}

export interface ObservationLimits {
  /** How long each app's inspection may take. */
  timeoutMs?: number;
  /** Earlier results, which stand in for the inspections that take longer. */
  previous?: readonly Diagnosis[];
}

/** Inspects one task or pod instance for each diagnosis, and applies the rules. */
export function addObservations(
  responses: MarathonResponses,
  diagnoses: readonly Diagnosis[],
  evidence: Evidence,
  { timeoutMs = 3000, previous = [] }: ObservationLimits = {},
): Promise<Diagnosis[]> {
  return Promise.all(
    diagnoses.map(async (diagnosis, i): Promise<Diagnosis> => {
      const incomplete: Diagnosis = { ...diagnosis, isInspectionIncomplete: true };
      if (i >= maxObservedApps) return incomplete;
      const inspection = await inspectInTime(evidence, { subject: diagnosis.app, timeoutMs }, (watched) =>
        observeApp(responses, diagnosis, watched),
      );
      const inspected = inspection.isComplete ? diagnosis : incomplete;
      const observations =
        inspection.observations ??
        previous.find(({ app, kind }) => app === diagnosis.app && kind === diagnosis.kind)?.observations;
      if (!observations?.length) return inspected;
      const startingSeconds = measureStartingSeconds(responses, diagnosis);
      return { ...inspected, observations, ...(startingSeconds && { startingSeconds }) };
    }),
  );
}

function measureStartingSeconds(responses: MarathonResponses, diagnosis: Diagnosis): number | undefined {
  const workload = [...responses.apps, ...responses.pods].find(({ id }) => id === diagnosis.app);
  if (!workload || diagnosis.kind !== 'starting') return undefined;
  const [taskId] = selectTasks(workload, diagnosis, responses);
  const startedAt = listTasks(workload).find(({ id }) => id === taskId)?.startedAt;
  return startedAt ? Math.floor(((responses.at ?? Date.now()) - Date.parse(startedAt)) / 1000) : undefined;
}

/**
 * A task that may still be starting gets no advice, since a sound one can listen on loopback first, or answer 404. Once
 * it has run for long, it gets the advice as a condition.
 */
export function withoutEarlyRemedies(diagnosis: Diagnosis): Diagnosis {
  if (diagnosis.kind !== 'starting') return diagnosis;
  const { observations = [], ...rest } = diagnosis;
  const hasLasted = (diagnosis.startingSeconds ?? 0) >= conditionalAfterSeconds;
  const shown = observations
    .map(({ rule, fact, remedy }) =>
      omitUndefined<Observation>({ rule, fact, conditionalRemedy: hasLasted ? remedy : undefined }),
    )
    .filter(({ fact, conditionalRemedy }) => fact || conditionalRemedy);
  return shown.length > 0 ? { ...rest, observations: shown } : rest;
}

async function observeApp(responses: MarathonResponses, cause: Diagnosis, evidence: Evidence): Promise<Observation[]> {
  const workloads = [...responses.apps, ...responses.pods];
  const workload = workloads.find(({ id }) => id === cause.app);
  if (!workload) return [];
  const peers = workloads.filter((each) => each !== workload);
  const situation: Situation = { cause, workload, peers, seen: {}, lookups: [], domain: domainOf(evidence) };
  const tasks = selectTasks(workload, cause, responses).flatMap((id) => describeTask(workload, id) ?? []);
  if (tasks.length === 0) return applyRules(situation);
  const period = cause.kind === 'unhealthy' ? findUnhealthyPeriod(workload, tasks[0]!.id) : undefined;
  const ofFirst: Situation = { ...situation, period, hasWorked: period !== undefined };
  // The cause quotes the check of a pod's first stuck container, so it doesn't apply to the others.
  const ofOthers: Situation = { ...situation, cause: awaitLaunch(false) };
  return (await Promise.all(tasks.map((task, i) => observeTask(i === 0 ? ofFirst : ofOthers, task, evidence)))).flat();
}

/** Inspects a task, and applies the rules. */
export async function observeTask(situation: Situation, task: TaskProfile, evidence: Evidence): Promise<Observation[]> {
  const { cause, workload } = situation;
  const [seen, failureLines, lookups = [], storedSecrets = [], connections = []] = await Promise.all([
    inspectTask(task, cause, evidence),
    fetchFailureLines(situation, task.id, evidence),
    gather(evidence, 'the failed look-ups', () => evidence.dns?.failedLookups(task.host)),
    evidence.secrets?.(),
    evidence.refusedConnections?.(),
  ]);
  const workloads = [workload, ...situation.peers];
  const checkStatus = readCheckStatus(cause) ?? (await probeCheck(task, seen, evidence));
  const secrets = listSecretsOf(definitionOf(workload), storedSecrets);
  // The sockets of a task that crashed don't explain its end.
  const hasCrashed = cause.kind === 'ended' && !wasKilledByCheck(situation);
  const { sockets: _, ...withoutSockets } = seen;
  const relevant = hasCrashed ? withoutSockets : seen;
  const nameserverChange = lookups.length > 0 ? evidence.local?.nameserverChange() : undefined;
  const gathered = {
    ...removeSecrets(task, { seen: relevant, failureLines }, secrets),
    checkStatus,
    lookups,
    refusals: listCurrentRefusals(connections, { workloads, secrets: storedSecrets }),
    projectApps: await gatherProjectApps(evidence, lookups),
    nameserverChange,
  };
  const failure = 'reason' in cause ? cause.reason : {};
  const { program, backgroundProcesses } = gathered.seen;
  const quoted = [listQuotedTexts(failure), lookups.map(({ name }) => name), program, backgroundProcesses];
  const options = { known: listQuotedSecrets(quoted, definitionOf(workload), storedSecrets), onlyKnown: true };
  const observations = applyRules({ ...situation, ...gathered });
  return observations.map(({ rule, fact, remedy }) => ({ rule, ...maskSecrets({ fact, remedy }, options) }));
}

/** Chooses the tasks that show the problem best. One that has only just started shows nothing yet. */
function selectTasks(workload: Workload, cause: Cause, { deployments, at = Date.now() }: MarathonResponses): string[] {
  if (cause.kind === 'ended') return [cause.taskId];
  if (cause.kind === 'starting' ? cause.reason.type === 'lost-node' : cause.kind !== 'unhealthy') return [];
  if (isPodStatus(workload)) return listStuckContainers(workload, at).flatMap(({ containerId }) => containerId ?? []);
  const killedTaskId = wasKilledByCheck({ workload, cause }) ? workload.lastTaskFailure?.taskId : undefined;
  const id = findStuckTask(workload, deployments, at)?.id ?? killedTaskId;
  return id === undefined ? [] : [id];
}

async function inspectTask({ id }: TaskProfile, cause: Cause, evidence: Evidence): Promise<Situation['seen']> {
  const inspection = await gather(evidence, `the inspection of ${id}`, () => evidence.agents?.inspect(id));
  for (const failure of inspection?.failures ?? []) evidence.onFailure?.(`the inspection of ${id}`, failure);
  if (inspection?.output) return inspection;
  // A running task is only quoted if its secrets are known, which those of a target aren't.
  const readLines = () => evidence.secrets && evidence.mesos.lines(id);
  const lines = cause.kind === 'ended' ? cause.lines : await gather(evidence, `the output of ${id}`, readLines);
  return { ...inspection, output: { stdout: [], stderr: lines ?? [] } };
}

/** Lets the agent repeat a check that the host machine can't reach. @returns its status, if that is an error */
async function probeCheck(
  { id, check }: TaskProfile,
  seen: Situation['seen'],
  evidence: Evidence,
): Promise<number | undefined> {
  const [port, path] = [check?.port?.number, check?.path];
  if (!port || !path || !seen.isRunning || !seen.sockets?.some((socket) => socket.port === port)) return undefined;
  const { status = 0 } =
    (await gather(evidence, `the response of ${id}`, () => evidence.agents?.probe(id, port, path))) ?? {};
  return status >= 400 ? status : undefined;
}
