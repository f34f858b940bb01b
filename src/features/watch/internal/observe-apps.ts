// Fetches and diagnoses the apps that `deploy --watch` follows, for its status. It inspects no tasks.

import { findAppUrl } from '#protocols/marathon/app-url';
import { isPodStatus, type Workload } from '#protocols/marathon/workload';
import { findLocalhostAddress } from '../../../cluster/access/localhost-address.ts';
import { observeApps } from '../../app-state/observe.ts';
import type { WorkloadState } from '../../app-state/state.ts';
import type { Destination } from '../../targets/destination.ts';
import type { ObservedNodes } from './observe-nodes.ts';

export interface ObservedApp extends WorkloadState {
  url: string | undefined;
}

type UrlAddresses = Parameters<typeof findAppUrl>[1];

/** @returns a function that rejects if Marathon doesn't respond */
export function createAppObserver(
  destination: Destination,
  isFollowed: (id: string) => boolean,
): (nodes: ObservedNodes | undefined) => Promise<ObservedApp[]> {
  const findAddresses = createAddressFinder(destination);
  const query = { isSelected: isFollowed, podVersions: new Map() };
  return async (nodes) => {
    const cluster = nodes && { plan: nodes.plan, findLost: async () => nodes.lost };
    const [states, addresses] = await Promise.all([
      observeApps({ ...destination, cluster }, query),
      nodes && findAddresses(nodes),
    ]);
    const findUrl = (workload: Workload) =>
      addresses && !isPodStatus(workload) ? findAppUrl(workload, addresses) : undefined;
    return states.map((state) => ({ ...state, url: findUrl(state.workload) }));
  };
}

/** The addresses below which apps are served depend only on the nodes, so they are kept while those don't change. */
function createAddressFinder({ cluster }: Destination): (nodes: ObservedNodes) => Promise<UrlAddresses> {
  let known: { problem: string | undefined; addresses: UrlAddresses } | undefined;
  return async ({ plan, problem }) => {
    if (known?.addresses.appsAt && known.problem === problem?.message) return known.addresses;
    const source = { plan, runtime: cluster?.runtime };
    const [appsAt, balancerAt] = await Promise.all([
      findLocalhostAddress(source, 'console'),
      findLocalhostAddress(source, 'load-balancer'),
    ]);
    known = { problem: problem?.message, addresses: { appsAt, balancerAt } };
    return known.addresses;
  };
}
