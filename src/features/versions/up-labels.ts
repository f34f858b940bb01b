// `up` doesn't restart an app because its files have changed, whereas `deploy` does. `up` still labels the files that it
// starts an app with, since `deploy` could otherwise not tell that they are the same. It ignores such labels itself.
import type { AppInput } from '../../clients/marathon.ts';
import type { DeployedDefinitions } from '../../clients/workloads.ts';
import { type AppField, appFields } from '../../protocols/marathon/app-fields.ts';
import { omitSourceLabels, withFolderLabelsOf } from '../builds/code-version.ts';
import { mentionsFolder } from '../checkout/named-paths.ts';
import { allApps, type Definitions, mapApps } from '../definitions/definition.ts';
import type { AppChange } from './differences.ts';

/** Lists the apps and pods that run files from their definition's folder. */
export function listFolderApps(definitions: Definitions): string[] {
  const { sources } = definitions;
  return allApps(definitions).flatMap(({ id, definition }) =>
    sources && mentionsFolder(sources, definition) ? id : [],
  );
}

/** Returns the running apps as they would be if `up` hadn't labelled these. */
export function hideSourceLabels(running: DeployedDefinitions, ids: ReadonlySet<string>): DeployedDefinitions {
  return new Map([...running].map(([id, app]) => [id, ids.has(id) ? { ...app, labels: omitSourceLabels(app) } : app]));
}

/** Whether Marathon starts all of the app's tasks anew, so that new labels cost no restart. */
export function startsNewTasks({ change, differences }: AppChange): boolean {
  const fields: Readonly<Record<string, AppField | undefined>> = { ...appFields, scaling: { keepsTasks: true } };
  return change === 'create' || differences.some(({ path }) => !fields[path.split('.')[0]!]?.keepsTasks);
}

/** Gives some apps the labels about their folder that they have in `sources`. */
export function copyFolderLabels<D extends Definitions>(definitions: D, sources: ReadonlyMap<string, object>): D {
  return mapApps(definitions, (app, id): AppInput => {
    const source = sources.get(id);
    return source ? withFolderLabelsOf(app, source) : app;
  });
}
