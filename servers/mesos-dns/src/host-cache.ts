import type { Clock } from '#support/time/clock';

/** Returns all addresses of a name by the system's resolver. Rejects if there are none. */
export type Lookup = (host: string) => Promise<readonly string[]>;

/** Resolves names in the background, so that no reload waits for a resolver. */
export interface HostCache {
  /** The known addresses; a new name is looked up in the background. */
  resolve(host: string): readonly string[];
  /** Looks up names again whose result is older than a minute. */
  refresh(): void;
}

const maxAgeMs = 60_000;
const maxNames = 4096;

/** @param onChange called when the addresses of a name have changed since `resolve` returned them */
export function createHostCache(lookup: Lookup, clock: Clock, onChange: () => void): HostCache {
  const entries = new Map<string, { addresses: readonly string[]; lookedUpAt: number; isPending: boolean }>();
  const startLookup = (host: string) => {
    const entry = entries.getOrInsert(host, { addresses: [], lookedUpAt: 0, isPending: false });
    if (entry.isPending) return;
    entry.isPending = true;
    entry.lookedUpAt = clock.monotonic();
    void lookup(host)
      .catch(() => [])
      .then((addresses: readonly string[]) => {
        entry.isPending = false;
        if (addresses.join() === entry.addresses.join()) return;
        entry.addresses = addresses;
        onChange();
      });
  };
  return {
    resolve(host) {
      if (!entries.has(host)) {
        if (entries.size >= maxNames) entries.clear();
        startLookup(host);
      }
      return entries.get(host)?.addresses ?? [];
    },
    refresh() {
      const now = clock.monotonic();
      for (const [host, { lookedUpAt }] of entries) if (now - lookedUpAt > maxAgeMs) startLookup(host);
    },
  };
}
