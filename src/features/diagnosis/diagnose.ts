// Explains why apps and pods don't run, for `status`, `apps`, `deploy` and the console. It finds each cause in
// Marathon's responses, adds evidence from Mesos, and puts the result into one sentence.

import { listFixedHostPorts } from '#protocols/marathon/fixed-ports';
import type { AppInfo } from '#protocols/marathon/types';
import { definitionOf, isPodStatus, listInstances, type Workload } from '#protocols/marathon/workload';
import { findStartRefusal } from '#protocols/mesos/start-refusal';
import { maskMessages } from '#support/secrets/message-fields';
import { hideUriCredentials } from '#support/secrets/uri-credentials';
import { type BlockedName, describeBlockedLookups, selectBlockedLookups } from './blocked.ts';
import {
  type Demand,
  demandOfPod,
  describePortShortage,
  describeResourceShortage,
  type NodeCapacity,
} from './capacity.ts';
import { type Cause, findAppCause, type MarathonResponses, type StartingCause, type UnreachableNode } from './cause.ts';
import { classifyCheckResponse, withCheckFailure } from './check-failure.ts';
import { type AbsentNodes, type Evidence, gather } from './evidence.ts';
import { fetchEndOutput } from './internal/failure-output.ts';
import { findPodCause } from './internal/pod-cause.ts';
import { isShortageRefuted } from './internal/refuted-shortage.ts';
import { diagnoseLostNode } from './lost-nodes.ts';
import { listQuotedSecrets, listQuotedTexts } from './masking.ts';
import type { Observation } from './observation.ts';
import { countConsecutiveCrashes, type FindPastEnd, startsOf } from './past-ends.ts';
import { addStalledUpgrade } from './stalled-upgrades.ts';
import { findForbiddenNetwork, hasExecutionFailed, isCleanExit } from './task-end.ts';
import { describeTask } from './task-profile.ts';
import { describeCause, describeRescheduling } from './text.ts';

/** Why one app or pod doesn't run. JSON output has this object as `trouble` or in `diagnoses`, with all its fields. */
export type Diagnosis = Cause & {
  app: string;
  /** The explanation for people, which is shown after the app's id and a colon. */
  sentence: string;
  /** Whether further retries are unlikely to help. */
  hopeless: boolean;
  /** The names that `network.blocked` has kept from resolving, and that may be the cause. */
  blocked?: readonly BlockedName[];
  /** What the cluster has seen of the failing task, and the edits that would fix it. */
  observations?: readonly Observation[];
  /** For how long the observed task has been starting. */
  startingSeconds?: number;
  /** Set if the task has exited with 0, or has failed while devcluster had stopped an app for a snapshot. */
  isExpected?: true;
  /** Set if the task's inspection didn't finish, so that observations may be missing. */
  isInspectionIncomplete?: true;
};

/** After this many crashes, an app isn't just waiting for something that it needs, such as its database. */
const hopelessCrashes = 5;

/** Returns one diagnosis for each app or pod that doesn't run as it should. */
export async function diagnoseApps(
  responses: MarathonResponses,
  evidence: Evidence,
  findCauseOfPod = findPodCause,
): Promise<Diagnosis[]> {
  const hasOnlyFirstStarts = ({ tasks = [] }: AppInfo) => tasks.every(({ id }) => startsOf(id) === 1);
  const mayHaveCrashed = !responses.apps.every(hasOnlyFirstStarts) || responses.pods.length > 0;
  const endOf = mayHaveCrashed
    ? await gather(evidence, 'the ends of earlier tasks', () => evidence.mesos.ends())
    : undefined;
  const workloads = [...responses.apps, ...responses.pods];
  const findCause = (workload: Workload, queue: MarathonResponses['queue']) =>
    isPodStatus(workload)
      ? findCauseOfPod(
          workload,
          queue.filter((item) => 'pod' in item).find(({ pod }) => pod.id === workload.id),
          endOf,
        )
      : addStalledUpgrade(workload, findAppCause(workload, { ...responses, queue }, endOf), responses);
  let nodes: Promise<readonly NodeCapacity[]> | undefined;
  const readNodes = () =>
    (nodes ??= gather(evidence, "the nodes' resources", evidence.mesos.capacities).then((found) => found ?? []));
  const mask = createMasker(workloads, evidence);
  const diagnoses = await Promise.all(
    workloads.map(async (workload) => {
      const found = findCause(workload, responses.queue);
      const isRefuted =
        found?.kind === 'unplaced' && !found.away && isShortageRefuted(workload, found.reasons, await readNodes());
      const cause = isRefuted ? findCause(workload, responses.queue.map(withoutDeclinedOffers)) : found;
      if (!cause) return undefined;
      const full = await withEvidence(cause, workload, evidence, readNodes);
      return toDiagnosis(workload, full, await mask(full, workload.id), endOf);
    }),
  );
  const findNode = await evidence.local?.createNodeFinder();
  const all = workloads.flatMap(
    (item, i) => (findNode && diagnoseLostNode(item, diagnoses[i], findNode)) ?? diagnoses[i] ?? [],
  );
  const masked = await Promise.all(all.map((each) => mask(each, each.app)));
  return withBlockedLookups(masked, workloads, evidence);
}

/** Returns a function that masks a cause or a diagnosis. A task's lines may have a secret, or a value from the user's shell. */
function createMasker(workloads: readonly Workload[], evidence: Evidence) {
  let secrets: Promise<readonly string[]> | undefined;
  return async <T extends Cause>(cause: T, app: string): Promise<T> => {
    secrets ??= evidence.secrets?.();
    const workload = workloads.find(({ id }) => id === app);
    const definition = workload && definitionOf(workload);
    return maskMessages(cause, listQuotedSecrets(listQuotedTexts(cause), definition, (await secrets) ?? []));
  };
}

function withoutDeclinedOffers(item: MarathonResponses['queue'][number]): MarathonResponses['queue'][number] {
  return { ...item, processedOffersSummary: { ...item.processedOffersSummary, rejectSummaryLastOffers: [] } };
}

/** Adds the blocked names that may be why tasks end, or don't get healthy. */
async function withBlockedLookups(
  diagnoses: Diagnosis[],
  workloads: readonly Workload[],
  evidence: Evidence,
): Promise<Diagnosis[]> {
  const isOnLostNode = (each: Diagnosis) => each.kind === 'starting' && each.reason.type === 'lost-node';
  const hasRun = (each: Diagnosis) => each.kind !== 'unplaced' && each.kind !== 'held' && !isOnLostNode(each);
  const lookups = diagnoses.some(hasRun) ? await evidence.local?.blockedLookups() : undefined;
  if (!lookups?.length) return diagnoses;
  const allDefinitions = JSON.stringify(workloads.map(definitionOf));
  const addBlocked = async (diagnosis: Diagnosis) => {
    const workload = workloads.find(({ id }) => id === diagnosis.app);
    if (!workload || !hasRun(diagnosis)) return diagnosis;
    const definition = definitionOf(workload);
    const output = (await fetchLastLines(diagnosis, workload, evidence)).join('\n');
    const app = { definition: JSON.stringify(definition), output, deployedAt: definition.version };
    const selected = selectBlockedLookups(lookups, app, allDefinitions);
    if (selected.length === 0) return diagnosis;
    const blocked = selected.map(({ name, pattern }) => ({ name, pattern }));
    return { ...diagnosis, blocked, sentence: `${diagnosis.sentence}; ${describeBlockedLookups(blocked)}` };
  };
  return Promise.all(diagnoses.map(addBlocked));
}

/** Returns the last lines of the task that has ended, or else of one of the current version. */
async function fetchLastLines(cause: Cause, workload: Workload, evidence: Evidence): Promise<readonly string[]> {
  if (cause.kind === 'ended') return [...cause.lines, ...(cause.finalLines ?? [])];
  const [task] = listInstances(workload).flatMap(({ isCurrent, tasks }) => (isCurrent ? tasks : []));
  return (task && (await gather(evidence, `the output of ${task.id}`, () => evidence.mesos.lines(task.id)))) ?? [];
}

async function withEvidence(
  cause: Cause,
  workload: Workload,
  evidence: Evidence,
  readNodes: () => Promise<readonly NodeCapacity[]>,
): Promise<Cause> {
  const limit =
    awaitsOffer(cause) && (await gather(evidence, "Marathon's limits", () => evidence.local?.findLimit(workload)));
  if (limit) return { kind: 'unplaced', reasons: [], unsupported: `${limit.problem}; ${limit.remedy}` };
  switch (cause.kind) {
    case 'ended': {
      const program = describeTask(workload, cause.taskId)?.args[0];
      const output = await fetchEndOutput(cause.taskId, program, evidence);
      const refusal = findStartRefusal(readEndMessage(workload, cause.taskId), output.lines);
      // A container that Docker has refused has written nothing, so Docker's error takes the place of its last words.
      return { ...cause, ...output, ...(refusal && { finalLines: [hideUriCredentials(refusal)] }) };
    }
    case 'starting':
      return addAwaitedDetails(cause, evidence);
    case 'unhealthy': {
      const { checkedTaskId, ...rest } = cause;
      const answer = checkedTaskId && (await evidence.mesos.checkFailure(checkedTaskId));
      return answer ? { ...rest, reason: classifyCheckResponse(answer), answer } : rest;
    }
    case 'unplaced':
      // `away` is set if the app is bound to an unreachable node.
      return cause.away
        ? addNodeState(cause, cause.away, await readNodes(), evidence)
        : addShortage(cause, demandOf(workload), await readNodes(), evidence);
    default:
      return cause;
  }
}

/** Returns the status message of an app's failed task. A pod's `end` has the whole message of a refused start already. */
function readEndMessage(workload: Workload, taskId: string): string {
  const failure = isPodStatus(workload) ? undefined : workload.lastTaskFailure;
  return failure?.taskId === taskId ? failure.message : '';
}

const awaitsOffer = (cause: Cause): boolean =>
  cause.kind === 'unplaced' ? !cause.away : cause.kind === 'starting' && cause.reason.type === 'offer';

type UnschedulableCause = Extract<Cause, { kind: 'unplaced' }>;

/** Adds whether any node could ever run the app, and which nodes are down. */
async function addShortage(
  cause: UnschedulableCause,
  demand: Demand,
  nodes: readonly NodeCapacity[],
  evidence: Evidence,
): Promise<Cause> {
  const totals = nodes.map(({ total }) => total);
  const resourceShortage = describeResourceShortage(demand, totals);
  const portShortage = resourceShortage ? undefined : describePortShortage(listFixedHostPorts(demand), nodes);
  const absent = await evidence.nodes?.absent();
  const blamesRole = cause.reasons.some(({ reason }) => reason === 'UnfulfilledRole');
  const freeResources = nodes.map(({ free }) => free);
  const full = blamesRole ? describeResourceShortage(demand, freeResources, ' free') : undefined;
  return {
    ...cause,
    tooLarge: resourceShortage ?? portShortage,
    ...(portShortage && { lacksPort: true }),
    ...(full && { full }),
    ...(absent && absentIn(absent)),
  };
}

/** Adds the name and state of the node that the app is bound to. */
async function addNodeState(
  cause: UnschedulableCause,
  boundNode: UnreachableNode,
  nodes: readonly NodeCapacity[],
  evidence: Evidence,
): Promise<Cause> {
  const { host, ports } = boundNode;
  const node = evidence.nodes?.nodeAt(host, ports);
  // The node's agent is back, and will soon make an offer or report what became of the task.
  if (nodes.some((each) => each.host === host && !describePortShortage(ports, [each])))
    return { kind: 'starting', reason: { type: 'start' }, awaits: node ?? host };
  const isPartitioned = node !== undefined && (await evidence.nodes?.absent())?.partitioned?.includes(node);
  const hasLeft = evidence.nodes?.hasLeft(host, ports);
  return { ...cause, away: { ...boundNode, node, hasLeft, ...(isPartitioned && { isPartitioned }) } };
}

/** Adds what a starting app waits for: an agent, its node, or a check that it doesn't pass yet. */
async function addAwaitedDetails(cause: StartingCause, evidence: Evidence): Promise<Cause> {
  const { kind, reason, awaits, startingTask, firstCheck, checkedTaskId, readiness } = cause;
  if (reason.type === 'offer') {
    const absent = await evidence.nodes?.absent();
    return absent?.isAll ? { kind: 'unplaced', reasons: [], ...absentIn(absent) } : cause;
  }
  if (startingTask) {
    const node = evidence.nodes?.nodeAt(startingTask.host, startingTask.ports) ?? startingTask.host;
    return { kind, reason, awaits: `${awaits} on ${node}` };
  }
  if (!('check' in reason)) return cause;
  const wait = { kind, reason, awaits };
  const response = checkedTaskId && (await evidence.mesos.checkFailure(checkedTaskId));
  if (response) return withCheckFailure(wait, classifyCheckResponse(response));
  const request = readiness ?? firstCheck;
  const failure = request && (await evidence.faultOf?.(request));
  return failure ? withCheckFailure(wait, failure, firstCheck?.graceSeconds) : wait;
}

function absentIn({ names, partitioned = [] }: AbsentNodes) {
  return { ...(names.length > 0 && { absent: names }), ...(partitioned.length > 0 && { partitioned }) };
}

const demandOf = (workload: Workload): Demand => (isPodStatus(workload) ? demandOfPod(workload) : workload);

/** @param masked the cause without its secrets, which the sentence quotes in part */
function toDiagnosis(workload: Workload, cause: Cause, masked: Cause, endOf: FindPastEnd | undefined): Diagnosis {
  const strategy = isPodStatus(workload) ? workload.spec.scheduling?.unreachableStrategy : workload.unreachableStrategy;
  // An instance without data moves to another node by itself, unless its strategy forbids that.
  if (cause.kind === 'unplaced' && cause.away?.holds === 'task' && strategy !== 'disabled') {
    const delaySeconds = strategy?.inactiveAfterSeconds ?? 0;
    // Marathon's wait for a removed node often outlasts the timeout, so the deployment fails at once.
    const hopeless = delaySeconds > 0 && isHopeless(workload, cause, endOf);
    return { app: workload.id, ...cause, sentence: describeRescheduling(cause.away, delaySeconds), hopeless };
  }
  const sentence = describeCause(demandOf(workload), masked);
  const diagnosis = { app: workload.id, ...cause, sentence, hopeless: isHopeless(workload, cause, endOf) };
  return cause.kind === 'ended' && isCleanExit(cause.reason) ? { ...diagnosis, isExpected: true } : diagnosis;
}

function isHopeless(workload: Workload, cause: Cause, endOf: FindPastEnd | undefined): boolean {
  if (cause.kind === 'unplaced' && cause.unsupported) return true;
  // A node that is down may be larger than the others. A node that was removed only comes back with another `up`.
  if (cause.kind === 'unplaced') return (cause.tooLarge !== undefined && !cause.absent) || cause.away?.hasLeft === true;
  if (cause.kind !== 'ended') return false;
  if (findForbiddenNetwork(cause) !== undefined) return true;
  const { isPermanent, exitCode, isOutOfMemory } = cause.reason;
  // Shells and Docker report a program that can't be run by these codes. In a pod, another container may yet provide it.
  const lacksProgram = !isPodStatus(workload) && !isOutOfMemory && (exitCode === 126 || exitCode === 127);
  if (isPermanent || lacksProgram || hasExecutionFailed(cause.lines, describeTask(workload, cause.taskId)?.args[0]))
    return true;
  return (endOf ? countConsecutiveCrashes(cause.taskId, endOf) : cause.starts) >= hopelessCrashes;
}
