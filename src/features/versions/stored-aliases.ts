// Keeps the aliases of versions in the cluster's folder. A target has none.
import { join } from 'node:path';
import { statePaths } from '../../runtime/paths.ts';
import { messageOf, valueOr } from '../../support/errors.ts';
import { readTextIfExists, writeFileAtomic } from '../../support/files/file-io.ts';
import { sameJson } from '../../support/values/same-json.ts';
import type { OperationContext } from '../context.ts';
import type { Destination } from '../targets/destination.ts';
import { addAliases, type CommitAliases, type KeptCode } from './commit-aliases.ts';

function locateFile({ env }: Pick<OperationContext, 'env'>, { cluster }: Destination): string | undefined {
  return cluster && join(statePaths(env).cluster(cluster.plan.name).folder, 'commit-aliases.json');
}

export async function readAliases(
  context: Pick<OperationContext, 'env'>,
  destination: Destination,
): Promise<CommitAliases> {
  const file = locateFile(context, destination);
  const text = file && (await readTextIfExists(file));
  return { ...valueOr(() => JSON.parse(text ?? ''), {}) };
}

/** A failure doesn't stop the deployment. */
export async function recordAliases(
  context: OperationContext,
  destination: Destination,
  kept: readonly KeptCode[],
): Promise<void> {
  const file = kept.length > 0 && locateFile(context, destination);
  if (!file) return;
  try {
    const stored = await readAliases(context, destination);
    const aliases = addAliases(stored, kept);
    if (!sameJson(aliases, stored)) await writeFileAtomic(file, JSON.stringify(aliases));
  } catch (error) {
    context.progress.warn(`The history won't list this commit: ${messageOf(error)}`);
  }
}
