/** Selects ports of an offer for an instance. Source: tasks/PortsMatcher.scala of Marathon. */

import { mergeRanges } from '#protocols/mesos/ranges';
import type { Resource } from '#protocols/mesos/types';
import { shuffle } from '#support/values/shuffle';

interface PortRange {
  readonly resource: Resource;
  readonly begin: number;
  readonly end: number;
}

export interface OfferedPort {
  readonly resource: Resource;
  readonly port: number;
}

function* portsOf({ resource, begin, end }: PortRange): Generator<OfferedPort> {
  for (let port = begin; port <= end; port++) yield { resource, port };
}

/**
 * Yields all offered ports: the ranges are shuffled, and the sequence starts at a random port and wraps around.
 * Consecutive ports keep the ranges from fragmenting. The random start makes it unlikely that a port is reused before
 * load balancers have noticed the end of its last task.
 */
function* randomPorts(ranges: readonly PortRange[], random: () => number): Generator<OfferedPort> {
  const shuffled = shuffle(ranges, random);
  const total = shuffled.reduce((sum, { begin, end }) => sum + end - begin + 1, 0);
  let skip = Math.floor(random() * total);
  for (const [index, range] of shuffled.entries()) {
    const size = range.end - range.begin + 1;
    if (skip >= size) {
      skip -= size;
      continue;
    }
    const start = range.begin + skip;
    yield* portsOf({ ...range, begin: start });
    for (const later of shuffled.slice(index + 1)) yield* portsOf(later);
    for (const earlier of shuffled.slice(0, index)) yield* portsOf(earlier);
    yield* portsOf({ ...range, end: start - 1 });
    return;
  }
}

/** The rules for choosing a port when the app accepts any. */
interface ChoiceRules {
  /** The instance's previous ports: if they are offered, it gets them again instead of random ones. */
  readonly earlier?: readonly (number | undefined)[] | undefined;
  /** These ports are never chosen at random. */
  readonly avoided?: readonly number[] | undefined;
}

/**
 * Chooses an instance's host ports from the offered resources. Returns undefined if one isn't available.
 * @param requested for each port its number, 0 for any port, or undefined for no host port
 */
export function takePorts(
  requested: readonly (number | undefined)[],
  resources: readonly Resource[],
  random: () => number,
  { earlier = [], avoided = [] }: ChoiceRules = {},
): readonly (OfferedPort | undefined)[] | undefined {
  if (requested.length === 0) return [];
  const ranges: PortRange[] = resources
    .filter(({ name }) => name === 'ports')
    .flatMap((resource) => (resource.ranges?.range ?? []).map(({ begin, end }) => ({ resource, begin, end })))
    .filter(({ begin, end }) => begin <= end);
  const findOfferedPort = (port: number): OfferedPort | undefined => {
    const range = ranges.find(({ begin, end }) => begin <= port && port <= end);
    return range && { resource: range.resource, port };
  };
  const preferred = requested.map((port, index) => {
    const before = earlier[index];
    return port === 0 && before && !requested.includes(before) && findOfferedPort(before) ? before : port;
  });
  const excluded = new Set([...preferred, ...avoided]);
  const randomPortSequence = randomPorts(ranges, random);
  const ports: (OfferedPort | undefined)[] = [];
  for (const port of preferred) {
    if (port === undefined) {
      ports.push(undefined);
      continue;
    }
    let chosenPort: OfferedPort | undefined;
    if (port !== 0) chosenPort = findOfferedPort(port);
    else {
      do chosenPort = randomPortSequence.next().value ?? undefined;
      while (chosenPort && excluded.has(chosenPort.port));
    }
    if (!chosenPort) return undefined;
    excluded.add(chosenPort.port);
    ports.push(chosenPort);
  }
  return ports;
}

/** The ports as resources of their offer. */
export function portResources(ports: readonly (OfferedPort | undefined)[]): Resource[] {
  const takenPorts = ports.filter((offered) => offered !== undefined);
  const bySource = Map.groupBy(takenPorts, ({ resource }) => resource);
  return [...bySource].map(([resource, taken]) => ({
    ...resource,
    ranges: { range: mergeRanges(taken.map(({ port }) => ({ begin: port, end: port }))) },
  }));
}
