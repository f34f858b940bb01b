/**
 * Adds to each crash the last line of its task's output. The agent chooses and redacts the line, because only agents
 * know the values of secrets. A busy or restarting agent may respond long after the crash was saved and read.
 */
import { type ActivityEntry, type CrashActivity, lastLinePath } from '../../../protocols/marathon/activity.ts';
import type { PathId } from '../../../protocols/marathon/types.ts';
import { sleep } from '../../../support/async/retry.ts';
import { httpCall } from '../../../support/http/client.ts';
import type { Network } from '../../../support/net/network.ts';
import { type ActivityLog, entriesOf, markEntryChanged } from './log.ts';
import type { KnownNodes } from './nodes.ts';

type Crash = ActivityEntry & CrashActivity;

export interface LastLineState {
  readonly activity: ActivityLog;
  readonly nodes: KnownNodes;
  network: Network;
  readonly closed: AbortController;
  /** The ids of the entries whose line is being fetched. */
  readonly awaitedLines: Set<number>;
}

/** An agent is asked for a line until this long after the crash. */
const maxAgeMs = 60_000;
const retryPauseMs = 1000;

/** Fetches the missing lines of an app's recent crashes, except those that are being fetched already. */
export async function fetchLastLines(state: LastLineState, app: PathId): Promise<void> {
  const { awaitedLines } = state;
  const crashes = listCrashesWithoutLine(state, app).filter(({ id }) => !awaitedLines.has(id));
  await Promise.all(
    crashes.map((crash) => {
      awaitedLines.add(crash.id);
      return fetchLastLine(state, crash).finally(() => awaitedLines.delete(crash.id));
    }),
  );
}

function listCrashesWithoutLine({ activity }: LastLineState, app: PathId): Crash[] {
  return entriesOf(activity, app)
    .filter((entry) => entry.type === 'crash')
    .filter(({ line, at }) => line === undefined && activity.now() - Date.parse(at) < maxAgeMs);
}

async function fetchLastLine(state: LastLineState, first: Crash): Promise<void> {
  const { signal } = state.closed;
  // The entry is replaced if another task crashes meanwhile, and then needs that task's line.
  const findCurrent = () => listCrashesWithoutLine(state, first.app).find(({ id }) => id === first.id);
  for (let crash = findCurrent(); crash && !signal.aborted; crash = findCurrent()) {
    const response = await queryAgent(state, crash);
    const current = entriesOf(state.activity, crash.app).find(({ id }) => id === first.id);
    if (!response) await sleep(retryPauseMs, signal).catch(() => {});
    else if (current?.type === 'crash' && current.taskId === crash.taskId) {
      if (typeof response.line !== 'string') return;
      current.line = response.line;
      markEntryChanged(state.activity, current);
    }
  }
}

/** Returns undefined if the agent should be asked again. Upstream agents lack the route, so they respond without a line. */
async function queryAgent(
  { nodes, network, closed }: LastLineState,
  { agentId, taskId }: Crash,
): Promise<{ line?: unknown } | undefined> {
  const agent = [...nodes.values()].find((node) => node.agentId === agentId);
  if (!agent) return undefined;
  try {
    const url = `http://${agent.address}${lastLinePath}?task=${encodeURIComponent(taskId)}`;
    const { status, body } = await httpCall(url, {
      agent: network.httpAgent,
      timeoutMs: maxAgeMs,
      signal: closed.signal,
    });
    if (status >= 500) return undefined;
    return status === 200 ? JSON.parse(body.toString('utf8')) : {};
  } catch {
    return undefined;
  }
}
