import { findClusterLockHolder } from '../../cluster/state/lock.ts';
import type { CommandContext } from '../table/spec.ts';
import { resolveClusterName, toClusterContext } from './open-cluster.ts';

/** Returns a sentence if another command is starting the cluster, which looks missing, stopped or broken meanwhile. */
export async function describeRunningStart(context: CommandContext): Promise<string | undefined> {
  const name = await resolveClusterName(context);
  const { records } = toClusterContext(context);
  const holder = await findClusterLockHolder(records.paths, name);
  if (holder === undefined) return undefined;
  // A suspended or busy process doesn't name its command, but the record shows a first `up`.
  const command = /^devcluster (\w+)/.exec(holder)?.[1];
  const isStarting = command
    ? ['up', 'start', 'restart'].includes(command)
    : (await records.read(name))?.phase === 'creating';
  return isStarting ? `\`${command ?? 'up'}\` is still starting the cluster '${name}' (${holder})` : undefined;
}
