import { dirname } from 'node:path';
import type { OpenCluster } from '../../cluster/context.ts';
import { folderOf } from '../../features/definitions/local-settings.ts';
import type { SecretSources } from '../../features/secrets/configured.ts';
import { finishSnapshotOfApp, warnOfInterruptedSnapshot } from '../../features/snapshots/interrupted.ts';
import {
  createClusterDestination,
  type Destination,
  openTarget,
  withTimeout,
} from '../../features/targets/destination.ts';
import { messageOf } from '../../support/errors.ts';
import { readConfiguration, withScope } from '../cluster/configuration.ts';
import { openCluster } from '../cluster/open-cluster.ts';
import { findSelectedTarget, type TargetContext } from '../cluster/selected-target.ts';
import type { CommandContext } from '../table/spec.ts';
import { confirm } from '../terminal/user-input.ts';

/**
 * Opens the Marathon that the command acts on: the target from --target, DEVCLUSTER_TARGET or `target use`, in this
 * order, or else the cluster. -c overrides the latter two.
 * @param changedApp the app that the command changes, which must not start in the middle of a `snapshot restore`
 */
export async function openDestination(
  context: CommandContext<{ target?: string; timeout?: number; watch?: boolean }>,
  changedApp?: string,
): Promise<Destination> {
  const { timeout, watch } = context.options;
  // With --watch, requests continue between deployments, so they can't share one timeout.
  return withTimeout(await openTargetOrCluster(context, changedApp), watch ? undefined : timeout);
}

async function openTargetOrCluster(context: TargetContext, changedApp: string | undefined): Promise<Destination> {
  const target = await findSelectedTarget(context);
  if (target) return openTarget(context, target);
  const cluster = await openCluster(context);
  if (changedApp !== undefined) await finishSnapshotOfApp(context, cluster, changedApp);
  await warnOfInterruptedSnapshot(context, cluster.record);
  const readLocalSettings = async () =>
    (await import('./configured-settings.ts')).readLocalSettings(context, cluster.record);
  return {
    ...createClusterDestination(context, cluster, () => readSecretSources(context, cluster)),
    readLocalSettings,
  };
}

/** Resolves the scope of a command that deploys a project's files, unless they go to a target. */
export async function withScopeUnlessTarget<C extends TargetContext>(context: C): Promise<C> {
  return (await findSelectedTarget(context)) ? context : withScope(context);
}

/** Returns the sources of secrets from the current configuration file or, without a valid one, from the last `up`. */
export async function readSecretSources(context: CommandContext, { record }: OpenCluster): Promise<SecretSources> {
  const recorded = record.config.secrets;
  try {
    const { config, file } = await readConfiguration(context);
    return file ? { sources: config.secrets, folder: dirname(file) } : { sources: recorded, folder: context.cwd };
  } catch (error) {
    if (Object.keys(recorded).length > 0)
      context.progress.warn(
        `The \`secrets\` of the last \`up\` apply, since the configuration has an error: ${messageOf(error)}`,
      );
    return { sources: recorded, folder: folderOf(context, { file: record.configFile }) };
  }
}

/**
 * Asks for confirmation before other people's apps are changed.
 * @param what what will happen, as part of a sentence: `remove /shop`
 */
export async function confirmChange(context: CommandContext, destination: Destination, what: string): Promise<void> {
  if (!destination.cluster)
    context.progress.note(
      `on ${destination.name === destination.url ? destination.url : `${destination.name} (${destination.url})`}`,
    );
  if (destination.remote) await confirm(context, `${what} on ${destination.name}, which others may use?`);
}
