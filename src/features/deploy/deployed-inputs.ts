// Remembers what each app of a cluster was last deployed from, so that `run --attach` can leave the unedited ones alone.
// Each app has a file of its own, since commands deploy different apps at the same time.
import { rm } from 'node:fs/promises';
import { join } from 'node:path';
import { isIdInGroup } from '#protocols/marathon/definition/path-id';
import { makeFolder, readTextIfExists, writeFileAtomic } from '#support/files/file-io';
import { publishIgnoredError } from '#support/ignored-errors';
import { statePaths } from '../../runtime/paths.ts';
import { hashJson } from '../builds/build-inputs.ts';
import type { OperationContext } from '../context.ts';
import type { Deployed } from '../rollout/run-deployment.ts';
import type { AppStep, BatchRun } from './types.ts';

const folderOf = ({ env }: OperationContext, cluster: string): string =>
  join(statePaths(env).cluster(cluster).folder, 'deployed-from');

export async function readDeployedInputs(
  context: OperationContext,
  cluster: string,
  ids: readonly string[],
): Promise<Map<string, string>> {
  const texts = await Promise.all(ids.map((id) => readTextIfExists(join(folderOf(context, cluster), hashJson(id)))));
  return new Map(ids.flatMap((id, i) => (texts[i] === undefined ? [] : [[id, texts[i]]])));
}

/** Records the steps' inputs once the deployment has succeeded. After a failure or a kill, a changed app has none. */
export async function withRecordedInputs(run: BatchRun, deploy: () => Promise<Deployed>): Promise<Deployed> {
  const { context, destination, roots, awaitedApps = roots } = run;
  if (!destination.cluster) return deploy();
  const [cluster, folder] = [destination.name, folderOf(context, destination.name)];
  // A save may send only a part of its batch.
  const steps = run.steps.filter(({ id }) => awaitedApps.some((root) => isIdInGroup(id, root)));
  const recorded = await readDeployedInputs(
    context,
    cluster,
    steps.map(({ id }) => id),
  );
  const changed = steps.filter(({ id, inputs }) => recorded.get(id) !== inputs);
  await Promise.all(changed.map(({ id }) => rm(join(folder, hashJson(id)), { force: true })));
  const result = await deploy();
  // A deployment that another one has cancelled or replaced doesn't throw.
  if ('state' in result && result.state === 'failed') return result;
  const write = async ({ id, inputs }: AppStep) => {
    if (inputs === undefined) return;
    await makeFolder(folder, 0o700);
    await writeFileAtomic(join(folder, hashJson(id)), inputs, 0o600);
  };
  await Promise.all(changed.map(write)).catch(publishIgnoredError);
  return result;
}
