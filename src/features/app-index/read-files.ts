// Reads which apps a project's files define. It runs no command, builds nothing and prints nothing.

import { valueOr } from '#support/errors';
import { isOpenPipe } from '#support/files/text-file';
import { fallBackTo } from '#support/ignored-errors';
import type { Variables } from '#support/processes/variables';
import { mapStrings } from '#support/values/map-strings';
import type { ClusterConfig } from '../../config/types.ts';
import { allApps, toDefinitions } from '../definitions/definition.ts';
import { readDefinitionFiles } from '../definitions/files.ts';
import type { DefinitionFile } from '../definitions/parse.ts';
import { identifyByPath, patchDocument } from '../definitions/patches.ts';
import { listTemplateRoots, renderStrings } from '../definitions/template.ts';

export interface ProjectFiles {
  apps: ReturnType<typeof allApps>;
  /** Whether these are all of the project's apps. A command, a broken file or an id with an unknown value may hide some. */
  isComplete: boolean;
}

/** Stands for the value of a variable that the shell lacks. */
const unset = 'variable-is-unset';

export async function readProjectFiles(config: ClusterConfig, env: Variables): Promise<ProjectFiles> {
  const variables = { declared: config.variables ?? {}, env, replaceUnset: () => unset };
  const readItem = async (item: ClusterConfig['apps'][number]) => {
    if (typeof item !== 'string' || isOpenPipe(item)) return undefined;
    const files = await readDefinitionFiles([item], variables);
    return files.flatMap((file) => listApps(file, config, env));
  };
  const lists = await Promise.all(config.apps.map((item) => readItem(item).catch(fallBackTo(undefined))));
  const found = lists.flatMap((list) => list ?? []);
  const apps = found.filter(({ id }) => !id.includes(unset) && !/[{}$%<]/.test(id));
  return { apps, isComplete: lists.length > 0 && !lists.includes(undefined) && apps.length === found.length };
}

/** Applies the patches, and fills in the values that need neither git nor a running cluster. */
function listApps(
  { path, document }: DefinitionFile,
  { name, network, nodes, patches = [] }: ClusterConfig,
  env: Variables,
): ProjectFiles['apps'] {
  const values = { cluster: { name, domain: network.domain, nodes: nodes.length }, env };
  // Compiling a template is slow, and most texts only name values that are missing here, such as a secret.
  const namesValue = (text: string) => [...listTemplateRoots(text)].some((root) => root in values);
  const render = (text: string) =>
    namesValue(text) ? valueOr(() => String(renderStrings(text, values, path)), text) : text;
  const patched = patchDocument(identifyByPath(path, document, patches), patches, { aliasOf: render });
  return allApps(toDefinitions(path, mapStrings(patched, render)));
}
