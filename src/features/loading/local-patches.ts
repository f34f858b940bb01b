import { readdir } from 'node:fs/promises';
import { dirname, join, relative, resolve } from 'node:path';
import { valueOr } from '#support/errors';
import type { Json } from '#support/values/map-strings';
import { markBuilds } from '../builds/configured-builds.ts';
import type { OperationContext } from '../context.ts';
import { markCatalogValues } from '../definitions/catalog-values.ts';
import { projectNames, readDefinitionFiles } from '../definitions/files.ts';
import type { LocalSettings } from '../definitions/local-settings.ts';
import type { DefinitionFile } from '../definitions/parse.ts';
import {
  describeUnusedBuilds,
  describeUnusedPatches,
  findLastPatch,
  identifyByPath,
  listPatchedPaths,
  type PatchOptions,
  patchDocument,
} from '../definitions/patches.ts';
import { escapeGoTemplates, renderStrings } from '../definitions/template.ts';
import type { ClusterValues } from './cluster-values.ts';
import { type FailureIsolation, mapFiles } from './failure-isolation.ts';
import { describeLiteralVariables } from './internal/unfilled.ts';

interface PatchFilesOptions {
  cluster: ClusterValues;
  /** Whether the files include the output of the commands of `apps`, which aren't run here. */
  hasAllCommands: boolean;
  isolation?: FailureIsolation | undefined;
}

/**
 * Marks the images that `build` replaces, and applies the patches. It warns of the items of both that match nothing in
 * the whole project.
 */
export async function patchFiles(
  context: OperationContext,
  files: readonly DefinitionFile[],
  local: LocalSettings,
  { cluster, hasAllCommands, isolation }: PatchFilesOptions,
): Promise<DefinitionFile[]> {
  const { patches = [], build = [], usage = new Map() } = local;
  const source = local.file === undefined ? 'the configuration' : relative(context.cwd, local.file);
  // A patch may name an app by its id with the templates filled in. `usage` records what has matched.
  const aliasOf = (id: string) => valueOr(() => String(renderStrings(id, { cluster, env: context.env }, '')), id);
  const patch = (file: DefinitionFile): DefinitionFile => {
    const marked = markBuilds(identifyByPath(resolve(context.cwd, file.path), file.document, patches), build, {
      usage,
      aliasOf,
    });
    const findPatch: DefinitionFile['findPatch'] = (steps) => {
      const index = findLastPatch(marked, patches, steps, { aliasOf });
      return index < 0 ? undefined : `patches[${index}] in ${source}`;
    };
    const patchedPaths = listPatchedPaths(marked, patches, { aliasOf });
    return { ...file, document: patchDocument(marked, patches, { usage, aliasOf }), findPatch, patchedPaths };
  };
  const patched = await mapFiles(isolation, files, patch);
  const count = patches.filter((each) => usage.has(each)).length;
  if (count > 0) context.progress.note(`Applying ${count} ${count === 1 ? 'patch' : 'patches'} from ${source}`);
  const document = {
    patches: patches.map((each) => usage.has(each) && { set: each.set }),
    build: build.map((each) => usage.has(each) && { args: each.args }),
  } as Json;
  const literals = local.variables && describeLiteralVariables(patched, { path: source, document }, local.variables);
  for (const sentence of literals ?? []) context.progress.warn(sentence);
  if (!hasAllCommands || isolation?.files.size) return patched;
  // An unused item may be meant for another file of the project, so those are tried too. Their errors are ignored.
  const findUnused = () => [...describeUnusedBuilds(build, usage), ...describeUnusedPatches(patches, usage)];
  // Only ids matter in those files, so a variable that the shell lacks counts as empty.
  const variables = { declared: local.variables ?? {}, env: context.env, replaceUnset: () => '' };
  for (const path of findUnused().length > 0 ? await listProjectFiles(context, files, local) : []) {
    for (const other of await readDefinitionFiles([path], variables).catch(() => []))
      valueOr(() => patch(other), other);
    if (findUnused().length === 0) break;
  }
  for (const warning of findUnused()) context.progress.warn(`${source}: ${warning}`);
  return patched;
}

/**
 * Does the same for a program's objects. These aren't templates, so only the patches' values are filled in, and only
 * with the placeholders `catalog`, `cluster`, `env` and `folder`.
 */
export function patchObjects(
  { env, cwd }: Pick<OperationContext, 'env' | 'cwd'>,
  document: Json,
  { patches = [], build = [] }: LocalSettings,
  { cluster, ...options }: PatchOptions & { cluster: ClusterValues },
): Json {
  const renderValue = (value: Json) =>
    renderStrings(escapeGoTemplates(markCatalogValues(value)), { cluster, env, folder: cwd }, 'A patch');
  return patchDocument(markBuilds(document, build, options), patches, { ...options, renderValue });
}

/**
 * Lists where a project's other apps may be defined: in its `apps`, beside these files, and in a marathon.json beside the
 * configuration or in a folder there.
 */
async function listProjectFiles(
  { cwd }: OperationContext,
  files: readonly DefinitionFile[],
  { apps, file }: LocalSettings,
): Promise<string[]> {
  const listFolder = async (folder: string) =>
    (await readdir(folder).catch(() => [])).map((name) => join(folder, name));
  const loadedPaths = new Set(files.map(({ path }) => resolve(cwd, path)));
  const siblings = (await Promise.all([...new Set([...loadedPaths].map(dirname))].map(listFolder))).flat();
  const folders = file === undefined ? [] : [dirname(file), ...(await listFolder(dirname(file)))];
  const paths = new Set([
    ...apps.filter((item) => typeof item === 'string'),
    ...folders.flatMap((folder) => projectNames.map((name) => join(folder, name))),
    ...siblings.filter((path) => /\.(json|ya?ml)$/i.test(path)),
  ]);
  return [...paths.difference(loadedPaths)];
}
