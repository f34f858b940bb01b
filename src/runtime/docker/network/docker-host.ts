// Finds the engine's nameservers, and those that know `host.docker.internal`. Docker Desktop serves that name from the nameserver of
// its virtual machine. The `Dns` option of nodes and tasks replaces that nameserver, so Mesos-DNS has to forward to it.
// An entry in /etc/hosts would override aliases and blocked names, and wouldn't reach the containers of upstream
// agents.

import type Docker from 'dockerode';
import { dockerHostName, networkName } from '../../../components/docker-names.ts';
import { imagePaths } from '../images/embedded-image.ts';
import { type ProbeContainer, runProbe } from './probe.ts';
import { selectUsableResolvers } from './resolvers.ts';

interface ResolverProbe extends Required<ProbeContainer> {
  /** The nameservers of a container outside the cluster's network, where it would only see Docker's stub resolver. */
  nameservers: readonly string[];
  /** This machine's nameservers, to which Mesos-DNS forwards anyway; undefined if it forwards to the engine's. */
  machineResolvers: readonly string[] | undefined;
  /** Resolves once the cluster's network exists. */
  networkCreated: Promise<unknown>;
  /** An isolated network has no way out before its router runs, so Docker's default network stands in for it. */
  isIsolated?: boolean | undefined;
}

interface EngineResolvers {
  /** The nameservers that the engine gives to containers. */
  general: readonly string[];
  /** Those of them that know `host.docker.internal`, unless Mesos-DNS forwards to them anyway. */
  dockerHost: readonly string[];
}

/** Docker falls back to these public servers if its machine has none. They can't know the name, so they aren't queried. */
const publicResolvers = ['8.8.8.8', '8.8.4.4'];

/** The script's arguments are a name and nameservers. It prints the servers that resolve the name. */
const queryScript = `
const [name, ...servers] = process.argv.slice(1);
for (const server of servers) {
  const resolver = new (require('node:dns').Resolver)({ timeout: 1000, tries: 2 });
  resolver.setServers([server]);
  resolver.resolve4(name, (error) => error || console.log(server));
}`;

/**
 * Queries the engine's nameservers from the cluster's network, as Mesos-DNS will. An engine that only has this machine's
 * nameservers causes no query.
 * @throws the engine's errors
 */
export async function findEngineResolvers(docker: Docker, probe: ResolverProbe): Promise<EngineResolvers> {
  const { nameservers } = probe;
  const general = selectUsableResolvers(nameservers, []);
  const candidates = selectUsableResolvers(nameservers, [...(probe.machineResolvers ?? general), ...publicResolvers]);
  if (candidates.length === 0) return { general, dockerHost: [] };
  await probe.networkCreated;
  const query = [imagePaths.node, '-e', queryScript, dockerHostName, ...candidates];
  const confirmed = await runProbe(docker, probe, probe.isIsolated ? 'bridge' : networkName(probe.cluster), query);
  return { general, dockerHost: candidates.filter((server) => confirmed.includes(server)) };
}
