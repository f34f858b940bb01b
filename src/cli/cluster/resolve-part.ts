import { normalizeId } from '#protocols/marathon/definition/path-id';
import { adaptCommands } from '#support/command-lines';
import { DevclusterError } from '#support/errors';
import { isComponent } from '../../cluster/nodes/parts.ts';
import type { ClusterPlan } from '../../topology/types.ts';

/** Whether an argument is a component's name, or begins with a node's name. */
export function isNodeOrService(text: string, plan: ClusterPlan | undefined): boolean {
  return isComponent(text) || (plan?.nodes ?? []).some(({ name }) => name === text.split('/')[0]);
}

/**
 * Turns several arguments into the ids of apps, each once. It doesn't check that the apps exist.
 * @throws DevclusterError usage if an argument names a node, a service or a task
 */
export function toAppIds(command: string, texts: readonly string[], plan: ClusterPlan | undefined): string[] {
  const other = texts.find((text) => text.startsWith('task:') || isNodeOrService(text, plan));
  if (other !== undefined)
    throw new DevclusterError(
      'usage',
      'USAGE',
      `\`${command}\` takes several apps, but ${other} can only be named alone`,
      {
        hint: adaptCommands`Run \`devcluster ${command} ${other}\` separately. For an app with the name of a node or service, add the first slash.`,
      },
    );
  return [...new Set(texts.map((text) => normalizeId(text.replace(/^app:/, ''))))];
}
