import { createBackoff } from '#support/async/backoff';
import type { Cancel, Clock } from '#support/time/clock';
import type { AgentDockerClient } from './engine.ts';

/** Watches containers by the engine's stream of events. All containers of an agent share one connection. */
export interface ContainerWatch {
  /**
   * Calls back for every event of the container, and whenever events may have been missed: after the stream has begun
   * (again).
   * @param onEvent the event's name, undefined if events may have been missed
   */
  watch(container: string, onEvent: (action: string | undefined) => void): Cancel;
  close(): void;
}

const actions = ['start', 'die', 'oom', 'destroy'];
const reconnectPolicy = { firstMs: 100, maxMs: 1000 };

/** @param labels of all containers of this agent; the stream is only open while something is watched */
export function createContainerWatch(
  engine: AgentDockerClient,
  labels: Readonly<Record<string, string>>,
  clock: Clock,
): ContainerWatch {
  const watchers = new Map<string, Set<(action: string | undefined) => void>>();
  /** A container can run out of memory before it is watched, and Docker 20.10 reports that only as an event. */
  const outOfMemoryIds = new Set<string>();
  let stream: AbortController | undefined;
  let cancelReconnect: Cancel | undefined;
  const backoff = createBackoff(reconnectPolicy);

  const follow = async (signal: AbortSignal): Promise<void> => {
    const events = await engine.events(labels, actions, signal);
    backoff.reset();
    for (const listeners of [...watchers.values()]) for (const notify of [...listeners]) notify(undefined);
    for await (const { Action, Actor } of events) {
      if (Action === 'oom') outOfMemoryIds.add(Actor.ID);
      if (Action === 'destroy') outOfMemoryIds.delete(Actor.ID);
      for (const notify of [...(watchers.get(Actor.ID) ?? [])]) notify(Action);
    }
  };

  const openStream = () => {
    cancelReconnect = undefined;
    const thisStream = new AbortController();
    stream = thisStream;
    void follow(thisStream.signal)
      .catch(() => {})
      .then(() => {
        if (stream !== thisStream) return;
        stream = undefined;
        if (watchers.size === 0) return;
        cancelReconnect = clock.after(backoff.next(), openStream);
      });
  };

  const close = () => {
    cancelReconnect?.();
    cancelReconnect = undefined;
    outOfMemoryIds.clear();
    const thisStream = stream;
    stream = undefined;
    thisStream?.abort(new Error('nothing is watched any more'));
  };

  return {
    watch(container, onEvent) {
      const listeners = watchers.getOrInsert(container, new Set()).add(onEvent);
      if (!stream && !cancelReconnect) openStream();
      if (outOfMemoryIds.has(container)) onEvent('oom');
      return () => {
        listeners.delete(onEvent);
        if (listeners.size === 0 && watchers.get(container) === listeners) watchers.delete(container);
        if (watchers.size === 0) close();
      };
    },
    close() {
      watchers.clear();
      close();
    },
  };
}
