/** The names that DC/OS adds to those of Mesos-DNS. Source: dcos_dns_mesos.erl of dcos-net. */

import { mangleRfc1123 } from '#protocols/dns/labels';
import { dcosDomain, type LabelledPort, planVips, type Vip } from '#protocols/marathon/vips';
import { preferHealthy, type RunningTask } from './running-tasks.ts';

/** A name without its final dot, and IPv4 addresses for it. */
export type NameEntry = readonly [name: string, addresses: readonly string[]];

/** DC/OS always has five names for ZooKeeper, and repeats servers if there are fewer. */
export function listZooKeeperNames(servers: readonly string[]): NameEntry[] {
  if (servers.length === 0) return [];
  return [0, 1, 2, 3, 4].map((i) => [`zk-${i + 1}.zk`, [servers[i % servers.length]!]]);
}

export function listTaskNames(task: RunningTask): NameEntry[] {
  const prefix = `${mangleRfc1123(task.discovery?.name ?? task.name)}.${mangleRfc1123(task.framework)}`;
  // `autoip` is the agent's address if the task's ports are mapped to it, and the task's own address otherwise.
  const addresses = {
    agentip: task.agentIp,
    containerip: task.taskIp,
    autoip: task.portMappings.length > 0 ? task.agentIp : task.taskIp,
  };
  return Object.entries(addresses).map(([kind, address]) => [`${prefix}.${kind}.dcos.${dcosDomain}`, [address]]);
}

/** @param balancerAddresses the addresses of devcluster's load balancer; undefined if the cluster has none */
export function listVipNames(
  tasks: readonly RunningTask[],
  balancerAddresses: readonly string[] | undefined,
): NameEntry[] {
  return [...Map.groupBy(tasks, ({ framework }) => framework)].flatMap(([framework, frameworkTasks]) => {
    const taskOfPort = new Map(frameworkTasks.flatMap((task) => listPorts(task).map((port) => [port, task] as const)));
    // The balancer only knows Marathon's apps.
    const hasBalancer = balancerAddresses !== undefined && framework === 'marathon';
    const vips = planVips([...taskOfPort.keys()], { hasBalancer, framework });
    return [...Map.groupBy(vips.filter(hasName), ({ host }) => host)].map(([host, vipsOfName]): NameEntry => {
      const servedVips = vipsOfName.filter(({ route }) => route.via !== 'none');
      const route = servedVips[0]?.route;
      if (route?.via === 'balancer') return [host, balancerAddresses ?? []];
      // A name exists even if none of its ports is served, as the tasks may listen on ports that they don't declare.
      const backends = (route ? servedVips : vipsOfName).flatMap((vip) =>
        vip.backends.map((port) => taskOfPort.get(port)!),
      );
      const isAtAgent = route?.via === 'dns' && route.address === 'agent';
      return [host, preferHealthy(backends).map((task) => (isAtAgent ? task.agentIp : task.taskIp))];
    });
  });
}

function hasName({ host, port }: Vip): boolean {
  return port > 0 && host.endsWith(`.${dcosDomain}`);
}

function listPorts({ name, discovery, portMappings }: RunningTask): LabelledPort[] {
  return (discovery?.ports ?? []).map(({ number, protocol, labels }, index) => {
    const port = { owner: discovery?.name ?? name, index, protocol: protocol || 'tcp', labels };
    // With this label, `number` is a port in the container's network, and there is no host port.
    if (labels['network-scope'] === 'container') return { ...port, taskPort: number, hostPort: undefined };
    const mapping = portMappings.find(({ hostPort }) => hostPort === number);
    return { ...port, taskPort: mapping?.containerPort ?? number, hostPort: number };
  });
}
