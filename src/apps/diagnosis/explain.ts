// Adds to diagnoses what the cluster can see of the failing tasks. No verdict depends on anything in this file.
import type { PodStatus } from '../../protocols/marathon/pods.ts';
import type { AppInfo } from '../../protocols/marathon/types.ts';
import { redact } from '../../support/secrets/redact.ts';
import { listTextsFromShell, maskValues } from '../definitions/masked-values.ts';
import { hasOldTasks, type MarathonResponses } from './cause.ts';
import { type Diagnosis, diagnoseApps, type Evidence, gather } from './diagnose.ts';
import { readCheckStatus, wasKilledByCheck } from './rules/checks.ts';
import { applyRules } from './rules/index.ts';
import type { Observation, Situation } from './rules/types.ts';
import { findStuckContainer, findStuckPodCause, findStuckTask, withoutOldTasks } from './stuck-tasks.ts';
import { describeTask, type TaskProfile } from './task-profile.ts';

type Workload = AppInfo | PodStatus;

/** If more apps than this fail at once, the others keep their plain diagnosis. */
const maxObservedApps = 20;
/** Rules read only the beginning of a longer line. */
const maxLineLength = 2000;

/** Says why apps and pods don't work, with all that can be observed. */
export async function explainApps(
  responses: MarathonResponses,
  evidence: Evidence,
  isSelected: (app: string) => boolean = () => true,
): Promise<Diagnosis[]> {
  const selected = selectApps(responses, isSelected);
  const diagnoses = await addStuckVersions(selected, await diagnoseApps(selected, evidence), evidence);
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
  const pods = responses.pods.filter((pod) => seemsToRun(pod) && findStuckContainer(pod, at));
  if (apps.length + pods.length === 0) return [...diagnoses];
  const stuck = await diagnoseApps({ ...responses, apps, pods }, evidence, (pod) => findStuckPodCause(pod, at));
  return [...diagnoses, ...stuck];
}

/** Inspects one task for each diagnosis, and applies the rules. */
export function addObservations(
  responses: MarathonResponses,
  diagnoses: readonly Diagnosis[],
  evidence: Evidence,
): Promise<Diagnosis[]> {
  return Promise.all(
    diagnoses.map(async (diagnosis, i) => {
      if (i >= maxObservedApps) return diagnosis;
      const observations = await gather(evidence, `the reasons of ${diagnosis.app}`, () =>
        observe(responses, diagnosis, evidence),
      );
      return observations?.length ? { ...diagnosis, observations } : diagnosis;
    }),
  );
}

/** A task that may still be starting gets no advice, since a sound one can listen on loopback first, or answer 404. */
export function withoutEarlyRemedies(diagnosis: Diagnosis): Diagnosis {
  if (diagnosis.kind !== 'starting') return diagnosis;
  const { observations = [], ...rest } = diagnosis;
  const facts = observations.flatMap(({ rule, fact }) => (fact ? { rule, fact } : []));
  return facts.length > 0 ? { ...rest, observations: facts } : rest;
}

async function observe(responses: MarathonResponses, cause: Diagnosis, evidence: Evidence): Promise<Observation[]> {
  const workloads = [...responses.apps, ...responses.pods];
  const workload = workloads.find(({ id }) => id === cause.app);
  if (!workload) return [];
  const peers = workloads.filter((each) => each !== workload);
  const situation: Situation = { cause, workload, peers, seen: {}, lookups: [], domain: evidence.domain ?? 'mesos' };
  const taskId = selectTask(workload, cause, responses);
  const task = taskId === undefined ? undefined : describeTask(workload, taskId);
  if (!task) return applyRules(situation);

  const [seen, lookups = [], storedSecrets = []] = await Promise.all([
    inspectTask(task, cause, evidence),
    gather(evidence, 'the failed look-ups', () => evidence.failedLookups?.(task.host)),
    evidence.secrets?.(),
  ]);
  const checkStatus = readCheckStatus(cause) ?? (await probeCheck(task, seen, evidence));
  const secrets = [...storedSecrets, ...listTextsFromShell('spec' in workload ? workload.spec : workload)];
  // The sockets of a task that crashed don't explain its end.
  const hasCrashed = cause.kind === 'ended' && !wasKilledByCheck(situation);
  const { sockets: _, ...withoutSockets } = seen;
  const relevant = hasCrashed ? withoutSockets : seen;
  const observations = applyRules({ ...situation, ...removeSecrets(task, relevant, secrets), checkStatus, lookups });
  // Names are looked up in lowercase.
  const spellings = secrets.flatMap((secret) => [secret, secret.toLowerCase()]);
  const mask = (text: string | undefined) => text && maskValues(text, spellings);
  return observations.map(({ rule, fact, remedy }) => ({ rule, fact: mask(fact), remedy: mask(remedy) }));
}

/** Chooses the task that shows the problem best. One that has only just started shows nothing yet. */
function selectTask(
  workload: Workload,
  cause: Diagnosis,
  { deployments, at = Date.now() }: MarathonResponses,
): string | undefined {
  if (cause.kind === 'ended') return cause.taskId;
  if (cause.kind !== 'starting' && cause.kind !== 'unhealthy') return undefined;
  if ('spec' in workload) return findStuckContainer(workload, at)?.containerId;
  const killedTaskId = wasKilledByCheck({ workload, cause }) ? workload.lastTaskFailure?.taskId : undefined;
  return findStuckTask(workload, deployments, at)?.id ?? killedTaskId;
}

async function inspectTask({ id }: TaskProfile, cause: Diagnosis, evidence: Evidence): Promise<Situation['seen']> {
  const inspection = await gather(evidence, `the inspection of ${id}`, () => evidence.inspect?.(id));
  for (const failure of inspection?.failures ?? []) evidence.onFailure?.(`the inspection of ${id}`, failure);
  if (inspection?.output) return inspection;
  const lines =
    cause.kind === 'ended' ? cause.lines : await gather(evidence, `the output of ${id}`, () => evidence.lines(id));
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
    (await gather(evidence, `the response of ${id}`, () => evidence.probe?.(id, port, path))) ?? {};
  return status >= 400 ? status : undefined;
}

/** Removes secrets from all that rules quote. Lines are only cut afterwards, since a part of a secret would stay. */
function removeSecrets(
  task: TaskProfile,
  seen: Situation['seen'],
  secrets: readonly string[],
): Pick<Situation, 'task' | 'seen'> {
  const { output, program } = seen;
  // The variables tell which other values are secret.
  const texts = [task.cmd, program?.argv, output?.stdout, output?.stderr, task.env] as const;
  const [cmd, argv = [], stdout = [], stderr = []] = redact([texts], secrets)[0]!.content;
  const cut = (lines: readonly string[]) => lines.map((line) => line.slice(0, maxLineLength));
  return {
    task: { ...task, cmd },
    seen: {
      ...seen,
      output: { stdout: cut(stdout), stderr: cut(stderr) },
      ...(program && { program: { ...program, argv } }),
    },
  };
}
