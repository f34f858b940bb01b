import type { ServerResponse } from 'node:http';
import type { ConsoleConnection } from '../../protocols/console.ts';
import type { Cancel, Clock } from '../../support/clock.ts';
import { messageOf } from '../../support/errors.ts';
import { handled } from '../../support/http-server.ts';
import type { Logger } from '../../support/logger.ts';
import { commonHeaders } from './rules.ts';

/** A source of events, which are passed on unchanged. */
export interface EventSource {
  name: ConsoleConnection['source'];
  /**
   * Subscribes once; resolves when the stream has ended. @throws if there is none
   * @param onConnected called with the leader before the first event
   * @param onEvent called with one line of JSON
   */
  follow(
    handlers: { onConnected(leader: string | undefined): void; onEvent(json: string): void },
    signal: AbortSignal,
  ): Promise<void>;
}

export interface EventHub {
  /** Answers with a stream of server-sent events, which ends when the page is closed. */
  attach(response: ServerResponse): typeof handled;
  close(): void;
}

/** Pauses before a source is tried again; the first one applies after a stream that worked. */
const againMs = { first: 50, longest: 1000 };
const lookAgainMs = 1_000;
/** Shows a page that the console is still there. */
const beatMs = 5_000;
/** A page that is this far behind was suspended, and starts over when it resumes. */
const mostBehind = 32 << 20;

/**
 * One subscription to each source for all pages, and none while there is no page.
 * @param look a further document, which is sent to each new page, and whenever it has changed
 */
export function createEventHub(
  sources: readonly EventSource[],
  look: { name: string; document: () => Promise<object> },
  clock: Clock,
  log: Logger,
): EventHub {
  const pages = new Set<ServerResponse>();
  const connections = new Map<ConsoleConnection['source'], ConsoleConnection>();
  let following: AbortController | undefined;
  let stopBeats: Cancel = () => {};
  /** The document as it was sent last. */
  let seen = '';

  const send = (event: string, data: string) => {
    const text = `event: ${event}\ndata: ${data}\n\n`;
    for (const page of pages) {
      page.write(text);
      if (page.writableLength > mostBehind) page.destroy();
    }
  };
  const setConnection = (connection: ConsoleConnection) => {
    connections.set(connection.source, connection);
    send('connection', JSON.stringify(connection));
  };

  const keepFollowing = async (source: EventSource, signal: AbortSignal) => {
    let pauseMs = againMs.first;
    while (!signal.aborted) {
      try {
        await source.follow(
          {
            onConnected(leader) {
              pauseMs = againMs.first;
              setConnection({ source: source.name, state: 'connected', ...(leader === undefined ? {} : { leader }) });
            },
            onEvent: (json) => send(source.name, json),
          },
          signal,
        );
      } catch (error) {
        if (!signal.aborted) log.debug('no events', { source: source.name, error: messageOf(error) });
      }
      if (signal.aborted) return;
      if (connections.get(source.name)?.state !== 'lost') setConnection({ source: source.name, state: 'lost' });
      await pause(clock, pauseMs, signal);
      pauseMs = Math.min(pauseMs * 2, againMs.longest);
    }
  };

  const keepLooking = async (signal: AbortSignal) => {
    for (; !signal.aborted; await pause(clock, lookAgainMs, signal)) {
      const text = await look.document().then(JSON.stringify, () => seen);
      if (text === seen || signal.aborted) continue;
      seen = text;
      send(look.name, text);
    }
  };

  const begin = () => {
    following = new AbortController();
    void keepLooking(following.signal);
    for (const source of sources) void keepFollowing(source, following.signal);
    stopBeats = clock.every(beatMs, () => send('beat', '{}'));
  };
  const end = () => {
    following?.abort();
    following = undefined;
    stopBeats();
    connections.clear();
    seen = '';
  };

  return {
    attach(response) {
      response.writeHead(200, {
        ...commonHeaders,
        'Content-Type': 'text/event-stream; charset=utf-8',
        'Cache-Control': 'no-store',
      });
      response.write('retry: 500\n\n');
      for (const connection of connections.values())
        response.write(`event: connection\ndata: ${JSON.stringify(connection)}\n\n`);
      if (seen !== '') response.write(`event: ${look.name}\ndata: ${seen}\n\n`);
      pages.add(response);
      response.once('close', () => {
        pages.delete(response);
        if (pages.size === 0) end();
      });
      if (!following) begin();
      return handled;
    },
    close() {
      for (const page of [...pages]) page.destroy();
      end();
    },
  };
}

export function pause(clock: Clock, ms: number, signal: AbortSignal): Promise<void> {
  return new Promise((resolve) => {
    const done = () => {
      cancel();
      signal.removeEventListener('abort', done);
      resolve();
    };
    const cancel = clock.after(ms, done);
    signal.addEventListener('abort', done);
  });
}
