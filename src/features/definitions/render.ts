import { dirname, resolve } from 'node:path';
import type { Json } from '#support/values/map-strings';
import { valueAt } from '#support/values/value-at';
import type { GitInfo } from '../checkout/git-info.ts';
import { mentionsFolder, mentionsParentFolder, withoutPathsIn } from '../checkout/named-paths.ts';
import { markCatalogValues } from './catalog-values.ts';
import { createLocators } from './check-shape.ts';
import { allApps, type Definitions, mapApps, toDefinitions } from './definition.ts';
import { flattenSelection } from './flatten-groups.ts';
import { labelSource } from './internal/labels.ts';
import { quoteFolder } from './internal/quote-folder.ts';
import { labelMaskedFields } from './masked-values.ts';
import { replaceMistypedValues } from './mistyped-values.ts';
import type { DefinitionFile } from './parse.ts';
import { mapDocumentApps } from './patches.ts';
import { bracketSecrets, referenceSecrets } from './secret-references.ts';
import { escapeGoTemplates, listEnvValues, listTemplateRoots, renderStrings } from './template.ts';
import { restoreBraces } from './variables.ts';

/** The values that definitions can use. */
export interface RenderSources {
  /** Values that are already known. */
  values: Readonly<Record<string, unknown>>;
  /**
   * Expensive values, by the first word of their names. They are only computed for files that use them; computing
   * `image` has it built.
   */
  lazy: Readonly<Record<string, (file: string) => Promise<unknown>>>;
  /** Reads a folder's git state, for labels. It returns undefined outside a repository. */
  readGitInfo: (folder: string) => Promise<GitInfo | undefined>;
  /** If set, a secret's value is inserted instead of a reference, so everyone who can see the app can read it. */
  plainSecret?: ((name: string) => Promise<string>) | undefined;
  now: Date;
  /** Whether the definitions are for the user's own cluster, whose tasks run on this machine. */
  isLocal?: boolean;
}

export interface RenderedDefinitions extends Definitions {
  /** Maps each referenced secret to the location of its first use. */
  secrets: ReadonlyMap<string, string>;
  /** Whether the folder has no git state, so that changes to its files can't be detected. */
  isUnversioned?: boolean;
  /** The values that `{{env.NAME}}` has taken from the shell. */
  envValues?: readonly string[];
}

/**
 * Converts a file to definitions that Marathon accepts. It renders the Handlebars expressions, turns secrets into
 * references, and adds labels with the source's commit.
 * @throws DevclusterError usage with the location of an undefined value
 */
export async function renderDefinitions(file: DefinitionFile, sources: RenderSources): Promise<RenderedDefinitions> {
  const { path } = file;
  const folder = resolve(dirname(path));
  // Before rendering, other programs' Go templates are protected from Handlebars, and `{{folder}}` is quoted where a
  // shell reads it. Secrets become references, unless their plain values are wanted. The catalog's values are filled in
  // when the definitions are planned.
  const template = quoteFolder(escapeGoTemplates(markCatalogValues(file.document)), folder);
  const { document, secretLocations } = sources.plainSecret
    ? { document: bracketSecrets(template), secretLocations: new Map<string, string>() }
    : referenceSecrets(template, path);
  const usedRoots = listTemplateRoots(document);
  const values: Record<string, unknown> = { folder, ...sources.values };
  for (const [root, computeValue] of Object.entries(sources.lazy))
    if (usedRoots.has(root)) values[root] = await computeValue(path);
  if (sources.plainSecret) {
    const plain: Record<string, string> = {};
    for (const name of secretNames(document)) plain[name] = await sources.plainSecret(name);
    values.secret = plain;
  }
  const lazyNames = Object.keys(sources.lazy).flatMap((root) =>
    root === 'git' ? ['git.commit', 'git.branch'] : [root],
  );
  const suggestedNames = ['folder', ...Object.keys(sources.values), ...lazyNames, 'secret'];
  const describeLocation = (pointer: string) => {
    const patch = file.findPatch?.(pointer.split('/').slice(1));
    return `${path}, at ${pointer || '/'}${patch ? ` (set by ${patch})` : ''}`;
  };
  const content = restoreBraces(
    convertRenderedTypes(document, renderStrings(document, values, describeLocation, suggestedNames)),
  );
  const rendered = toDefinitions(path, content);
  // The omitted apps count too, so that an app has the same labels whether it is deployed alone or with its file.
  const { omittedApps = [], otherGroups = [] } = file.selection ?? {};
  const wholeFile = { ...rendered, apps: [...rendered.apps, ...omittedApps] };
  const { folder: sourceFolder, git } = await findSourceFolder(wholeFile, folder, sources);
  const labelled = git ? await labelSource(rendered, sourceFolder, git, sources.now, sources.isLocal) : rendered;
  // Everything shows an app's id, so a part of it can't be kept secret.
  const ids = allApps(rendered).map(({ id }) => id);
  const isMaskable = (value: string) => !ids.some((id) => id.includes(value));
  const shellValues = (file.shellValues ?? []).filter(isMaskable);
  const envValues = listEnvValues(document, sources.values.env).filter(isMaskable);
  const definitions = {
    ...(shellValues.length > 0
      ? { ...mapApps(labelled, (app) => labelMaskedFields(app, shellValues)), shellValues }
      : labelled),
    ...(envValues.length > 0 && { envValues }),
    ...createLocators(file),
    ...(file.patchedPaths && { patchedFields: keyByAppId(content, file.patchedPaths) }),
    sources: sourceFolder,
    secrets: new Map(
      [...secretLocations].map(([name, at]) => [String(renderStrings(name, values, path, suggestedNames)), at]),
    ),
    isUnversioned: !git,
  };
  if (!file.selection) return definitions;
  return flattenSelection(definitions, (id) => !omittedApps.some((app) => app.id === id), otherGroups);
}

/** Patches and templates may change ids, so the values are matched with the document's apps by their order. */
function keyByAppId<T>(document: Json, values: readonly T[]): Record<string, T> {
  const ids: string[] = [];
  mapDocumentApps(document, (app, id) => {
    ids.push(id);
    return app;
  });
  return Object.fromEntries(values.map((value, i) => [ids[i], value]));
}

/** Converts rendered placeholders to the type that Marathon expects: `"mem": "{{env.MEM}}"` becomes a number. */
function convertRenderedTypes(template: Json, rendered: Json): Json {
  return replaceMistypedValues(rendered, ({ value, expectedType, path }) => {
    const text = valueAt(template, path);
    // Leave literal values alone. `text` is undefined below a key that was itself a placeholder.
    if (text !== undefined && !String(text).includes('{{')) return value;
    if (expectedType === 'string') return String(value);
    if (expectedType === 'number' && /^-?\d+(\.\d+)?$/.test(String(value))) return Number(value);
    return expectedType === 'boolean' && /^(true|false)$/.test(String(value)) ? value === 'true' : value;
  });
}

/**
 * Returns the source folder with its git state. That is the whole working tree if the definitions name files outside
 * their own folder.
 */
async function findSourceFolder(
  definitions: Definitions,
  folder: string,
  { readGitInfo }: RenderSources,
): Promise<{ folder: string; git: GitInfo | undefined }> {
  const git = await readGitInfo(folder);
  if (!git) return { folder, git };
  const namesFilesOutsideFolder =
    mentionsFolder(git.root, withoutPathsIn(folder, definitions)) ||
    allApps(definitions).some(
      ({ definition }) => mentionsFolder(folder, definition) && mentionsParentFolder(definition),
    );
  if (!namesFilesOutsideFolder) return { folder, git };
  return { folder: git.root, git: await readGitInfo(git.root) };
}

/** Lists the names in all `{{secret.NAME}}` expressions. */
function secretNames(document: Json): Set<string> {
  const text = JSON.stringify(document);
  return new Set([...text.matchAll(/\bsecret\.\[?([A-Za-z0-9_./-]+?)\]?\s*\}\}/g)].map(([, name]) => name!));
}
