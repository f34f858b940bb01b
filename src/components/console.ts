import { posix } from 'node:path';
import { presentIn } from '../config/present.ts';
import { componentsOf, portsOf, portTable } from '../protocols/components.ts';
import { type ConsoleNode, type ConsoleSettings, settingsForConsole } from '../protocols/console.ts';
import { verbatim } from '../support/command-lines.ts';
import { httpCall } from '../support/http-client.ts';
import { type ComponentContext, clusterEngine, programOf, publishedAddress, servicePlan, zkHosts } from './context.ts';
import { type ComponentDefinition, type Health, notReady, type ProbeLimits } from './definition.ts';
import { engineSocket } from './docker-names.ts';
import { formatBalancerAddress } from './load-balancer.ts';
import type { NodeSite, ServicePlan } from './types.ts';

/** Plans the web console. It works without the other services, and shows those that exist. */
function plan(context: ComponentContext): ServicePlan<{ url: string }> {
  const url = publishedAddress(context.place, 'console');
  return servicePlan('console', context, {
    args: [],
    env: settingsForConsole(settingsOf(context)),
    url,
    probe: { url },
  });
}

function settingsOf(context: ComponentContext): ConsoleSettings {
  const { place, config, control, runtime, site } = context;
  const present = presentIn(config);
  const appsAt = place.published['console-apps'];
  const balancerAt = present.includes('load-balancer') && formatBalancerAddress(config.name, place);
  // In a node's container, the Docker socket is already there for the agent.
  const sharesSocket =
    runtime === 'docker' && present.includes('mesos-agent') && context.engines['mesos-agent'] === 'embedded';
  const nearestFirst = [place, ...control.filter((other) => other !== place)];
  const inCluster = (port: 'marathon' | 'mesos-master') =>
    present.includes(port) ? nearestFirst.map(({ address, ports }) => `http://${address}:${ports[port]}`) : [];
  return {
    node: place.name,
    listen: { host: place.address, port: place.ports.console },
    apps: {
      host: runtime === 'process' ? appsAt.host : place.address,
      port: place.ports['console-apps'],
    },
    cluster: {
      name: config.name,
      runtime,
      engine: clusterEngine(config, context.engines),
      nodes: control.map((node) => nodeOf(context, node)),
      ...(appsAt.host === '127.0.0.1' ? { appsAt: `${config.name}.localhost:${appsAt.port}` } : {}),
      ...(balancerAt ? { balancerAt } : {}),
      consoles: nearestFirst.map((node) => publishedAddress(node, 'console')),
      faults:
        runtime === 'process' ||
        verbatim('Nodes that are containers are killed, paused and cut off by `devcluster node` only.'),
    },
    marathon: inCluster('marathon'),
    mesos: inCluster('mesos-master'),
    ...(present.includes('zookeeper') ? { zookeeper: zkHosts(nearestFirst) } : {}),
    ...(sharesSocket ? { engineSocket } : {}),
    ...(runtime === 'process' ? { nodesDir: posix.resolve(site.nodes[0]?.dataDir ?? '', '../..') } : {}),
  };
}

function nodeOf(context: ComponentContext, node: NodeSite): ConsoleNode {
  const services = componentsOf({ control: true }, presentIn(context.config)).map((component) => {
    const { engine, version } = programOf(context, component);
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
