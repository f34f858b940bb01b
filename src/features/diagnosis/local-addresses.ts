// Keeps advice about an app's address from ending up in a definition if the address would fail in production.

import { isIdInGroup } from '#protocols/marathon/definition/path-id';
import type { PortOwner } from '#protocols/marathon/vips';
import { chooseDestinationWording } from '#support/wording';
import { catalogGroup, samplesGroup } from '../definitions/own-groups.ts';

export const bridgeLimit = 'a bridge connects only the tasks of one agent';

/** A local cluster's bridges span its nodes, so only there does any task reach such a container at its own port. */
export function isBridged({ networks = [] }: Pick<PortOwner, 'networks'>): boolean {
  return networks.some(({ mode }) => mode === 'container/bridge');
}

/** Whether devcluster itself deploys the app, so that production doesn't have it. */
export function isLocalApp(id: string): boolean {
  return [catalogGroup, samplesGroup].some((group) => isIdInGroup(id, group));
}

/** Returns what follows the advice to call these apps by their DNS names. It is empty if that works in production too. */
export function describeLocalOnly(apps: readonly Pick<PortOwner, 'id' | 'networks'>[]): string {
  const usePatch = 'so set that address with `patches` in devcluster.yml, and not in the definition.';
  const local = apps.find(({ id }) => isLocalApp(id));
  if (local) return chooseDestinationWording({ cluster: ` Production has no ${local.id}, ${usePatch}`, target: '' });
  if (!apps.some(isBridged)) return '';
  return chooseDestinationWording({
    cluster: ` In production, ${bridgeLimit}, ${usePatch}`,
    target: ` Since ${bridgeLimit}, other agents need its host port or a load balancer instead.`,
  });
}
