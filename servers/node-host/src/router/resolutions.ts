// Decides for how long the router remembers the addresses that tasks have got. Everything in this file is pure.
// Some programs never look a name up again, so an address stays open long after its name has got others.
import { isPlaceholder } from './policy.ts';

/** A name, and an address that a task has got for it. */
export interface Resolution {
  name: string;
  address: string;
  /** Since when the look-ups of the name have given other addresses, in milliseconds since 1970. */
  replacedAt?: number | undefined;
}

/** Programs keep an address for longer than a nameserver allows. Some, such as nginx, never ask again. */
export const replacedAddressLifetimeMs = 24 * 60 * 60 * 1000;
/** This limit holds for real addresses and for placeholders separately, so that unlisted names displace no opening. */
export const maxResolutions = 2000;

/** Adds the addresses of a look-up. Both lists of resolutions have the latest last. */
export function addResolutions(
  resolutions: readonly Resolution[],
  name: string,
  addresses: readonly string[],
  now: number,
): Resolution[] {
  const others = resolutions
    .filter((each) => each.name !== name || !addresses.includes(each.address))
    .map((each) => (each.name === name && each.replacedAt === undefined ? { ...each, replacedAt: now } : each));
  return [...others, ...addresses.map((address) => ({ name, address }))];
}

/** Removes what has expired. Beyond the limit, replaced addresses go first, since object stores give new ones all the time. */
export function pruneResolutions(resolutions: readonly Resolution[], now: number): Resolution[] {
  const unexpired = resolutions.filter(({ replacedAt = now }) => now - replacedAt < replacedAddressLifetimeMs);
  const isCurrent = ({ replacedAt }: Resolution) => Number(replacedAt === undefined);
  const ranked = unexpired.toSorted((a, b) => isCurrent(a) - isCurrent(b));
  const kept = new Set([
    ...ranked.filter(({ address }) => isPlaceholder(address)).slice(-maxResolutions),
    ...ranked.filter(({ address }) => !isPlaceholder(address)).slice(-maxResolutions),
  ]);
  return unexpired.filter((each) => kept.has(each));
}
