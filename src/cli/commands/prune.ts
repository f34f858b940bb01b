import { type PrunedClusters, pruneOwned } from '../../cluster/prune.ts';
import { describeRemnant, findRemnants, removeRemnant } from '../../cluster/remnants.ts';
import { endLeftCommands } from '../../fixture/left-commands.ts';
import { exitCodes, messageOf } from '../../support/errors.ts';
import { clusterContext } from '../open-cluster.ts';
import { type CommandContext, textOption } from '../spec.ts';
import { confirm } from '../terminal/ask.ts';

interface Pruned extends PrunedClusters {
  /** The removed clusters whose data is kept, if there are any. */
  keptData?: string[];
}

/**
 * `prune`: removes what crashed commands and tests left behind, after asking; `prune --test`: removes clusters of tests
 * whose process has ended, without asking.
 */
export async function run(context: CommandContext): Promise<number> {
  const result: Pruned = context.options.test === true ? await pruneTests(context) : await pruneRemnants(context);
  const { removed, failed, keptData } = result;
  for (const { name, reason } of failed) context.progress.warn(`'${name}' was not removed: ${reason}`);
  const kept = keptData ? ` The data of ${keptData.join(', ')} is kept for the next \`up\`.` : '';
  context.output.result(
    result,
    removed.length > 0 ? `Removed ${removed.join(', ')}.${kept}` : 'There was nothing to remove.',
  );
  return failed.length > 0 ? exitCodes.unexpected : exitCodes.ok;
}

async function pruneTests(context: CommandContext): Promise<PrunedClusters> {
  const owner = textOption(context, 'owner');
  if (owner === undefined) return pruneOwned(clusterContext(context));
  await endLeftCommands(owner);
  return pruneOwned(clusterContext(context), ({ id }) => id === owner);
}

async function pruneRemnants(context: CommandContext): Promise<Pruned> {
  const clusters = clusterContext(context);
  const remnants = await findRemnants(clusters);
  const result: Pruned = { removed: [], failed: [] };
  if (remnants.length === 0) return result;
  await confirm(context, `Remove ${remnants.length === 1 ? 'it' : 'them'}?`, remnants.map(describeRemnant));
  for (const remnant of remnants) {
    const { name, data } = remnant;
    try {
      if (!(await removeRemnant(clusters, remnant))) continue;
      result.removed.push(name);
      if (data === 'kept') result.keptData = [...(result.keptData ?? []), name];
    } catch (error) {
      result.failed.push({ name, reason: messageOf(error) });
    }
  }
  return result;
}
