import type { AppInfo } from '../../protocols/marathon/types.ts';
import { anOffer, type Cause, causeOf, type MarathonAnswers } from './cause.ts';
import { causeByNode, type FindPlace } from './lost-nodes.ts';
import { crashesUpTo, type EndOf, startsOf } from './past-ends.ts';
import { causeOfPod, demandOfPod } from './pod-cause.ts';
import type { HttpCheck } from './readiness.ts';
import { fixedPorts, lackOfPorts, lackOfRoom, type Room } from './room.ts';
import { type Demand, describeCause } from './text.ts';

/** What Mesos knows in addition to Marathon, if available. */
export interface Evidence {
  /** The last lines that a task wrote. */
  lines(taskId: string): Promise<readonly string[]>;
  nodes(): Promise<readonly Room[]>;
  /** How tasks ended that Marathon no longer lists. Without it, no crash counts once the next task runs. */
  ends?(): Promise<EndOf>;
  /** Finds out which nodes answer. @returns where tasks are */
  places?(): Promise<FindPlace | undefined>;
  /** The nodes and agents that are down, and whether no other has an agent. */
  absent?(): Promise<{ names: readonly string[]; partitioned?: readonly string[] | undefined; isAll: boolean }>;
  /** The name of the node with a task's host and ports. */
  nodeAt?(host: string, ports: readonly number[]): string | undefined;
  /** Whether a host isn't one of the cluster's any more. */
  hasLeft?(host: string, ports: readonly number[]): boolean;
  /** What is wrong with the answer to a health check; undefined if nothing is, or it isn't known. */
  faultOf?(check: HttpCheck): Promise<string | undefined>;
  /** Why a health check that Mesos runs has failed last, if the task's agent says so. */
  checkFailure?(taskId: string): Promise<string | undefined>;
}

export type Trouble = Cause & {
  app: string;
  /** Why it isn't running, with the evidence; shown after the app's id and a colon. */
  sentence: string;
  /** Whether starting it again is unlikely to help. */
  hopeless: boolean;
};

/** After this many crashes, an app isn't just waiting for something that it needs, such as its database. */
const hopelessCrashes = 5;

/** Why apps and pods don't run as they should, one entry for each that doesn't. */
export async function findTroubles(answers: MarathonAnswers, evidence: Evidence): Promise<Trouble[]> {
  const queued = new Map(answers.queue.flatMap((item) => ('pod' in item ? [[item.pod.id, item] as const] : [])));
  const isFirst = ({ tasks = [] }: AppInfo) => tasks.every(({ id }) => startsOf(id) === 1);
  const mayHaveCrashed = !answers.apps.every(isFirst) || answers.pods.length > 0;
  const endOf = mayHaveCrashed ? await evidence.ends?.().catch(() => undefined) : undefined;
  const causes = [
    ...answers.apps.map((app) => ({ wanted: app, cause: causeOf(app, answers, endOf) })),
    ...answers.pods.map((pod) => ({ wanted: demandOfPod(pod), cause: causeOfPod(pod, queued.get(pod.id)) })),
  ];
  const troubles = await Promise.all(
    causes.map(
      async ({ wanted, cause }) => cause && toTrouble(wanted, await withEvidence(cause, wanted, evidence), endOf),
    ),
  );
  const findPlace = await evidence.places?.();
  return [...answers.apps, ...answers.pods].flatMap(
    (wanted, i) => (findPlace && causeByNode(wanted, troubles[i], findPlace)) ?? troubles[i] ?? [],
  );
}

async function withEvidence(cause: Cause, wanted: Demand, evidence: Evidence): Promise<Cause> {
  switch (cause.kind) {
    case 'ended':
      return { ...cause, lines: await evidence.lines(cause.taskId).catch(() => []) };
    case 'starting':
      return explainStart(cause, evidence);
    case 'unhealthy': {
      const { checked, ...rest } = cause;
      return { ...rest, answer: (checked && (await evidence.checkFailure?.(checked))) || cause.answer };
    }
    case 'unplaced': {
      const nodes = await evidence.nodes().catch(() => []);
      const { away } = cause;
      if (!away) {
        const totals = nodes.map(({ total }) => total);
        const tooLarge = lackOfRoom(wanted, totals) ?? lackOfPorts(fixedPorts(wanted), nodes);
        const absent = await evidence.absent?.();
        const blamesRole = cause.reasons.some(({ reason }) => reason === 'UnfulfilledRole');
        const unused = nodes.map(({ free }) => free);
        const full = blamesRole ? lackOfRoom(wanted, unused, ' free') : undefined;
        return { ...cause, tooLarge, ...(full && { full }), ...(absent && absentIn(absent)) };
      }
      const node = evidence.nodeAt?.(away.host, away.ports);
      // Its agent is back, and will soon make an offer or say what became of the task.
      if (nodes.some((each) => each.host === away.host && !lackOfPorts(away.ports, [each])))
        return { kind: 'starting', awaits: node ?? away.host };
      const isPartitioned = node !== undefined && (await evidence.absent?.())?.partitioned?.includes(node);
      const hasLeft = evidence.hasLeft?.(away.host, away.ports);
      return { ...cause, away: { ...away, node, hasLeft, ...(isPartitioned && { isPartitioned }) } };
    }
    default:
      return cause;
  }
}

async function explainStart(cause: Extract<Cause, { kind: 'starting' }>, evidence: Evidence): Promise<Cause> {
  const { awaits, on, first, checked, readiness } = cause;
  const waitFor = (what: string): Cause => ({ kind: 'starting', awaits: what });
  if (awaits === anOffer) {
    const absent = await evidence.absent?.();
    return absent?.isAll ? { kind: 'unplaced', reasons: [], ...absentIn(absent) } : cause;
  }
  if (on) return waitFor(`${awaits} on ${evidence.nodeAt?.(on.host, on.ports) ?? on.host}`);
  const failure = checked ? await evidence.checkFailure?.(checked) : readiness && (await evidence.faultOf?.(readiness));
  if (failure) return waitFor(`${awaits} ${failure}`);
  const fault = first && (await evidence.faultOf?.(first));
  if (!fault) return waitFor(awaits);
  const untold = `Marathon ignores that for ${first.graceSeconds} s (gracePeriodSeconds)`;
  return waitFor(`a good answer to its health check: GET ${first.path} ${fault}; ${untold}`);
}

function absentIn({ names, partitioned = [] }: Awaited<ReturnType<Required<Evidence>['absent']>>) {
  return { ...(names.length > 0 && { absent: names }), ...(partitioned.length > 0 && { partitioned }) };
}

function toTrouble(app: Demand & { id: string }, cause: Cause, endOf: EndOf | undefined): Trouble {
  return { app: app.id, ...cause, sentence: describeCause(app, cause), hopeless: isHopeless(cause, endOf) };
}

function isHopeless(cause: Cause, endOf: EndOf | undefined): boolean {
  // A node that is down may have more room than the others. One that has left only comes back by another `up`.
  if (cause.kind === 'unplaced') return (cause.tooLarge !== undefined && !cause.absent) || cause.away?.hasLeft === true;
  if (cause.kind !== 'ended') return false;
  // Messages of shells and Mesos' own launcher about a program that doesn't exist or can't be executed.
  const noProgram =
    /^exited with 12[67]$/.test(cause.end) || cause.lines.some((line) => /^Failed to execute/.test(line));
  const noImage = /\bimage\b|\bpull\b/.test(cause.end) && /not found|unknown|does not exist|needs the/.test(cause.end);
  const noUser = /No such user/.test(cause.end);
  const tooLong = /too long for the system/.test(cause.end);
  if (noProgram || noImage || noUser || tooLong) return true;
  return (endOf ? crashesUpTo(cause.taskId, endOf) : cause.starts) >= hopelessCrashes;
}
