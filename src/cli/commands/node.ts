import { type Fault, nodeFault } from '../../cluster/lifecycle.ts';
import { adaptCommands } from '../../support/command-lines.ts';
import type { Context } from '../commands.ts';
import { printResult } from '../lifecycle.ts';
import { clusterContext, clusterName } from '../open-cluster.ts';

const done: Record<Fault, (node: string) => string> = {
  kill: (node) => adaptCommands`is killed; \`devcluster start ${node}\` brings it back`,
  pause: (node) => adaptCommands`is paused; \`devcluster node resume ${node}\` lets it go on`,
  resume: () => 'goes on',
  partition: (node) =>
    adaptCommands`is cut off from the other nodes; \`devcluster node heal ${node}\` connects it again`,
  heal: () => 'is connected again',
};

/** `node kill|pause|resume|partition|heal NODE`: injects a fault into a node, or ends one. */
export async function run(context: Context<'node'>): Promise<void> {
  const { action: fault, node } = context.arguments;
  const options = { wait: context.options.wait === true };
  const result = await nodeFault(clusterContext(context), await clusterName(context), fault, node, options);
  await printResult(context, result, `${node} ${done[fault](node)}.`);
}
