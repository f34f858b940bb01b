import { existsSync } from 'node:fs';
import { findFilePaths } from '../../apps/intercept/environment.ts';
import type { OperationContext } from '../context.ts';
import type { Destination } from '../destination.ts';

/**
 * Warns of each intercepted app that a deployment changes. It never throws, so a deployment needn't wait for it.
 * @param ids of apps and groups
 */
export async function warnOfInterceptions(
  { progress }: OperationContext,
  { marathon, cluster }: Destination,
  ids: readonly string[],
): Promise<void> {
  const isAffected = (appId: string) => ids.some((id) => `${appId}/`.startsWith(id.replace(/\/?$/, '/')));
  for (const { id, intercepted } of cluster ? await marathon.apps().catch(() => []) : [])
    if (intercepted && isAffected(id))
      progress.warn(`${id} is intercepted, so a new version runs only when the interception ends`);
}

/** The warning has no values, since they may be secrets. */
export function warnOfMissingPaths({ progress }: OperationContext, variables: Record<string, string>): void {
  const names = Object.keys(variables).filter((name) => !findFilePaths(name, variables[name]!).every(existsSync));
  if (names.length === 0) return;
  const advice = `To use your own value, start the command with \`env ${names[0]}=…\``;
  progress.warn(`This machine lacks paths in the app's ${names.join(', ')}. ${advice}`);
}
