// Keeps the latest events of Marathon and Mesos, for the Events view and the list of ended deployments.
import { signal } from '@preact/signals';

export interface LoggedEvent {
  readonly number: number;
  readonly at: number;
  readonly source: 'marathon' | 'mesos';
  readonly type: string;
  readonly event: unknown;
}

const maxEvents = 2000;

/** The newest events, oldest first. */
export const events = signal<readonly LoggedEvent[]>([]);
let lastEventNumber = 0;

export function logEvent(source: LoggedEvent['source'], type: string, event: unknown): void {
  lastEventNumber += 1;
  events.value = [
    ...events.peek().slice(1 - maxEvents),
    { number: lastEventNumber, at: Date.now(), source, type, event },
  ];
}
