import { normalizeId } from '#protocols/marathon/definition/path-id';
import { rollBackApp } from '../../features/deploy/roll-back-app.ts';
import type { Context } from '../commands.ts';
import { changeApps } from '../deploying/change-apps.ts';
import { openDestination } from '../deploying/destination.ts';

/**
 * `rollback APP [--to VERSION|COMMIT]`: restores a version from Marathon's own history. The default is the last
 * other definition that didn't fail, with today's number of instances.
 */
export async function run(context: Context<'rollback'>): Promise<number> {
  const id = normalizeId(context.arguments.app);
  const destination = await openDestination(context, id);
  return rollBackApp(context, destination, { id, to: context.options.to }, (deployment) =>
    changeApps(context, destination, deployment),
  );
}
