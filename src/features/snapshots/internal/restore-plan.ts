// Decides which apps a restore covers, and which saved archive goes into which volume.

import { adaptCommands } from '#support/command-lines';
import { DevclusterError } from '#support/errors';
import type { NodeVolumes } from '../../../cluster/data/volumes.ts';
import type { JournalSwap } from '../../../cluster/state/snapshot-journal.ts';
import { entryNames } from '../../catalog/find.ts';
import { entryId } from '../../catalog/installed.ts';
import { declaredVolumes } from '../../definitions/volumes.ts';
import { describeUncovered, type UncoveredData, type VolumeApp } from '../../recovery/inventory.ts';
import { restoreCommand } from '../../recovery/restore-command.ts';
import { fetchInventory, type Session } from '../../recovery/session.ts';
import { waitForOtherDeployments } from '../../recovery/stop-and-start-apps.ts';
import { assertNoneUnavailable, type VolumeHolder } from '../../volumes/nodes.ts';
import { checkEntries } from './catalog-entries.ts';
import { createUncoveredError, formatUpstreamHint } from './copying.ts';
import { listSavedVolumes, type Manifest, type SavedApp, type SavedVolume } from './manifest.ts';

/** A volume that a restore replaces. */
export interface Replacement {
  app: string;
  node: string;
  /** The persistence id. */
  volume: string;
  /** Undefined if the snapshot has no data for the volume, which then becomes empty. */
  saved: SavedVolume | undefined;
}

export interface SnapshotRestorePlan {
  apps: VolumeApp[];
  replacements: Replacement[];
  nodes: NodeVolumes[];
  labels: JournalSwap['labels'];
  /** The snapshot's apps that the cluster lacks. */
  notDeployed: string[];
  /** The apps with volumes that the snapshot lacks. */
  notInSnapshot: string[];
  uncovered: UncoveredData[];
}

export type AppSelector = (saved: SavedApp, current: VolumeApp | undefined) => boolean;

type SavedInstance = SavedApp['instances'][number];

/** Checks that the cluster can take the snapshot's data, and warns of what won't be restored. */
export async function planSnapshotRestore(
  session: Session,
  manifest: Manifest,
  { select, isTrusted }: { select?: AppSelector | undefined; isTrusted: boolean },
): Promise<SnapshotRestorePlan> {
  const savedIds = manifest.apps.map(({ id }) => id);
  await waitForOtherDeployments(session, savedIds);
  const inventory = await fetchInventory(session);
  const { nodes, uncovered, workloads } = inventory;
  const findApp = (id: string) => inventory.apps.find((app) => app.id === id);
  const selected = manifest.apps.filter((saved) => select?.(saved, findApp(saved.id)) ?? true);
  const deployed = selected.filter(({ id }) => workloads.some((workload) => workload.id === id));
  const isDeployed = (id: string) => deployed.some((saved) => saved.id === id);
  assertNoneUnavailable(inventory.unavailable.filter(isDeployed), nodes);
  const onUpstream = uncovered.filter(({ app, kind }) => kind === 'upstream' && isDeployed(app));
  if (onUpstream.length > 0) throw createUncoveredError(session, onUpstream);
  const notDeployed = selected.map(({ id }) => id).filter((id) => !isDeployed(id));
  if (deployed.length === 0 && !select) throw await createNothingToRestoreError(session, notDeployed, nodes);

  const entries = await checkEntries(session, inventory, deployed, isTrusted);
  const plans = deployed.flatMap((saved) => planAppRestore(saved, findApp(saved.id)) ?? []);
  const notInSnapshot = [...inventory.apps.map(({ id }) => id), ...inventory.unavailable].filter(
    (id) => !savedIds.includes(id),
  );
  const warnings = [
    ...entries.warnings,
    ...plans.flatMap((each) => each.warnings),
    ...notDeployed.map((id) => `${id} isn't deployed, so its data isn't restored.`),
    ...notInSnapshot.map((id) => `${id} isn't in the snapshot, so it keeps its data.`),
    ...uncovered.map((data) => `The snapshot doesn't cover ${describeUncovered(data)}.`),
    ...adviseAfterRename(notDeployed),
  ];
  for (const warning of select ? [] : warnings) session.context.progress.warn(warning);
  const [apps, replacements] = [plans.map(({ app }) => app), plans.flatMap((each) => each.replacements)];
  return { apps, replacements, nodes, labels: entries.labels, notDeployed, notInSnapshot, uncovered };
}

/** @param app undefined if the deployed app has no volume that can be copied */
function planAppRestore(saved: SavedApp, app: VolumeApp | undefined) {
  const [firstVolume] = listSavedVolumes(saved);
  if (!app && firstVolume) throw createMissingVolumeError(saved.id, firstVolume.name);
  return app && { app, ...planReplacements(saved, app) };
}

async function createNothingToRestoreError(
  session: Session,
  notDeployed: readonly string[],
  nodes: readonly NodeVolumes[],
): Promise<DevclusterError> {
  const message = `None of the snapshot's apps is deployed: ${notDeployed.join(', ') || 'it has none'}`;
  const isUpstream = nodes.some(({ state }) => state === 'upstream');
  return new DevclusterError('notFound', 'NOTHING_TO_RESTORE', message, {
    hint: isUpstream ? formatUpstreamHint(session) : await adviseDeploying(notDeployed),
    details: { notDeployed },
  });
}

/** A snapshot only restores to the ids that it has, so a renamed app gets its data through the trash. */
function adviseAfterRename(ids: readonly string[]): string[] {
  if (ids.length === 0) return [];
  const command = restoreCommand(ids.length === 1 ? ids[0]! : 'OLD_ID', undefined, 'NEW_ID');
  return [`If you have renamed an app, deploy it under its old id, restore again, remove it, and run ${command}.`];
}

async function adviseDeploying(ids: readonly string[]): Promise<string> {
  const entries = (await entryNames()).filter((name) => ids.includes(entryId(name)));
  const advice = adaptCommands(
    'A snapshot has no definitions. Start the apps with `devcluster up`, `deploy` or `catalog add`, then restore again.',
  );
  if (entries.length === 0) return [advice, ...adviseAfterRename(ids)].join('\n');
  const commands = entries.map((name) => adaptCommands`  devcluster catalog add ${name}`);
  return [advice, 'For those from the catalog, run:', ...commands].join('\n');
}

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

function createMissingVolumeError(app: string, name: string): DevclusterError {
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
