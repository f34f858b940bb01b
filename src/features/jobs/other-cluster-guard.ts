// Warns of apps and jobs that lead to a catalog entry of another cluster, and keeps `prepare` from the entries of the
// same project's other clusters.

import type { OperationContext } from '../context.ts';
import type { Definitions } from '../definitions/definition.ts';
import { parseDefinitions } from '../preflight/workloads.ts';
import type { ClusterDestination } from '../targets/destination.ts';
import type { AppJob } from './app-job.ts';
import { omitAllowedUses } from './internal/database-uses.ts';
import { createSiblingEntryError, describeForeignEntries } from './internal/other-clusters/foreign-entries.ts';
import { findForeignEntries } from './internal/other-clusters.ts';
import { listContainerTexts, listJobTexts } from './internal/workload-texts.ts';

export async function warnOfAppsForeignEntries(
  context: OperationContext,
  destination: ClusterDestination,
  definitions: readonly Definitions[],
): Promise<void> {
  const containers = parseDefinitions(definitions).workloads.map(async ({ id, spec }) =>
    (await listContainerTexts(context, destination.name, spec)).map((texts) => ({ id, workload: spec, texts })),
  );
  const uses = await findForeignEntries(context, destination, (await Promise.all(containers)).flat());
  for (const warning of describeForeignEntries(uses)) context.progress.warn(warning);
}

/** Only warns, since the user has asked for this very job. */
export async function warnOfJobsForeignEntries(
  context: OperationContext,
  destination: ClusterDestination,
  job: AppJob,
): Promise<void> {
  const texts = await listJobTexts(context, destination.name, job);
  const uses = await findForeignEntries(context, destination, [{ id: job.app.id, workload: job.app, texts }]);
  for (const warning of describeForeignEntries(uses)) context.progress.warn(warning);
}

/** Guards a job of `prepare`. @throws DevclusterError conflict / OUTSIDE_DATABASE */
export async function assertNoSiblingEntry(
  context: OperationContext,
  destination: ClusterDestination,
  job: AppJob,
  allow: readonly string[] = [],
): Promise<void> {
  const { id } = job.app;
  const texts = await listJobTexts(context, destination.name, job);
  const uses = await findForeignEntries(context, destination, [{ id, workload: job.app, texts }]);
  const certain = uses.filter(({ cluster, isCertain }) => cluster.isSibling && isCertain);
  const refused = omitAllowedUses(certain, texts, allow);
  if (refused.length > 0) throw createSiblingEntryError(id, refused, allow);
  // The deployment has already warned of the app's variables.
  const inCommand = uses.filter(({ origin }) => origin === 'command');
  for (const warning of describeForeignEntries(inCommand)) context.progress.warn(`\`prepare\` of ${warning}`);
}
