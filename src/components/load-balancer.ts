import { posix } from 'node:path';
import { portsOf } from '#protocols/devcluster/components';
import { dcosDomain } from '#protocols/marathon/vips';
import { balancerPorts } from '#protocols/marathon-lb/addresses';
import { type BalancerHealth, type BalancerSettings, balancerVariable } from '#protocols/marathon-lb/settings';
import { httpJson } from '#support/http/client';
import { listEnabledComponents } from '../config/enabled-components.ts';
import { buildServicePlan, type ComponentContext, publishedAddress } from './context.ts';
import { type ComponentDefinition, type Health, notReady, type ProbeLimits } from './definition.ts';
import { planFailover } from './failover.ts';
import { findGateway, planHostClients } from './host-clients.ts';
import { aliasFileVariables, locateNodeFile } from './node-files.ts';
import type { NodeAllocation, ServicePlan } from './types.ts';

/** marathon-lb's `timeout server` and `timeout client`. They would end a request that waits at a breakpoint. */
const productionSilenceMs = 30_000;

/** The load balancer, which follows marathon-lb's labels. It is ready once it listens, even without Marathon. */
function plan(context: ComponentContext): ServicePlan<{ url: string }> {
  const url = publishedAddress(context.nodeAllocation, 'load-balancer');
  const env = { [balancerVariable]: JSON.stringify(buildSettings(context)), ...aliasFileVariables(context) };
  return buildServicePlan('load-balancer', context, { args: [], env, url, probe: { url } });
}

function buildSettings(context: ComponentContext): BalancerSettings {
  const { nodeAllocation, config, control, runtime, allocation, engines } = context;
  const { domain, aliases = {}, fixedPorts = [] } = config.network;
  const isProcess = runtime === 'process';
  const nodesAtSameAddress = allocation.nodes.filter(({ address }) => address === nodeAllocation.address);
  const ownPorts = listEnabledComponents(config).flatMap(portsOf);
  const clusterPorts = [nodeAllocation, ...control.filter((node) => nodesAtSameAddress.includes(node))].flatMap(
    ({ ports }) => ownPorts.map((name) => ports[name]),
  );
  const nearestFirst = [...control].sort((a, b) => Number(b === nodeAllocation) - Number(a === nodeAllocation));
  const { failover } = planFailover(context, 'load-balancer');
  const sharesAddress = failover?.peers.every(({ address }) => address === nodeAllocation.address);
  return {
    address: nodeAllocation.address,
    statusPort: nodeAllocation.ports['load-balancer'],
    browsers: {
      host: isProcess ? '127.0.0.1' : nodeAllocation.address,
      port: nodeAllocation.ports['load-balancer-apps'],
      domain: `${config.name}.localhost`,
    },
    // If several nodes share an address, only one of them at a time opens marathon-lb's ports.
    ...(nodesAtSameAddress[0] === nodeAllocation || sharesAddress ? { ports: balancerPorts } : {}),
    ...(failover ? { failover } : {}),
    ...(sharesAddress ? { sharesAddress } : {}),
    // A process that listens on all addresses needs its fixed port to be free on every node.
    reservedPorts: [...new Set([...clusterPorts, ...(isProcess ? fixedPorts : [])])],
    marathon: nearestFirst.map(({ address, ports }) => `http://${address}:${ports.marathon}`),
    ...(allocation.subnet ? { gateway: findGateway(allocation.subnet) } : {}),
    ...planHostClients(context),
    clusterNames: [`.${domain}`, `.${dcosDomain}`, ...Object.keys(aliases).map((name) => name.toLowerCase())],
    reachesContainers: !isProcess && engines['mesos-agent'] === 'embedded',
    servesVips: config.platform === 'dcos',
    ...(config.timing === 'production' ? { silenceMs: productionSilenceMs } : {}),
    certificateFile: posix.join(nodeAllocation.dataDir, 'load-balancer', 'certificate.pem'),
    authorityFile: locateNodeFile(context, 'authority'),
  };
}

/** `<cluster>.localhost:<port>` of a node's load balancer; undefined if its port is on another machine. */
export function formatBalancerAddress(cluster: string, { published }: NodeAllocation): string | undefined {
  const { host, port } = published['load-balancer-apps'];
  return host === '127.0.0.1' ? `${cluster}.localhost:${port}` : undefined;
}

async function probe({ url }: { url: string }, limits: ProbeLimits): Promise<Health> {
  const { status, json } = await httpJson<BalancerHealth>(`${url}/health`, limits);
  if (status !== 200 || !json) return notReady(`/health answered ${status}`);
  return { ready: true, leader: false, troubles: json.problems };
}

export const loadBalancer: ComponentDefinition<{ url: string }> = { plan, probe };
