import { planDeployment } from '../../operations/deploy/plan.ts';
import type { Context } from '../commands.ts';
import { formatChanges } from '../deploying/changes-text.ts';
import { openApps } from '../deploying/destination.ts';
import { planOptions } from '../deploying/plan-options.ts';

/** `diff [FILE|FOLDER…]`: shows what `deploy` would change, without building or changing anything. */
export async function run(context: Context<'diff'>): Promise<void> {
  const { changes } = await planDeployment(context, await openApps(context), await planOptions(context, false));
  context.output.result(
    { changed: changes.some(({ change }) => change !== 'none'), changes },
    formatChanges(changes, context.output.style),
  );
}
