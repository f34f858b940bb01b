/** Turns Marathon's apps and pods into the load balancer's routing table. All functions here are pure. */

import { createHash } from 'node:crypto';
import type { PodDefinition } from '#protocols/marathon/pods';
import type { AppDefinition } from '#protocols/marathon/types';
import { listLabelledPorts, planVips } from '#protocols/marathon/vips';
import { balancerPorts } from '#protocols/marathon-lb/addresses';
import { type BalancerService, comparePrecedence, listBalancerServices } from '#protocols/marathon-lb/services';
import type { BalancerSettings } from '#protocols/marathon-lb/settings';
import { messageOf } from '#support/errors';
import { groupByEach } from '#support/values/group-by';
import { type BackendTask, readTasks, type Workloads } from '../proxies/backend-tasks.ts';
import type { ServingTask } from '../proxies/request-log.ts';

export interface BackendInstance extends ServingTask {
  host: string;
  port: number;
  /** `host:port` */
  address: string;
  /** The value of the sticky cookie that selects this instance. */
  cookie: string;
}

/** The instances that share the connections to a service or a VIP. */
export interface Backend {
  /** Identifies the backend across changes of the routes. */
  key: string;
  /** The app's id, or the VIP's name. */
  name: string;
  /** The app's marathon-lb settings; undefined for a VIP. */
  service?: BalancerService;
  /** The apps and pods whose tasks serve it. */
  owners: readonly string[];
  instances: readonly BackendInstance[];
  /** Whether any task runs, even an unhealthy one. */
  hasTasks: boolean;
}

export type ServiceBackend = Backend & { service: BalancerService };

export interface Routes {
  tasks: ReadonlyMap<string, BackendTask>;
  byKey: ReadonlyMap<string, Backend>;
  /** The backends by service port or VIP port. */
  byPort: ReadonlyMap<number, Backend>;
  /** The backends of each virtual host, in the order in which their path rules are tried. */
  byHost: ReadonlyMap<string, readonly ServiceBackend[]>;
  byAppId: ReadonlyMap<string, ServiceBackend>;
  /** The addresses of instances whose open connections may go on. */
  liveAddresses: ReadonlySet<string>;
  /** The host ports of the tasks on this node. */
  taskPorts: readonly number[];
  /** Whether the user has deployed their own marathon-lb, which then needs the ports. */
  isReplaced: boolean;
  problems: readonly string[];
}

type RouteSettings = Pick<BalancerSettings, 'address' | 'reachesContainers' | 'servesVips'>;
type TasksByOwner = ReadonlyMap<string, readonly BackendTask[]>;

/**
 * An app or pod that can't be read gets no routes, and is named in `problems`.
 * @param previous the routes until now, if there are any
 */
export function buildRoutes(workloads: Workloads, settings: RouteSettings, previous?: Routes): Routes {
  try {
    return combineRoutes(workloads, settings, previous);
  } catch {
    const problems: string[] = [];
    const isReadable = (id: string, single: Partial<Workloads>) => {
      try {
        combineRoutes({ apps: [], pods: [], ...single }, settings, previous);
        return true;
      } catch (error) {
        problems.push(`the load balancer can't read ${id}, and doesn't serve it (${messageOf(error)})`);
        return false;
      }
    };
    const apps = workloads.apps.filter((app) => isReadable(app.id, { apps: [app] }));
    const pods = workloads.pods.filter((pod) => isReadable(pod.id, { pods: [pod] }));
    const routes = combineRoutes({ apps, pods }, settings, previous);
    return { ...routes, problems: [...problems, ...routes.problems] };
  }
}

function combineRoutes(workloads: Workloads, settings: RouteSettings, previous: Routes | undefined): Routes {
  const tasks = readTasks(workloads, previous?.tasks ?? new Map(), settings.reachesContainers);
  const byOwner = Map.groupBy([...tasks.values()], ({ owner }) => owner);
  const services = workloads.apps
    .flatMap(listBalancerServices)
    .sort((a, b) => Number(a.appId > b.appId) - Number(a.appId < b.appId) || a.port - b.port)
    .map((service): ServiceBackend => {
      const { appId, index } = service;
      return { key: `${appId}:${index}`, name: appId, service, ...listInstances([{ owner: appId, index }], byOwner) };
    });
  const withPorts = services.filter(({ service }) => service.opensPort && service.port > 0);
  const servicesByPort = Map.groupBy(withPorts, ({ service }) => service.port);
  const vips = settings.servesVips ? buildVipBackends(workloads, byOwner, [...servicesByPort.keys()]) : [];
  const vipHosts = vips.flatMap(([port, backend]) => (port === balancerPorts.http ? [asVirtualHost(backend)] : []));
  const vipPorts = vips.filter(([port]) => port !== balancerPorts.http);
  const backends = [...services, ...vips.map(([, backend]) => backend)];
  const heaviestFirst = [...services, ...vipHosts].sort((a, b) => comparePrecedence(a.service, b.service));
  const reachableEndpoints = [...tasks.values()].flatMap(({ phase, endpoints }) =>
    phase === 'unreachable' ? [] : endpoints,
  );
  const usedInstances = backends.flatMap(({ instances }) => instances);
  return {
    tasks,
    byKey: new Map(backends.map((backend) => [backend.key, backend])),
    byPort: new Map([...[...servicesByPort].map(([port, [first]]): [number, Backend] => [port, first!]), ...vipPorts]),
    byHost: groupByEach(heaviestFirst, ({ service }) => service.virtualHosts),
    // An app's lowest port comes last, and so stays in the map.
    byAppId: new Map(
      services.toReversed().flatMap((each) => (each.service.mode === 'http' ? [[each.name, each]] : [])),
    ),
    liveAddresses: new Set(
      [...reachableEndpoints, ...usedInstances].flatMap((at) => (at ? `${at.host}:${at.port}` : [])),
    ),
    taskPorts: workloads.apps
      .flatMap((app) => app.tasks ?? [])
      .flatMap(({ host, ports = [] }) => (host === settings.address ? ports : [])),
    isReplaced: workloads.apps.some(({ id, instances }) => id === '/marathon-lb' && instances > 0),
    problems: [...servicesByPort].flatMap(([port, [first, ...others]]) =>
      others.map(({ name }) => `the load balancer doesn't serve ${name} on port ${port}, which ${first!.name} has too`),
    ),
  };
}

/** The VIPs that DNS alone can't serve, by their ports. */
function buildVipBackends({ apps, pods }: Workloads, tasks: TasksByOwner, takenPorts: number[]): [number, Backend][] {
  const definitions = [...apps, ...pods.map(({ spec }) => spec)] as (AppDefinition | PodDefinition)[];
  return planVips(definitions.flatMap(listLabelledPorts), { hasBalancer: true, takenPorts })
    .filter(({ route }) => route.via === 'balancer')
    .map(({ host, port, backends }) => [
      port,
      { key: `${host}:${port}`, name: host, ...listInstances(backends, tasks) },
    ]);
}

/** VIPs on port 80 share it with each other and with marathon-lb's virtual hosts, so they are told apart by `Host`. */
function asVirtualHost(vip: Backend): ServiceBackend {
  const labels = { HAPROXY_GROUP: 'vips', HAPROXY_0_VHOST: vip.name };
  const [service] = listBalancerServices({ id: vip.name, labels, portDefinitions: [{ port: 0, protocol: 'tcp' }] });
  return { ...vip, service: service! };
}

/** Tasks on unreachable agents may well be alive, so they are used if there are no others. */
function listInstances(
  ports: readonly { owner: string; index: number }[],
  tasks: TasksByOwner,
): Pick<Backend, 'owners' | 'instances' | 'hasTasks'> {
  const all = ports.flatMap(({ owner, index }) =>
    (tasks.get(owner) ?? []).flatMap(({ endpoints: { [index]: at }, ...task }) =>
      at && task.phase !== 'killing' ? [{ ...at, ...task, portIndex: index }] : [],
    ),
  );
  const healthy = all.filter(({ isHealthy }) => isHealthy);
  const running = healthy.filter(({ phase }) => phase === 'running');
  const instances = (running.length > 0 ? running : healthy).map(
    ({ host, port, id: taskId, portIndex, startingUntil }) => {
      const address = `${host}:${port}`;
      const cookie = createHash('sha1').update(address).digest('hex').slice(0, 10);
      return { host, port, address, taskId, portIndex, startingUntil, cookie };
    },
  );
  const owners = [...new Set(ports.map(({ owner }) => owner))];
  return { owners, instances: instances.sort((a, b) => (a.address < b.address ? -1 : 1)), hasTasks: all.length > 0 };
}
