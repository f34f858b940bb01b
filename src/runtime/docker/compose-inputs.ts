// Gathers from the Docker engine what `generate compose` needs, without creating a cluster.

import { portNames } from '#protocols/devcluster/components';
import type { Variables } from '#support/processes/variables';
import { volumeName } from '../../components/docker-names.ts';
import { chooseSuitableImageSet, readCgroupVersion } from '../../components/image-sets.ts';
import { type Allocation, type ClusterPlan, type NodeAllocation, standardPorts } from '../../topology/types.ts';
import { blocksOf, nodeAddress as loopback, portInBlock, subnetOf } from '../allocation/candidates.ts';
import { claimsFolder, readClaims } from '../allocation/claims.ts';
import { listListeners } from '../allocation/listeners.ts';
import { ephemeralPorts, findLocalPorts, withLocalPorts } from '../allocation/task-ports.ts';
import type { AllocationRequest } from '../types.ts';
import { type ComposeProject, toComposeProject } from './compose.ts';
import { openEngine } from './engine/engine.ts';
import { imagePaths } from './images/embedded-image.ts';
import { ensureEmbeddedImage } from './images/ensure-embedded.ts';
import { nodeAddress, readHostNetworks, subnetsFor } from './network/network.ts';
import { probeMachine } from './network/probe.ts';
import { upstreamResolvers } from './network/resolvers.ts';
import { chooseServicePorts } from './network/service-ports.ts';
import { candidateSubnets, formatSubnet, parseSubnet } from './network/subnets.ts';
import { secretsDir, withFewPorts } from './reserve.ts';
import { decideRoute, hasAddressPerNode } from './route.ts';

/**
 * Computes the allocation that a cluster would get in this user's engine, without reserving anything: the first
 * addresses for its name, and task ports that are free at the moment.
 * @throws DevclusterError missing when no engine answers
 */
export async function previewAllocation(env: Variables, request: AllocationRequest): Promise<Allocation> {
  const engine = openEngine(env);
  const engineInfo = await engine.version();
  const machine = await probeMachine(engine, await engine.with((docker) => ensureEmbeddedImage(docker, engineInfo)));
  // Compose can't open a tunnel, so Docker publishes the ports in its place.
  const forwarded = decideRoute(machine, request.publish) === 'forwarder';
  // The file may run on another engine, whose machine isn't known here. So unlike `up`, it has an address for each
  // node even if the engine is in a virtual machine or elsewhere.
  const { isThisMachine, isInEngine } = await engine.machine();
  const isPerNode = hasAddressPerNode(machine, request.addresses === 'per-node' || isInEngine || !isThisMachine);
  const info = await engine.info();
  const subnet =
    (request.subnet === undefined ? undefined : parseSubnet(request.subnet)) ??
    subnetsFor(request.cluster, readHostNetworks(!machine.isRemote))[0] ??
    candidateSubnets(request.cluster)[0]!;
  const blocks = blocksOf(request.cluster);
  const taken = { claims: readClaims(claimsFolder), listeners: listListeners() };
  const standard = new Set(Object.values(standardPorts));
  const localPorts = findLocalPorts(forwarded ? request : withFewPorts(request), undefined, {
    taken,
    servicePorts: standard,
    ephemeral: ephemeralPorts(),
    key: request.cluster,
  });
  const nodes = request.nodes.map(({ name }, i): NodeAllocation => {
    const host = isPerNode ? loopback(subnetOf(request.cluster, 0), i + 1) : '127.0.0.1';
    const published = portNames.map((port) => {
      const defaultPort = isPerNode ? standardPorts[port] : portInBlock(blocks[i]!, port);
      return [port, { host: request.publish ?? host, port: request.ports[port] ?? defaultPort }];
    });
    return {
      name,
      address: nodeAddress(subnet, i + 1),
      ...withLocalPorts(localPorts[i]!, {
        ports: standardPorts,
        published: Object.fromEntries(published) as NodeAllocation['published'],
      }),
      ports: chooseServicePorts(request),
      // The volume's folder on the engine's machine, so that containers of tasks can mount their sandboxes.
      dataDir: `${info.DockerRootDir ?? '/var/lib/docker'}/volumes/${volumeName(request.cluster, name)}/_data`,
    };
  });
  return {
    nodes,
    warnings: [],
    nodeBinary: imagePaths.node,
    samplesDir: imagePaths.samples,
    secretsDir,
    ofRoot: process.getuid?.() === 0,
    resolvers: upstreamResolvers(),
    subnet: formatSubnet(subnet),
    forwarded,
    imageSet: chooseSuitableImageSet({ arch: engineInfo.arch, cgroups: readCgroupVersion(info) }),
  };
}

/** The plan as a compose file; builds the image that it needs. @throws DevclusterError */
export async function composeCluster(
  env: Variables,
  plan: ClusterPlan,
  allocation: Allocation,
): Promise<ComposeProject> {
  const engine = openEngine(env);
  const engineInfo = await engine.version();
  const embeddedImage = await engine.with((docker) => ensureEmbeddedImage(docker, engineInfo));
  const { socketPath, hasSelinux } = await engine.machine();
  const cgroups = readCgroupVersion(await engine.info());
  const context = { plan, embeddedImage, engineSocket: socketPath, hasSelinux, folder: '', secrets: [] };
  return toComposeProject(context, allocation.subnet ?? '', cgroups);
}
