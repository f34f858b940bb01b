import { askTroubles } from '../../apps/troubles/ask.ts';
import { describeFullDisk, type FullDisk, fullDiskHint } from '../../cluster/full-disk.ts';
import { clusterStatus, type StatusDocument } from '../../cluster/status.ts';
import { exitCodes } from '../../support/errors.ts';
import type { Context } from '../commands.ts';
import { findClusterDisk } from '../full-disk.ts';
import { clusterContext, clusterName } from '../open-cluster.ts';
import type { Style } from '../spec.ts';
import { formatStatus } from '../status/text.ts';

/** `status`: also prints a document for a cluster that doesn't exist, with exit code 5. */
export async function run(context: Context<'status'>): Promise<number> {
  const name = await clusterName(context);
  const { output } = context;
  if (context.options.watch === true) return (await import('../status/watch.ts')).watchStatus(context, name);
  const status = await clusterStatus(clusterContext(context), name, askTroubles);
  const fullDisk = await fullDiskOf(context, status);
  const text = [formatStatus(status, output.style), ...(fullDisk ? formatFullDisk(fullDisk, output.style) : [])];
  output.result({ ...status, fullDisk }, text.join('\n'));
  return exitCodeOf(status);
}

async function fullDiskOf(context: Context<'status'>, { runtime, state, troubles = [] }: StatusDocument) {
  // Docker needs a slow request to say where its disk is.
  if (runtime === undefined || (runtime === 'docker' && state === 'running' && troubles.length === 0)) return undefined;
  return findClusterDisk(context, runtime);
}

function formatFullDisk(disk: FullDisk, style: Style): string[] {
  return ['', `${style.red('✖')} ${describeFullDisk(disk)}`, `  ${fullDiskHint(disk)}`];
}

function exitCodeOf(status: StatusDocument): number {
  return status.state === 'absent' ? exitCodes.notFound : exitCodes.ok;
}
