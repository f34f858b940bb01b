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
  now: AgentInfo,
  policy: 'equal' | 'additive',
): string | undefined {
  const moved = isIP(old.hostname) !== 0 && isIP(now.hostname) !== 0;
  if (old.hostname !== now.hostname && !moved) return `hostname changed from '${old.hostname}' to '${now.hostname}'`;
  const before = withoutAllocations(old.resources);
  const after = withoutAllocations(now.resources);
  if (!containsResources(after, before)) return 'there are fewer resources';
  if (policy === 'equal' && !containsResources(before, after)) return 'there are more resources';
  const attributes = new Set((now.attributes ?? []).map(attributeKey));
  if ((old.attributes ?? []).some((attribute) => !attributes.has(attributeKey(attribute))))
    return 'an attribute was changed or removed';
  if (policy === 'equal' && (old.attributes ?? []).length !== attributes.size) return 'an attribute was added';
  if (JSON.stringify(old.domain) !== JSON.stringify(now.domain)) return 'the domain was changed';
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
  const reserved = checkpointed.filter(({ reservations = [] }) => reservations.some(({ type }) => type === 'DYNAMIC'));
  const free = reserved.map(({ reservations = [], disk, ...resource }): Resource => {
    const fixed = reservations.filter(({ type }) => type !== 'DYNAMIC');
    return {
      ...resource,
      ...(fixed.length > 0 && { reservations: fixed }),
      ...(disk?.source && { disk: { source: disk.source } }),
    };
  });
  return addResources(subtractResources(refineResources(configured), free), reserved);
}

function withoutAllocations(resources: readonly Resource[] | undefined): Resource[] {
  return unallocate(resources ?? []);
}

function attributeKey({ name, type, scalar, ranges, set, text }: Attribute): string {
  return JSON.stringify([name, type, scalar?.value, ranges?.range, set?.item, text?.value]);
}
