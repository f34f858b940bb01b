import { readdir } from 'node:fs/promises';
import { dirname, join, relative, resolve } from 'node:path';
import { type DefinitionFile, projectNames, readDefinitionFiles } from '../../apps/definitions/files.ts';
import {
  describeUnusedPatches,
  type LocalPatches,
  type PatchOptions,
  patchDocument,
} from '../../apps/definitions/patches.ts';
import { escapeGoTemplates, type Json, renderStrings } from '../../apps/definitions/template.ts';
import { valueOr } from '../../support/errors.ts';
import type { OperationContext } from '../context.ts';
import type { ClusterValues } from './cluster-values.ts';

/** Applies the patches to files, and warns of those that match nothing in the whole project. */
export async function patchFiles(
  context: OperationContext,
  files: readonly DefinitionFile[],
  local: LocalPatches,
  cluster: ClusterValues,
): Promise<DefinitionFile[]> {
  const { patches = [], usage = new Map() } = local;
  // A patch may name an app by its id with the templates filled in. `patchDocument` records in `usage` what has
  // matched.
  const aliasOf = (id: string) => valueOr(() => String(renderStrings(id, { cluster, env: context.env }, '')), id);
  const patch = (file: DefinitionFile) => ({
    ...file,
    document: patchDocument(file.document, patches, { usage, aliasOf }),
  });
  const patched = files.map(patch);
  const source = local.file === undefined ? 'the configuration' : relative(context.cwd, local.file);
  if (usage.size > 0)
    context.progress.note(`Applying ${usage.size} ${usage.size === 1 ? 'patch' : 'patches'} from ${source}`);
  // An unused patch may be meant for another file of the project, so those are tried too. Their errors are ignored.
  const findUnused = () => describeUnusedPatches(patches, usage);
  for (const path of findUnused().length > 0 ? await listProjectFiles(context, files, local) : []) {
    for (const other of await readDefinitionFiles([path]).catch(() => [])) patch(other);
    if (findUnused().length === 0) break;
  }
  for (const warning of findUnused()) context.progress.warn(`${source}: ${warning}`);
  return patched;
}

/** Applies the patches to a program's objects. These aren't templates, so only the patches' values are filled in. */
export function patchObjects(
  { env, cwd }: Pick<OperationContext, 'env' | 'cwd'>,
  document: Json,
  { patches = [] }: LocalPatches,
  { cluster, ...options }: PatchOptions & { cluster: ClusterValues },
): Json {
  const renderValue = (value: Json) =>
    renderStrings(escapeGoTemplates(value), { cluster, env, folder: cwd }, 'A patch');
  return patchDocument(document, patches, { ...options, renderValue });
}

/**
 * Lists where a project's other apps may be defined: in its `apps`, beside these files, and in a marathon.json beside the
 * configuration or in a folder there.
 */
async function listProjectFiles(
  { cwd }: OperationContext,
  files: readonly DefinitionFile[],
  { apps, file }: LocalPatches,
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
  return [...paths].filter((path) => !loadedPaths.has(path));
}
