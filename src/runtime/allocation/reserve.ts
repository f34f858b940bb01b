import { mkdirSync } from 'node:fs';
import { dirname } from 'node:path';
import { portNames } from '#protocols/devcluster/components';
import {
  type Allocation,
  type NodeAllocation,
  type PortName,
  type PortRange,
  standardPorts,
} from '../../topology/types.ts';
import type { ClusterPaths } from '../paths.ts';
import type { AllocationRequest } from '../types.ts';
import { shiftPortsOfApps } from './candidates.ts';
import {
  type Claim,
  type ClaimedResource,
  claimsFolder,
  readClaims,
  removeClaims,
  resourcesOverlap,
  writeClaims,
} from './claims.ts';
import { fileError, removeIfEmpty } from './file-error.ts';
import { keepAddresses } from './keep-addresses.ts';
import { listListeners } from './listeners.ts';
import { findNewAddresses, type NodeAddresses } from './new-addresses.ts';
import type { TakenResources } from './port-problems.ts';
import {
  assertLocalPortsUnclaimed,
  ephemeralPorts,
  findTestedLocalPorts,
  type LocalPorts,
  localClaims,
  withLocalPorts,
} from './task-ports.ts';

export interface ReserveOptions {
  paths: ClusterPaths;
  nodeBinary: string;
  samplesDir: string;
  /** Whether the node's host is running, so that it rightly uses its ports. */
  isRunning: (node: string) => Promise<boolean>;
  /** Default: one folder for all users of the machine. */
  claimsFolder?: string | undefined;
  /** The preferred ports; tests set free ones. */
  standard?: Readonly<Record<PortName, number>> | undefined;
  /** Default: the system's setting. */
  ephemeralPorts?: PortRange | undefined;
  /** Whether a process with more rights than this user will listen. */
  privileged?: boolean | undefined;
}

/** After this many collisions with other clusters, a cluster keeps what it has claimed. */
const maxMoves = 8;

/**
 * Finds addresses and ports for every node, and claims them among all clusters of the machine, whoever owns them.
 * @throws DevclusterError conflict: a configured port, or what an existing cluster had, is taken; missing: there is no
 *   room, or the configured addresses don't exist here
 */
export async function reserveAllocation(
  request: AllocationRequest,
  stored: Allocation | undefined,
  options: ReserveOptions,
): Promise<Allocation> {
  const { folder } = options.paths;
  const claimsDir = options.claimsFolder ?? claimsFolder;
  try {
    mkdirSync(folder, { recursive: true, mode: 0o700 });
  } catch (error) {
    throw fileError(error, folder);
  }
  try {
    // There is no lock. If two clusters claim the same at the same time, at least one of them sees the other, and
    // moves.
    for (let move = 0; ; move++) {
      const key = `${folder} ${move}`;
      // Clusters with the same name start with the same addresses. After a collision, the search is seeded with the
      // cluster's folder instead of its name.
      const attempt = move === 0 ? request : { ...request, cluster: key };
      const { allocation, claimed, seen } = await findAndClaim(attempt, stored, claimsDir, key, options);
      // An existing cluster keeps its addresses, so it never moves.
      if (stored || move === maxMoves) return allocation;
      // Only claims that appeared during the search count. The search has avoided earlier ones wherever it could.
      const earlierClaims = new Set(seen.map(({ resource }) => JSON.stringify(resource)));
      const newClaims = readClaims(claimsDir, folder).filter(
        ({ resource }) => !earlierClaims.has(JSON.stringify(resource)),
      );
      if (!newClaims.some((other) => claimed.some((resource) => resourcesOverlap(resource, other.resource))))
        return allocation;
    }
  } catch (error) {
    if (!stored) removeClaims(claimsDir, folder);
    removeIfEmpty(folder);
    removeIfEmpty(dirname(folder));
    throw error;
  }
}

async function findAndClaim(
  request: AllocationRequest,
  stored: Allocation | undefined,
  claimsDir: string,
  key: string,
  options: ReserveOptions,
): Promise<{ allocation: Allocation; claimed: ClaimedResource[]; seen: readonly Claim[] }> {
  const { paths } = options;
  const taken: TakenResources = {
    claims: readClaims(claimsDir, paths.folder),
    listeners: listListeners(),
    privileged: options.privileged,
  };
  const standard = shiftPortsOfApps(
    options.standard ?? standardPorts,
    request.yieldsToFixedPorts ? request.fixedPorts : [],
  );
  const addresses =
    stored && !request.needsNewAddresses
      ? await keepAddresses(request, stored, taken, { isRunning: options.isRunning, standard })
      : await findNewAddresses(request, taken, standard);
  const servicePorts = new Set(addresses.nodes.flatMap(({ ports }) => Object.values(ports)));
  const ephemeral = options.ephemeralPorts ?? ephemeralPorts();
  const localPorts = await findTestedLocalPorts(request, stored, { taken, servicePorts, ephemeral, key });
  const keepsItsPorts = (name: string) => (stored?.nodes ?? request.keptTaskPorts)?.some((node) => node.name === name);
  for (const [i, { name }] of request.nodes.entries())
    if (keepsItsPorts(name) && !(await options.isRunning(name))) assertLocalPortsUnclaimed(name, localPorts[i]!, taken);
  const claimed = [...addresses.claim, ...localPorts.flatMap(localClaims)];
  const warnings = [...addresses.warnings];
  // A dropped node's claims stay, since its data does, and an agent with data refuses to start with other task ports.
  const keepsEarlier = stored !== undefined && !request.needsNewAddresses;
  if (!(await writeClaims(claimsDir, paths.folder, claimed, { keepsEarlier })))
    warnings.unshift(
      `${claimsDir} can't be written, so other clusters may get the same ports; its owner should make it mode 1777.`,
    );
  return {
    claimed,
    seen: taken.claims,
    allocation: {
      nodes: request.nodes.map(({ name }, i) => toNodeAllocation(name, addresses.nodes[i]!, localPorts[i]!, options)),
      warnings: [...new Set(warnings)],
      nodeBinary: options.nodeBinary,
      samplesDir: options.samplesDir,
      secretsDir: paths.secretsDir,
      ofRoot: process.getuid?.() === 0,
    },
  };
}

/** Releases the addresses and ports of a cluster. */
export function releaseAllocation(paths: ClusterPaths, folder = claimsFolder): void {
  removeClaims(folder, paths.folder);
}

function toNodeAllocation(
  name: string,
  { address, ports }: NodeAddresses['nodes'][number],
  local: LocalPorts,
  options: ReserveOptions,
): NodeAllocation {
  const published = Object.fromEntries(portNames.map((port) => [port, { host: address, port: ports[port] }]));
  return {
    name,
    address,
    ...withLocalPorts(local, { ports, published: published as NodeAllocation['published'] }),
    dataDir: options.paths.node(name).dataDir,
  };
}
