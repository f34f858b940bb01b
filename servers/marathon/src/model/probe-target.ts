/** Finds the host and the port at which Marathon probes an instance for a health check or a readiness check. */

import type { AppDefinition, AppHealthCheck, ReadinessCheck } from '#protocols/marathon/types';
import { isHostInSubnet, selectClosestAddress } from '#support/net/closest-address';
import type { ServerAddress } from '#support/net/server-address';
import type { Instance } from './instance.ts';

/** An app's ports for probes, in the order of its definitions or mappings. */
interface ProbePort {
  name: string | undefined;
  hostPort: number | undefined;
  containerPort: number | undefined;
}

/** Whether Marathon runs the check itself; Mesos runs the others. */
export function isMarathonCheck(check: AppHealthCheck): boolean {
  return check.protocol === 'HTTP' || check.protocol === 'HTTPS' || check.protocol === 'TCP';
}

/**
 * Returns where to send a health check, or undefined if the instance has no such port.
 * @param subnet the cluster's network in Docker, in which Marathon reaches containers
 */
export function healthTarget(
  app: AppDefinition,
  instance: Instance,
  check: AppHealthCheck,
  subnet?: string,
): ServerAddress | undefined {
  const target = findUpstreamTarget(app, instance, check);
  if (!target || check.protocol !== 'TCP' || subnet === undefined) return target;
  return findMappedTarget(app, instance, target, subnet) ?? target;
}

/**
 * Finds the container's port to which a port of its node leads. In production the kernel passes a connection on, but
 * here the agent accepts it even if the container refuses it, which would satisfy a `TCP` check.
 */
function findMappedTarget(
  app: AppDefinition,
  instance: Instance,
  { host, port }: ServerAddress,
  subnet: string,
): ServerAddress | undefined {
  const address = findTaskAddress(instance);
  if (host !== instance.placement?.host || !address || !isHostInSubnet(address, subnet)) return undefined;
  const { containerPort } = probePorts(app, instance).find(({ hostPort }) => hostPort === port) ?? {};
  return containerPort && address !== host ? { host: address, port: containerPort } : undefined;
}

/** Returns the address to which the upstream Marathon sends a health check. */
function findUpstreamTarget(app: AppDefinition, instance: Instance, check: AppHealthCheck): ServerAddress | undefined {
  if (check.port !== undefined) {
    const host = hostOf(app, instance);
    return host === undefined ? undefined : { host, port: check.port };
  }
  return portTarget(instance, probePorts(app, instance)[check.portIndex ?? 0]);
}

export function readinessTarget(
  app: AppDefinition,
  instance: Instance,
  check: ReadinessCheck,
): ServerAddress | undefined {
  return portTarget(
    instance,
    probePorts(app, instance).find((port) => port.name === check.portName),
  );
}

/** Formats a probe's URL: `http://host:port/path`, or `tcp://host:port` for a mere connection. */
export function probeUrl(scheme: 'http' | 'https' | 'tcp', target: ServerAddress, path = ''): string {
  const host = target.host.includes(':') ? `[${target.host}]` : target.host;
  const suffix = scheme === 'tcp' || path.startsWith('/') ? path : `/${path}`;
  return `${scheme}://${host}:${target.port}${suffix}`;
}

function portTarget(instance: Instance, port: ProbePort | undefined): ServerAddress | undefined {
  if (!port) return undefined;
  // A container with its own address and without a host port is probed at that address.
  if (port.hostPort === undefined) {
    const host = findTaskAddress(instance);
    return host === undefined || !port.containerPort ? undefined : { host, port: port.containerPort };
  }
  const host = instance.placement?.host;
  return host === undefined ? undefined : { host, port: port.hostPort };
}

/** Of a container's addresses in several networks, nodes only reach the one in the network of its agent. */
function findTaskAddress({ task, placement }: Instance): string | undefined {
  return selectClosestAddress(task?.ipAddresses.map(({ ipAddress }) => ipAddress) ?? [], placement?.host);
}

function hostOf(app: AppDefinition, instance: Instance): string | undefined {
  const ownAddress = app.networks.some((network) => network.mode === 'container');
  return (ownAddress ? findTaskAddress(instance) : undefined) ?? instance.placement?.host;
}

function probePorts(app: AppDefinition, instance: Instance): ProbePort[] {
  const hostPorts = instance.task?.hostPorts ?? [];
  const mappings = app.container?.portMappings;
  if (!mappings)
    return (app.portDefinitions ?? []).map(({ name }, i) => ({
      name,
      hostPort: hostPorts[i],
      containerPort: hostPorts[i],
    }));
  // Only mappings with a host port are in the list of host ports.
  let next = 0;
  return mappings.map(({ name, containerPort, hostPort }) => {
    const allocatedPort = hostPort === undefined ? undefined : hostPorts[next++];
    return { name, hostPort: allocatedPort, containerPort: containerPort || allocatedPort };
  });
}
