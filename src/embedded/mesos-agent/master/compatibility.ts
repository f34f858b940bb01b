import { isIP } from 'node:net';
import {
  addResources,
  containsResources,
  refineResources,
  subtractResources,
  unallocate,
} from '../../../protocols/mesos/resources.ts';
import type { AgentInfo, Attribute, Resource } from '../../../protocols/mesos/types.ts';

/**
 * Returns why an agent can't keep its id after its settings have changed, or undefined if it can. The policy `equal`
 * requires everything to be the same, and `additive` allows more resources and attributes. Source:
 * src/slave/compatibility.cpp of Apache Mesos. Unlike upstream, a host name that is an IP address may change, since
 * devcluster may give a node another address.
 */
export function findIncompatibleChange(
  old: AgentInfo,
  current: AgentInfo,
  policy: 'equal' | 'additive',
): string | undefined {
  const areBothIpAddresses = isIP(old.hostname) !== 0 && isIP(current.hostname) !== 0;
  if (old.hostname !== current.hostname && !areBothIpAddresses)
    return `hostname changed from '${old.hostname}' to '${current.hostname}'`;
  const before = withoutAllocations(old.resources);
  const after = withoutAllocations(current.resources);
  if (!containsResources(after, before)) return 'there are fewer resources';
  if (policy === 'equal' && !containsResources(before, after)) return 'there are more resources';
  const attributes = new Set((current.attributes ?? []).map(attributeKey));
  if ((old.attributes ?? []).some((attribute) => !attributes.has(attributeKey(attribute))))
    return 'an attribute was changed or removed';
  if (policy === 'equal' && (old.attributes ?? []).length !== attributes.size) return 'an attribute was added';
  if (JSON.stringify(old.domain) !== JSON.stringify(current.domain)) return 'the domain was changed';
  return undefined;
}

/**
 * Computes an agent's total resources when more may have been configured since the last checkpoint. Dynamic
 * reservations and their volumes are kept from the checkpoint, and the rest is what is configured now.
 */
export function mergeCheckpointedResources(
  checkpointed: readonly Resource[],
  configured: readonly Resource[],
): Resource[] {
  const dynamicallyReserved = checkpointed.filter(({ reservations = [] }) =>
    reservations.some(({ type }) => type === 'DYNAMIC'),
  );
  const sameWithoutReservations = dynamicallyReserved.map(({ reservations = [], disk, ...resource }): Resource => {
    const staticReservations = reservations.filter(({ type }) => type !== 'DYNAMIC');
    return {
      ...resource,
      ...(staticReservations.length > 0 && { reservations: staticReservations }),
      ...(disk?.source && { disk: { source: disk.source } }),
    };
  });
  return addResources(subtractResources(refineResources(configured), sameWithoutReservations), dynamicallyReserved);
}

function withoutAllocations(resources: readonly Resource[] | undefined): Resource[] {
  return unallocate(resources ?? []);
}

function attributeKey({ name, type, scalar, ranges, set, text }: Attribute): string {
  return JSON.stringify([name, type, scalar?.value, ranges?.range, set?.item, text?.value]);
}
