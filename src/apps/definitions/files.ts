import { readdir, stat } from 'node:fs/promises';
import { basename, extname, join } from 'node:path';
import { shellVariables } from '../../clients/marathon.ts';
import { readYamlDocuments } from '../../config/yaml.ts';
import { adaptCommands } from '../../support/command-lines.ts';
import { DevclusterError, messageOf, systemCode } from '../../support/errors.ts';
import { excerpt, placeOf, type TextPlace } from '../../support/excerpt.ts';
import { jsonFault } from '../../support/json-fault.ts';
import { isOpenPipe, namedPath, readTextFile } from '../../support/text-file.ts';
import { atOnce, inTurns } from '../../support/turns.ts';
import { valueAt } from '../../support/value-at.ts';
import { definitionsInAnswer } from './answers.ts';
import { type Definitions, isGroup } from './definition.ts';
import { fitTypes } from './fit-types.ts';
import { isLargeData, refuseLargeData } from './large-yaml.ts';
import type { Json } from './template.ts';

/** A file as it was written, before handlebars is applied. */
export interface DefinitionFile {
  /** For a pipe, its name in messages. */
  path: string;
  document: Json;
  placeOf?: Definitions['placeOf'];
}

const yamlExtensions = new Set(['.yml', '.yaml']);
const extensions = new Set(['.json', ...yamlExtensions]);
/** A folder with one of these files is a project, whose other files aren't definitions. */
export const projectNames = ['marathon.json', 'marathon.yml', 'marathon.yaml'];

/** Files of other programs that are JSON with comments, which is none. */
const commented = /^(?:[jt]sconfig\b.*|\.eslintrc)\.json$/i;

/** Emacs marks a file that is being edited by such a link, and macOS keeps a file's attributes beside it on some disks. */
const besideOther = /^\.[#_]/;

/**
 * Reads Marathon definitions from files and folders, and from standard input if it is named `-`: from a folder,
 * marathon.json (.yml, .yaml) if it has one, otherwise all its JSON and YAML files, by name, but for those of other
 * programs.
 * @throws DevclusterError usage: no such file; not JSON or YAML, with the place and the lines around it
 */
export async function readDefinitionFiles(paths: readonly string[]): Promise<DefinitionFile[]> {
  const read = paths.map(async (path) => {
    const texts = await Promise.all((await filesOf(path)).map(readText));
    const worthParsing = texts.length > 1 ? texts.filter(({ isYaml, text }) => !isYaml || !isLargeData(text)) : texts;
    // Among other files, one that isn't meant as a definition is only left out.
    const [only, another] = worthParsing.length > 0 ? worthParsing : texts.slice(0, 1);
    if (only?.isYaml && !another) refuseLargeData(only.text, only.path);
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

/** To find a line and column, a file is parsed again, which beyond this many characters takes seconds. */
const mostLocated = 1 << 20;

async function parseFile({ path, text, isYaml }: DefinitionText): Promise<DefinitionFile> {
  const document = isYaml ? await parseYaml(text, path) : parseJson(text, path);
  return { path, document, ...(text.length <= mostLocated && { placeOf: placesIn(text) }) };
}

/** Whether it is a definition or one with mistakes, such as a missing id, and not a file like package.json. */
function isMeantAsDefinition(document: Json): boolean {
  if (Array.isArray(document)) return document.length === 0 || document.some(isMeantAsDefinition);
  // An empty file may not be saved yet.
  if (document === null) return true;
  return Object.keys(document).some((key) => /^(id|cmd|args|containers?|apps|pods|groups|message)$/i.test(key));
}

/** Finds values in a file; JSON is read as YAML, whose parser knows where they are. */
function placesIn(text: string): Definitions['placeOf'] {
  type Entry = { kind: 'apps' | 'groups'; place: (steps: readonly (string | number)[]) => TextPlace };
  let entries: Entry[] | undefined;
  const read = () =>
    atOnce(readYamlDocuments(text)).values.flatMap(({ value, place }): Entry[] => {
      const isAnswer = value !== null && typeof value === 'object' && !('id' in value);
      const outside = isAnswer ? ['app', 'apps'].filter((name) => name in value).slice(0, 1) : [];
      const content = valueAt(value, outside);
      const list: unknown[] = Array.isArray(content) ? content : [content];
      return list.map((entry, i) => ({
        kind: isGroup(entry as object) ? 'groups' : 'apps',
        place: (steps) => place([...outside, ...(Array.isArray(content) ? [i] : []), ...steps], true),
      }));
    });
  return (kind, index, steps, part) => {
    entries ??= read();
    const place = entries.filter((entry) => entry.kind === kind)[index]?.place(steps);
    return place && part !== undefined ? (endOf(part, text, place) ?? place) : place;
  };
}

/** The last character of the first `part` from a place on. */
function endOf(part: string, text: string, { line, column }: TextPlace): TextPlace | undefined {
  const above = text.split('\n', line - 1).reduce((sum, { length }) => sum + length + 1, 0);
  const at = text.indexOf(part, above + column - 1);
  return at < 0 ? undefined : placeOf(text, at + part.length - 1);
}

/** Not a path, so that `{{folder}}` is the current one. */
const nameOfPipe = (file: string) => (/\d$/.test(file) ? `pipe ${basename(file)}` : 'standard input');

/** In small letters, since some programs save `APP.JSON`. */
const extensionOf = (name: string) => extname(name).toLowerCase();

async function filesOf(path: string): Promise<string[]> {
  try {
    if (path === '-') return [namedPath('', path)];
    if (!(await stat(path)).isDirectory()) return [path];
    const all = (await readdir(path)).filter((name) => !besideOther.test(name));
    const names = all.filter((name) => extensions.has(extensionOf(name))).sort();
    const projects = names.filter((name) => projectNames.includes(name.toLowerCase()));
    if (names.length === 0)
      throw new DevclusterError('usage', 'NO_DEFINITIONS', `The folder ${path} holds no .json, .yml or .yaml file`, {
        hint: 'Name a file with a Marathon app definition.',
      });
    const own = names.filter((name) => !commented.test(name));
    return [projects, own, names].find(({ length }) => length > 0)!.map((name) => join(path, name));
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
  const fault = jsonFault(text);
  if (fault) throw notA('JSON', file, text, placeOf(text, fault.offset), fault.what);
  return definitionsInAnswer(JSON.parse(text) as Json);
}

/** Several documents are read as one list. */
async function parseYaml(text: string, file: string): Promise<Json> {
  const { values, errors } = await inTurns(readYamlDocuments(text));
  const [first] = errors;
  if (first) throw notA('YAML', file, text, first, first.message);
  const documents = values.map(({ value, written }) => {
    const spelled = definitionsInAnswer(written as Json);
    // What needs no quotes in YAML may still be meant as text, such as a port in `env`.
    return fitTypes(definitionsInAnswer(value as Json), (misfit) =>
      misfit.wanted === 'string' && misfit.value !== null ? (valueAt(spelled, misfit.path) as Json) : misfit.value,
    );
  });
  return documents.length > 1 ? documents.flat() : (documents[0] ?? null);
}

function notA(language: string, file: string, text: string, place: TextPlace, what: string): DevclusterError {
  const where = `line ${place.line}, column ${place.column}`;
  return new DevclusterError(
    'usage',
    'NOT_A_DEFINITION',
    `${file} is not ${language}, ${where}: ${what}\n${excerpt(text, place)}`,
    {
      hint: what.endsWith("not '$'")
        ? shellVariables
        : adaptCommands('Correct the syntax; `devcluster deploy` takes Marathon app definitions in JSON or YAML.'),
      details: { file, line: place.line, column: place.column, what },
    },
  );
}
