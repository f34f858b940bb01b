/**
 * Adds an entry of the catalog, such as postgres, to a cluster or a target.
 *
 * This file isn't in `catalog`, because it needs `snapshots`, which itself imports `catalog`.
 */

import { isIdInGroup } from '#protocols/marathon/definition/path-id';
import type { AppInfo } from '#protocols/marathon/types';
import { createScope, type Scope } from '#support/async/scope';
import { adaptCommands, verbatim } from '#support/command-lines';
import { amendError, DevclusterError } from '#support/errors';
import { tryLock } from '#support/files/lock';
import { fallBackTo } from '#support/ignored-errors';
import { usesOwnMounts } from '../../cluster/data/own-mounts.ts';
import { isTemporary } from '../../cluster/state/record.ts';
import { statePaths } from '../../runtime/paths.ts';
import { labelEntryData } from '../catalog/data-label.ts';
import { describeEntryDestination } from '../catalog/destination.ts';
import { isBuiltIn, withEntry } from '../catalog/find.ts';
import { findInstalledEntry } from '../catalog/installed.ts';
import { withListedOptions } from '../catalog/listed-options.ts';
import { openEntryPorts } from '../catalog/local-ports.ts';
import { type EntryChoices, type PreparedEntry, prepareEntry } from '../catalog/prepare.ts';
import { recordStartSizes } from '../catalog/start-output.ts';
import { type EntryUpgrade, planEntryUpgrade, type UpgradeCircumstances } from '../catalog/upgrade.ts';
import type { OperationContext } from '../context.ts';
import { findUpstreamMarathon } from '../diagnosis/marathon-limits.ts';
import { assertNoStrictViolations } from '../loading/strict.ts';
import { checkSecrets } from '../preflight/check-secrets.ts';
import { assertImagesFilledIn } from '../preflight/placeholders.ts';
import { assertMarathonCanLaunch } from '../preflight/upstream-marathon.ts';
import { finishCommandThatStopped } from '../recovery/interrupted.ts';
import { toChange } from '../rollout/change.ts';
import { isFailedDeployment } from '../rollout/deployment-error.ts';
import { pointsAtMachine } from '../rollout/failure-hint.ts';
import type { Deployed, DeployOptions } from '../rollout/run-deployment.ts';
import { withAppLock } from '../targets/app-lock.ts';
import type { Destination } from '../targets/destination.ts';
import { removeAfterFailedStart } from '../trash/failed-start.ts';
import { noteEarlierData } from '../trash/notices.ts';
import { runGroupChange } from './change-group.ts';
import { useOwnFolders } from './internal/own-folders.ts';
import { createOwnVolumes } from './internal/own-volumes.ts';

/** The default timeout for an entry, whose image may have to be pulled first; the help of `catalog` states it. */
export const entryTimeoutSeconds = 600;

interface PlannedEntry extends PreparedEntry, EntryUpgrade {
  /** What was installed when the entry was prepared, as `identifyInstalled` returns it. */
  basis: string;
}

/** Identifies an installed entry's options, password and data, from which its next definitions follow. */
function identifyInstalled(apps: readonly AppInfo[], id: string): string {
  return JSON.stringify(apps.filter((app) => isIdInGroup(app.id, id)).map(({ labels }) => labels));
}

function classifyMarathon({ cluster }: Destination): UpgradeCircumstances['marathon'] {
  if (!cluster) return 'target';
  return findUpstreamMarathon(cluster.plan) ? 'upstream' : 'embedded';
}

/**
 * Finds an entry and fills in its definitions, without changing anything.
 * @param scope holds the port that is chosen for the entry, until its program listens there
 * @throws DevclusterError for anything that would keep it from running
 */
async function findEntry(
  context: OperationContext,
  destination: Destination,
  text: string,
  { choices = {}, scope }: { choices: EntryChoices | undefined; scope: Scope },
): Promise<PlannedEntry> {
  const apps = await destination.marathon.apps();
  const { cwd, signal, env } = context;
  // Temporary files go into the cluster's folder, so that `down` removes them.
  const lookup = {
    cwd,
    signal,
    ...(destination.cluster && { scratch: statePaths(env).cluster(destination.name).folder }),
  };
  const described = describeEntryDestination(context, destination, apps);
  // On a Mac, all clusters have the same address, and so compete for ports too.
  const reservePort = (port: number) => tryLock(statePaths(env).locksDir, `${described.addresses[0]}:${port}`, scope);
  const entryDestination = { ...described, reservePort };
  const prepared = await withEntry(text, lookup, async (entry) => {
    const rendered = await prepareEntry(entry, entryDestination, choices);
    const { cluster } = destination;
    // An entry that a test adds itself shares its host folders, as the test's own apps do.
    if (cluster && usesOwnMounts(cluster.record) && (choices.isConfigured || !isTemporary(cluster.record)))
      rendered.definitions = (await useOwnFolders({ context, cluster, isDryRun: false }, [rendered.definitions]))[0]!;
    if (!destination.cluster) assertImagesFilledIn(rendered.definitions);
    if (!isBuiltIn(entry)) await assertNoStrictViolations(destination, [rendered.definitions]);
    const labelled = await labelEntryData(entry, rendered, entryDestination, destination.marathon);
    const circumstances = { marathon: classifyMarathon(destination), apps, isBuiltIn: isBuiltIn(entry) };
    const upgrade = planEntryUpgrade(labelled.definitions, circumstances);
    return { ...labelled, ...upgrade, warnings: [...labelled.warnings, ...upgrade.warnings] };
  });
  await assertMarathonCanLaunch(destination, [prepared.definitions]);
  await checkSecrets(context, destination, [prepared.definitions]);
  for (const warning of prepared.warnings) context.progress.warn(warning);
  return { ...prepared, basis: identifyInstalled(apps, prepared.id) };
}

/** Deploys an entry and waits until it is healthy. A new entry that can't run is removed again. */
async function deployEntry(
  context: OperationContext,
  destination: Destination,
  { id, isNew, definitions }: PreparedEntry,
  options: DeployOptions,
): Promise<Deployed> {
  const deployment = { title: `add ${id}`, apps: [id], change: toChange(definitions) };
  await createOwnVolumes(context, destination, [definitions]);
  await noteEarlierData(context, destination, [definitions]);
  try {
    return await runGroupChange(context, destination, deployment, { ...options, logsInstanceChanges: false });
  } catch (error) {
    if (!(error instanceof DevclusterError) || error.code !== 'DEPLOYMENT_FAILED') throw error;
    const isApp = definitions.apps.length > 0;
    const wasChanged = isFailedDeployment(error) && error.details.apps.length > 0;
    // The hint is only replaced if something can be undone: a new entry is removed, and an app can be rolled back.
    const canRollBack = isApp && wasChanged;
    if (!isNew && !canRollBack) throw error;
    if (isNew) await removeAfterFailedStart(context, destination, { id, isApp }, options);
    const isMachineFault = isFailedDeployment(error) && error.details.troubles.some(pointsAtMachine);
    const nextStep = isMachineFault
      ? 'Remove the cause, and add it again.'
      : adaptCommands('`devcluster catalog show` names the options of an entry.');
    const hint = isNew
      ? `It was removed again. ${nextStep}`
      : adaptCommands`\`devcluster rollback ${id}\` goes back to its earlier options, and keeps its data.`;
    throw amendError(error, { hint });
  }
}

/** Deploys an entry by way of 0 instances, if its upgrade would stall. Adding it again continues after an interruption. */
async function stopAndDeployEntry(
  context: OperationContext,
  destination: Destination,
  entry: PlannedEntry,
  options: DeployOptions,
): Promise<Deployed> {
  const { cluster } = destination;
  if (!cluster || entry.appsToStop.length === 0) return deployEntry(context, destination, entry, options);
  const { stopAppWithoutLock } = await import('../app-lifecycle/stop.ts');
  const recovery = `${entry.id} may be stopped, and keeps its data. Run the command again to start it.`;
  context.progress.note(`${entry.id} is upgraded by way of 0 instances, and keeps its data`);
  context.interruptMessages?.add(recovery);
  try {
    // Even with --no-wait, the old task has to end first, or Marathon would give the new one an empty volume.
    const request = {
      context,
      destination: { ...destination, cluster },
      options: { ...options, wait: true, logsInstanceChanges: false },
    };
    for (const id of entry.appsToStop) await stopAppWithoutLock(request, id);
    return await deployEntry(context, destination, entry, options);
  } catch (error) {
    if (!(error instanceof DevclusterError) || error.code === 'DEPLOYMENT_FAILED') throw error;
    throw amendError(error, { hint: [error.hint, recovery].filter(Boolean).join('\n') });
  } finally {
    context.interruptMessages?.delete(recovery);
  }
}

interface AddEntryOptions extends DeployOptions {
  wish?: EntryChoices;
  /** Is called once the entry has its options and its port, before anything is changed. */
  confirm?: (entry: PreparedEntry) => Promise<void>;
}

/** Adds an entry of the catalog. One of devcluster.yml loses the options that were deleted there. */
export function addEntry(
  context: OperationContext,
  destination: Destination,
  text: string,
  options: AddEntryOptions,
): Promise<{ id: string; deployed: Deployed }> {
  const { wish } = options;
  if (!wish?.isConfigured) return addWithLock(context, destination, text, options);
  const names = (wish.settings ?? []).map((setting) => setting.split('=')[0]!);
  return withListedOptions(context.env, { cluster: destination.name, entry: text, names }, (earlierOptions) =>
    addWithLock(context, destination, text, { ...options, wish: { ...wish, earlierOptions } }),
  );
}

async function addWithLock(
  context: OperationContext,
  destination: Destination,
  text: string,
  { wish, confirm, ...options }: AddEntryOptions,
): Promise<{ id: string; deployed: Deployed }> {
  const scope = createScope();
  const find = () => findEntry(context, destination, text, { choices: wish, scope });
  try {
    const preparedEntry = await find();
    await confirm?.(preparedEntry);
    const { id, isNew } = preparedEntry;
    if (destination.cluster) await finishCommandThatStopped(context, destination.cluster, id);
    const lock = { ...options, id, command: verbatim('devcluster catalog add') };
    return await withAppLock(context, destination, lock, async () => {
      // While this command waited for the lock, another may have added, removed or restored the entry, which then has
      // another password. So it is prepared again after any change.
      const apps = await destination.marathon.apps();
      const isInstalled = findInstalledEntry(apps, id) !== undefined;
      if (!isInstalled && !isNew)
        context.progress.note(`${id} was removed meanwhile, so it begins anew, without earlier data`);
      const hasChangedMeanwhile = identifyInstalled(apps, id) !== preparedEntry.basis;
      const entry = hasChangedMeanwhile ? await find() : preparedEntry;
      for (const note of entry.notes) context.progress.note(note);
      const deployed = await stopAndDeployEntry(context, destination, entry, options);
      if (entry.isNew) await recordStartSizes(context.env, destination, id).catch(fallBackTo(undefined));
      if (destination.cluster) await openEntryPorts(context, destination.cluster.record);
      return { id, deployed };
    });
  } finally {
    await scope.close();
  }
}
