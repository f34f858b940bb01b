import {
  type AppTarget,
  checkTargetUrl,
  findTarget,
  ownCluster,
  readTargets,
  targetsFile,
} from '../../features/targets/targets.ts';
import type { CommandContext } from '../table/spec.ts';

export type TargetContext = CommandContext<{ target?: string }>;

/** The target that the command applies to, if it doesn't apply to a cluster. */
export async function findSelectedTarget(context: TargetContext): Promise<(AppTarget & { name: string }) | undefined> {
  const requested = context.options.target ?? (context.globals.cluster ? undefined : context.env.DEVCLUSTER_TARGET);
  // `ownCluster` is the reserved target name `local`.
  if (requested === ownCluster || (!requested && context.globals.cluster)) return undefined;
  if (requested?.includes('://')) return { name: requested, url: checkTargetUrl(requested) };
  const list = await readTargets(targetsFile(context.env));
  const name = requested || list.current;
  if (!name || name === ownCluster) return undefined;
  return { name, ...findTarget(list, name) };
}
