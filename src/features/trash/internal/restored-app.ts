// Reads the app into which a removal is restored, from Marathon or from the trash, and has Marathon create its volumes.

import { parseVolume } from '#protocols/marathon/persistence-id';
import { countDesiredInstances, type Workload } from '#protocols/marathon/workload';
import { graceMs, withDeadline } from '#support/async/deadline';
import { retry } from '#support/async/retry';
import { adaptCommands } from '#support/command-lines';
import { DevclusterError } from '#support/errors';
import { createUnconfirmedChangeError } from '../../../clients/timeout.ts';
import { fetchWorkloads } from '../../../clients/workloads.ts';
import { readTrashes } from '../../../cluster/data/trash.ts';
import type { OperationContext } from '../../context.ts';
import { isPod, withInstances } from '../../definitions/definition.ts';
import { toAppDefinition } from '../../definitions/responses.ts';
import type { WorkloadDefinition } from '../../definitions/shape.ts';
import { declaredVolumes, volumesOf } from '../../definitions/volumes.ts';
import { restoreCommand } from '../../recovery/restore-command.ts';
import type { Session } from '../../recovery/session.ts';
import type { ChangeRequest } from '../../rollout/change.ts';
import { asInterim, planScaling } from '../../rollout/scaling.ts';
import { submitWhenUnlocked } from '../../rollout/submit-when-unlocked.ts';
import type { ClusterDestination } from '../../targets/destination.ts';
import { findSourceFolder } from '../../versions/folder.ts';
import { planRestore, type StoredVersion } from '../../versions/restore-plan.ts';
import { createNodesDownError, type VolumeHolder } from '../../volumes/nodes.ts';
import { type ClusterTrash, unreachableNodes } from '../content.ts';
import type { Removal } from '../removals.ts';

/** The app as Marathon has it. */
export interface CurrentApp {
  definition: WorkloadDefinition;
  instances: number;
  /** The persistence ids of each instance's volumes. */
  volumes: string[][];
}

export async function readCurrent({ marathon }: ClusterDestination, app: string): Promise<CurrentApp | undefined> {
  const workload = (await fetchWorkloads(marathon)).find(({ id }) => id === app);
  return workload && toCurrentApp(workload);
}

export function toCurrentApp(workload: Workload): CurrentApp {
  return {
    definition: toAppDefinition(workload),
    instances: countDesiredInstances(workload),
    volumes: volumesOf(workload),
  };
}

/**
 * Finds the node that holds each instance's volumes. Instances whose volumes no agent has are left out, since Marathon
 * may still list an instance that it has released.
 * @throws DevclusterError if the node of an instance is unreachable or has no trash
 */
export function findHolders(app: string, nodes: ClusterTrash['nodes'], current: CurrentApp): VolumeHolder[] {
  return current.volumes.flatMap((volumes) => {
    const holder = nodes.find((node) => volumes.some((id) => node.volumes.includes(id)));
    if (holder) return { node: holder.node, volumes: volumes.map((id) => ({ id })) };
    const unreachable = unreachableNodes({ nodes });
    if (unreachable.length > 0) throw createNodesDownError(`A volume of ${app}`, unreachable, formatNodesDownHint());
    if (nodes.every(({ state }) => state === 'ready')) return [];
    throw new DevclusterError('missing', 'NO_TRASH', `A volume of ${app} is on a node that has no trash`, {
      hint: 'An upstream agent has no trash if it requires credentials, or has its own work_dir.',
    });
  });
}

/** Marathon only creates volumes for instances that it launches, so a new app runs for a moment without its data. */
export async function awaitVolumes(
  { context, destination, options }: Session,
  removal: Removal,
  target: string,
): Promise<{ current: CurrentApp; holders: VolumeHolder[] }> {
  const { signal } = context;
  const timeoutMs = options.timeoutSeconds * 1000;
  const deadline = performance.now() + timeoutMs;
  const desiredInstances = instancesIn(removal);
  const read = async () => {
    const current = await readCurrent(destination, target);
    return {
      current,
      holders: current ? findHolders(target, await readTrashes(destination.cluster, signal), current) : [],
    };
  };
  if (destination.cluster.plan.runtime === 'docker') {
    const { pullMissingImages } = await import('../../pulls/pull.ts');
    const definition = (await readCurrent(destination, target))?.definition ?? storedDefinition(removal, target);
    await pullMissingImages(context, destination, { apps: [definition], deadline });
  }
  const before = await read();
  if (before.holders.length < desiredInstances) {
    const change = before.current
      ? asInterim(planScaling(before.current, Math.max(desiredInstances, before.current.instances)))
      : await planCreation(context, removal, target);
    const submitted = submitWhenUnlocked(destination, change, options.force, { signal, deadline });
    await withDeadline(submitted, deadline + graceMs, () => createUnconfirmedChangeError(timeoutMs));
  }
  const checkVolumes = async () => {
    const { current, holders } = await read();
    if (current && holders.length >= desiredInstances) return { current, holders };
    const message = `${target} has volumes for ${holders.length} of ${desiredInstances} instances`;
    throw new DevclusterError('deployment', 'DEPLOYMENT_TIMEOUT', message, {
      hint: adaptCommands('`devcluster apps` says why.'),
    });
  };
  return retry(checkVolumes, { timeoutMs: deadline - performance.now(), maxDelayMs: 200, signal });
}

/** Returns the change that recreates the app from its stored definition, with source labels for the current files. */
async function planCreation(context: OperationContext, removal: Removal, target: string): Promise<ChangeRequest> {
  const stored = withInstances(storedDefinition(removal, target), instancesIn(removal));
  const version = stored as unknown as StoredVersion;
  const plan = planRestore(undefined, version, await findSourceFolder(version), new Date());
  const { definition = stored, mismatch } = plan.kind === 'relabelled' ? plan : {};
  if (mismatch) context.progress.warn(`${mismatch.message}. ${mismatch.hint}`);
  const options = { purpose: 'recreate' } as const;
  return isPod(definition)
    ? { kind: 'putPod', pod: definition, options }
    : { kind: 'putApp', app: definition, options };
}

/** Returns the newest definition in the trash entries, since stopped instances may have had older ones. */
export function storedDefinition({ app, id, entries }: Removal, target: string): WorkloadDefinition {
  const [newest] = entries
    .flatMap(({ definition }) => (definition as { version?: string } | undefined) ?? [])
    .sort((a, b) => (b.version ?? '').localeCompare(a.version ?? ''));
  if (newest) return renameApp(toAppDefinition(newest), target);
  throw new DevclusterError('missing', 'NO_DEFINITION', `The trash has the data of ${app}, but not its definition`, {
    hint: `Deploy ${target}, then run ${restoreCommand(app, id, target)}.`,
  });
}

/** Marathon only accepts the role of an app's own top-level group, so such a role follows the id. */
function renameApp(definition: WorkloadDefinition, id: string): WorkloadDefinition {
  const [oldGroup, newGroup] = [definition.id, id].map((each) => /^\/([^/]+)\//.exec(each)?.[1]);
  if (!newGroup || newGroup === oldGroup || definition.role !== oldGroup) return { ...definition, id };
  const { acceptedResourceRoles: _, ...fields } = definition;
  return { ...fields, id, role: newGroup };
}

/** If the data goes to another app, and both apps have one volume, that volume's name needn't be the same. */
export function findNewVolumeName({ app, entries }: Removal, definition: WorkloadDefinition): string | undefined {
  const oldNames = new Set(entries.map(({ volume }) => parseVolume(volume)?.name));
  const declared = declaredVolumes(definition).filter(({ isOnRootDisk }) => isOnRootDisk);
  return definition.id !== app && oldNames.size === 1 && declared.length === 1 ? declared[0]?.name : undefined;
}

export function instancesIn({ entries }: Removal): number {
  return new Set(entries.map(({ instance }) => instance)).size;
}

export function formatNodesDownHint(): string {
  return adaptCommands('Bring it back with `devcluster up`, then run the command again.');
}
