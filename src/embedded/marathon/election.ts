import type { ZooKeeperClient } from '../../protocols/zookeeper/client.ts';
import { createLeaderLatch } from '../../protocols/zookeeper/latch.ts';
import type { Acl } from '../../protocols/zookeeper/records.ts';
import type { Clock } from '../../support/clock.ts';
import type { Logger } from '../../support/logger.ts';
import type { Leadership, LeaderView } from './http/proxy.ts';

export interface ElectionOptions {
  client: ZooKeeperClient;
  /** The path of the latch. */
  path: string;
  /** `host:port` of this instance. */
  id: string;
  acl: readonly Acl[];
  clock: Clock;
  log: Logger;
  /** false: this instance leads without being elected. */
  ha: boolean;
  onElected: () => void;
  /** After `onElected`; it is never called again then. */
  onDefeated: () => void;
}

/** Takes part in the election of the leading Marathon, and knows who leads. */
export interface Election extends Leadership {
  /** `host:port` of the leader, according to ZooKeeper. */
  readonly leader: string | undefined;
  /** Call it when this instance is elected and has loaded its state. */
  setServing(serving: boolean): void;
  onChange(listener: () => void): void;
  close(): Promise<void>;
}

export function joinElection(options: ElectionOptions): Election {
  const { client, path, id, acl, clock, log } = options;
  const listeners = new Set<() => void>();
  const changed = () => {
    for (const listener of [...listeners]) listener();
  };
  let elected = false;
  let serving = false;
  const setElected = (now: boolean) => {
    const was = elected;
    elected = now;
    if (now && !was) options.onElected();
    if (was && !now) options.onDefeated();
    changed();
  };

  const latch = options.ha ? createLeaderLatch({ client, path, id, acl, clock, log, onChange: setElected }) : undefined;
  if (!latch) queueMicrotask(() => setElected(true));

  const leader = () => (latch && !elected ? latch.leader : id);
  return {
    get leader() {
      return leader();
    },
    view(): LeaderView {
      if (serving) return { kind: 'self' };
      const hostPort = leader();
      // An election node with this instance's own id, while it isn't elected, is left from its previous run and about
      // to go.
      return hostPort === undefined || hostPort === id ? { kind: 'pending' } : { kind: 'other', hostPort };
    },
    changed: (timeoutMs) =>
      new Promise((resolve) => {
        const done = () => {
          cancel();
          listeners.delete(done);
          resolve();
        };
        const cancel = clock.after(timeoutMs, done);
        listeners.add(done);
      }),
    setServing(now) {
      serving = now;
      changed();
    },
    onChange: (listener) => void listeners.add(listener),
    async close() {
      serving = false;
      await latch?.close();
    },
  };
}
