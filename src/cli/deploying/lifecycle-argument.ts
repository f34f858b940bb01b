// Decides whether the arguments of `stop`, `start` or `restart` name a part of the cluster or apps. The code for apps is
// only loaded for the latter.

import { normalizeId } from '#protocols/marathon/definition/path-id';
import { adaptCommands } from '#support/command-lines';
import { DevclusterError } from '#support/errors';
import { isComponent } from '../../cluster/nodes/parts.ts';
import { isPlanned } from '../../cluster/state/record.ts';
import { readRecordIfIntact, resolveClusterName } from '../cluster/open-cluster.ts';
import { toAppIds } from '../cluster/resolve-part.ts';
import { fetchClusterIds, withIdHint } from '../cluster/unknown-node.ts';
import type { Context } from '../commands.ts';
import type { LifecycleCommand } from './app-lifecycle.ts';

/** Runs the command on apps if its arguments are ids, and otherwise calls `runOnNodes`. */
export async function runOnAppsOrNodes(
  context: Context<'start'>,
  command: LifecycleCommand,
  runOnNodes: () => Promise<void>,
): Promise<void> {
  const texts = [...new Set(context.arguments.parts)];
  const runOnApps = async (ids: string[]) =>
    (await import('./app-lifecycle.ts')).runAppLifecycle(context, command, ids);
  const readRecord = async () => readRecordIfIntact(context, await resolveClusterName(context));
  // Among several names, an empty one, as from "$UNSET", would stand for the group of all apps.
  if (texts.length > 1 && texts.some((text) => text === '' || text === 'app:'))
    throw new DevclusterError('usage', 'USAGE', `\`${command}\` was given an empty name`, { hint: 'Leave it out.' });
  if (texts.length > 1) return runOnApps(toAppIds(command, texts, (await readRecord())?.plan));
  const [text] = texts;
  if (!text || isComponent(text)) return runOnNodes();
  if (text.startsWith('/')) return runOnApps([normalizeId(text)]);
  const record = await readRecord();
  if (!isPlanned(record) || record.phase === 'kept') return runOnNodes();
  const { plan } = record;
  if (plan.nodes.some(({ name }) => name === text.split('/')[0])) return runOnNodes();
  const ids = await fetchClusterIds(plan);
  const hint = adaptCommands`Apps can't be looked up, since Marathon doesn't respond. If you mean one, run \`devcluster start\` first.`;
  return withIdHint({ text, plan, hint: ids ? undefined : hint }, runOnNodes);
}
