// Adds the labels that record which source an app was deployed from.

import { relative } from 'node:path';
import { sourceLabels } from '#protocols/marathon/source-labels';
import { isObject } from '#support/values/is-object';
import type { GitInfo } from '../../checkout/git-info.ts';
import { mentionsFolder } from '../../checkout/named-paths.ts';
import { allApps, type Definitions, mapApps } from '../definition.ts';
import { labelFiles } from '../file-scope.ts';

/** Labels every app and pod with its source and deployment time. The definition's own labels take precedence. */
export async function labelSource(definitions: Definitions, folder: string, git: GitInfo, now: Date, isLocal = false) {
  const isUsed = allApps(definitions).some(({ definition }) => mentionsFolder(folder, definition));
  const files = isUsed ? await git.readFiles?.() : undefined;
  const labels = {
    [sourceLabels.commit]: git.version,
    [sourceLabels.branch]: git.branch,
    [sourceLabels.time]: now.toISOString(),
  };
  return mapApps(definitions, (app) => {
    // If `labels` isn't a map, leave it for Marathon to reject. Merging would hide the error.
    if (!isObject(app.labels ?? {})) return app;
    const folderLabel = mentionsFolder(folder, app) && {
      [sourceLabels.folder]: folder,
      ...(files && labelFiles(files, folder, relative(folder, definitions.source), isLocal ? app : undefined)),
    };
    return { ...app, labels: { ...labels, ...folderLabel, ...app.labels } };
  });
}
