import type { AppJson } from '#protocols/marathon/types';
import { adaptCommands } from '#support/command-lines';
import { DevclusterError } from '#support/errors';
import type { MarathonClient } from '../../clients/marathon.ts';
import { refillLogins } from '../catalog/logins.ts';
import { keepDataPassword } from '../catalog/password.ts';
import type { OperationContext } from '../context.ts';
import type { EntryLogins } from '../definitions/catalog-values.ts';
import { readInstanceCount } from '../definitions/definition.ts';
import { readLiveVersion } from '../definitions/live-fields.ts';
import { toAppDefinition } from '../definitions/responses.ts';
import type { WorkloadDefinition } from '../definitions/shape.ts';
import type { Deployment } from '../rollout/run-deployment.ts';
import { readApp } from '../tasks/find-workload.ts';
import type { CommitAlias } from '../versions/commit-aliases.ts';
import { findSourceFolder } from '../versions/folder.ts';
import { findNamedVersion, findPreviousVersion, type VersionReader } from '../versions/history.ts';
import { replaceOutdatedRole } from '../versions/outdated-role.ts';
import { planRestore, restoresNothing, scaleTo } from '../versions/restore-plan.ts';

/**
 * The deployment that restores an earlier version of an app. Warns if a commit is ambiguous, if nothing will be undone,
 * or if the app will run other files than that version's.
 * @param to a version or a commit; by default, `chooseVersion` decides
 * @param stopVersions the versions that `stop` has made, which are only restored if `to` is one of them
 * @throws DevclusterError notFound; deployment / SOURCE_DIFFERS if only the files differ, which Marathon can't restore
 */
export async function planRollback(
  { progress }: Pick<OperationContext, 'progress'>,
  marathon: MarathonClient & VersionReader,
  id: string,
  to: string | undefined,
  aliases: readonly CommitAlias[] = [],
  stopVersions: readonly string[] = [],
  logins: EntryLogins = new Map(),
): Promise<Deployment & { current: AppJson; restored: AppJson }> {
  const current = await readApp(marathon, id);
  // A version that only had an entry's former password is no other version.
  const readRefilled = async (app: string, version: string) =>
    refillLogins(await marathon.version(app, version), logins);
  const { restored, skipped, alias, ambiguity } = await (to === undefined
    ? findPreviousVersion({ ...marathon, version: readRefilled }, current)
    : findNamedVersion(marathon, id, to, aliases, stopVersions));
  const { version } = restored;
  for (const each of skipped) progress.note(`skipping ${each.version}, which failed: ${each.failure}`);
  if (ambiguity)
    progress.warn(
      `${to} matches several versions. ${id} gets ${ambiguity.selected}. For ${ambiguity.other}, pass --to ${ambiguity.otherVersion}`,
    );
  const instances = readInstanceCount(restored);
  if (to === undefined && instances === 0)
    progress.warn(
      adaptCommands`${id} has 0 instances, which a rollback keeps. \`devcluster scale ${id} 1\` starts it.`,
    );
  const stored = await marathon.version(id, version);
  const scaled = to === undefined ? scaleTo(stored, instances) : stored;
  // The data isn't rolled back, so neither is its password.
  const withPasswords = refillLogins(keepDataPassword(scaled, current), logins);
  const desired = await replaceOutdatedRole(marathon, withPasswords, current);
  const live = readLiveVersion(desired);
  if (live)
    progress.warn(
      `${version} is a live version, which doesn't keep its code: ${id} runs the files that are now in ${Object.values(live.mounts).join(', ')}.`,
    );
  const folder = await findSourceFolder(desired, current);
  const plan = planRestore(current, desired, folder, new Date(), alias);
  const deployment = { title: `roll ${id} back to ${version}`, apps: [id], current, restored: scaled };
  const put = (definition: WorkloadDefinition): Deployment & typeof deployment => ({
    ...deployment,
    change: { kind: 'putApp', app: definition, options: { isDefinitionRollback: true } },
  });
  if (plan.kind === 'relabelled' && plan.mismatch) {
    const { mismatch, isSourceOnly } = plan;
    if (isSourceOnly)
      throw new DevclusterError(
        'deployment',
        'SOURCE_DIFFERS',
        `Nothing was changed: version ${version} has the same definition.\n${mismatch.message}`,
        { hint: mismatch.hint, details: { version, folder: folder?.path } },
      );
    progress.warn(`only the definition is restored: ${mismatch.message}. ${mismatch.hint}`);
  }
  if (restoresNothing(current, desired, folder))
    progress.warn(
      adaptCommands`nothing is rolled back: ${id} already has the definition and code of ${version}. \`devcluster history ${id}\` lists other versions for --to.`,
    );
  if (plan.kind === 'relabelled') return put(plan.definition);
  // Marathon restores a version itself, unless its role, a password, its source labels or its instances have to be rewritten.
  if (desired !== scaled) return put(toAppDefinition(desired));
  if (scaled.instances !== stored.instances)
    return {
      ...deployment,
      change: { kind: 'putApp', app: toAppDefinition(scaled), options: { purpose: 'rollback' } },
    };
  return { ...deployment, change: { kind: 'restoreVersion', id, version } };
}
