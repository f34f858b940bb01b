import { longestWaitMs } from '../../protocols/mesos/state-tag.ts';
import type { TaskStatus } from '../../protocols/mesos/types.ts';
import type { Clock } from '../../support/clock.ts';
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
  note(event: ClusterEvent | undefined): void;
  announce(): void;
  /** Returns a tag that identifies the current state. */
  tag(): string;
  /** Resolves as soon as the state's tag differs from `tag`, or after `longestWaitMs`. */
  passed(tag: string): Promise<void>;
  close(): void;
}

const isStarting = ({ state }: TaskStatus) => state === 'TASK_STARTING';

export function createStateWaits(masterId: string, clock: Clock): StateWaits {
  let changes = 0;
  let announced = 0;
  const waiting = new Set<() => void>();
  const tag = () => `${masterId}.${changes}`;
  const release = () => {
    for (const go of [...waiting]) go();
  };
  return {
    note(event) {
      // A task gets no DNS record until it runs, so its first events don't count.
      const isNew = event?.type === 'TASK_ADDED' || (event?.type === 'TASK_UPDATED' && isStarting(event.status));
      if (!isNew) changes++;
    },
    announce() {
      if (announced === changes) return;
      announced = changes;
      release();
    },
    tag,
    passed: (known) =>
      new Promise((resolve) => {
        if (known !== tag()) return resolve();
        const go = () => {
          cancel();
          waiting.delete(go);
          resolve();
        };
        const cancel = clock.after(longestWaitMs, go);
        waiting.add(go);
      }),
    close: release,
  };
}
