import { recordPatchedFields } from '../../features/deploy/patched-fields.ts';
import { planRollback } from '../../features/deploy/restore-version.ts';
import { warnThatSchemaStays } from '../../features/jobs/prepare-record.ts';
import { warnOfStallingEdit } from '../../features/preflight/stalling-edits.ts';
import { prepareEdit } from '../../features/rollout/prepare-edit.ts';
import { restoreImageTags } from '../../features/versions/restore-images.ts';
import { differInScaleOnly } from '../../features/versions/restore-plan.ts';
import { openStopRecords } from '../../features/versions/stop-records.ts';
import { readAliases, recordCopy } from '../../features/versions/stored-aliases.ts';
import { normalizeId } from '../../protocols/marathon/definition/path-id.ts';
import type { Context } from '../commands.ts';
import { changeApps } from '../deploying/change-apps.ts';
import { openDestination } from '../deploying/destination.ts';

/**
 * `rollback APP [--to VERSION|COMMIT]`: restores a version from Marathon's own history. The default is the last
 * earlier version that didn't fail, and that `stop` didn't make.
 */
export async function run(context: Context<'rollback'>): Promise<number> {
  const id = normalizeId(context.arguments.app);
  const destination = await openDestination(context, id);
  const aliases = await readAliases(context, destination);
  const stopVersions = openStopRecords(context, destination).read(id).versions;
  const { marathon } = destination;
  const deployment = await planRollback(context, marathon, id, context.options.to, aliases[id], stopVersions);
  // A rollback that only scales keeps the labels, so its new tasks are recorded as those of `scale` are.
  const { current, restored } = deployment;
  if (differInScaleOnly(current, restored))
    await prepareEdit(context, destination, current, { instances: restored.instances });
  else await warnOfStallingEdit(context, marathon, { kind: 'replace', current, next: restored });
  await recordCopy(context, destination, { current, origin: restored, instances: restored.instances });
  await restoreImageTags(context, destination, restored);
  await warnThatSchemaStays(context, destination, [id]);
  const exitCode = await changeApps(context, destination, deployment);
  // Only the patches of the undone version are known, so the record of them is cleared.
  await recordPatchedFields(context, destination, [{ apps: [{ id }], groups: [] }]);
  return exitCode;
}
