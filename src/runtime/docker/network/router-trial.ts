// Runs the real router in a temporary network, which tests the kernel and the daemon's handling of the gateway at once.
import { randomBytes } from 'node:crypto';
import type Docker from 'dockerode';
import { fallBackTo } from '#support/ignored-errors';
import { labels, networkName } from '../../../components/docker-names.ts';
import { locateRouter } from '../../../components/router.ts';
import { removeContainer } from '../cluster-containers.ts';
import { type ContainerSpec, commonHostConfig } from '../container-specs.ts';
import { ignoreStatuses } from '../engine/errors.ts';
import type { EngineMachine } from '../engine/machine.ts';
import { ensureNetwork, removeNetwork } from './network.ts';
import { routerContainer, startRouter } from './router.ts';
import { formatSubnet } from './subnets.ts';

const trialKind = 'router-trial';

/** If its command is killed, a trial's container removes itself after this time, and a later trial removes the rest. */
const lifetimeSeconds = 90;

/**
 * Changes no cluster, and removes what it has created.
 * @throws DevclusterError CANNOT_ISOLATE, or the engine's errors
 */
export async function tryRouter(docker: Docker, machine: EngineMachine, image: string): Promise<void> {
  const cluster = `${trialKind}-${randomBytes(4).toString('hex')}`;
  const Labels = { [labels.kind]: trialKind };
  const request = { cluster, folder: '', movable: true, local: !machine.isRemote, isIsolated: true, Labels };
  const subnet = formatSubnet(await ensureNetwork(docker, request));
  const spec = describeTrialContainer({ cluster, subnet, image }, machine);
  try {
    await removeOrphans(docker, networkName(cluster)).catch(fallBackTo(undefined));
    await startRouter(docker, spec);
  } finally {
    await removeTrialContainer(docker, spec.name);
    await removeNetwork(docker, networkName(cluster));
  }
}

/** The shell outlasts a router that gives up, since Docker removes the log with the container. */
function describeTrialContainer(
  { cluster, subnet, image }: { cluster: string; subnet: string; image: string },
  { socketPath, hasSelinux }: EngineMachine,
): ContainerSpec {
  const context = { plan: { name: cluster }, embeddedImage: image, engineSocket: socketPath, hasSelinux };
  const router = { cluster, subnet, ...locateRouter(subnet), allowed: [], nodes: [], masters: [] };
  // The nameserver is never asked. It only makes the router install what a real cluster needs for one.
  const nameservers = [{ host: router.uplink, port: 53 }];
  const spec = routerContainer({ ...context, folder: '', secrets: [] }, { ...router, nameservers });
  const { Entrypoint = [], HostConfig } = spec.options;
  const options = {
    ...spec.options,
    Entrypoint: ['/bin/sh', '-c', `"$@" & /bin/sleep ${lifetimeSeconds}`, trialKind, ...[Entrypoint].flat()],
    Labels: { [labels.kind]: trialKind },
    HostConfig: { ...HostConfig, ...commonHostConfig(false), AutoRemove: true, Mounts: [] },
  };
  return { ...spec, options };
}

async function removeTrialContainer(docker: Docker, id: string): Promise<void> {
  const container = docker.getContainer(id);
  // The status 409 means that Docker is already removing the container.
  await ignoreStatuses(removeContainer(container), 404, 409);
  await ignoreStatuses(container.wait({ condition: 'removed' }), 404);
}

/** Removes what killed commands have left. Its age is measured by the engine's own clock. */
async function removeOrphans(docker: Docker, ownNetwork: string): Promise<void> {
  const filters = { label: [`${labels.kind}=${trialKind}`] };
  const [networks, containers] = await Promise.all([
    docker.listNetworks({ filters }),
    docker.listContainers({ all: true, filters }),
  ]);
  const startedMs = Date.parse(networks.find(({ Name }) => Name === ownNetwork)?.Created ?? '');
  const isOrphan = (createdMs: number) => startedMs - createdMs > 2 * lifetimeSeconds * 1000;
  for (const { Id, Created } of containers) if (isOrphan(Created * 1000)) await removeTrialContainer(docker, Id);
  for (const { Id, Created } of networks) if (isOrphan(Date.parse(Created))) await removeNetwork(docker, Id);
}
