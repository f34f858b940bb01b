// Tells the ids among the arguments of `deploy` and `diff` from files and folders.
import { existsSync, lstatSync } from 'node:fs';
import { join, relative, resolve } from 'node:path';
import { findFile } from '../../config/load.ts';
import { projectNames } from '../../features/definitions/files.ts';
import type { PlanOptions } from '../../features/deploy/types.ts';
import { type SelectionRequest, UnknownIdError } from '../../features/loading/selection.ts';
import { amendError, DevclusterError, systemCode } from '../../support/errors.ts';
import { configSources } from '../cluster/configuration.ts';
import { assertNoTargetForIds } from '../cluster/ids-on-targets.ts';
import type { Context } from '../commands.ts';
import { readConfiguredApps } from './configured-settings.ts';
import { createSelectionReporter } from './selection-text.ts';

/** Matches what can only be a path: the name of a definition file, or a path from `.`, `..` or `~`. */
const evidentPath = /\.(json|ya?ml)(\.\w+)?$|^[.~]|^-?$/i;

/**
 * Returns the selection that the arguments stand for, or undefined if all of them are paths. It is read once, since a
 * folder that `--watch` misses for a moment must not become an id.
 * @throws DevclusterError usage / FILE_NOT_READABLE if there are ids and a target is in effect
 */
export async function readSelection(
  context: Context<'deploy'>,
  command: 'deploy' | 'diff',
): Promise<SelectionRequest | undefined> {
  const { file: given } = context.arguments;
  const ids = given.filter((each) => !evidentPath.test(each) && isAbsent(resolve(context.cwd, each)));
  if (ids.length === 0) return undefined;
  await assertNoTargetForIds(context, command, ids).catch((error: unknown) => {
    const isRefusal = error instanceof DevclusterError && error.code === 'ID_NOT_FOR_TARGET';
    throw isRefusal ? toMissingFileError(error, ids[0]!, `. ${error.message}`) : error;
  });
  if ((await listProjectDefinitions(context)).length === 0) return undefined;
  return { ids, files: given.filter((each) => !ids.includes(each)), report: createSelectionReporter(context) };
}

function isAbsent(path: string): boolean {
  try {
    lstatSync(path);
    return false;
  } catch (error) {
    return ['ENOENT', 'ENOTDIR'].includes(systemCode(error) ?? '');
  }
}

/** Lists the `apps` of devcluster.yml or, without any, the marathon.json of the current folder. */
export async function listProjectDefinitions(context: Context<'deploy'>): Promise<PlanOptions['paths']> {
  const sources = configSources(context);
  const file = await findFile(sources);
  const apps = file ? await readConfiguredApps(sources, file, { onlyIfAdapted: false }) : [];
  if (apps.length > 0) return toRelativePaths(context.cwd, apps);
  return projectNames.filter((name) => existsSync(join(context.cwd, name))).slice(0, 1);
}

export function toRelativePaths(cwd: string, apps: PlanOptions['paths']): PlanOptions['paths'] {
  return apps.map((item) => (typeof item === 'string' ? relative(cwd, item) || '.' : item));
}

/** An argument that is no id may be a mistyped path, so it gets the error of a missing file. */
export function rethrowUnknownId(error: unknown): never {
  if (!(error instanceof UnknownIdError)) throw error;
  throw toMissingFileError(error, error.argument, ', and the project has no app, pod or group with that id');
}

function toMissingFileError(error: DevclusterError, argument: string, ending: string): DevclusterError {
  const message = `Can't read ${argument}: there is no such file or folder${ending}`;
  return amendError(error, { code: 'FILE_NOT_READABLE', message });
}
