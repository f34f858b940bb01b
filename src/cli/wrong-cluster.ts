/** Warns before a command changes a cluster or deletes data that the user may not have meant. */

import { realpathSync } from 'node:fs';
import { dirname } from 'node:path';
import { findFile, nameHiddenByVariable } from '../config/load.ts';
import { sleep } from '../support/async/retry.ts';
import { valueOr } from '../support/errors.ts';
import { configSources } from './configuration.ts';
import { toClusterContext } from './open-cluster.ts';
import type { CommandContext } from './spec.ts';
import { isInForeground } from './terminal/foreground.ts';

/** How long a user has to press Ctrl-C; the help of `down` states it. */
const graceSeconds = 5;

/** Whether a user watches the command in a terminal, and hasn't asked it to go ahead. */
export function shouldWaitForCtrlC({ globals }: CommandContext): boolean {
  return !globals.yes && !globals.json && !globals.quiet && isInForeground();
}

/** Gives the user time to interrupt the command. It never reads input, since scripts run in terminals too. */
export async function waitForCtrlC({ progress, signal }: CommandContext, purpose: string, then: string): Promise<void> {
  progress.note(`To ${purpose}, press Ctrl-C within ${graceSeconds} seconds and ${then}. --yes skips this wait.`);
  await sleep(graceSeconds * 1000, signal);
}

/** A cluster that DEVCLUSTER_NAME selects in place of the one that the configuration file names. */
interface NameConflict {
  warning: string;
  /** Whether the cluster was set up from another project's file, as after `eval "$(devcluster env)"` there. */
  isOfOtherProject: boolean;
}

export async function findNameConflict(context: CommandContext, name: string): Promise<NameConflict | undefined> {
  const sources = configSources(context);
  const configuredName = await nameHiddenByVariable(sources);
  const file = configuredName && (await findFile(sources));
  if (!file) return undefined;
  const warning = `DEVCLUSTER_NAME selects '${name}', not '${configuredName}' of the configuration file`;
  const { records } = toClusterContext(context);
  const { configFolder } = (await records.read(name).catch(() => undefined)) ?? {};
  // A folder that is gone may be this project's former location.
  const ownerFolder = configFolder && valueOr(() => realpathSync(configFolder), undefined);
  if (!ownerFolder || ownerFolder === realpathSync(dirname(file.path))) return { warning, isOfOtherProject: false };
  return { warning: `${warning}. '${name}' belongs to the project in ${configFolder}`, isOfOtherProject: true };
}

export function waitBeforeChangingOtherProject(context: CommandContext): Promise<void> {
  return waitForCtrlC(context, "use this project's cluster", 'unset DEVCLUSTER_NAME');
}
