import { join } from 'node:path';
import type { PatchedFields } from '#protocols/devcluster/console';
import { nodeFiles } from '#protocols/devcluster/node-files';
import { messageOf, valueOr } from '#support/errors';
import { readTextIfExists, writeFileAtomic } from '#support/files/file-io';
import { fallBackTo } from '#support/ignored-errors';
import type { Variables } from '#support/processes/variables';
import { sameJson } from '#support/values/same-json';
import { statePaths } from '../../runtime/paths.ts';
import type { OperationContext } from '../context.ts';
import { allApps, type Definitions } from '../definitions/definition.ts';
import type { Destination } from '../targets/destination.ts';

const locateRecord = (env: Variables, cluster: string) =>
  join(statePaths(env).cluster(cluster).folder, nodeFiles.patches);

export async function readPatchedFields(
  { env }: Pick<OperationContext, 'env'>,
  { cluster }: Pick<Destination, 'cluster'>,
): Promise<PatchedFields> {
  const text = cluster && (await readTextIfExists(locateRecord(env, cluster.plan.name)).catch(fallBackTo('')));
  return valueOr(() => JSON.parse(text ?? '') as PatchedFields, {});
}

/**
 * Stores which fields of these apps are patched. A label would do that too, but would restart apps that
 * were deployed without it. A failure doesn't stop the deployment.
 */
export async function recordPatchedFields(
  { env, progress }: OperationContext,
  { cluster }: Destination,
  definitions: readonly Pick<Definitions, 'apps' | 'groups' | 'patchedFields'>[],
): Promise<void> {
  if (!cluster) return;
  try {
    const stored = await readPatchedFields({ env }, { cluster });
    const deployed = definitions.flatMap((each) => allApps(each).map(({ id }) => [id, each.patchedFields?.[id] ?? []]));
    const merged: PatchedFields = { ...stored, ...Object.fromEntries(deployed) };
    const current = Object.fromEntries(Object.entries(merged).filter(([, paths]) => paths.length > 0));
    if (sameJson(current, stored)) return;
    await writeFileAtomic(locateRecord(env, cluster.plan.name), JSON.stringify(current));
    await cluster.runtime.docker?.copyFilesToNodes(cluster.plan);
  } catch (error) {
    progress.warn(`The console won't show which fields are patched: ${messageOf(error)}`);
  }
}
