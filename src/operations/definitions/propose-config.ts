import { existsSync } from 'node:fs';
import { allApps, type Definitions, imagesOf, toDefinitions } from '../../apps/definitions/definition.ts';
import { type DefinitionFile, readDefinitionFiles } from '../../apps/definitions/files.ts';
import { listSubfoldersWithDefinitions } from '../../apps/definitions/folders.ts';
import { patchDocument } from '../../apps/definitions/patches.ts';
import { renderDefinitions } from '../../apps/definitions/render.ts';
import { listPrerequisites } from '../../apps/preflight/prerequisites.ts';
import { type Proposal, proposeConfig } from '../../apps/preflight/propose.ts';
import { readWorkloads } from '../../apps/preflight/workloads.ts';
import type { ClusterConfig } from '../../config/types.ts';
import { DevclusterError } from '../../support/errors.ts';
import type { OperationContext } from '../context.ts';
import { configuredValues, placeholderEndpoints } from './cluster-values.ts';

/**
 * Works out what a configuration lacks for the definitions in these files and folders. It only reads files: it builds no
 * image, and asks neither Docker nor a cluster.
 * @throws DevclusterError usage for files that can't be read, or that define no app
 */
export async function proposeConfigForFiles(
  context: OperationContext,
  paths: readonly string[],
  config: ClusterConfig,
): Promise<Proposal & { appCount: number }> {
  // Subfolders often hold the same apps for several stages, so the user has to choose among them.
  const subfolders = (await Promise.all(paths.map(listSubfoldersWithDefinitions))).flat();
  const skipped = subfolders.filter((folder) => !paths.includes(folder));
  if (skipped.length > 0)
    context.progress.warn(
      `these subfolders have definitions too, and count only if you name them: ${skipped.join(' ')}`,
    );
  const files = await readDefinitionFiles(paths);
  const definitions = await Promise.all(files.map((file) => renderOffline(context, file, config)));
  const apps = definitions.flatMap(allApps);
  if (apps.length === 0)
    throw new DevclusterError('usage', 'NO_DEFINITIONS', `There is no app in ${paths.join(', ')}`, {
      hint: 'Name the files or folders with your Marathon definitions.',
    });
  const needed = listPrerequisites(readWorkloads(definitions).workloads);
  const needsDocker = config.runtime === 'docker' || apps.some(({ definition }) => imagesOf(definition).length > 0);
  const missing = { ...needed, files: new Set([...needed.files].filter((path) => needsDocker || !existsSync(path))) };
  return { ...proposeConfig(definitions, { config }, missing), appCount: apps.length };
}

/** Fills in placeholders without git or Docker. A file with an undefined placeholder is checked as it is written. */
async function renderOffline(
  { env, progress }: OperationContext,
  file: DefinitionFile,
  config: ClusterConfig,
): Promise<Definitions> {
  const document = patchDocument(file.document, config.patches ?? []);
  const values = { cluster: { ...configuredValues(config), ...placeholderEndpoints }, env };
  const git = { commit: 'commit', short: 'commit', branch: 'branch' };
  const lazy = { image: async () => 'image', git: async () => git };
  try {
    return await renderDefinitions(
      { ...file, document },
      { values, lazy, source: async () => undefined, now: new Date() },
    );
  } catch (error) {
    if (!(error instanceof DevclusterError) || error.code !== 'TEMPLATE_ERROR') throw error;
    progress.warn(`${error.message}\n  ${error.hint}`);
    return toDefinitions(file.path, document);
  }
}
