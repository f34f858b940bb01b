// The one rule for running nodes of earlier releases. Nodes from before 0.14.0 are incompatible: `up`, `start` and
// `restart` stop all nodes and start them again, and until then only the commands that show, stop or remove the cluster
// work. Later nodes work together with this build, and restart one at a time. A plan without sidecars needs `up`, since
// `start` and `restart` keep the stored plan.

import type { HostRecord } from '#protocols/devcluster/control';
import { adaptCommands } from '#support/command-lines';
import { DevclusterError } from '#support/errors';
import { type Build, describeBuild, thisBuild } from '#support/package/build-info';
import type { Stamped } from './stored.ts';

/** Describes the program of a node that was started by another build of devcluster. */
export interface OtherProgram {
  age: 'incompatible' | 'older' | 'newer';
  /** Undefined for a node that doesn't report its build. */
  build?: Build | undefined;
}

/** The parts of a cluster's plan that show whether it has its sidecars. */
interface StoredPlan {
  nodes: readonly {
    agentDir: string;
    allocation: { dataDir: string };
    units: readonly { sidecar?: unknown; services: readonly { component: string; container?: unknown }[] }[];
  }[];
}

const oldestCompatibleMinor = 14;

/**
 * @param build undefined for nodes of the first two releases, which don't report it
 * @returns undefined if the node runs the program of this build
 */
export function compareProgram(build: Build | undefined, ownBuild = thisBuild()): OtherProgram | undefined {
  if (!build) return { age: 'incompatible' };
  // `nodes` is a hash of the programs that nodes run, so builds that differ only in their commands count as the same.
  if (build.nodes === ownBuild.nodes) return undefined;
  const [major, minor = 0] = build.version.split('.').map(Number);
  if (major === 0 && minor < oldestCompatibleMinor) return { age: 'incompatible', build };
  return { age: build.time > ownBuild.time ? 'newer' : 'older', build };
}

/** Recognises an early release on a node host that can't be queried, since its pid file doesn't name its program. */
export function programOfHostRecord({ program, starting }: HostRecord): OtherProgram | undefined {
  return program || starting ? undefined : { age: 'incompatible' };
}

/** A stopped container still has its old program, but is replaced when it starts. */
export function runsIncompatibleNode(units: readonly { state: string; other?: OtherProgram | undefined }[]): boolean {
  return units.some(({ state, other }) => other?.age === 'incompatible' && (state === 'running' || state === 'paused'));
}

/**
 * Tells from a cluster's record whether its nodes need a look, which would slow down every command. They don't once
 * this build has finished starting them. The record has `outdatedUnits` during an `up`.
 */
export function mayRunIncompatibleNode(record: Stamped & { outdatedUnits?: readonly string[] }): boolean {
  return record.outdatedUnits !== undefined || compareProgram(record.writtenBy) !== undefined;
}

/**
 * Releases up to 0.8.0 planned no sidecar for an upstream agent, so nothing would move its volumes to the trash, whichever
 * programs run. An agent whose folder lies outside its node's data has none today either.
 */
export function hasIncompatiblePlan({ nodes }: StoredPlan): boolean {
  return nodes.some(
    ({ agentDir, allocation, units }) =>
      agentDir.startsWith(`${allocation.dataDir}/`) &&
      units.some(({ services }) =>
        services.some(({ component, container }) => component === 'mesos-agent' && container),
      ) &&
      !units.some(({ sidecar }) => sidecar),
  );
}

export function createIncompatibleNodesError(cluster: string): DevclusterError {
  const message = `${describeIncompatibleNodes(cluster)}, so this command can't use them`;
  return new DevclusterError('conflict', 'NODES_OUTDATED', message, { hint: suggestUp() });
}

export function suggestUp(): string {
  return adaptCommands('Run `devcluster up`, which restarts the nodes with their apps, and keeps their data.');
}

export function describeIncompatibleNodes(cluster: string): string {
  return `The nodes of '${cluster}' are from before 0.${oldestCompatibleMinor}.0`;
}

/** The local nodes of 0.1.0 (57d14b0) admitted every user. Only the missing stamp hints at it, which b77af15 lacks too. */
export function mayHaveOpenLocalNodes({ runtime, writtenBy }: Stamped & { runtime: string }): boolean {
  return runtime === 'process' && !writtenBy;
}

/** Formats the warning that `status` shows for a node of another build. */
export function describeOtherProgram({ age, build }: OtherProgram): string {
  const program = build ? adaptCommands`devcluster ${describeBuild(build)}` : 'an earlier devcluster';
  if (age === 'newer') return `it runs ${program}, which is newer than this one`;
  return adaptCommands`it runs ${program}; \`devcluster up\` replaces it with ${describeBuild(thisBuild())}`;
}
