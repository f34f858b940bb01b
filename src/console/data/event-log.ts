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
let count = 0;

export function logEvent(source: LoggedEvent['source'], type: string, event: unknown): void {
  count += 1;
  events.value = [...events.peek().slice(1 - maxEvents), { number: count, at: Date.now(), source, type, event }];
}
