// Decides which tasks may have opened a refused connection. Addresses are reused, so the time of the refusal counts.
import type { TaskSpan } from './task-spans.ts';

export interface Suspects {
  tasks: TaskSpan[];
  /** False if a task that is still starting may turn out to be the one. */
  isFinal: boolean;
}

/** The router may learn of a refusal this much later than an agent learns of the task's end. */
const reportDelayMs = 250;
/** A refused `fetch` fails its task within this time. */
const fetchFailureMs = 2000;

const hasRunAt = ({ startedAt, endedAt }: TaskSpan, at: number) => startedAt <= at && at <= endedAt + reportDelayMs;

/** Finds the tasks that have shared a node's network, and those whose `fetch` may have run there. */
export function findSuspectsOnNode(spans: readonly TaskSpan[], nodeAddress: string, at: number): Suspects {
  const onNode = spans.filter((span) => span.nodeAddress === nodeAddress);
  const mayHaveFetched = ({ launch, endedAt }: TaskSpan) =>
    launch === 'failed' && at <= endedAt + reportDelayMs && endedAt <= at + fetchFailureMs;
  const tasks = onNode.filter((span) => mayHaveFetched(span) || (!span.hasOwnNetwork && hasRunAt(span, at)));
  // The diagnosis of a task that has ended can't wait for the start of others.
  const hasEnded = tasks.some(({ endedAt }) => endedAt < Infinity);
  return { tasks, isFinal: hasEnded || onNode.every(({ startedAt }) => startedAt < Infinity) };
}

/** Finds the task or the pod that has had an address, or else the tasks that have ended before they reported theirs. */
export function findSuspectsAtAddress(spans: readonly TaskSpan[], address: string, at: number): Suspects {
  const present = spans.filter((span) => hasRunAt(span, at));
  const holders = present.filter(({ addresses }) => addresses.includes(address));
  // A task that was starting meanwhile only got the address after the end of the earlier one.
  const [holder] = holders.filter(({ endedAt }) => at <= endedAt).sort((a, b) => a.endedAt - b.endedAt || 0);
  if (holder) return { tasks: [holder], isFinal: true };
  const withoutAddress = present.filter(({ hasOwnNetwork, addresses }) => hasOwnNetwork && addresses.length === 0);
  const mayBeStarting = ({ launch, startedAt }: TaskSpan) =>
    launch === 'starting' && (startedAt <= at || startedAt === Infinity);
  const tasks = [...holders, ...withoutAddress];
  // The master may not have the first status of the task yet.
  const isFinal = tasks.length > 0 ? !present.some(mayBeStarting) : !spans.some(mayBeStarting);
  return { tasks, isFinal };
}
