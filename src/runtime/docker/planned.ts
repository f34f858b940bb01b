// Gathers from the Docker engine what `generate compose` needs, without creating a cluster.
import { volumeName } from '../../components/docker-names.ts';
import { cgroupsOf, suitableSet } from '../../components/image-sets.ts';
import { type ClusterPlan, type NodeSite, type Site, standardPorts } from '../../plan/types.ts';
import { portNames } from '../../protocols/components.ts';
import { claimsFolder, readClaims } from '../places/claims.ts';
import { listListeners } from '../places/listeners.ts';
import { blocksOf, nodeAddress as loopback, portInBlock, subnetOf } from '../places/places.ts';
import { ephemeralPorts, findLocalPorts, withLocalPorts } from '../places/task-ports.ts';
import type { SiteRequest } from '../types.ts';
import { type Composition, compose } from './compose.ts';
import { isLocal } from './engine/endpoint.ts';
import { openEngine } from './engine/engine.ts';
import { inImage } from './images/embedded-image.ts';
import { ensureEmbeddedImage } from './images/ensure-embedded.ts';
import { nodeAddress, subnetsFor, surroundings } from './network/network.ts';
import { upstreamResolvers } from './network/resolvers.ts';
import { chooseServicePorts } from './network/service-ports.ts';
import { candidateSubnets, formatSubnet, parseSubnet } from './network/subnets.ts';
import { secretsDir, withFewPorts } from './reserve.ts';

type Variables = Readonly<Record<string, string | undefined>>;

/**
 * Computes the allocation that a cluster would get in this user's engine, without reserving anything: the first
 * addresses for its name, and task ports that are free at the moment.
 * @throws DevclusterError missing when no engine answers
 */
export async function plannedSite(env: Variables, request: SiteRequest): Promise<Site> {
  const engine = openEngine(env);
  const facts = await engine.facts();
  const { rootless, sharesNetwork } = await engine.machine();
  const perNode = process.platform === 'linux' && !rootless;
  const info = await engine.info();
  const subnet =
    (request.subnet === undefined ? undefined : parseSubnet(request.subnet)) ??
    subnetsFor(request.cluster, surroundings(isLocal(engine.endpoint)))[0] ??
    candidateSubnets(request.cluster)[0]!;
  const blocks = blocksOf(request.cluster);
  const taken = { claims: readClaims(claimsFolder), listeners: listListeners() };
  const standard = new Set(Object.values(standardPorts));
  const localPorts = findLocalPorts(sharesNetwork ? request : withFewPorts(request), undefined, {
    taken,
    servicePorts: standard,
    ephemeral: ephemeralPorts(),
    key: request.cluster,
  });
  const nodes = request.nodes.map(({ name }, i): NodeSite => {
    const host = perNode ? loopback(subnetOf(request.cluster, 0), i + 1) : '127.0.0.1';
    const published = portNames.map((port) => {
      const own = perNode ? standardPorts[port] : portInBlock(blocks[i]!, port);
      return [port, { host: request.publish ?? host, port: request.ports[port] ?? own }];
    });
    return {
      name,
      address: nodeAddress(subnet, i + 1),
      ...withLocalPorts(localPorts[i]!, {
        ports: standardPorts,
        published: Object.fromEntries(published) as NodeSite['published'],
      }),
      ports: chooseServicePorts(request),
      // The volume's folder on the engine's machine, so that containers of tasks can mount their sandboxes.
      dataDir: `${info.DockerRootDir ?? '/var/lib/docker'}/volumes/${volumeName(request.cluster, name)}/_data`,
    };
  });
  return {
    nodes,
    remarks: [],
    nodeBinary: inImage.node,
    samplesDir: inImage.samples,
    secretsDir,
    ofRoot: process.getuid?.() === 0,
    resolvers: upstreamResolvers(),
    subnet: formatSubnet(subnet),
    forwarded: sharesNetwork,
    imageSet: suitableSet({ arch: facts.arch, cgroups: cgroupsOf(info) }),
  };
}

/** The plan as a compose file; builds the image that it needs. @throws DevclusterError */
export async function composeCluster(env: Variables, plan: ClusterPlan, site: Site): Promise<Composition> {
  const engine = openEngine(env);
  const facts = await engine.facts();
  const embeddedImage = await engine.with((docker) => ensureEmbeddedImage(docker, facts));
  const { socketPath } = await engine.machine();
  const cgroups = cgroupsOf(await engine.info());
  const context = { plan, embeddedImage, engineSocket: socketPath, folder: '', secrets: [] };
  return compose(context, site.subnet ?? '', cgroups);
}
