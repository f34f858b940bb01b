import { readdir, stat } from 'node:fs/promises';
import { basename, extname, join } from 'node:path';
import { DevclusterError, messageOf, systemCode } from '#support/errors';
import { isOpenPipe, readTextFile, resolveUserPath } from '#support/files/text-file';
import type { Json } from '#support/values/map-strings';
import { isLargeData } from './large-yaml.ts';
import { type DefinitionFile, type DefinitionText, parseDefinitionText } from './parse.ts';
import type { TemplateVariables } from './variables.ts';

const yamlExtensions = new Set(['.yml', '.yaml']);
const extensions = new Set(['.json', ...yamlExtensions]);
/** A folder with one of these files is a project, whose other files aren't definitions. */
export const projectNames = ['marathon.json', 'marathon.yml', 'marathon.yaml'];

/** Configuration files of other programs that may have comments, and so aren't valid JSON. */
const jsonWithComments = /^(?:[jt]sconfig\b.*|\.eslintrc)\.json$/i;

/** Matches Emacs' lock links (`.#name`), and the attribute files that macOS creates on some disks (`._name`). */
const sidecarFile = /^\.[#_]/;

/**
 * Reads Marathon definitions from files, folders, and standard input (`-`). From a folder, it reads marathon.json
 * (.yml, .yaml) if there is one. Otherwise it reads all JSON and YAML files in order of name, and skips those of other
 * programs.
 * @throws DevclusterError usage if a file is missing, or for a syntax error, with its position and the surrounding
 * lines
 */
export async function readDefinitionFiles(
  paths: readonly string[],
  variables?: TemplateVariables,
): Promise<DefinitionFile[]> {
  return (await Promise.all(paths.map(async (path) => parseDefinitionTexts(await readTexts(path), variables)))).flat();
}

/** Reads the candidates for definitions at one path, without parsing them. */
export async function readTexts(path: string): Promise<DefinitionText[]> {
  return Promise.all((await listCandidateFiles(path)).map(readText));
}

/** Parses the texts of one path, and leaves out those of other programs. */
export async function parseDefinitionTexts(
  texts: readonly DefinitionText[],
  variables?: TemplateVariables,
): Promise<DefinitionFile[]> {
  const worthParsing = texts.filter(({ isYaml, text }) => !isYaml || !isLargeData(text));
  // A large data file is skipped if the folder has other files. Otherwise it is parsed, so that the error names it.
  const selected = worthParsing.length > 0 ? worthParsing : texts.slice(0, 1);
  const files = await Promise.all(selected.map((text) => parseDefinitionText(text, variables)));
  const definitions = files.filter(({ document }) => isMeantAsDefinition(document));
  return definitions.length > 0 ? definitions : files;
}

/** Whether a document looks like a definition, even an invalid one, rather than a file such as package.json. */
export function isMeantAsDefinition(document: Json): boolean {
  if (Array.isArray(document)) return document.length === 0 || document.some(isMeantAsDefinition);
  // An empty file may not be saved yet.
  if (document === null) return true;
  return Object.keys(document).some((key) => /^(id|cmd|args|containers?|apps|pods|groups|message)$/i.test(key));
}

/** Names a pipe in messages. The name has no slash, so that `{{folder}}` becomes the current folder. */
const nameOfPipe = (file: string) => (/\d$/.test(file) ? `pipe ${basename(file)}` : 'standard input');

/** Returns the extension in lower case, because some programs save `APP.JSON`. */
const extensionOf = (name: string) => extname(name).toLowerCase();

/** Lists the files that `deploy` reads for a path. */
export async function listCandidateFiles(path: string): Promise<string[]> {
  try {
    if (path === '-') return [resolveUserPath('', path)];
    if (!(await stat(path)).isDirectory()) return [path];
    const all = (await readdir(path)).filter((name) => !sidecarFile.test(name));
    const names = all.filter((name) => extensions.has(extensionOf(name))).sort();
    const projectFiles = names.filter((name) => projectNames.includes(name.toLowerCase()));
    if (names.length === 0)
      throw new DevclusterError('usage', 'NO_DEFINITIONS', `The folder ${path} holds no .json, .yml or .yaml file`, {
        hint: 'Name a file with a Marathon app definition.',
      });
    const withoutToolConfigs = names.filter((name) => !jsonWithComments.test(name));
    // Use the first of these lists that isn't empty.
    return [projectFiles, withoutToolConfigs, names].find(({ length }) => length > 0)!.map((name) => join(path, name));
  } catch (error) {
    if (error instanceof DevclusterError) throw error;
    const why = systemCode(error) === 'ENOENT' ? 'there is no such file or folder' : messageOf(error);
    throw new DevclusterError('usage', 'FILE_NOT_READABLE', `Can't read ${path}: ${why}`, {
      cause: error,
      hint: 'Give the path of a Marathon app definition.',
    });
  }
}

async function readText(file: string): Promise<DefinitionText> {
  const name = isOpenPipe(file) ? nameOfPipe(file) : file;
  let text: string;
  try {
    text = await readTextFile(file);
  } catch (error) {
    throw new DevclusterError('usage', 'FILE_NOT_READABLE', `Can't read ${name}: ${messageOf(error)}`, {
      hint: 'Give the path of a Marathon app definition, a text file in JSON or YAML.',
      cause: error,
    });
  }
  return toDefinitionText(name, text);
}

/** The language follows from the extension, also in a template's name such as `app.yml.tmpl`, or else from the text. */
export function toDefinitionText(path: string, text: string): DefinitionText {
  const extension = extensionOf(path.replace(/\.(?:tmpl|tpl|template|mustache|j2|in)$/i, ''));
  return { path, text, isYaml: yamlExtensions.has(extension) || (extension !== '.json' && !/^\s*[{[]/.test(text)) };
}
