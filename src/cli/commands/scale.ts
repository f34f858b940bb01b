import { normalizeId } from '#protocols/marathon/definition/path-id';
import { adaptCommands } from '#support/command-lines';
import { DevclusterError } from '#support/errors';
import { prepareEdit } from '../../features/rollout/prepare-edit.ts';
import { readAppOrPod } from '../../features/tasks/find-workload.ts';
import { assertMayStartTasks } from '../cluster/isolation-guard.ts';
import type { Context } from '../commands.ts';
import { editApp } from '../deploying/change-apps.ts';
import { openDestination } from '../deploying/destination.ts';

/** `scale APP N`. */
export async function run(context: Context<'scale'>): Promise<number> {
  const id = normalizeId(context.arguments.app);
  const text = context.arguments.instances;
  if (!/^\d+$/.test(text))
    throw new DevclusterError('usage', 'USAGE', `'${text}' is not a number of instances`, {
      hint: adaptCommands`For instance: devcluster scale ${id} 3`,
    });
  const destination = await openDestination(context, id);
  return editApp(context, destination, async (planning) => {
    const current = await readAppOrPod(destination.marathon, id);
    const instances = 'scaling' in current ? current.scaling.instances : current.instances;
    if (Number(text) > instances) await assertMayStartTasks(context);
    const { change } = await prepareEdit(planning, destination, current, { instances: Number(text) });
    return { title: `scale ${id} to ${text}`, apps: [id], change };
  });
}
