import { dirname } from 'node:path';
import { messageOf } from '#support/errors';
import type { OpenCluster, OpenOptions } from '../../cluster/context.ts';
import { warnOfDaemonMismatch } from '../../cluster/daemon/mismatch.ts';
import { folderOf } from '../../features/definitions/local-settings.ts';
import { finishCommandThatStopped, warnOfInterruptedCommand } from '../../features/recovery/interrupted.ts';
import type { SecretSources } from '../../features/secrets/configured.ts';
import {
  type ClusterDestination,
  createClusterDestination,
  type Destination,
  openTarget,
  withTimeout,
} from '../../features/targets/destination.ts';
import { isClusterStrict, isTargetStrict } from '../../features/targets/strictness.ts';
import { readConfiguration, withScope } from '../cluster/configuration.ts';
import { openCluster } from '../cluster/open-cluster.ts';
import type { CommandContext, TargetAccess } from '../table/spec.ts';
import { confirm } from '../terminal/user-input.ts';

/**
 * Opens the Marathon that the command acts on: its target, or else the cluster.
 * @param changedApp the app that the command changes, which must not start in the middle of a `snapshot restore`
 */
export async function openDestination(
  context: CommandContext<{ target?: string; timeout?: number; watch?: boolean; strict?: boolean }> & TargetAccess,
  changedApp?: string,
): Promise<Destination> {
  const { timeout, watch, strict } = context.options;
  const target = await context.findTarget();
  const opened = await (target ? openTarget(context, target) : openClusterDestination(context, { changedApp }));
  // With --watch, requests continue between deployments, so they can't share one timeout.
  const destination = withTimeout(opened, watch ? undefined : timeout);
  const isStrict = async () => {
    const chosen = strict || (await (await import('./configured-settings.ts')).readStrictSetting(context));
    const { cluster, marathon } = destination;
    return cluster ? isClusterStrict(cluster.record, chosen) : isTargetStrict(marathon, chosen);
  };
  return { ...destination, isStrict };
}

export async function openClusterDestination(
  context: CommandContext,
  { changedApp, ...options }: OpenOptions & { changedApp?: string | undefined } = {},
): Promise<ClusterDestination> {
  const cluster = await openCluster(context, options);
  await warnOfDaemonMismatch(cluster.context, cluster.record);
  if (changedApp !== undefined) await finishCommandThatStopped(context, cluster, changedApp);
  await warnOfInterruptedCommand(context, cluster.record);
  return toCommandDestination(context, cluster);
}

/** Returns a cluster's destination, which reads its settings and secrets from the command's configuration. */
export function toCommandDestination(context: CommandContext, cluster: OpenCluster): ClusterDestination {
  const readLocalSettings = async () =>
    (await import('./configured-settings.ts')).readLocalSettings(context, cluster.record);
  return {
    ...createClusterDestination(context, cluster, () => readSecretSources(context, cluster)),
    readLocalSettings,
  };
}

/** Resolves the scope of a command that deploys a project's files, unless they go to a target. */
export async function withScopeUnlessTarget<C extends CommandContext & TargetAccess>(context: C): Promise<C> {
  return (await context.findTarget()) ? context : withScope(context);
}

/** Returns the sources of secrets from the current configuration file or, without a valid one, from the last `up`. */
export async function readSecretSources(context: CommandContext, { record }: OpenCluster): Promise<SecretSources> {
  const recorded = { sources: record.config.secrets, folder: folderOf(context, { file: record.configFile }) };
  try {
    const { config, file } = await readConfiguration(context);
    return file ? { sources: config.secrets, folder: dirname(file) } : recorded;
  } catch (error) {
    if (Object.keys(recorded.sources).length > 0)
      context.progress.warn(
        `The \`secrets\` of the last \`up\` apply, since the configuration has an error: ${messageOf(error)}`,
      );
    return recorded;
  }
}

/**
 * Asks for confirmation before a target is changed. Its address doesn't matter, since an SSH tunnel ends on loopback.
 * @param what what will happen, as part of a sentence: `remove /shop`
 */
export async function confirmChange(context: CommandContext, destination: Destination, what: string): Promise<void> {
  const { name, url, cluster } = destination;
  if (cluster) return;
  await context.targetChoice.announceChange();
  context.progress.note(`on ${name === url ? url : `${name} (${url})`}`);
  await confirm(context, `${what} on ${name}, which others may use?`);
}

/** Whether `confirmChange` asks. */
export function needsConfirmation({ globals }: CommandContext, { cluster }: Destination): boolean {
  return !cluster && !globals.yes;
}
