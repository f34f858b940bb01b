// Lets all deployments and waits of a command observe Marathon together. Otherwise each would open an event stream and
// keep fetching all apps, and a project's cost would grow with the square of its size.

import { EventEmitter, on } from 'node:events';
import type { MarathonEvent } from '#protocols/marathon/types';
import { shareRuns } from '#support/async/share-runs';
import type { MarathonClient } from '../../../clients/marathon.ts';

/** Returns a client that has one event stream, and one request at a time for each list. */
export function createObserver(marathon: MarathonClient): MarathonClient {
  const apps = shareRuns(() => marathon.apps());
  const appsWithTasks = shareRuns(() => marathon.appsWithTasks());
  const followEvents = shareEvents((signal) => marathon.events(signal));
  return {
    ...marathon,
    apps: (idPart?: string) => (idPart ? marathon.apps(idPart) : apps()),
    appsWithTasks: (idPart?: string) => (idPart ? marathon.appsWithTasks(idPart) : appsWithTasks()),
    pods: shareRuns(marathon.pods),
    queue: shareRuns(marathon.queue),
    deployments: shareRuns(marathon.deployments),
    workloads: shareRuns(marathon.workloads),
    leader: shareRuns(marathon.leader),
    events: (signal, types) => (types?.length ? marathon.events(signal, types) : followEvents(signal)),
  };
}

type OpenEvents = (signal: AbortSignal) => AsyncIterable<MarathonEvent>;

interface SharedStream {
  emitter: EventEmitter;
  stop: AbortController;
  /** The event that has confirmed the subscription. A later reader gets it first, too. */
  attached?: MarathonEvent;
}

/** The first reader opens the stream, and the last one closes it. Its end or error reaches all of them. */
function shareEvents(open: OpenEvents): OpenEvents {
  let current: SharedStream | undefined;
  return async function* (signal) {
    if (signal.aborted) return;
    const isFirst = !current || current.stop.signal.aborted;
    if (isFirst) current = { emitter: new EventEmitter().setMaxListeners(0), stop: new AbortController() };
    const stream = current!;
    const events = on(stream.emitter, 'event', { signal, close: ['end'] });
    if (isFirst) void forwardEvents(open, stream);
    try {
      if (stream.attached) yield stream.attached;
      for await (const [event] of events) yield event;
    } catch (error) {
      if (!signal.aborted) throw error;
    } finally {
      await events.return?.();
      if (stream.emitter.listenerCount('event') === 0) stream.stop.abort();
    }
  };
}

async function forwardEvents(open: OpenEvents, stream: SharedStream): Promise<void> {
  const { emitter, stop } = stream;
  try {
    for await (const event of open(stop.signal)) {
      if (event.eventType === 'event_stream_attached') stream.attached = event;
      emitter.emit('event', event);
    }
    emitter.emit('end');
  } catch (error) {
    if (emitter.listenerCount('error') > 0) emitter.emit('error', error);
  } finally {
    stop.abort();
  }
}
