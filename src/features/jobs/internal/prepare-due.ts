// Decides whether the jobs of `prepare` are due. If in doubt, they are. prepare-state.ts says which changes count.

import type { PrepareRecord } from '../prepare-record.ts';
import { isAnyGone } from './created-files.ts';
import type { FileStates } from './job-written-files.ts';
import type { PrepareInputs } from './prepare-inputs.ts';
import { hasStateChanged } from './prepare-state.ts';

/**
 * The jobs are skipped only if they have succeeded, and nothing that they depend on has changed since they began.
 * @param hasOnlyOutputChanged lets `deploy --watch` excuse the files that jobs write each time
 */
export async function isDue(
  record: PrepareRecord,
  commands: unknown,
  inputs: PrepareInputs,
  hasOnlyOutputChanged: (files: FileStates) => boolean | undefined,
): Promise<boolean> {
  const success = await record.readSuccess(commands);
  if (!success) return true;
  if (inputs.sharedFolder && isAnyGone(inputs.sharedFolder, await record.readFiles('created'))) return true;
  const files = await inputs.readFiles();
  const present = await inputs.readState(await inputs.fetchData(), files);
  // The new tag of an unchanged image doesn't count for an app that won't get it.
  if (inputs.isKept && success.state.untaggedApp === present.untaggedApp) present.app = success.state.app;
  // The output has changed the app's labels too, so this comes before the comparison with the running app.
  if (files && hasOnlyOutputChanged(files)) return hasStateChanged(success.state, { ...present, files: undefined });
  if (files && inputs.hasSameSource) return hasStateChanged(success.state, present);
  // Recorded output changes the labels as well, which doesn't count while the app runs as the jobs' deployment left it.
  const earlierLabels = files && success.state.labelsBeforeOutput;
  if ((await inputs.isAppChanging()) && (!earlierLabels || (await inputs.isAppChanging(earlierLabels)))) return true;
  if (present.files === undefined && inputs.mayRunUnversionedFiles) return true;
  return hasStateChanged(success.state, present);
}
