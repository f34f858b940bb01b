import type { Cancel, Clock } from '../../support/clock.ts';
import { messageOf } from '../../support/errors.ts';
import { stored, wake } from './core/inputs.ts';
import type { Marathon } from './core/state.ts';
import { settle } from './core/turn.ts';

/**
 * Drives the scheduler's core. An input is a function that changes the state. After each input, the loop processes the
 * pending work, runs the actions that waited for ZooKeeper once it has stored the changes, and sets the timer for the
 * core's next deadline.
 */
export interface Loop {
  act<T>(input: (marathon: Marathon) => T): T;
  /** Processes the pending work after the state was changed directly, as by a change that took several turns. */
  settle(): void;
  /** Applies an input that has no caller to throw to: an error is logged, and the scheduler continues. */
  react(input: (marathon: Marathon) => void): void;
  close(): void;
}

/** @param flushed returns a promise that resolves when all changes so far are stored */
export function createLoop(marathon: Marathon, clock: Clock, flushed: () => Promise<void>): Loop {
  let closed = false;
  let cancelTimer: Cancel = () => {};
  let armedFor: number | undefined;
  /** Set while pending work is deferred to the next turn of the event loop. */
  let nextTurn: NodeJS.Immediate | undefined;
  /** The number of `afterStore` entries whose changes are being stored. */
  let awaited = 0;

  const turn = () => {
    if (closed) return;
    nextTurn = settle(marathon) ? setImmediate(turn) : undefined;
    const added = marathon.afterStore.length - awaited;
    if (added > 0) {
      awaited += added;
      void flushed().then(() => {
        awaited -= added;
        loop.react((current) => stored(current, added));
      });
    }
    arm();
  };

  const arm = () => {
    const at = marathon.agenda[0]?.at;
    if (at === armedFor) return;
    cancelTimer();
    armedFor = at;
    if (at === undefined) return;
    cancelTimer = clock.after(Math.max(0, at - clock.monotonic()), () => {
      armedFor = undefined;
      loop.react(wake);
    });
  };

  const loop: Loop = {
    act(input) {
      const result = input(marathon);
      loop.settle();
      return result;
    },
    settle() {
      if (!nextTurn) turn();
    },
    react(input) {
      if (closed) return;
      try {
        loop.act(input);
      } catch (error) {
        marathon.effects.log.error('handling an input failed', { error: (error as Error)?.stack ?? messageOf(error) });
      }
    },
    close() {
      closed = true;
      cancelTimer();
      clearImmediate(nextTurn);
    },
  };
  turn();
  return loop;
}
