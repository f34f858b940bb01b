// Deploys the apps of a temporary cluster as quickly as the jobs of `prepare` allow.
import type { ClusterConfig, Preparation } from '../../config/types.ts';
import { toAbsoluteId } from '../../protocols/marathon/definition/path-id.ts';
import { DevclusterError, withOutcome } from '../../support/errors.ts';
import { groupBy } from '../../support/values/group-by.ts';
import type { OperationContext } from '../context.ts';
import type { Deployed } from '../deployments/run-deployment.ts';
import { openPrepareRecord } from '../jobs/prepare-record.ts';
import type { Destination } from '../targets/destination.ts';
import { type DefinitionsOptions, deployDefinitions } from './deploy.ts';
import { listAppsBeforeJob, mergeFiles, type SourcedFile } from './internal/merge-files.ts';

interface TogetherProject {
  files: readonly SourcedFile[];
  settings: Pick<ClusterConfig, 'prepare' | 'parallel'>;
}

/**
 * Runs the jobs first, and then starts all apps at once, as projects may rely on. If a job fails that has other apps
 * before it in `up`, such as the project's own database, the files are deployed as `up` does it.
 */
export async function deployTogether(
  context: OperationContext,
  destination: Destination,
  project: TogetherProject,
  options: DefinitionsOptions,
): Promise<Deployed[]> {
  return deployDefinitions(context, destination, [mergeFiles(project.files)], options).catch((error: unknown) =>
    retryInOrder(context, destination, project, options, error),
  );
}

async function retryInOrder(
  context: OperationContext,
  destination: Destination,
  { files, settings }: TogetherProject,
  options: DefinitionsOptions,
  error: unknown,
): Promise<Deployed[]> {
  if (!(error instanceof DevclusterError) || error.code !== 'PREPARE_FAILED') throw error;
  const { app } = error.details as { app: string };
  const earlierApps = listAppsBeforeJob(files, app, settings).join(', ');
  if (!earlierApps) throw error;
  context.progress.warn(
    `\`prepare\` of ${app} has failed, so it runs again after ${earlierApps}, as in \`up\`. If it needs one of these, add that to the app's \`dependencies\`.`,
  );
  const prepare = await reopenJobs(context, destination, { files, settings });
  const local = options.local && { ...options.local, prepare };
  return deployDefinitions(context, destination, files, { ...options, local }).catch((second: unknown) => {
    // The first try may have changed the database, so its error may be the real one.
    throw withOutcome(second, `The first try, before ${earlierApps}: ${error.message}`);
  });
}

/**
 * Makes the jobs due again, except those that have succeeded with all that precedes them in `up`. Any other success may
 * only mean that the job has found no database.
 * @returns the items of `prepare` that are due
 */
async function reopenJobs(
  context: OperationContext,
  destination: Destination,
  { files, settings }: TogetherProject,
): Promise<Preparation[]> {
  const repeated: Preparation[] = [];
  for (const [id, items] of groupBy(settings.prepare ?? [], ({ app }) => toAbsoluteId(app))) {
    const record = openPrepareRecord(context, destination, id);
    const hasSucceeded = await record.readSuccess(items.map(({ run }) => run));
    if (hasSucceeded && listAppsBeforeJob(files, id, settings).length === 0) continue;
    // The app may run already, and its job wouldn't be due while that success is on record.
    if (hasSucceeded) await record.recordStart();
    repeated.push(...items);
  }
  return repeated;
}
