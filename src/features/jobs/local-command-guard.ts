// Applies the jobs' guard against outside databases to a command that gets an app's variables on the host machine. Neither
// the router nor the cluster's nameserver stands between that command and production.
import { createTaskNetwork, type TaskNetwork } from '../../config/host-access.ts';
import type { OperationContext } from '../context.ts';
import type { ClusterDestination } from '../targets/destination.ts';
import { selectReachable } from './database-guard.ts';
import { createLocalCommandError, describeGuessedHosts, describeOutsideDatabase } from './internal/database-refusal.ts';
import { listDatabaseUses, listGuessedUses } from './internal/database-uses.ts';
import { type LocalCommand, listLocalCommandTexts } from './internal/workload-texts.ts';

/**
 * Lets the user decide about a command that could change a database outside this machine.
 * @param confirm rejects unless the user agrees; it is undefined if nobody can be asked
 * @throws DevclusterError conflict / OUTSIDE_DATABASE
 */
export async function guardLocalCommand(
  context: OperationContext,
  { name, cluster }: ClusterDestination,
  local: LocalCommand,
  confirm: (() => Promise<void>) | undefined,
): Promise<void> {
  const network = toMachineNetwork(createTaskNetwork(cluster.record.config, cluster.plan));
  const texts = await listLocalCommandTexts(context, name, local);
  const guesses = selectReachable(listGuessedUses(texts, []), network);
  if (guesses.length > 0) context.progress.warn(describeGuessedHosts('your command', guesses));
  const databases = selectReachable(listDatabaseUses(texts, []), network);
  if (databases.length === 0) return;
  if (!confirm) throw createLocalCommandError(local.app.id, databases);
  for (const database of databases) context.progress.warn(describeOutsideDatabase(database));
  await confirm();
}

/** An alias that is still in a text leads to the real host of that name. */
function toMachineNetwork({ config, ...network }: TaskNetwork): TaskNetwork {
  return { ...network, allowed: undefined, config: { ...config, network: { ...config.network, aliases: {} } } };
}
