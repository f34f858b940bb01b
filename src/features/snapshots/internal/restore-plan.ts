// Decides which saved archive goes into which volume.
import { adaptCommands } from '../../../support/command-lines.ts';
import { DevclusterError } from '../../../support/errors.ts';
import { declaredVolumes } from '../../definitions/volumes.ts';
import type { VolumeHolder } from '../../volumes/nodes.ts';
import { listSavedVolumes, type SavedApp, type SavedVolume } from '../manifest.ts';
import type { VolumeApp } from './inventory.ts';

/** A volume that a restore replaces. */
export interface Replacement {
  app: string;
  node: string;
  /** The persistence id. */
  volume: string;
  /** Undefined if the snapshot has no data for the volume, which then becomes empty. */
  saved: SavedVolume | undefined;
}

type SavedInstance = SavedApp['instances'][number];

/**
 * Replaces every volume of an app, so that none keeps data that is newer than the snapshot.
 * @throws DevclusterError VOLUMES_DIFFER if data that was in use has no volume to go to
 */
export function planReplacements(saved: SavedApp, app: VolumeApp): { replacements: Replacement[]; warnings: string[] } {
  assertVolumesFit(saved, app);
  const savedByHolder = assignInstances(saved, app);
  const replacements = app.holders.flatMap((holder) =>
    holder.volumes.map(({ id, name }) => ({
      app: app.id,
      node: holder.node,
      volume: id,
      saved: savedByHolder.get(holder)?.volumes.find((each) => each.name === name),
    })),
  );
  const emptiedCount = replacements.filter((each) => !each.saved).length;
  const leftOutCount = saved.instances.length - savedByHolder.size;
  const warnings: string[] = [];
  if (emptiedCount > 0)
    warnings.push(`The snapshot has no data for ${emptiedCount} of the volumes of ${app.id}, which will be empty.`);
  if (leftOutCount > 0)
    warnings.push(`${app.id} has no volumes for ${leftOutCount} of the saved instances, which were scaled down.`);
  return { replacements, warnings };
}

function assertVolumesFit(saved: SavedApp, { id, definition, holders }: VolumeApp): void {
  const names = declaredVolumes(definition).flatMap(({ name, isOnRootDisk }) => (isOnRootDisk ? name : []));
  const missing = listSavedVolumes(saved).find(({ name }) => !names.includes(name));
  if (missing) throw createMissingVolumeError(id, missing.name);
  const neededCount = Math.min(Math.max(1, saved.running), saved.instances.length);
  if (holders.length >= neededCount) return;
  const message = `${id} has volumes for ${holders.length} of the ${neededCount} instances in the snapshot`;
  throw new DevclusterError('conflict', 'VOLUMES_DIFFER', message, {
    hint: adaptCommands`Marathon creates volumes when it starts an instance. Run \`devcluster scale ${id} ${neededCount}\`, then restore again.`,
  });
}

export function createMissingVolumeError(app: string, name: string): DevclusterError {
  return new DevclusterError('conflict', 'VOLUMES_DIFFER', `${app} has no persistent volume '${name}'`, {
    hint: adaptCommands`The snapshot has data for it. Marathon can't change an app's volumes, so run \`devcluster remove ${app}\`, and deploy a definition with that volume.`,
  });
}

/**
 * The instances that will run get the data of those that ran, and then the others get the rest. In both steps, data
 * returns to the instance that it came from if it can. For an app with 0 instances, the next to start counts as running.
 */
function assignInstances(saved: SavedApp, { holders, instances }: VolumeApp): Map<VolumeHolder, SavedInstance> {
  const assigned = new Map<VolumeHolder, SavedInstance>();
  const isOrigin = (holder: VolumeHolder, { volumes }: SavedInstance) =>
    volumes.some(({ id }) => holder.volumes.some((volume) => volume.id === id));
  const assign = (targets: readonly VolumeHolder[], sources: readonly SavedInstance[]) => {
    for (const mustBeOrigin of [true, false])
      for (const holder of targets.filter((each) => !assigned.has(each))) {
        const unassigned = sources.filter((each) => ![...assigned.values()].includes(each));
        const source = unassigned.find((each) => !mustBeOrigin || isOrigin(holder, each));
        if (source) assigned.set(holder, source);
      }
  };
  assign(holders.slice(0, Math.max(1, instances)), saved.instances.slice(0, Math.max(1, saved.running)));
  assign(holders, saved.instances);
  return assigned;
}
