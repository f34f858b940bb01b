import { down, downAll } from '../../cluster/down.ts';
import { DevclusterError } from '../../support/errors.ts';
import type { Context } from '../commands.ts';
import { clusterContext, clusterName, warnOfHiddenName } from '../open-cluster.ts';

/** `down` */
export async function run(context: Context<'down'>): Promise<void> {
  const clusters = clusterContext(context);
  const options = { keepData: context.options.keepData === true, wait: context.options.wait === true };
  if (context.options.all === true) {
    if (context.globals.cluster !== undefined)
      throw new DevclusterError('usage', 'USAGE', "--all and -c can't be used together", { hint: 'Leave one out.' });
    const names = await clusters.records.names();
    const removed = await downAll(clusters, options);
    const hadData = names.length > 0 && !options.keepData;
    const none = `There was no cluster.${hadData ? ` The kept data of ${names.join(', ')} is deleted.` : ''}`;
    context.output.result({ removed }, removed.length > 0 ? describeRemovals(removed, options.keepData) : none);
    return;
  }
  const name = await clusterName(context);
  await warnOfHiddenName(context, name);
  const before = await clusters.records.read(name).catch(() => undefined);
  const removed = await down(clusters, name, options);
  context.output.result({ name, removed }, describeRemoval(name, removed, before?.phase === 'kept', options.keepData));
}

export function describeRemovals(names: readonly string[], keepData: boolean): string {
  const fate = keepData ? 'kept for the next `up`' : 'deleted';
  return `Removed ${names.join(', ')}. ${names.length === 1 ? 'Its' : 'Their'} data is ${fate}.`;
}

function describeRemoval(name: string, removed: boolean, wasKept: boolean, keepData: boolean): string {
  if (!removed && !wasKept) return `There was no cluster '${name}'.`;
  if (keepData) return `The cluster '${name}' is removed. Its data is kept for the next \`up\`.`;
  return removed ? `The cluster '${name}' is removed. Its data is deleted.` : `The kept data of '${name}' is removed.`;
}
