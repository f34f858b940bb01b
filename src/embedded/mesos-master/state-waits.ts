import { longestWaitMs } from '../../protocols/mesos/state-tag.ts';
import type { TaskStatus } from '../../protocols/mesos/types.ts';
import type { Clock } from '../../support/time/clock.ts';
import type { ClusterEvent } from './core/model.ts';

/**
 * Long polling for GET /state: a client such as Mesos-DNS sends the tag of the state that it has, and the response
 * waits for a change that may affect DNS records.
 */
export interface StateWaits {
  /**
   * Counts a change. `event` is undefined for a change of the registry. Waiting clients aren't notified yet, because
   * the state may still be incomplete.
   */
  recordEvent(event: ClusterEvent | undefined): void;
  notifyWaiters(): void;
  /** Returns a tag that identifies the current state. */
  tag(): string;
  /** Resolves as soon as the state's tag differs from `tag`, or after `longestWaitMs`. */
  waitForChange(tag: string): Promise<void>;
  close(): void;
}

const isStarting = ({ state }: TaskStatus) => state === 'TASK_STARTING';

export function createStateWaits(masterId: string, clock: Clock): StateWaits {
  let changes = 0;
  let announced = 0;
  const waiting = new Set<() => void>();
  const tag = () => `${masterId}.${changes}`;
  const releaseAll = () => {
    for (const stopWaiting of [...waiting]) stopWaiting();
  };
  return {
    recordEvent(event) {
      // A task gets no DNS record until it runs, so its first events don't count.
      const isNew = event?.type === 'TASK_ADDED' || (event?.type === 'TASK_UPDATED' && isStarting(event.status));
      if (!isNew) changes++;
    },
    notifyWaiters() {
      if (announced === changes) return;
      announced = changes;
      releaseAll();
    },
    tag,
    waitForChange: (known) =>
      new Promise((resolve) => {
        if (known !== tag()) return resolve();
        const stopWaiting = () => {
          cancel();
          waiting.delete(stopWaiting);
          resolve();
        };
        const cancel = clock.after(longestWaitMs, stopWaiting);
        waiting.add(stopWaiting);
      }),
    close: releaseAll,
  };
}
