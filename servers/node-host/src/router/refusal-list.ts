// Keeps the refused connections, each with the tasks that may have opened it.
import type { FailedLookup } from '#protocols/devcluster/failed-lookups';
import { type RefusedConnection, unresolvedPort } from '#protocols/devcluster/refused-connections';
import type { RouterSettings } from '#protocols/devcluster/router';
import { isReachable } from './policy.ts';
import { findSuspectsAtAddress, findSuspectsOnNode } from './suspects.ts';
import type { TaskSpan } from './task-spans.ts';

export interface Refusal {
  /** The address of the task's container, or of the node whose network the task shares. */
  client: string;
  /** The name that the task has looked up, or else the address. */
  host: string;
  port: number;
  protocol: 'tcp' | 'udp';
}

type RefusalSettings = Pick<RouterSettings, 'allowed' | 'aliases' | 'nodes'>;

export interface RefusalList {
  add(refusal: Refusal, at: number): void;
  /** Adds the new ones of all failed look-ups, and forgets the names that aren't among them any more. */
  setUnresolved(lookups: readonly FailedLookup[]): void;
  /** Forgets the refusals of the hosts that these settings newly list, or give an alias. */
  applySettings(settings: RefusalSettings): void;
  /** Whether a refusal up to this time still waits for its tasks. */
  hasPending(until: number): boolean;
  /**
   * Finds the tasks of the waiting refusals.
   * @param spans undefined if no master has responded
   * @param readAt when the master was asked, so that later refusals keep waiting
   */
  attribute(spans: readonly TaskSpan[] | undefined, readAt: number): void;
  /** Lists the refusals that no longer wait, the least recent first. */
  list(): RefusedConnection[];
}

/** Beyond this number of entries or of waiting refusals, the least recent one is forgotten. */
export const maxEntries = 500;
/** Only the latest failed look-ups count, so that they leave room for the refused connections. */
const maxUnresolved = 100;
/** A refusal waits this long for a task that is starting, or for a master. */
export const maxWaitMs = 5000;

export function createRefusalList(firstSettings: RefusalSettings): RefusalList {
  let settings = firstSettings;
  let pending: (Refusal & { at: number })[] = [];
  const entries = new Map<string, RefusedConnection>();
  const store = ({ at, host, port, protocol }: Refusal & { at: number }, source: string, spans: TaskSpan[]) => {
    const tasks = spans.map(({ id, app, isJob, startedAt }) => ({ id, app, isJob, startedAt }));
    const key = JSON.stringify([source, host, port, protocol, tasks.map(({ id }) => id).sort()]);
    const { firstAt = at, lastAt = at } = entries.get(key) ?? {};
    entries.delete(key);
    entries.set(key, { host, port, protocol, source, tasks, firstAt, lastAt: Math.max(lastAt, at) });
    if (entries.size > maxEntries) entries.delete(entries.keys().next().value!);
  };
  const add: RefusalList['add'] = (refusal, at) => {
    if (pending.push({ ...refusal, at }) > maxEntries) pending.shift();
  };
  const forget = (isObsolete: (refusal: Pick<Refusal, 'host' | 'port'>) => boolean) => {
    pending = pending.filter((refusal) => !isObsolete(refusal));
    for (const [key, entry] of entries) if (isObsolete(entry)) entries.delete(key);
  };
  let knownLookups = new Set<string>();
  return {
    add,
    setUnresolved(all) {
      const lookups = all.toSorted((a, b) => a.lastAt - b.lastAt).slice(-maxUnresolved);
      const names = new Set(lookups.map(({ name }) => name));
      forget(({ host, port }) => port === unresolvedPort && !names.has(host));
      for (const { name, client, lastAt } of lookups.filter((each) => !knownLookups.has(JSON.stringify(each))))
        add({ client, host: name, port: unresolvedPort, protocol: 'udp' }, lastAt);
      knownLookups = new Set(lookups.map((each) => JSON.stringify(each)));
    },
    applySettings(next) {
      forget((refusal) => isReachable(next, refusal) && !isReachable(settings, refusal));
      settings = next;
    },
    hasPending: (until) => pending.some(({ at }) => at <= until),
    attribute(spans, readAt) {
      const waiting: typeof pending = [];
      for (const refusal of pending) {
        const { client, at } = refusal;
        const node = settings.nodes.find(({ address }) => address === client);
        const { tasks, isFinal } = (node ? findSuspectsOnNode : findSuspectsAtAddress)(spans ?? [], client, at);
        const isSettled = spans !== undefined && isFinal && at <= readAt;
        if (isSettled || readAt - at >= maxWaitMs) store(refusal, node?.name ?? client, tasks);
        else waiting.push(refusal);
      }
      pending = waiting;
    },
    list: () =>
      [...entries.values()].map((each) => (isReachable(settings, each) ? { ...each, isAddressOutdated: true } : each)),
  };
}
