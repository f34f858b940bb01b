import { posix } from 'node:path';
import { componentsOf, portsOf, portTable } from '#protocols/devcluster/components';
import { type ConsoleNode, type ConsoleSettings, encodeConsoleSettings } from '#protocols/devcluster/console';
import { verbatim } from '#support/command-lines';
import { httpCall } from '#support/http/client';
import { listEnabledComponents } from '../config/enabled-components.ts';
import {
  buildServicePlan,
  type ComponentContext,
  chooseProgram,
  clusterEngine,
  publishedAddress,
  zkHosts,
} from './context.ts';
import { type ComponentDefinition, type Health, notReady, type ProbeLimits } from './definition.ts';
import { engineSocket } from './docker-names.ts';
import { planFailover } from './failover.ts';
import { planHostClients } from './host-clients.ts';
import { formatBalancerAddress } from './load-balancer.ts';
import { aliasFileVariables, locateNodeFile } from './node-files.ts';
import { routerVariables } from './router.ts';
import type { NodeAllocation, ServicePlan } from './types.ts';

/** Plans the web console. It works without the other services, and shows those that exist. */
function plan(context: ComponentContext): ServicePlan<{ url: string }> {
  const url = publishedAddress(context.nodeAllocation, 'console');
  return buildServicePlan('console', context, {
    args: [],
    env: {
      ...encodeConsoleSettings(buildSettings(context)),
      ...routerVariables(context),
      ...aliasFileVariables(context),
    },
    url,
    probe: { url },
  });
}

function buildSettings(context: ComponentContext): ConsoleSettings {
  const { nodeAllocation, config, control, runtime, allocation } = context;
  const enabledComponents = listEnabledComponents(config);
  const appsAt = nodeAllocation.published['console-apps'];
  const balancerAt = enabledComponents.includes('load-balancer') && formatBalancerAddress(config.name, nodeAllocation);
  // In a node's container, the Docker socket is already there for the agent.
  const sharesSocket =
    runtime === 'docker' && enabledComponents.includes('mesos-agent') && context.engines['mesos-agent'] === 'embedded';
  const nearestFirst = [nodeAllocation, ...control.filter((other) => other !== nodeAllocation)];
  const inCluster = (port: 'marathon' | 'mesos-master') =>
    enabledComponents.includes(port)
      ? nearestFirst.map(({ address, ports }) => `http://${address}:${ports[port]}`)
      : [];
  return {
    node: nodeAllocation.name,
    listen: { host: nodeAllocation.address, port: nodeAllocation.ports.console },
    apps: {
      host: runtime === 'process' ? appsAt.host : nodeAllocation.address,
      port: nodeAllocation.ports['console-apps'],
    },
    ...planFailover(context, 'console'),
    ...planHostClients(context),
    cluster: {
      name: config.name,
      runtime,
      engine: clusterEngine(config, context.engines),
      ...(config.strict ? { isStrict: true as const } : {}),
      nodes: control.map((node) => describeNode(context, node)),
      // Names that end in .localhost only work if the port is published on this machine.
      ...(appsAt.host === '127.0.0.1' ? { appsAt: `${config.name}.localhost:${appsAt.port}` } : {}),
      ...(balancerAt ? { balancerAt } : {}),
      ...describeDns(context),
      consoles: nearestFirst.map((node) => publishedAddress(node, 'console')),
      // The value is true if the console may inject faults, and otherwise the reason why it may not.
      faults:
        runtime === 'process' ||
        verbatim('Nodes that are containers are killed, paused and cut off by `devcluster node` only.'),
    },
    ...(allocation.secretsDir ? { secretsDir: allocation.secretsDir } : {}),
    patchesFile: locateNodeFile(context, 'patches'),
    marathon: inCluster('marathon'),
    mesos: inCluster('mesos-master'),
    ...(enabledComponents.includes('zookeeper') ? { zookeeper: zkHosts(nearestFirst) } : {}),
    ...(sharesSocket ? { engineSocket } : {}),
    ...(runtime === 'process' ? { nodesDir: posix.resolve(allocation.nodes[0]?.dataDir ?? '', '../..') } : {}),
  };
}

function describeDns({ config, engines }: ComponentContext): Pick<ConsoleSettings['cluster'], 'dns'> {
  if (config.components['mesos-dns'].leftOut || engines['mesos-dns'] !== 'embedded') return {};
  const { domain, aliases = {} } = config.network;
  return { dns: { domain, aliases, isDcos: config.platform === 'dcos', hasBalancer: config.loadBalancer === true } };
}

function describeNode(context: ComponentContext, node: NodeAllocation): ConsoleNode {
  const services = componentsOf({ control: true }, listEnabledComponents(context.config)).map((component) => {
    const { engine, version } = chooseProgram(context, component);
    const http = portsOf(component).find((name) => portTable[name].http);
    return {
      component,
      engine,
      version,
      address: `${node.address}:${node.ports[http ?? portsOf(component)[0]!]}`,
      ...(http ? { url: publishedAddress(node, http) } : {}),
    };
  });
  return { name: node.name, address: node.address, control: true, services };
}

async function probe({ url }: { url: string }, limits: ProbeLimits): Promise<Health> {
  const { status } = await httpCall(`${url}/health`, limits);
  return status === 200 ? { ready: true, leader: false } : notReady(`/health answered ${status}`);
}

export const console: ComponentDefinition<{ url: string }> = { plan, probe };
