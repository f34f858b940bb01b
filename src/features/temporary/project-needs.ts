// Reads a temporary cluster's project before its runtime is chosen, and checks its secrets.

import { fallBackTo, publishIgnoredError } from '#support/ignored-errors';
import type { RuntimeNeeds } from '../../cluster/up/choose-runtime.ts';
import { canRunWithoutDocker } from '../../cluster/up/docker-fallback.ts';
import type { LoadedConfig } from '../../config/load.ts';
import type { OperationContext } from '../context.ts';
import { UnknownIdError } from '../loading/selection.ts';

/** The apps with which a temporary cluster starts. */
export interface FirstApps {
  /** Paths of files and folders, commands that print definitions, and definitions as objects. */
  apps: readonly (string | object)[];
  /** If it is present, only these apps, pods and groups are deployed, and what they need. */
  onlyApps?: readonly string[] | undefined;
}

/** The results of the commands of `apps` that have run before the cluster was started, by command. */
export type CommandOutputs = Map<string, Buffer>;

/** A test without a file starts fastest if it doesn't even look for Docker. Any other cluster chooses as `up` does. */
export function chooseTemporaryRuntime(
  { prefersProcesses, config }: LoadedConfig,
  needs: RuntimeNeeds,
): 'process' | 'auto' {
  return prefersProcesses && needs.docker === undefined && canRunWithoutDocker(config) ? 'process' : 'auto';
}

/**
 * Errors other than an unknown id or a missing secret are left to the deployment.
 * @param outputs receives the results of the commands, so that the deployment doesn't run them again
 * @throws UnknownIdError; DevclusterError SECRET_MISSING
 */
export async function findProjectNeeds(
  context: OperationContext,
  loaded: LoadedConfig,
  { apps, onlyApps }: FirstApps,
  outputs: CommandOutputs,
): Promise<RuntimeNeeds> {
  const { config, file } = loaded;
  if (apps.length + config.catalog.length === 0 && !onlyApps) return {};
  const { findNeeds, previewApps } = await import('../project/project.ts');
  const { foreseeSecrets } = await import('../project/foresee-secrets.ts');
  const { runRepositoryCommand } = await import('../checkout/repository-command.ts');
  const runCommand: typeof runRepositoryCommand = async (_, options) => {
    // The command is printed, unlike the rest of the preview. If it fails, it may need the cluster, and runs again then.
    const output = await runRepositoryCommand(context, options);
    outputs.set(options.command, output);
    return output;
  };
  const options = { apps, ids: onlyApps, configFile: file, runCommand };
  const definitions = await previewApps(context, config, options).catch((error: unknown) => {
    if (error instanceof UnknownIdError) throw error;
    publishIgnoredError(error);
    return undefined;
  });
  context.signal.throwIfAborted();
  if (!definitions) return {};
  await foreseeSecrets(context, { loaded, isTemporary: true }, definitions);
  const needs = await findNeeds(context, config, definitions).catch(fallBackTo({}));
  context.signal.throwIfAborted();
  return needs;
}
