// Fetches and diagnoses the apps that `deploy --watch` follows, for its status. It inspects no tasks.

import { findLocalhostAddress } from '../../../cluster/access/localhost-address.ts';
import { locateTask } from '../../../cluster/access/task-location.ts';
import { findAppUrl } from '../../../protocols/marathon/app-url.ts';
import type { Workload } from '../../../protocols/marathon/workload.ts';
import { createEvidence } from '../../diagnosis/create-evidence.ts';
import { type Diagnosis, diagnoseApps } from '../../diagnosis/diagnose.ts';
import { markExpectedDiagnoses } from '../../diagnosis/expected.ts';
import { fetchMarathonState } from '../../diagnosis/fetch.ts';
import { addStuckVersions, selectApps } from '../../diagnosis/inspect.ts';
import { type AppListing, type LocateTask, toAppListing, toPodListing } from '../../diagnosis/listing.ts';
import type { Destination } from '../../targets/destination.ts';
import type { ObservedNodes } from './observe-nodes.ts';

export interface ObservedApp {
  workload: Workload;
  diagnosis: Diagnosis | undefined;
  /** The instances on a node that is down don't count, although Marathon may still list them. */
  runningInstances: number;
  /** Whether one of Marathon's deployments changes the app, whoever has started it. */
  isDeploying: boolean;
  url: string | undefined;
}

type UrlAddresses = Parameters<typeof findAppUrl>[1];

/** @returns a function that rejects if Marathon doesn't respond */
export function createAppObserver(
  destination: Destination,
  isFollowed: (id: string) => boolean,
): (nodes: ObservedNodes | undefined) => Promise<ObservedApp[]> {
  const { marathon, mesos, listSecretValues: secrets } = destination;
  const findAddresses = createAddressFinder(destination);
  return async (nodes) => {
    const [all, addresses] = await Promise.all([fetchMarathonState(marathon), nodes && findAddresses(nodes)]);
    const responses = selectApps(all, isFollowed);
    const evidence = createEvidence(mesos, nodes?.plan, nodes?.lost, { secrets });
    const diagnoses = await diagnoseApps(responses, evidence)
      .then((found) => addStuckVersions(responses, found, evidence))
      .then((found) => markExpectedDiagnoses(found, marathon))
      .finally(evidence.close);
    const locate: LocateTask = (host, ports) => (nodes ? locateTask(nodes.plan, host, ports) : { host });
    const observe = (workload: Workload, listing: AppListing, url?: string): ObservedApp => ({
      workload,
      diagnosis: diagnoses.find(({ app }) => app === workload.id),
      runningInstances: listing.instancesRunning,
      isDeploying: listing.document.deployments.length > 0,
      url,
    });
    return [
      ...responses.apps.map((app) =>
        observe(app, toAppListing(app, undefined, locate, nodes?.lost), addresses && findAppUrl(app, addresses)),
      ),
      ...responses.pods.map((pod) => observe(pod, toPodListing(pod, undefined, all.deployments, locate, nodes?.lost))),
    ];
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
