// Decides when a tunnel's process connects again, and when it ends.
// It reconnects by itself, since a test may block its runner for longer than a temporary cluster lasts without a
// tunnel.
import { messageOf } from '#support/errors';
import type { TunnelState } from './state.ts';

/** `abandoned` means that the forwarder has stopped its temporary cluster, since it had no tunnel for too long. */
export type ForwarderState = 'running' | 'abandoned' | 'ended';

export interface Reconnection {
  /** Connects, and calls `onOpen` once the tunnel works. It resolves or rejects when the session has ended. */
  runSession(onOpen: () => void): Promise<void>;
  /** @throws if Docker can't be reached */
  fetchForwarderState(): Promise<ForwarderState>;
  /** Gets the reason why the tunnel is closed, whenever that is known. */
  report(state: Pick<TunnelState, 'error' | 'isLost'>): void;
  sleep(ms: number): Promise<void>;
}

const retryMs = 500;
/** Attempts are counted instead of seconds, so that a machine's sleep doesn't use them up. They take a minute or more. */
const maxAttempts = 120;

/** Runs one session after the other, until the forwarder has ended or stays unreachable. The first one must open. */
export async function runSessions({ runSession, fetchForwarderState, report, sleep }: Reconnection): Promise<void> {
  let attemptsLeft = 0;
  const connect = () =>
    runSession(() => {
      attemptsLeft = maxAttempts;
    }).then(() => 'the connection was closed', messageOf);
  let error = await connect();
  if (attemptsLeft === 0) return report({ error });
  while (attemptsLeft-- > 0) {
    report({ error, isLost: true });
    const state = await fetchForwarderState().catch((failure: unknown) => {
      error = messageOf(failure);
    });
    if (state === 'ended') return report({ error: 'the port forwarder has ended' });
    if (state === 'abandoned') return report({ error: 'the temporary cluster has stopped without it', isLost: true });
    if (state === 'running') error = await connect();
    if (attemptsLeft < maxAttempts) await sleep(retryMs);
  }
}
