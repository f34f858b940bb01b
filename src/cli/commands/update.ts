import { completePartialUpdate } from '#protocols/marathon/definition/partial-update';
import { normalizeId } from '#protocols/marathon/definition/path-id';
import { adaptCommands } from '#support/command-lines';
import { DevclusterError } from '#support/errors';
import { sameJson } from '#support/values/same-json';
import { toAppDefinition } from '../../features/definitions/responses.ts';
import { changedFields } from '../../features/definitions/set-fields.ts';
import { imagesOf } from '../../features/definitions/shape.ts';
import { readPatchedFields } from '../../features/deploy/patched-fields.ts';
import { warnOfForeignEntries } from '../../features/jobs/foreign-entry-warning.ts';
import { assertNoStrictViolationsInUpdate } from '../../features/loading/strict.ts';
import { assertImageOptionFilledIn } from '../../features/preflight/placeholders.ts';
import { describeUpdateIssues } from '../../features/preflight/upstream-issues.ts';
import { assertMarathonCanLaunch } from '../../features/preflight/upstream-marathon.ts';
import { prepareEdit } from '../../features/rollout/prepare-edit.ts';
import { readApp } from '../../features/tasks/find-workload.ts';
import type { Context } from '../commands.ts';
import { editApp } from '../deploying/change-apps.ts';
import { openDestination } from '../deploying/destination.ts';

/** `update APP --set env.X=…`: changes single fields of a running app. */
export async function run(context: Context<'update'>): Promise<number> {
  const id = normalizeId(context.arguments.app);
  const settings = context.options.set ?? [];
  if (settings.length === 0)
    throw new DevclusterError('usage', 'USAGE', 'Nothing to change', {
      hint: adaptCommands`For instance: devcluster update ${id} --set env.COLOR=tomato`,
    });
  const destination = await openDestination(context, id);
  return editApp(context, destination, async (planning) => {
    const app = await readApp(destination.marathon, id);
    const fields = changedFields(app as unknown as Record<string, unknown>, settings);
    if (!destination.cluster) assertImageOptionFilledIn('--set', imagesOf(fields));
    await assertNoStrictViolationsInUpdate(destination, app, fields, await readPatchedFields(context, destination));
    const { action, change } = await prepareEdit(planning, destination, app, { fields });
    const definitions = [{ source: id, apps: [{ ...toAppDefinition(app), ...fields }], groups: [] }];
    if (action.kind === 'replace') await assertMarathonCanLaunch(destination, definitions);
    const update = completePartialUpdate(app, fields);
    for (const { text } of describeUpdateIssues(toAppDefinition(app), update)) planning.progress.warn(text);
    const { resourceLimits } = update;
    if (resourceLimits && !('resourceLimits' in fields) && !sameJson(resourceLimits, app.resourceLimits))
      planning.progress.warn(
        `${id}: resourceLimits becomes ${JSON.stringify(resourceLimits)}, since a limit can't be below the requested amount`,
      );
    await warnOfForeignEntries(planning, destination, definitions);
    return { title: `update ${id}`, apps: [id], change };
  });
}
