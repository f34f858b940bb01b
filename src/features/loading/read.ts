// Reads definitions from files, folders and the commands of `apps`, and fills in the variables.

import { basename, join, relative } from 'node:path';
import { DevclusterError } from '#support/errors';
import { decodeText } from '#support/files/text-file';
import { offsetToPosition } from '#support/text/code-frame';
import { uniqueBy } from '#support/values/group-by';
import type { AppsCommand, Patch } from '../../config/types.ts';
import { warnOfOtherCheckout } from '../builds/other-checkout.ts';
import { runRepositoryCommand } from '../checkout/repository-command.ts';
import type { OperationContext } from '../context.ts';
import { isMeantAsDefinition, parseDefinitionTexts, readTexts, toDefinitionText } from '../definitions/files.ts';
import { isLargeData } from '../definitions/large-yaml.ts';
import { folderOf, type LocalSettings } from '../definitions/local-settings.ts';
import type { DefinitionFile, DefinitionText } from '../definitions/parse.ts';
import { identifyByPath, patchDocument } from '../definitions/patches.ts';
import { findDeclaredPlaceholders, shellVariableOf, type TemplateVariables } from '../definitions/variables.ts';
import { attemptFile, type FailureIsolation, mapFiles } from './failure-isolation.ts';

type CommandSettings = Pick<LocalSettings, 'file' | 'timeouts'>;

export interface ReadOptions {
  /** Files, folders, and commands that print definitions. */
  paths: readonly (string | AppsCommand)[];
  /** The settings that only apply to the user's own cluster. */
  local?: LocalSettings | undefined;
  /** Without `local`, where and for how long the commands of `paths` run. */
  commandSettings?: CommandSettings | undefined;
  /** For a target, the variables that the definitions must not use. */
  forbiddenVariables?: TemplateVariables['declared'] | undefined;
  /** For manifests, the variables whose placeholders stay as they are, with a warning. */
  ignoredVariables?: TemplateVariables['declared'] | undefined;
  /** In strict mode, a trailing comma is an error, as it is for a target. */
  isStrict?: boolean | undefined;
  isolation?: FailureIsolation | undefined;
  replaceUnset?: TemplateVariables['replaceUnset'];
  /** Runs the commands of `paths` in place of `runRepositoryCommand`. */
  runCommand?: typeof runRepositoryCommand | undefined;
}

/** Begins the file name that stands for the output of a command of `apps`. */
export const commandOutputPrefix = 'the output of ';

const fillInHint = "Fill in the target's values with your deployment script, and use its output.";

/** @throws DevclusterError usage with the location of the error; deployment if a command fails */
export async function readDefinitions(context: OperationContext, options: ReadOptions): Promise<DefinitionFile[]> {
  const { local, commandSettings = local, isStrict, isolation } = options;
  const files: DefinitionFile[] = [];
  const firstPath = options.paths.find((path) => typeof path === 'string');
  if (firstPath) warnOfOtherCheckout(context, context.scope, 'The definitions are read from', firstPath);
  // Commands run one after the other, as in a script.
  for (const path of options.paths) {
    const name = typeof path === 'string' ? path : nameCommandOutput(context, path, commandSettings);
    files.push(...((await attemptFile(isolation, name, () => readPath(context, path, options))) ?? []));
  }
  return mapFiles(isolation, files, (file) => {
    if (file.trailingComma && (!local || isStrict)) throw file.trailingComma.error;
    if (file.trailingComma) context.progress.warn(file.trailingComma.warning);
    return file;
  });
}

async function readPath(
  context: OperationContext,
  path: string | AppsCommand,
  options: ReadOptions,
): Promise<DefinitionFile[]> {
  const { isolation } = options;
  const texts = typeof path === 'string' ? await readTexts(path) : [await readCommandOutput(context, path, options)];
  try {
    return await parseWithVariables(context, texts, options);
  } catch (error) {
    if (!isolation || texts.length === 1) throw error;
    // The folder's other files may be sound.
    const candidates = texts.filter(({ isYaml, text }) => !isYaml || !isLargeData(text));
    if (candidates.length === 0) throw error;
    const parsed = await mapFiles(isolation, candidates, (text) => parseWithVariables(context, [text], options));
    return parsed.flat().filter(({ document }) => isMeantAsDefinition(document));
  }
}

async function parseWithVariables(
  context: OperationContext,
  texts: readonly DefinitionText[],
  { local, forbiddenVariables = {}, ignoredVariables = {}, replaceUnset }: ReadOptions,
): Promise<DefinitionFile[]> {
  const [message] = describeLocalVariables(texts, forbiddenVariables);
  if (message)
    throw new DevclusterError('usage', 'LOCAL_VARIABLE', message, { hint: `Nothing was sent. ${fillInHint}` });
  for (const use of describeLocalVariables(texts, ignoredVariables))
    context.progress.warn(`${use}, so it isn't filled in`);
  const unfilledHint = local ? undefined : `\`variables\` are only for your own cluster. ${fillInHint}`;
  const variables = { declared: local?.variables ?? {}, env: context.env, unfilledHint };
  const replaced = await listReplacedVariables(texts, variables, local?.patches);
  const env = { ...context.env, ...Object.fromEntries(replaced.map((name) => [name, ''])) };
  return parseDefinitionTexts(texts, { ...variables, env, replaceUnset });
}

async function readCommandOutput(
  context: OperationContext,
  { command }: AppsCommand,
  { local, commandSettings = local, runCommand = runRepositoryCommand }: ReadOptions,
): Promise<DefinitionText> {
  const folder = folderOf(context, commandSettings);
  warnOfOtherCheckout(context, commandSettings, 'The command of `apps` runs from');
  const timeoutSeconds = commandSettings?.timeouts?.command;
  const output = await runCommand(context, { command, folder, timeoutSeconds, printsDefinitions: true });
  return toDefinitionText(nameCommandOutput(context, { command }, commandSettings), decodeText(output));
}

/** The name is a path in the command's folder, which makes that folder `{{folder}}`. */
export function nameCommandOutput(
  context: OperationContext,
  { command }: AppsCommand,
  settings: CommandSettings | undefined,
): string {
  const program = basename(command.trim().split(/\s/)[0]!);
  return relative(context.cwd, join(folderOf(context, settings), `${commandOutputPrefix}${program}`));
}

/** Describes the first use of each variable in each text. */
function describeLocalVariables(texts: readonly DefinitionText[], variables: TemplateVariables['declared']): string[] {
  return texts.flatMap(({ path, text }) =>
    uniqueBy(findDeclaredPlaceholders(text, variables), ({ name }) => name).map(
      (use) =>
        `${path}:${offsetToPosition(text, use.start).line}: ${use.text} has a value in devcluster.yml, which is only for your own cluster`,
    ),
  );
}

/** Lists the unset variables of the shell that nobody has to set, since patches replace every field that uses them. */
export async function listReplacedVariables(
  texts: readonly DefinitionText[],
  { declared, env }: TemplateVariables,
  patches: readonly Patch[] = [],
): Promise<string[]> {
  const unset = Object.values(declared)
    .flatMap((value) => shellVariableOf(value) ?? [])
    .filter((name) => env[name] === undefined);
  if (unset.length === 0 || patches.length === 0) return [];
  const toMarker = (name: string) => `unset-${name}-unset`;
  const markers = Object.fromEntries(unset.map((name) => [name, toMarker(name)]));
  const files = await parseDefinitionTexts(texts, { declared, env: { ...env, ...markers } });
  const patched = JSON.stringify(
    files.map(({ path, document }) => patchDocument(identifyByPath(path, document, patches), patches)),
  );
  return unset.filter((name) => !patched.includes(toMarker(name)));
}
