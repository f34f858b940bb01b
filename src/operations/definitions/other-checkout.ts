// A worktree lacks an untracked devcluster.yml, so the file above it applies, or the one that `up` used. The paths in that
// file lead into another checkout, whose code may be that of another branch.
import { resolve } from 'node:path';
import { isInCheckout } from '../../support/files/checkout.ts';
import type { OperationContext } from '../context.ts';
import { folderOf, type LocalSettings } from './local-settings.ts';

/**
 * Warns if a step uses the files of another checkout because the configuration file is there.
 * @param step says what happens, such as `web:1 is built from`
 * @param path what the step uses; by default, the folder of the configuration file
 */
export function warnOfOtherCheckout(
  context: OperationContext,
  local: Pick<LocalSettings, 'file'> | undefined,
  step: string,
  path: string = folderOf(context, local),
): void {
  const checkout = context.scope?.checkout;
  if (!checkout?.isVersioned || local?.file === undefined) return;
  const absolutePath = resolve(context.cwd, path);
  if (isInCheckout(checkout, folderOf(context, local)) || isInCheckout(checkout, absolutePath)) return;
  context.progress.warn(
    `${step} ${absolutePath}, not from this checkout. To run the code here, copy ${local.file} to ${checkout.folder}.`,
  );
}
