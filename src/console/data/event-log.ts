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
/** Events come in bursts of thousands, so the views are rendered at most once in this time. */
const burstMs = 200;

/** The newest events, oldest first. */
export const events = signal<readonly LoggedEvent[]>([]);
let lastEventNumber = 0;
/** The events that have arrived since `events` last changed. */
let pending: LoggedEvent[] = [];

export function logEvent(source: LoggedEvent['source'], type: string, event: unknown): void {
  lastEventNumber += 1;
  if (pending.length === 0) setTimeout(publishPending, burstMs);
  pending.push({ number: lastEventNumber, at: Date.now(), source, type, event });
}

function publishPending(): void {
  events.value = [...events.peek(), ...pending].slice(-maxEvents);
  pending = [];
}
