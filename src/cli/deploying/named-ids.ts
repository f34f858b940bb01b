// Tells the ids among the arguments of `deploy` and `diff` from files and folders.
import { existsSync, lstatSync } from 'node:fs';
import { join, relative, resolve } from 'node:path';
import { toAbsoluteId, topLevelOf } from '#protocols/marathon/definition/path-id';
import { adaptCommands } from '#support/command-lines';
import { amendError, DevclusterError, systemCode } from '#support/errors';
import { fallBackTo } from '#support/ignored-errors';
import { findFile } from '../../config/load.ts';
import { projectNames } from '../../features/definitions/files.ts';
import type { PlanOptions } from '../../features/deploy/types.ts';
import { type SelectionRequest, UnknownIdError } from '../../features/loading/selection.ts';
import { type IdIndex, indexIds, resolveId } from '../../features/tasks/resolve-id.ts';
import { configSources } from '../cluster/configuration.ts';
import { assertNoTargetForIds } from '../cluster/ids-on-targets.ts';
import type { Context } from '../commands.ts';
import type { CommandContext } from '../table/spec.ts';
import { readConfiguredApps } from './configured-settings.ts';
import { createSelectionReporter } from './selection-text.ts';

type Command = 'deploy' | 'diff';

/** Matches what can only be a path: the name of a definition file, or a path from `.`, `..` or `~`. */
const evidentPath = /\.(json|ya?ml)(\.\w+)?$|^[.~]|^-?$/i;

/**
 * Returns the selection that the arguments stand for, or undefined if all of them are paths. It is read once, since a
 * folder that `--watch` misses for a moment must not become an id.
 * @throws DevclusterError usage / FILE_NOT_READABLE if there are ids and a target is in effect
 */
export async function readSelection(
  context: Context<'deploy'>,
  command: Command,
): Promise<SelectionRequest | undefined> {
  const { file: given } = context.arguments;
  const ids = await selectIds(context, given);
  if (ids.length === 0) return undefined;
  await assertNoTargetForIds(context, command, ids).catch((error: unknown) => {
    const isRefusal = error instanceof DevclusterError && error.code === 'ID_NOT_FOR_TARGET';
    throw isRefusal ? toMissingFileError(error, ids[0]!, `. ${error.message}`) : error;
  });
  if ((await listProjectDefinitions(context)).length === 0) return undefined;
  return { ids, files: given.filter((each) => !ids.includes(each)), report: createSelectionReporter(context) };
}

/**
 * A missing path may be a folder that is about to be written, which `--watch` waits for. So an argument is only an id if
 * the project has it, or if it would be a new folder in the root of the file system.
 */
async function selectIds(context: Context<'deploy'>, given: readonly string[]): Promise<string[]> {
  const missing = given.filter((each) => !evidentPath.test(each) && isAbsent(resolve(context.cwd, each)));
  const isOutsideFolders = (each: string) => each.startsWith('/') && isAbsent(topLevelOf(each));
  const projectIds = missing.every(isOutsideFolders) ? undefined : await indexProjectIds(context);
  return missing.filter((each) => isOutsideFolders(each) || projectIds?.has(toAbsoluteId(each)));
}

function isAbsent(path: string): boolean {
  try {
    lstatSync(path);
    return false;
  } catch (error) {
    return ['ENOENT', 'ENOTDIR'].includes(systemCode(error) ?? '');
  }
}

async function indexProjectIds(context: Context<'deploy'>): Promise<IdIndex> {
  const { listProjectIds } = await import('../cluster/project-ids.ts');
  return indexIds(await listProjectIds(context).catch(fallBackTo([])));
}

/** Lists the `apps` of devcluster.yml or, without any, the marathon.json of the current folder. */
export async function listProjectDefinitions(context: CommandContext): Promise<PlanOptions['paths']> {
  const sources = configSources(context);
  const file = await findFile(sources);
  const apps = file ? await readConfiguredApps(sources, file) : [];
  if (apps.length > 0) return toRelativePaths(context.cwd, apps);
  return projectNames.filter((name) => existsSync(join(context.cwd, name))).slice(0, 1);
}

export function toRelativePaths(cwd: string, apps: PlanOptions['paths']): PlanOptions['paths'] {
  return apps.map((item) => (typeof item === 'string' ? relative(cwd, item) || '.' : item));
}

/** Returns a function that adds to the error of an argument which was probably meant as an id, such as `web`. */
export async function createArgumentExplainer(
  context: Context<'deploy'>,
  command: Command,
): Promise<(error: unknown) => unknown> {
  const candidates = context.arguments.file.filter((each) => !evidentPath.test(each));
  const knownIds = candidates.length > 0 ? await indexProjectIds(context) : indexIds([]);
  return (error) => {
    // An argument that is no id may be a mistyped path, so it gets the error of a missing file.
    if (error instanceof UnknownIdError)
      return toMissingFileError(error, error.argument, ', and the project has no app, pod or group with that id');
    if (!(error instanceof DevclusterError) || !pathErrorCodes.includes(error.code)) return error;
    const argument = candidates.find((each) => error.message.includes(each));
    if (!argument) return error;
    const { kind, suggestion } = resolveId(knownIds, toAbsoluteId(argument));
    const id = kind === 'unknown' ? suggestion : toAbsoluteId(argument);
    if (!id || id === argument) return error;
    const advice = adaptCommands`If you mean the project's ${id}, run \`devcluster ${command} ${id}\`.`;
    return amendError(error, { hint: [error.hint, advice].filter(Boolean).join(' ') });
  };
}

/** A path that is missing, or that has something other than definitions, causes these errors. */
const pathErrorCodes = ['FILE_NOT_READABLE', 'NO_DEFINITIONS', 'NOT_A_DEFINITION'];

function toMissingFileError(error: DevclusterError, argument: string, ending: string): DevclusterError {
  const message = `Can't read ${argument}: there is no such file or folder${ending}`;
  return amendError(error, { code: 'FILE_NOT_READABLE', message });
}

/** Like `createArgumentExplainer`, but it only reads the project after a failure. */
export async function rethrowExplained(context: Context<'deploy'>, command: Command, error: unknown): Promise<never> {
  const isAboutArgument = error instanceof DevclusterError && error.kind === 'usage';
  throw isAboutArgument ? (await createArgumentExplainer(context, command))(error) : error;
}
