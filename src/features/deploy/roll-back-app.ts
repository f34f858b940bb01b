import { readLogins } from '../catalog/logins.ts';
import type { OperationContext } from '../context.ts';
import { warnThatSchemaStays } from '../jobs/prepare-record.ts';
import { checkSecretsOfTasks } from '../preflight/check-secrets.ts';
import { warnOfStallingEdit } from '../preflight/stalling-edits.ts';
import { prepareEdit } from '../rollout/prepare-edit.ts';
import type { Deployment } from '../rollout/run-deployment.ts';
import type { Destination } from '../targets/destination.ts';
import { withRestoredImages } from '../versions/restore-images.ts';
import { differInScaleOnly } from '../versions/restore-plan.ts';
import { withSeenFailures } from '../versions/seen-failures.ts';
import { openStopRecords } from '../versions/stop-records.ts';
import { readAliases, recordCopy } from '../versions/stored-aliases.ts';
import { recordPatchedFields } from './patched-fields.ts';
import { planRollback } from './restore-version.ts';

/** Restores an earlier version of an app with its images. @param apply confirms and runs the deployment */
export async function rollBackApp<T>(
  context: OperationContext,
  destination: Destination,
  { id, to }: { id: string; to: string | undefined },
  apply: (deployment: Deployment) => Promise<T>,
): Promise<T> {
  const aliases = await readAliases(context, destination);
  const stopVersions = openStopRecords(context, destination).read(id).versions;
  const { marathon } = destination;
  const logins = readLogins(await marathon.apps());
  const deployment = await planRollback(
    context,
    withSeenFailures(destination),
    id,
    to,
    aliases[id],
    stopVersions,
    logins,
  );
  // A rollback that only scales keeps the labels, so its new tasks are recorded as those of `scale` are.
  const { current, restored } = deployment;
  if (differInScaleOnly(current, restored))
    await prepareEdit(context, destination, current, { instances: restored.instances });
  else {
    if (restored.instances > 0) await checkSecretsOfTasks(context, destination, restored);
    await warnOfStallingEdit(context, marathon, { kind: 'replace', current, next: restored });
  }
  await recordCopy(context, destination, { current, origin: restored, instances: restored.instances });
  await warnThatSchemaStays(context, destination, [id]);
  const result = await withRestoredImages(context, destination, [restored], () => apply(deployment));
  // Only the patches of the undone version are known, so the record of them is cleared.
  await recordPatchedFields(context, destination, [{ apps: [{ id }], groups: [] }]);
  return result;
}
