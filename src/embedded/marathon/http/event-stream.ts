import type { ServerResponse } from 'node:http';
import { HttpError, type HttpRequest, handled } from '../../../support/http/server.ts';
import type { Clock } from '../../../support/time/clock.ts';
import type { MarathonEventBus } from '../events.ts';

export interface EventStreams {
  /**
   * Handles GET /v2/events.
   * @throws HttpError 405 unless the client accepts text/event-stream
   */
  attach(request: HttpRequest, response: ServerResponse): typeof handled;
  readonly count: number;
  /** Ends all streams, as when leadership is lost. */
  close(): void;
}

const keepAliveMs = 10_000;

/**
 * Streams the bus's events to HTTP clients as server-sent events.
 * @param maxOutstanding a subscriber that is more than this many events behind is disconnected
 */
export function createEventStreams(bus: MarathonEventBus, clock: Clock, maxOutstanding: number): EventStreams {
  const streams = new Set<() => void>();
  return {
    attach(request, response) {
      if (!/text\/event-stream/.test(String(request.headers.accept ?? ''))) throw new HttpError(405, '');
      const requestedTypes = new Set(request.query.getAll('event_type'));
      const { remoteAddress } = request;
      response.writeHead(200, {
        'Content-Type': 'text/event-stream;charset=utf-8',
        'Cache-Control': 'no-cache, no-store, must-revalidate',
      });
      response.flushHeaders();
      let outstanding = 0;
      const unsubscribe = bus.subscribe((type, json) => {
        if (requestedTypes.size > 0 && !requestedTypes.has(type)) return;
        if (++outstanding > maxOutstanding) return close();
        response.write(`event: ${type}\r\ndata: ${json}\r\n\r\n`, () => outstanding--);
      });
      const stopKeepAlive = clock.every(keepAliveMs, () => response.write('\r\n'));
      const close = () => {
        if (!streams.delete(close)) return;
        unsubscribe();
        stopKeepAlive();
        response.destroy();
        bus.publish({ eventType: 'event_stream_detached', remoteAddress });
      };
      streams.add(close);
      response.once('close', close);
      // As upstream, a new subscriber's first event is its own arrival.
      bus.publish({ eventType: 'event_stream_attached', remoteAddress });
      return handled;
    },
    get count() {
      return streams.size;
    },
    close() {
      for (const close of [...streams]) close();
    },
  };
}
