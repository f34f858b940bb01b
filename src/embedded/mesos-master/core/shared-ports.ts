import { isReserved, rangesOf, subtractResources } from '../../../protocols/mesos/resources.ts';
import type { Resource } from '../../../protocols/mesos/types.ts';
import type { Agent } from './model.ts';

const isPorts = ({ name }: Resource) => name === 'ports';
const isDynamic = ({ reservations = [] }: Resource) => reservations.some(({ type }) => type === 'DYNAMIC');

/**
 * An agent may list a port for several roles, but only one task can listen on it. This returns the agent's available
 * resources without the ports that are used, offered or dynamically reserved under another role.
 */
export function omitTakenPorts({ available, total, used, offers }: Agent): Resource[] {
  if (!total.some((resource) => isPorts(resource) && isReserved(resource))) return available;
  const freePorts = available.filter((resource) => isPorts(resource) && !isDynamic(resource));
  const offered = [...offers.values()].flatMap(({ resources }) => resources);
  const range = rangesOf([...used, ...offered, ...total.filter(isDynamic)], 'ports');
  return subtractResources(
    available,
    freePorts.map((resource) => ({ ...resource, ranges: { range } })),
  );
}
