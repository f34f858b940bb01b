import { readdir, stat } from 'node:fs/promises';
import { basename, extname, join } from 'node:path';
import { shellVariablesHint } from '../../clients/marathon.ts';
import { readYamlDocuments } from '../../config/yaml.ts';
import { runInTimeSlices, runToCompletion } from '../../support/async/time-slices.ts';
import { adaptCommands } from '../../support/command-lines.ts';
import { DevclusterError, messageOf, systemCode } from '../../support/errors.ts';
import { isOpenPipe, readTextFile, resolveUserPath } from '../../support/files/text-file.ts';
import { formatCodeFrame, offsetToPosition, type TextPosition } from '../../support/text/code-frame.ts';
import { findJsonSyntaxError } from '../../support/text/json-syntax.ts';
import { valueAt } from '../../support/values/value-at.ts';
import { type Definitions, isGroup } from './definition.ts';
import { assertNotLargeData, isLargeData } from './large-yaml.ts';
import { replaceMistypedValues } from './mistyped-values.ts';
import { extractDefinitions } from './responses.ts';
import type { Json } from './template.ts';

/** A parsed definition file, before its Handlebars expressions are rendered. */
export interface DefinitionFile {
  /** For a pipe, its name in messages. */
  path: string;
  document: Json;
  findPosition?: Definitions['findPosition'];
}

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
export async function readDefinitionFiles(paths: readonly string[]): Promise<DefinitionFile[]> {
  const read = paths.map(async (path) => {
    const texts = await Promise.all((await listCandidateFiles(path)).map(readText));
    const worthParsing = texts.length > 1 ? texts.filter(({ isYaml, text }) => !isYaml || !isLargeData(text)) : texts;
    // A large data file is skipped if the folder has other files, and rejected if it is the only candidate.
    const [firstFile, secondFile] = worthParsing.length > 0 ? worthParsing : texts.slice(0, 1);
    if (firstFile?.isYaml && !secondFile) assertNotLargeData(firstFile.text, firstFile.path);
    const files = await Promise.all(worthParsing.map(parseFile));
    const definitions = files.filter(({ document }) => isMeantAsDefinition(document));
    return definitions.length > 0 ? definitions : files;
  });
  return (await Promise.all(read)).flat();
}

interface DefinitionText {
  /** For a pipe, its name in messages. */
  path: string;
  text: string;
  isYaml: boolean;
}

/** Finding a line and column parses the file again, which takes seconds for files with more characters than this. */
const maxLocatableLength = 1 << 20;

async function parseFile({ path, text, isYaml }: DefinitionText): Promise<DefinitionFile> {
  const document = isYaml ? await parseYaml(text, path) : parseJson(text, path);
  return { path, document, ...(text.length <= maxLocatableLength && { findPosition: createPositionFinder(text) }) };
}

/** Whether a document looks like a definition, even an invalid one, rather than a file such as package.json. */
function isMeantAsDefinition(document: Json): boolean {
  if (Array.isArray(document)) return document.length === 0 || document.some(isMeantAsDefinition);
  // An empty file may not be saved yet.
  if (document === null) return true;
  return Object.keys(document).some((key) => /^(id|cmd|args|containers?|apps|pods|groups|message)$/i.test(key));
}

/**
 * Returns a function that finds the position of a value in the text. JSON is parsed as YAML, whose parser keeps
 * positions.
 */
function createPositionFinder(text: string): Definitions['findPosition'] {
  type Entry = { kind: 'apps' | 'groups'; locate: (steps: readonly (string | number)[]) => TextPosition };
  let entries: Entry[] | undefined;
  const listEntries = () =>
    runToCompletion(readYamlDocuments(text)).values.flatMap(({ value, locate }): Entry[] => {
      // A saved response of Marathon wraps its definitions in `app` or `apps`.
      const isResponse = value !== null && typeof value === 'object' && !('id' in value);
      const wrapperPath = isResponse ? ['app', 'apps'].filter((name) => name in value).slice(0, 1) : [];
      const content = valueAt(value, wrapperPath);
      const list: unknown[] = Array.isArray(content) ? content : [content];
      return list.map((entry, i) => ({
        kind: isGroup(entry as object) ? 'groups' : 'apps',
        locate: (steps) => locate([...wrapperPath, ...(Array.isArray(content) ? [i] : []), ...steps], true),
      }));
    });
  return (kind, index, steps, part) => {
    entries ??= listEntries();
    const position = entries.filter((entry) => entry.kind === kind)[index]?.locate(steps);
    return position && part !== undefined ? (endOf(part, text, position) ?? position) : position;
  };
}

/** Finds the last character of the first occurrence of `part` at or after a position. */
function endOf(part: string, text: string, { line, column }: TextPosition): TextPosition | undefined {
  const lineOffset = text.split('\n', line - 1).reduce((sum, { length }) => sum + length + 1, 0);
  const at = text.indexOf(part, lineOffset + column - 1);
  return at < 0 ? undefined : offsetToPosition(text, at + part.length - 1);
}

/** Names a pipe in messages. The name has no slash, so that `{{folder}}` becomes the current folder. */
const nameOfPipe = (file: string) => (/\d$/.test(file) ? `pipe ${basename(file)}` : 'standard input');

/** Returns the extension in lower case, because some programs save `APP.JSON`. */
const extensionOf = (name: string) => extname(name).toLowerCase();

async function listCandidateFiles(path: string): Promise<string[]> {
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
  const extension = extensionOf(file);
  const isYaml = yamlExtensions.has(extension) || (extension !== '.json' && !/^\s*[{[]/.test(text));
  return { path: name, text, isYaml };
}

function parseJson(text: string, file: string): Json {
  const fault = findJsonSyntaxError(text);
  if (!fault) return extractDefinitions(JSON.parse(text) as Json);
  const hint = isUnquotedVariable(text, fault.offset) ? shellVariablesHint : undefined;
  throw syntaxError(file, text, {
    language: 'JSON',
    position: offsetToPosition(text, fault.offset),
    what: fault.what,
    hint,
  });
}

/** Whether a shell variable such as `$INSTANCES` stands where JSON expects a name or a value. */
function isUnquotedVariable(text: string, offset: number): boolean {
  const previous = text.slice(0, offset).trimEnd().at(-1);
  return text[offset] === '$' && (previous === undefined || '{[:,'.includes(previous));
}

/** Several documents are read as one list. */
async function parseYaml(text: string, file: string): Promise<Json> {
  const { values, errors } = await runInTimeSlices(readYamlDocuments(text));
  const [first] = errors;
  if (first) throw syntaxError(file, text, { language: 'YAML', position: first, what: first.message });
  const documents = values.map(({ value, written }) => {
    const asSpelled = extractDefinitions(written as Json);
    // An unquoted scalar may be meant as a string, such as a port in `env`, so restore its original spelling.
    return replaceMistypedValues(extractDefinitions(value as Json), (mismatch) =>
      mismatch.expectedType === 'string' && mismatch.value !== null
        ? (valueAt(asSpelled, mismatch.path) as Json)
        : mismatch.value,
    );
  });
  return documents.length > 1 ? documents.flat() : (documents[0] ?? null);
}

interface SyntaxFault {
  language: 'JSON' | 'YAML';
  position: TextPosition;
  what: string;
  /** Replaces the general hint. */
  hint?: string | undefined;
}

function syntaxError(file: string, text: string, { language, position, what, hint }: SyntaxFault): DevclusterError {
  const { line, column } = position;
  const message = `${file} is not ${language}, line ${line}, column ${column}: ${what}\n${formatCodeFrame(text, position)}`;
  return new DevclusterError('usage', 'NOT_A_DEFINITION', message, {
    hint:
      hint ?? adaptCommands('Correct the syntax; `devcluster deploy` takes Marathon app definitions in JSON or YAML.'),
    details: { file, line, column, what },
  });
}
