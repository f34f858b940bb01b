// Refuses a command that would start tasks on a cluster whose isolation isn't that of the configuration file.
import { adaptCommands } from '#support/command-lines';
import { fallBackTo } from '#support/ignored-errors';
import { formatShellLine } from '#support/processes/shell-quoting';
import type { Variables } from '#support/processes/variables';
import {
  assertListIsInForce,
  assertRouterHasRecordedList,
  type GuardedCluster,
  readRecordedFile,
} from '../../cluster/list-in-force.ts';
import { findFile } from '../../config/load.ts';
import type { CommandContext } from '../table/spec.ts';
import { configSources } from './configuration.ts';
import { readRecordIfIntact, resolveClusterName, toClusterContext } from './open-cluster.ts';

/**
 * Compares the cluster with the command's file or, without one, with the file of the last `up`. It leaves a wrong target,
 * an unreadable file and a missing cluster for the command to report.
 * @throws DevclusterError ISOLATION_DIFFERS
 */
export async function assertMayStartTasks(context: CommandContext): Promise<void> {
  if ('findTarget' in context && (await context.targetChoice.isInEffect().catch(fallBackTo(true)))) return;
  const name = await resolveClusterName(context).catch(fallBackTo(undefined));
  const record = name === undefined ? undefined : await readRecordIfIntact(context, name);
  if (!record || record.phase === 'kept') return;
  await assertRouterHasRecordedList(toClusterContext(context), record, adaptCommands('devcluster up'));
  const file = await findFile(configSources(context)).catch(fallBackTo('unreadable' as const));
  if (file === 'unreadable') return;
  await (file
    ? assertListIsInForce(record, file, adaptCommands('devcluster up'), context.env)
    : assertRecordedFileIsInForce(record, context.env));
}

/** Outside the project's folder, a plain `up` doesn't read the file, so the hint names it. */
export async function assertRecordedFileIsInForce(record: GuardedCluster, env: Variables): Promise<void> {
  const file = await readRecordedFile(record);
  const option = file ? ` --config ${formatShellLine([file.path])}` : '';
  await assertListIsInForce(record, file, adaptCommands`devcluster up${option}`, env);
}
