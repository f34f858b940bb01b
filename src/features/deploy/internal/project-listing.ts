// Finds out which files and catalog entries a command's project lists. It reads devcluster.yml without the schema, which
// would slow down every `deploy` of a marathon.json.

import { existsSync } from 'node:fs';
import { basename, dirname, join, resolve } from 'node:path';
import { toRealPath } from '#support/files/checkout';
import { fallBackTo } from '#support/ignored-errors';
import { isObject } from '#support/values/is-object';
import { readNamedFile } from '../../../config/find.ts';
import type { RawConfig } from '../../../config/types.ts';
import type { OperationContext } from '../../context.ts';
import { listCandidateFiles, projectNames } from '../../definitions/files.ts';
import type { ReadOptions } from '../../loading/read.ts';

type Items = ReadOptions['paths'];

export interface ProjectListing {
  /** The path by which the cluster knows the project: its folder, or its configuration file if that has another name. */
  key: string;
  folder: string;
  /** The items of `apps`, with real paths. */
  apps: Items;
  /** The marathon.json that a plain `deploy` reads if there are no `apps`. */
  defaultFile: string | undefined;
  /** The real paths of the files that `apps` and `defaultFile` stand for. */
  files: ReadonlySet<string>;
  catalog: NonNullable<RawConfig['catalog']>;
}

/** Returns a file's or a folder's real path, or a command's line. */
export function identifyItem(cwd: string, item: Items[number]): string {
  return typeof item === 'string' ? toRealPath(resolve(cwd, item)) : item.command;
}

/**
 * @param paths what the command has read
 * @returns undefined if the configuration is a pipe, or can't be understood
 */
export async function readProjectListing(
  { cwd, scope }: OperationContext,
  paths: Items,
): Promise<ProjectListing | undefined> {
  const listCurrentFolder = () => createListing(toRealPath(cwd), cwd, {});
  if (scope?.file === undefined) return listCurrentFolder();
  const { file, projectFolder } = scope;
  const settings = projectFolder && (await readSettings(file));
  if (!settings) return undefined;
  const key = /^devcluster\.ya?ml$/.test(basename(file)) ? projectFolder : join(projectFolder, basename(file));
  const listing = await createListing(key, dirname(file), settings);
  // The marathon.json of another folder is a project of its own, unless `apps` lists it.
  const ownFile = toRealPath(cwd) === toRealPath(listing.folder) ? undefined : findDefaultFile(cwd);
  const readsOnlyOwnFile = paths.length === 1 && identifyItem(cwd, paths[0]!) === ownFile;
  return readsOnlyOwnFile && !listing.files.has(ownFile) ? listCurrentFolder() : listing;
}

async function readSettings(file: string): Promise<RawConfig | undefined> {
  const { readYaml } = await import('../../../config/yaml.ts');
  const { value, errors } = readYaml((await readNamedFile(file)).text);
  const settings = value ?? {};
  if (errors.length > 0 || !isObject(settings)) return undefined;
  const isListOf = (list: unknown, field: string) =>
    Array.isArray(list) && list.every((item) => typeof (isObject(item) ? item[field] : item) === 'string');
  const isValid = isListOf(settings.apps ?? [], 'command') && isListOf(settings.catalog ?? [], 'entry');
  return isValid ? (settings as RawConfig) : undefined;
}

async function createListing(key: string, folder: string, settings: RawConfig): Promise<ProjectListing> {
  const apps = (settings.apps ?? []).map((item) => (typeof item === 'string' ? identifyItem(folder, item) : item));
  const defaultFile = apps.length > 0 ? undefined : findDefaultFile(folder);
  const paths = [...apps, defaultFile].filter((item) => typeof item === 'string');
  const files = await Promise.all(paths.map((path) => listCandidateFiles(path).catch(fallBackTo([]))));
  const catalog = settings.catalog ?? [];
  return { key, folder, apps, defaultFile, files: new Set(files.flat().map(toRealPath)), catalog };
}

function findDefaultFile(folder: string): string | undefined {
  const file = projectNames.map((name) => join(folder, name)).find(existsSync);
  return file && toRealPath(file);
}
