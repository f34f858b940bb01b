import { hostnameOf } from '../../protocols/marathon/definition/path-id.ts';
import type { AppInfo } from '../../protocols/marathon/types.ts';
import { balancerUrlOf } from '../../protocols/marathon-lb/browser.ts';
import { cluster, findNode } from './store.ts';

/** The name of the node with this agent or host, which may be an address. */
export function findNodeName(host: string, agentId?: string): string {
  return findNode.value(host, agentId)?.name ?? host;
}

/** An app's name in Mesos-DNS; undefined if the cluster has no Mesos-DNS. */
export function findDnsName(id: string): string | undefined {
  const services = cluster.value?.nodes.flatMap((node) => node.services) ?? [];
  return services.some(({ component }) => component === 'mesos-dns') ? `${hostnameOf(id)}.marathon.mesos` : undefined;
}

/** The URL of an app's virtual host at the load balancer, or else of its own name if it seems to serve HTTP. */
export function findAppUrl(app: AppInfo): string | undefined {
  if ((app.tasksRunning ?? 0) === 0) return undefined;
  const { appsAt, balancerAt } = cluster.value ?? {};
  const ownUrl = appsAt && seemsToServeHttp(app) ? `http://${hostnameOf(app.id)}.${appsAt}/` : undefined;
  return (balancerAt && balancerUrlOf(app, balancerAt)) || ownUrl;
}

/** Guesses whether an app serves HTTP. A port named `default` doesn't count, since Marathon gives one to every app. */
function seemsToServeHttp({ healthChecks = [], container, portDefinitions = [] }: AppInfo): boolean {
  return (
    healthChecks.some(({ protocol }) => protocol.includes('HTTP')) ||
    (container?.portMappings ?? []).length > 0 ||
    portDefinitions.some(({ name }) => name !== undefined && name !== 'default')
  );
}
