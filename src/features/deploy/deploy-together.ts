// Deploys the apps of a temporary cluster as quickly as the jobs of `prepare` allow.

import { toAbsoluteId } from '#protocols/marathon/definition/path-id';
import { DevclusterError, withOutcome } from '#support/errors';
import type { Preparation } from '../../config/types.ts';
import type { OperationContext } from '../context.ts';
import type { LocalSettings } from '../definitions/local-settings.ts';
import { openPrepareRecord } from '../jobs/prepare-record.ts';
import type { Deployed } from '../rollout/run-deployment.ts';
import type { Destination } from '../targets/destination.ts';
import { deployDefinitions } from './deploy.ts';
import { listAppsBeforeJob, mergeFiles, type SourcedFile } from './internal/merge-files.ts';
import type { DefinitionsOptions, DeployRequest } from './types.ts';

interface TogetherRequest extends DeployRequest {
  definitions: readonly SourcedFile[];
  local: LocalSettings;
}

/**
 * Runs the jobs first, and then starts all apps at once, as projects may rely on. If a job fails that has other apps
 * before it in `up`, such as the project's own database, the files are deployed as `up` does it.
 */
export async function deployTogether(
  context: OperationContext,
  destination: Destination,
  request: TogetherRequest,
  options: DefinitionsOptions,
): Promise<Deployed[]> {
  const merged = { ...request, definitions: [mergeFiles(request.definitions)] };
  return deployDefinitions(context, destination, merged, options).catch((error: unknown) =>
    retryInOrder(context, destination, request, options, error),
  );
}

async function retryInOrder(
  context: OperationContext,
  destination: Destination,
  request: TogetherRequest,
  options: DefinitionsOptions,
  error: unknown,
): Promise<Deployed[]> {
  if (!(error instanceof DevclusterError) || error.code !== 'PREPARE_FAILED') throw error;
  const { app } = error.details as { app: string };
  const earlierApps = listAppsBeforeJob(request.definitions, app, request.local).join(', ');
  if (!earlierApps) throw error;
  context.progress.warn(
    `\`prepare\` of ${app} has failed, so it runs again after ${earlierApps}. If it needs one of these, add that to the app's \`dependencies\`.`,
  );
  const local = { ...request.local, prepare: await reopenJobs(context, destination, request) };
  return deployDefinitions(context, destination, { ...request, local }, options).catch((second: unknown) => {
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
  { definitions, local }: TogetherRequest,
): Promise<Preparation[]> {
  const repeated: Preparation[] = [];
  for (const [id, items] of Map.groupBy(local.prepare ?? [], ({ app }) => toAbsoluteId(app))) {
    const record = openPrepareRecord(context, destination, id);
    const hasSucceeded = await record.readSuccess(items.map(({ run }) => run));
    if (hasSucceeded && listAppsBeforeJob(definitions, id, local).length === 0) continue;
    // The app may run already, and its job wouldn't be due while that success is on record.
    if (hasSucceeded) await record.recordStart();
    repeated.push(...items);
  }
  return repeated;
}
