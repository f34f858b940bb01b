import { toAppDefinition } from '../../features/definitions/responses.ts';
import { changedFields } from '../../features/definitions/set-fields.ts';
import { warnOfForeignEntries } from '../../features/jobs/foreign-entry-warning.ts';
import { assertMarathonCanLaunch } from '../../features/preflight/upstream-marathon.ts';
import { readApp } from '../../features/tasks/find-workload.ts';
import { renewedLabels } from '../../features/versions/folder.ts';
import { adaptCommands } from '../../support/command-lines.ts';
import { DevclusterError } from '../../support/errors.ts';
import { sameJson } from '../../support/values/same-json.ts';
import type { Context } from '../commands.ts';
import { changeApps } from '../deploying/change-apps.ts';
import { openDestination } from '../deploying/destination.ts';
import { toAbsoluteAppId } from '../table/app-commands.ts';

/** `update APP --set env.X=…`: changes single fields of a running app. */
export async function run(context: Context<'update'>): Promise<number> {
  const id = toAbsoluteAppId(context.arguments.app);
  const settings = context.options.set ?? [];
  if (settings.length === 0)
    throw new DevclusterError('usage', 'USAGE', 'Nothing to change', {
      hint: adaptCommands`For instance: devcluster update ${id} --set env.COLOR=tomato`,
    });
  const destination = await openDestination(context, id);
  const app = await readApp(destination.marathon, id);
  const changed = changedFields(app as unknown as Record<string, unknown>, settings);
  const replacesTasks = Object.entries(changed).some(
    ([name, value]) => name !== 'instances' && !sameJson(value, app[name as keyof typeof app]),
  );
  // New tasks run the current files of the app's folder, so the source labels are updated too.
  const labels = replacesTasks && (await renewedLabels({ ...app, ...changed }));
  const fields = { ...changed, ...(labels && { labels }) };
  const updated = { ...toAppDefinition(app), ...fields };
  const definitions = [{ source: id, apps: [updated], groups: [] }];
  if (replacesTasks) await assertMarathonCanLaunch(destination, definitions);
  await warnOfForeignEntries(context, destination, definitions);
  return changeApps(context, destination, {
    title: `update ${id}`,
    apps: [id],
    change: { kind: 'patchApp', id, fields },
  });
}
