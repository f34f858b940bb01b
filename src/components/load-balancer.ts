import { posix } from 'node:path';
import { presentIn } from '../config/present.ts';
import { portsOf } from '../protocols/components.ts';
import { balancerPorts } from '../protocols/marathon-lb/addresses.ts';
import { type BalancerHealth, type BalancerSettings, balancerVariable } from '../protocols/marathon-lb/settings.ts';
import { dcosDomain } from '../protocols/vips.ts';
import { httpJson } from '../support/http-client.ts';
import { type ComponentContext, publishedAddress, servicePlan } from './context.ts';
import { type ComponentDefinition, type Health, notReady, type ProbeLimits } from './definition.ts';
import type { NodeSite, ServicePlan } from './types.ts';

/** marathon-lb's `timeout server` and `timeout client`. They would end a request that waits at a breakpoint. */
const productionSilenceMs = 30_000;

/** The load balancer, which follows marathon-lb's labels. It is ready once it listens, even without Marathon. */
function plan(context: ComponentContext): ServicePlan<{ url: string }> {
  const url = publishedAddress(context.place, 'load-balancer');
  const env = { [balancerVariable]: JSON.stringify(buildSettings(context)) };
  return servicePlan('load-balancer', context, { args: [], env, url, probe: { url } });
}

function buildSettings({ place, config, control, runtime, site, engines }: ComponentContext): BalancerSettings {
  const { domain, aliases = {}, fixedPorts = [] } = config.network;
  const isProcess = runtime === 'process';
  const neighbours = site.nodes.filter(({ address }) => address === place.address);
  const ownPorts = presentIn(config).flatMap(portsOf);
  const clusterPorts = [place, ...control.filter((node) => neighbours.includes(node))].flatMap(({ ports }) =>
    ownPorts.map((name) => ports[name]),
  );
  const nearestFirst = [...control].sort((a, b) => Number(b === place) - Number(a === place));
  return {
    address: place.address,
    statusPort: place.ports['load-balancer'],
    browsers: {
      host: isProcess ? '127.0.0.1' : place.address,
      port: place.ports['load-balancer-apps'],
      domain: `${config.name}.localhost`,
    },
    ...(neighbours[0] === place ? { ports: balancerPorts } : {}),
    // A process that listens on all addresses needs its fixed port to be free on every node.
    reservedPorts: [...new Set([...clusterPorts, ...(isProcess ? fixedPorts : [])])],
    marathon: nearestFirst.map(({ address, ports }) => `http://${address}:${ports.marathon}`),
    // The gateway has the subnet's first address.
    ...(site.subnet ? { gateway: site.subnet.replace(/(\d+)\/\d+$/, (_, last) => String(Number(last) + 1)) } : {}),
    clusterNames: [`.${domain}`, `.${dcosDomain}`, ...Object.keys(aliases).map((name) => name.toLowerCase())],
    reachesContainers: !isProcess && engines['mesos-agent'] === 'embedded',
    servesVips: config.platform === 'dcos',
    ...(config.timing === 'production' ? { silenceMs: productionSilenceMs } : {}),
    certificateFile: posix.join(place.dataDir, 'load-balancer', 'certificate.pem'),
  };
}

/** `<cluster>.localhost:<port>` of a node's load balancer; undefined if its port is on another machine. */
export function formatBalancerAddress(cluster: string, { published }: NodeSite): string | undefined {
  const { host, port } = published['load-balancer-apps'];
  return host === '127.0.0.1' ? `${cluster}.localhost:${port}` : undefined;
}

async function probe({ url }: { url: string }, limits: ProbeLimits): Promise<Health> {
  const { status, json } = await httpJson<BalancerHealth>(`${url}/health`, limits);
  if (status !== 200 || !json) return notReady(`/health answered ${status}`);
  return { ready: true, leader: false, troubles: json.problems };
}

export const loadBalancer: ComponentDefinition<{ url: string }> = { plan, probe };
