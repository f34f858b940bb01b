// Reads a whole project, and narrows its files to a selection. A fault outside the selection is no error.
import { resolve } from 'node:path';
import { type DevclusterError, messageOf } from '#support/errors';
import type { OperationContext } from '../../context.ts';
import { allApps, type Definitions, toDefinitions } from '../../definitions/definition.ts';
import { flattenSelection } from '../../definitions/flatten-groups.ts';
import type { DefinitionFile } from '../../definitions/parse.ts';
import { mapDocumentApps } from '../../definitions/patches.ts';
import type { RenderedDefinitions } from '../../definitions/render.ts';
import type { ClusterValues } from '../cluster-values.ts';
import { type FailureIsolation, mapFiles } from '../failure-isolation.ts';
import { withMaskedOutput } from '../masked-output.ts';
import { listObjectSecrets } from '../objects.ts';
import { type ReadOptions, readDefinitions } from '../read.ts';
import type { SelectionOptions } from '../selection.ts';
import { renderOutline } from './outline.ts';
import { findUnknownId, listAppIds, resolveSelection } from './resolve-selection.ts';

interface SelectOptions extends ReadOptions {
  cluster: ClusterValues;
  selection: SelectionOptions;
  /** A program's objects, which belong to the project as its files do. */
  objects?: readonly RenderedDefinitions[];
}

/** The files of a project, followed by those that are named beside the ids. */
export interface WholeProject {
  files: DefinitionFile[];
  namedPaths: ReadonlySet<string>;
  /** Collects the errors of the project's files. */
  isolation: FailureIsolation;
  /** The errors of the variables that the shell lacks, by the texts that stand in for their values. */
  unsetVariables: Map<string, DevclusterError>;
}

export interface SelectedFiles {
  files: DefinitionFile[];
  /** All objects, and all files that could be read, with all their apps, but without images and labels. */
  outlines: RenderedDefinitions[];
  /** Keeps the selected apps of some of the program's objects. */
  narrowObjects(objects: readonly RenderedDefinitions[]): RenderedDefinitions[];
}

export async function readWholeProject(context: OperationContext, options: SelectOptions): Promise<WholeProject> {
  const isolation = options.isolation ?? createFileIsolation(context);
  const unsetVariables = new Map<string, DevclusterError>();
  const replaceUnset = (error: DevclusterError) => {
    const standIn = `unset-variable-${unsetVariables.size}-of-the-shell`;
    unsetVariables.set(standIn, error);
    return standIn;
  };
  const namedFiles = await readDefinitions(context, { ...options, paths: options.selection.files ?? [] });
  const isNamed = ({ path }: DefinitionFile) =>
    namedFiles.some((named) => resolve(context.cwd, named.path) === resolve(context.cwd, path));
  const projectFiles = await readDefinitions(context, { ...options, isolation, replaceUnset });
  const files = [...projectFiles.filter((file) => !isNamed(file)), ...namedFiles];
  return { files, namedPaths: new Set(namedFiles.map(({ path }) => path)), isolation, unsetVariables };
}

function createFileIsolation({ signal }: OperationContext): FailureIsolation {
  return {
    files: new Map(),
    apps: new Map(),
    builds: new Map(),
    onRendered() {},
    attempt: (errors, key, work) =>
      work().catch((error: unknown) => {
        if (signal.aborted) throw error;
        errors.set(key, error);
        return undefined;
      }),
  };
}

/**
 * Keeps the files that define selected apps. Of their other apps, only the ids remain.
 * @throws UnknownIdError; the error of a file that may define a named id, or of a selected app's variable
 */
export async function selectFiles(
  context: OperationContext,
  { files, namedPaths, isolation, unsetVariables }: WholeProject,
  options: SelectOptions,
): Promise<SelectedFiles> {
  const isNamed = ({ path }: DefinitionFile) => namedPaths.has(path);
  const outline = (file: DefinitionFile) =>
    withMaskedOutput(context, files, async () => ({
      file,
      outline: await renderOutline(context, file, options.cluster),
    }));
  const project = await mapFiles(
    isolation,
    files.filter((file) => !isNamed(file)),
    outline,
  );
  const named = await mapFiles(options.isolation, files.filter(isNamed), outline);
  const outlines = [...[...project, ...named].map((each) => each.outline), ...(options.objects ?? [])];
  assertKnownIds(context, outlines, isolation, options);
  const namedIds = listAppIds(named.map((each) => each.outline));
  const selection = resolveSelection(outlines, { ...options.selection, ids: [...options.selection.ids, ...namedIds] });
  options.selection.report(selection);
  const narrowed = project.flatMap((each) => narrowFile(each, outlines, selection.ids) ?? []);
  const selected = await mapFiles(options.isolation, narrowed, (file) => assertVariablesSet(file, unsetVariables));
  return {
    files: [...selected, ...named.map(({ file }) => file)],
    outlines,
    narrowObjects: (objects) => objects.flatMap((each) => narrowObject(each, outlines, selection.ids) ?? []),
  };
}

/** A file that can't be read may define an unknown id, so its error comes first. `--watch` reports such errors itself. */
function assertKnownIds(
  { progress }: OperationContext,
  outlines: readonly Definitions[],
  { files: fileErrors }: FailureIsolation,
  { selection, isolation }: SelectOptions,
): void {
  if (isolation && fileErrors.size > 0) return;
  const unknown = findUnknownId(outlines, selection.ids);
  if (unknown && (!selection.isExact || fileErrors.size > 0)) throw [...fileErrors.values(), unknown][0];
  for (const [path, error] of fileErrors)
    progress.warn(`The apps of ${path} are left out, even if they are needed: ${messageOf(error).split('\n')[0]}`);
}

/** The other apps stay in the document as bare ids, so that the positions of the selected ones don't change. */
function narrowFile(
  { file, outline }: { file: DefinitionFile; outline: Definitions },
  outlines: readonly Definitions[],
  selectedIds: ReadonlySet<string>,
): DefinitionFile | undefined {
  const apps = allApps(outline);
  const omittedApps = apps
    .filter(({ id }) => !selectedIds.has(id))
    .map(({ id, definition }) => ({ ...definition, id }));
  if (omittedApps.length === apps.length) return undefined;
  // An id may be a template, so the written ones are matched with the rendered ones by their order.
  const writtenIds = allApps(toDefinitions(file.path, file.document)).map(({ id }) => id);
  const document = mapDocumentApps(file.document, (app, writtenId) => {
    const { id } = apps[writtenIds.indexOf(writtenId)]!;
    return selectedIds.has(id) ? app : { id };
  });
  const otherGroups = outlines.filter((each) => each !== outline).flatMap(({ groups }) => groups);
  return { ...file, document, selection: { omittedApps, otherGroups } };
}

function narrowObject(
  object: RenderedDefinitions,
  outlines: readonly Definitions[],
  selectedIds: ReadonlySet<string>,
): RenderedDefinitions | undefined {
  const ownIds = object.groups.map(({ id }) => id);
  const otherGroups = outlines.flatMap(({ groups }) => groups).filter(({ id }) => !ownIds.includes(id));
  const narrowed = flattenSelection(object, (id) => selectedIds.has(id), otherGroups);
  return narrowed.apps.length > 0 ? { ...narrowed, secrets: listObjectSecrets(narrowed) } : undefined;
}

function assertVariablesSet(file: DefinitionFile, unsetVariables: WholeProject['unsetVariables']): DefinitionFile {
  const text = JSON.stringify(file.document);
  for (const [standIn, error] of unsetVariables) if (text.includes(standIn)) throw error;
  return file;
}
