// Parses the text of a definition, with its variables filled in, and explains why a text can't be parsed.

import { runInTimeSlices, runToCompletion } from '#support/async/time-slices';
import { adaptCommands } from '#support/command-lines';
import type { DevclusterError } from '#support/errors';
import { formatShellLine } from '#support/processes/shell-quoting';
import { formatCodeFrame, offsetToPosition, type TextPosition } from '#support/text/code-frame';
import { findJsonSyntaxError, type JsonSyntaxError } from '#support/text/json-syntax';
import { listStrings } from '#support/values/list-strings';
import type { Json } from '#support/values/map-strings';
import { valueAt } from '#support/values/value-at';
import { chooseDeployWording, chooseDestinationWording, nameSettings } from '#support/wording';
import { readYamlDocuments } from '../../config/yaml.ts';
import { type Definitions, isGroup } from './definition.ts';
import { FileError } from './file-error.ts';
import { replaceMistypedValues } from './mistyped-values.ts';
import { findPlaceholders, isBuiltIn } from './placeholders.ts';
import { extractDefinitions } from './responses.ts';
import type { GroupShape, WorkloadDefinition } from './shape.ts';
import { hasEscapedMarker, markVariables, type TemplateVariables } from './variables.ts';

/** A parsed definition file, before its Handlebars expressions are rendered. */
export interface DefinitionFile {
  /** For a pipe or a command, its name in messages. */
  path: string;
  document: Json;
  findPosition?: Definitions['findPosition'];
  /** The values in it that have come from the shell, and must not be shown. */
  shellValues?: readonly string[];
  /** The placeholders, as written, for which no variable is declared. */
  unfilled?: ReadonlySet<string>;
  /** The fields, such as `env.PRICE`, in which a placeholder was filled in although it looks escaped. */
  escapedFields?: readonly string[];
  /** The first comma before `}` or `]`. Some deployment tools accept that, and Marathon's API doesn't. */
  trailingComma?: { warning: string; error: DevclusterError };
  /** Names the patch that has set the value at a path of the document, if one has. */
  findPatch?: (steps: readonly (string | number)[]) => string | undefined;
  /** The paths that patches have set or removed, for each app and pod in the order of the document. */
  patchedPaths?: readonly (readonly string[])[];
  /** It is present if only a selection of the project is deployed. */
  selection?: {
    /** The document has nothing but the ids of these apps and pods. */
    omittedApps: readonly WorkloadDefinition[];
    /** The groups of the project's other files, which may be around this file's apps too. */
    otherGroups: readonly GroupShape[];
  };
}

export interface DefinitionText {
  /** For a pipe or a command, its name in messages. */
  path: string;
  text: string;
  isYaml: boolean;
}

/** Finding a line and column parses the file again, which takes seconds for files with more characters than this. */
const maxLocatableLength = 1 << 20;

const noVariables: TemplateVariables = { declared: {}, env: {} };

/**
 * Parses a definition, and fills in the declared variables.
 * @throws DevclusterError usage for a syntax error or an unfilled placeholder, with its position and the lines around it
 */
export async function parseDefinitionText(source: DefinitionText, variables = noVariables): Promise<DefinitionFile> {
  const { text, shellValues, fill } = markVariables(source, variables);
  const parsed = source.isYaml ? await parseYaml(text) : parseJson(text);
  if ('fault' in parsed) throw createSyntaxError(source, parsed.fault, variables);
  const unfilled = new Set(findPlaceholders(text).map((placeholder) => placeholder.text));
  const escaped = listStrings(text !== source.text && parsed.document).filter((each) => hasEscapedMarker(each.text));
  return {
    path: source.path,
    ...(escaped.length > 0 && { escapedFields: escaped.map(({ steps }) => steps.join('.')) }),
    ...(unfilled.size > 0 && { unfilled }),
    ...(parsed.comma && { trailingComma: describeTrailingComma(source, parsed.comma, variables) }),
    document: fill(parsed.document),
    ...(shellValues.length > 0 && { shellValues }),
    ...(text.length <= maxLocatableLength && { findPosition: createPositionFinder(text) }),
  };
}

interface SyntaxFault extends TextPosition {
  what: string;
}

type Parsed = { document: Json; comma?: SyntaxFault | undefined } | { fault: SyntaxFault };

function parseJson(text: string): Parsed {
  const commas: JsonSyntaxError[] = [];
  const locate = ({ offset, what }: JsonSyntaxError) => ({ ...offsetToPosition(text, offset), what });
  const fault = findJsonSyntaxError(text, (comma) => commas.push(comma));
  if (fault) return { fault: locate(fault) };
  const parts = [0, ...commas.map(({ offset }) => offset + 1)].map((start, i) => text.slice(start, commas[i]?.offset));
  return { document: extractDefinitions(JSON.parse(parts.join('')) as Json), comma: commas[0] && locate(commas[0]) };
}

function describeTrailingComma(source: DefinitionText, comma: SyntaxFault, variables: TemplateVariables) {
  return {
    warning: `${source.path}:${comma.line}: ${comma.what}. With \`strict: false\`, your own cluster ignores it, but Marathon's API and --target would refuse the file.`,
    error: createSyntaxError(source, comma, variables),
  };
}

/** Several documents are read as one list. */
async function parseYaml(text: string): Promise<Parsed> {
  const { values, errors } = await runInTimeSlices(readYamlDocuments(text));
  const [first] = errors;
  if (first) return { fault: { line: first.line, column: first.column, what: first.message } };
  const documents = values.map(({ value, asSpelled: written }) => {
    const asSpelled = extractDefinitions(written as Json);
    // An unquoted scalar may be meant as a string, such as a port in `env`, so restore its original spelling.
    return replaceMistypedValues(extractDefinitions(value as Json), (mismatch) =>
      mismatch.expectedType === 'string' && mismatch.value !== null
        ? (valueAt(asSpelled, mismatch.path) as Json)
        : mismatch.value,
    );
  });
  return { document: documents.length > 1 ? documents.flat() : (documents[0] ?? null) };
}

function createSyntaxError(source: DefinitionText, fault: SyntaxFault, variables: TemplateVariables): DevclusterError {
  const { path: file, text, isYaml } = source;
  const { line, column } = fault;
  const inTemplate = explainTemplateFault(source, fault, variables);
  const { what, hint } = inTemplate ?? {
    what: fault.what,
    hint:
      hintOnBareWord(source, fault) ??
      chooseDeployWording({
        deploy: adaptCommands(
          'Correct the syntax; `devcluster deploy` takes Marathon app definitions in JSON or YAML.',
        ),
        save: 'Correct the syntax, and save.',
      }),
  };
  const verdict = inTemplate ? 'is a template' : `is not ${isYaml ? 'YAML' : 'JSON'}`;
  const describe = (subject: string) => `${subject} ${verdict}, line ${line}, column ${column}: ${what}`;
  const details = { file, line, column, what };
  return new FileError('NOT_A_DEFINITION', file, describe, { hint, details, excerpt: formatCodeFrame(text, fault) });
}

/** A word such as `PUT_COUNT_HERE` in the place of a JSON value is often one that `sed` replaces. */
function hintOnBareWord({ path, text, isYaml }: DefinitionText, { line, column }: SyntaxFault): string | undefined {
  const rest = (text.split('\n', line).at(-1) ?? '').slice(column - 1);
  const word = /^(?:_*[A-Z][A-Z\d]|[A-Za-z]+[_A-Z])\w+(?=\s*(?:[,}\]]|$))/.exec(rest)?.[0];
  if (isYaml || !word) return undefined;
  const remedy = chooseDestinationWording({
    cluster: `add a command under \`apps\` in ${nameSettings()}: \`- command: sed s/${word}/VALUE/g ${formatShellLine([path])}\``,
    target: 'run that script first, and use its output',
  });
  return `If ${word} is text, put it in quotes. If a script replaces it, ${remedy}.`;
}

/** Matches the statements, filters and calls of Jinja, Go, Mustache and ERB. */
const templateLogic = /\{%|<%(?![=-] *@?[\w.]+ *-?%>)|\{\{-? *(?:[#^/]|(?:if|range|with|end|else)\b|[\w.]+ *[|(])/;

/** Explains a syntax error that is caused by a placeholder outside of quotes, or by a template's logic. */
function explainTemplateFault(
  { text, isYaml }: DefinitionText,
  { line, column, what }: SyntaxFault,
  { declared, unfilledHint }: TemplateVariables,
): { what: string; hint: string } | undefined {
  const lineText = text.split('\n', line).at(-1) ?? '';
  const unfilled = findPlaceholders(lineText)
    .filter((each) => !Object.hasOwn(declared, each.name))
    // YAML's parser may notice the error anywhere in a value that begins with the placeholder, and JSON's at the start
    // of a value that contains it.
    .find(({ start, end }) =>
      isYaml
        ? /(?:^|[:\-[,]) *$/.test(lineText.slice(0, start))
        : column <= end && !/[\s",:\\]/.test(lineText.slice(column - 1, start)),
    );
  if (unfilled && isBuiltIn(unfilled))
    return {
      // YAML's error shows the whole value with its quotes.
      what: `${unfilled.text} is a placeholder outside of quotes${isYaml ? `; ${what}` : ''}`,
      hint: `Put the whole value in quotes, even if it is a number: "${unfilled.text}".`,
    };
  if (unfilled)
    return { what: `nothing fills in ${unfilled.text}`, hint: unfilledHint ?? hintOnUnfilled(unfilled.name) };
  if (!templateLogic.test(lineText)) return undefined;
  return {
    what: `${lineText.includes('{%') ? '{% … %}' : 'this expression'} is for another program; devcluster only fills in variables`,
    hint: chooseDestinationWording({
      cluster: `Under \`apps\` in ${nameSettings()}, add a command that prints the definitions: \`- command: ./render.sh\`.`,
      target: 'Render the file with that program first, and use its output.',
    }),
  };
}

export function hintOnUnfilled(name: string): string {
  return `Declare it in ${nameSettings()}, as \`variables: { ${name}: VALUE }\`, or as \`${name}: { env: NAME }\` for a variable of your shell.`;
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
