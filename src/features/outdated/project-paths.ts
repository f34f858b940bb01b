// Finds out where a cluster's apps are defined, so that an edit of one app restarts no other.
import { statSync } from 'node:fs';
import { dirname, isAbsolute, resolve } from 'node:path';
import { sourceLabels } from '#protocols/marathon/source-labels';
import { definitionOf, type Workload } from '#protocols/marathon/workload';
import { valueOr } from '#support/errors';
import { toRealPath } from '#support/files/checkout';
import type { OpenCluster } from '../../cluster/context.ts';
import { readListedApps } from '../app-index/listed-apps.ts';
import type { OperationContext } from '../context.ts';
import { type ProjectPaths, toListedPath } from '../definitions/file-scope.ts';

/**
 * Lists the files and folders with definitions that a cluster knows of, since a command may read only some of them.
 * @param workloads all of the cluster's apps and pods
 */
export async function listDefinitionPaths(
  context: Pick<OperationContext, 'env'>,
  { record }: OpenCluster,
  workloads: readonly Workload[],
): Promise<string[]> {
  const listed = Object.values(await readListedApps(context, record.name)).flatMap(Object.values);
  return [...record.config.apps, ...listed, ...workloads.map(findDefinitionFile)].filter(
    (path): path is string => typeof path === 'string' && isAbsolute(path),
  );
}

/** @param definitionPaths absolute paths of files, and of folders that hold such files */
export function toProjectPaths(definitionPaths: readonly string[], configFile: string | undefined): ProjectPaths {
  const isFolder = (path: string) => valueOr(() => statSync(path).isDirectory(), false);
  const paths = [...new Set(definitionPaths)];
  const files = paths.filter((path) => !isFolder(path));
  return {
    settingsFiles: [...files, ...(configFile ? [configFile] : [])].map(toListedPath),
    appFolders: paths.map((path) => toRealPath(files.includes(path) ? dirname(path) : path)),
  };
}

/** Returns the absolute path of the definition of an app that runs from a folder. */
export function findDefinitionFile(workload: Workload): string | undefined {
  const { [sourceLabels.folder]: folder, [sourceLabels.files]: files } = definitionOf(workload).labels ?? {};
  return folder && files ? resolve(folder, files.replace(/^\S+ /, '')) : undefined;
}
