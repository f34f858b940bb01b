import type { ClusterOwner } from '../../cluster/owner.ts';
import { awaitEnd, killAll, signalAll } from '../../runtime/process/processes.ts';
import { valueOr } from '../../support/errors.ts';
import { listProcesses, membersOf } from '../../support/process-tree.ts';
import { runVariable } from './test-run.ts';

/** The time between SIGTERM and SIGKILL. */
const graceMs = 2_000;

/**
 * Ends the remaining processes of a lost run of tests: the command of `devcluster run`, workers of test runners, and
 * all of their descendants. They are found by the variable with the address of their cluster.
 * @param ownerId of the run's owner
 */
export async function endLeftCommands(ownerId: string): Promise<void> {
  const find = async () =>
    membersOf(await listProcesses(runVariable), { tagged: (tag) => ownerIn(tag) === ownerId }).filter(
      ({ pid }) => pid !== process.pid,
    );
  const commands = await find();
  if (commands.length === 0) return;
  signalAll(commands, 'SIGTERM');
  await awaitEnd(commands, graceMs);
  await killAll(find);
}

function ownerIn(tag: string): string | undefined {
  return valueOr(() => (JSON.parse(tag) as { owner?: ClusterOwner }).owner?.id, undefined);
}
