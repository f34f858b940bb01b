// Keeps the kernel's openings in step with the list, and with the addresses that tasks have got. One change runs at a time,
// so that a look-up never opens an address by a list that has just been replaced.
import type { AllowedHost } from '#protocols/devcluster/allowed-hosts';
import { chooseAddresses, listFixedOpenings, listOpenings, type MarkedEntry } from './policy.ts';
import { addResolutions, maxResolutions, pruneResolutions, type Resolution } from './resolutions.ts';
import { encodeList, encodeOpenings, type ListSlot, type Opening } from './rules.ts';

export interface Firewall {
  /** Replaces the list at once. The connections of the entries that stay aren't disturbed. @throws if the kernel refuses */
  applyList(entries: readonly AllowedHost[]): Promise<void>;
  /** Returns the addresses that a task gets instead of the nameserver's, once they are open. @throws like `applyList` */
  admitLookup(name: string, resolved: readonly string[]): Promise<readonly string[]>;
  /** Closes the addresses that have expired to new connections. @throws like `applyList` */
  closeExpired(): Promise<void>;
  /** Returns the name for which an address was last given, or else the address. */
  nameAddress(address: string): string;
  /** Returns the same array until something has changed. */
  listResolutions(): readonly Resolution[];
}

interface FirewallState {
  readonly send: (transaction: Buffer) => Promise<void>;
  entries: readonly MarkedEntry[];
  /** A mark is never used again, so that no connection of a removed entry comes back. */
  lastMark: number;
  resolutions: readonly Resolution[];
  /** The index of `resolutions`, which is only built when a refusal needs it. */
  namesByAddress?: Map<string, string> | undefined;
  slot: ListSlot;
  /** The keys of the openings in that slot. */
  opened: Set<string>;
}

/** Pruning rebuilds all rules, so look-ups only cause it at this size. */
const pruningThreshold = 2.5 * maxResolutions;

export function createFirewall(
  send: FirewallState['send'],
  earlier: readonly Resolution[],
  now: () => number = Date.now,
): Firewall {
  const state: FirewallState = { send, entries: [], lastMark: 0, resolutions: earlier, slot: 1, opened: new Set() };
  let lastChange: Promise<unknown> = Promise.resolve();
  const enqueue = <T>(change: () => Promise<T>): Promise<T> => {
    const result = lastChange.then(change);
    lastChange = result.catch(() => {});
    return result;
  };
  return {
    applyList: (entries) => enqueue(() => installList(state, markEntries(state, entries), state.resolutions)),
    admitLookup: (name, resolved) =>
      enqueue(async () => {
        if (state.resolutions.length >= pruningThreshold) await prune(state, now());
        const addresses = chooseAddresses(state.entries, name, resolved);
        setResolutions(state, addResolutions(state.resolutions, name, addresses, now()));
        const openings = addresses.flatMap((address) => listOpenings(state.entries, { name, address }));
        await addOpenings(state, openings);
        return addresses;
      }),
    closeExpired: () => enqueue(() => prune(state, now())),
    nameAddress(address) {
      state.namesByAddress ??= new Map(state.resolutions.map((each) => [each.address, each.name]));
      return state.namesByAddress.get(address) ?? address;
    },
    listResolutions: () => state.resolutions,
  };
}

function markEntries(state: FirewallState, entries: readonly AllowedHost[]): MarkedEntry[] {
  const identify = ({ pattern, addresses, port }: AllowedHost) =>
    JSON.stringify([pattern?.toLowerCase(), addresses, port]);
  const marks = new Map(state.entries.map((entry) => [identify(entry), entry.mark]));
  const distinct = new Map(entries.map((entry) => [identify(entry), entry]));
  return [...distinct].map(([key, entry]) => ({ ...entry, mark: marks.get(key) ?? ++state.lastMark }));
}

const keyOf = ({ addresses, mark }: Opening): string => `${mark} ${addresses.first}`;

async function installList(
  state: FirewallState,
  entries: readonly MarkedEntry[],
  resolutions: readonly Resolution[],
): Promise<void> {
  const openings = [...listFixedOpenings(entries), ...resolutions.flatMap((each) => listOpenings(entries, each))];
  const slot = state.slot === 0 ? 1 : 0;
  const marks = entries.map(({ mark }) => mark);
  for (const transaction of encodeList(slot, marks, openings)) await state.send(transaction);
  Object.assign(state, { entries, slot, opened: new Set(openings.map(keyOf)) });
  setResolutions(state, resolutions);
}

async function addOpenings(state: FirewallState, openings: readonly Opening[]): Promise<void> {
  const missing = openings.filter((opening) => !state.opened.has(keyOf(opening)));
  for (const transaction of encodeOpenings(state.slot, missing)) await state.send(transaction);
  for (const opening of missing) state.opened.add(keyOf(opening));
}

async function prune(state: FirewallState, now: number): Promise<void> {
  const kept = pruneResolutions(state.resolutions, now);
  if (kept.length < state.resolutions.length) await installList(state, state.entries, kept);
}

function setResolutions(state: FirewallState, resolutions: readonly Resolution[]): void {
  state.resolutions = resolutions;
  state.namesByAddress = undefined;
}
