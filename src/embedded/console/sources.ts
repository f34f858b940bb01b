import type { IncomingMessage } from 'node:http';
import { eventData } from '../../protocols/event-stream.ts';
import { endWithLeader } from '../../protocols/leading-stream.ts';
import { findMarathonLeader } from '../../protocols/marathon/leader.ts';
import { createRecordDecoder } from '../../protocols/recordio.ts';
import type { Clock } from '../../support/clock.ts';
import { HttpError } from '../../support/http-server.ts';
import type { EventSource } from './events.ts';
import type { Services } from './services.ts';

/** Marathon's event stream. */
export function marathonEvents(services: Services, clock: Clock): EventSource {
  return {
    name: 'marathon',
    async follow({ onConnected, onEvent }, signal) {
      const stream = await services.marathon('/v2/events', {
        headers: { Accept: 'text/event-stream' },
        signal,
        findLeader: findMarathonLeader,
      });
      await whileLeading(
        stream,
        () => services.leadingMarathon(signal),
        clock,
        async (leader) => {
          onConnected(leader);
          for await (const data of eventData(stream)) onEvent(data);
        },
      );
    },
  };
}

/** The master's operator events, without those about the subscription itself: the initial state and heartbeats. */
export function mesosEvents(services: Services, clock: Clock): EventSource {
  return {
    name: 'mesos',
    async follow({ onConnected, onEvent }, signal) {
      const stream = await services.mesos('/api/v1', {
        method: 'POST',
        headers: { Accept: 'application/json', 'Content-Type': 'application/json' },
        body: JSON.stringify({ type: 'SUBSCRIBE' }),
        signal,
      });
      const findLeader = async () => new URL(await services.leadingMaster(signal)).host;
      await whileLeading(stream, findLeader, clock, async (leader) => {
        const decode = createRecordDecoder((record) => {
          const text = record.toString('utf8');
          const { type } = JSON.parse(text) as { type?: string };
          if (type === 'SUBSCRIBED') onConnected(leader);
          else if (type !== 'HEARTBEAT') onEvent(text);
        });
        for await (const chunk of stream) decode(chunk as Buffer);
      });
    },
  };
}

/**
 * Reads a stream for as long as its server leads.
 * @throws for an error response, and the stream's errors
 */
async function whileLeading(
  stream: IncomingMessage,
  findLeader: () => Promise<string | undefined>,
  clock: Clock,
  read: (leader: string | undefined) => Promise<void>,
): Promise<void> {
  if (stream.statusCode !== 200) {
    stream.destroy();
    throw new HttpError(502, { message: `the answer to a subscription was ${stream.statusCode}` });
  }
  const leader = await findLeader();
  const stopAsking = endWithLeader(stream, leader, findLeader, clock);
  try {
    await read(leader);
  } finally {
    stopAsking();
    stream.destroy();
  }
}
