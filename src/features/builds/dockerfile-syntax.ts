// Splits a Dockerfile into instructions as BuildKit does. Source: docs.docker.com/reference/dockerfile, "Format".
// `dockerfile-ast` 0.7.1 isn't used, since it loses spaces in the JSON form, and mixes here-documents into arguments.
import { posix } from 'node:path';
import { valueOr } from '#support/errors';
import { interpolate } from './interpolate.ts';

export interface Instruction {
  /** The keyword is in capitals. */
  keyword: string;
  flags: string[];
  /** The arguments, without their quotes. */
  words: string[];
}

/** A `COPY` or an `ADD`. */
export interface Copy {
  /** With `--from`, the sources are in a stage or an image. */
  isFromContext: boolean;
  sources: string[];
}

interface Stage {
  /** The name after `AS`, in lowercase. */
  name: string | undefined;
  /** The images and stages that `FROM`, `--from` and `--mount` name, in lowercase. */
  inputs: string[];
  copies: Copy[];
}

type Assignment = [name: string, value: string];

const maxInstructions = 2000;
const maxSources = 200;
const maxHeredocs = 20;

/** The directive "# escape=`" makes the backtick continue a line. Up to two other directives may precede it. */
const backtickDirective = /^(# *\w+ *=.*\r?\n){0,2}# *escape *= *`/i;
const commentOrBlankLine = /^\s*(#|$)/;
/** The groups split `COPY --from=build a b` into the keyword, the flags and the arguments. */
const instructionParts = /^\s*(\S+)((?:\s+--\S+){0,20})(.*)/s;
const wordWithQuotedParts = /(?:"[^"]*"|'[^']*'|\S)+/g;
const keywordWithHeredocs = /^\s*(ONBUILD\s+)?(RUN|COPY|ADD)\s/i;
/** The group has the delimiter in `<<EOF`, `<<-"EOF"` or `3<<EOF`. */
const heredocStart = /^\d*<<-?["']?([^<"']+)["']?$/;

export function parseInstructions(text: string): Instruction[] {
  const continuation = backtickDirective.test(text) ? /`[ \t]*$/ : /\\[ \t]*$/;
  const instructions: Instruction[] = [];
  let continuedLines = '';
  let openHeredocs: string[] = [];
  for (const line of text.split(/\r?\n/)) {
    if (openHeredocs.length > 0) {
      if (line.trim() === openHeredocs[0]) openHeredocs.shift();
      continue;
    }
    if (commentOrBlankLine.test(line)) continue;
    if (continuation.test(line)) {
      continuedLines += line.replace(continuation, '');
      continue;
    }
    const wholeLine = continuedLines + line;
    instructions.push(parseInstruction(wholeLine));
    openHeredocs = listHeredocDelimiters(wholeLine);
    continuedLines = '';
  }
  // The file's last line may end with a continuation too.
  if (continuedLines) instructions.push(parseInstruction(continuedLines));
  return instructions.slice(0, maxInstructions);
}

function parseInstruction(line: string): Instruction {
  const [, keyword = '', flags = '', rest = ''] = instructionParts.exec(line) ?? [];
  const words = parseJsonForm(rest) ?? splitAtSpaces(rest).map(removeQuotes);
  return { keyword: keyword.toUpperCase(), flags: splitAtSpaces(flags), words };
}

/** Parses arguments of the form `["a", "b"]`. Docker takes invalid JSON for the shell form, so that yields undefined. */
function parseJsonForm(text: string): string[] | undefined {
  if (!text.trimStart().startsWith('[')) return undefined;
  return valueOr((): unknown[] => JSON.parse(text), undefined)?.map(String);
}

function listHeredocDelimiters(line: string): string[] {
  if (!keywordWithHeredocs.test(line)) return [];
  const delimiters = splitAtSpaces(line).flatMap((word) => heredocStart.exec(word)?.[1] ?? []);
  return delimiters.slice(0, maxHeredocs);
}

const splitAtSpaces = (text: string): string[] => text.match(wordWithQuotedParts) ?? [];
const removeQuotes = (word: string): string => word.replace(/["']/g, '');

/**
 * Lists the names and values that `ARG` or `ENV` sets.
 * @param args the build's arguments, which replace the defaults of `ARG` even if they are empty
 */
function listAssignedValues({ keyword, words }: Instruction, args: Record<string, string>): Assignment[] {
  if (keyword !== 'ARG' && keyword !== 'ENV') return [];
  const [firstWord = '', ...otherWords] = words;
  // The legacy form `ENV NAME some value` sets one variable.
  if (keyword === 'ENV' && !firstWord.includes('=')) return [[firstWord, otherWords.join(' ')]];
  return words.flatMap((word): Assignment[] => {
    const [name = '', writtenValue] = word.split(/=(.*)/);
    const value = keyword === 'ARG' && Object.hasOwn(args, name) ? args[name] : writtenValue;
    return value === undefined ? [] : [[name, value]];
  });
}

/** Groups the copies by their stages, with the values of `ARG` and `ENV` filled in. */
function listStages(instructions: readonly Instruction[], args: Record<string, string> = {}): Stage[] {
  const values = new Map<string, string>();
  const stages: Stage[] = [];
  for (const instruction of instructions) {
    for (const [name, value] of listAssignedValues(instruction, args)) values.set(name, interpolate(value, values));
    const { keyword } = instruction;
    if (!['FROM', 'RUN', 'COPY', 'ADD'].includes(keyword)) continue;
    const words = instruction.words.map((word) => interpolate(word, values));
    const flags = instruction.flags.map((flag) => interpolate(removeQuotes(flag), values));
    if (keyword === 'FROM' || stages.length === 0) stages.push(beginStage(keyword === 'FROM' ? words : []));
    const stage = stages.at(-1)!;
    stage.inputs.push(...flags.flatMap((flag) => /[-=,]from=([^,]+)/.exec(flag.toLowerCase())?.[1] ?? []));
    if (keyword === 'COPY' || keyword === 'ADD') stage.copies.push(toCopy({ keyword, flags, words }));
  }
  return stages;
}

function beginStage(words: readonly string[]): Stage {
  const [base = '', , name] = words.map((word) => word.toLowerCase());
  return { name, inputs: [base], copies: [] };
}

function toCopy({ flags, words }: Instruction): Copy {
  const paths = words.slice(0, -1).filter((source) => !isHeredocOrUrl(source));
  return {
    isFromContext: !flags.some((flag) => flag.startsWith('--from')),
    sources: paths.slice(0, maxSources).map((path) => posix.normalize(`./${path}`).replace(/\/$/, '')),
  };
}

/** Lists the paths in the context that `COPY` and `ADD` read, with the values of `ARG` and `ENV` filled in. */
export function listSources(instructions: readonly Instruction[], args: Record<string, string> = {}): string[] {
  const copies = listStages(instructions, args).flatMap((stage) => stage.copies);
  return copies.flatMap(({ isFromContext, sources }) => (isFromContext ? sources : [])).slice(0, maxSources);
}

/**
 * Lists the copies of the image's stage, and of the stages that it needs.
 * @param target the name of the image's stage; by default, it is the last one
 */
export function listUsedCopies(
  instructions: readonly Instruction[],
  args: Record<string, string>,
  target?: string,
): Copy[] {
  const stages = listStages(instructions, args);
  const findStages = (input: string) => stages.filter(({ name }, index) => input === name || input === `${index}`);
  const used = new Set(target === undefined ? stages.slice(-1) : findStages(target.toLowerCase()));
  for (const { inputs } of used) for (const stage of inputs.flatMap(findStages)) used.add(stage);
  return [...used].flatMap(({ copies }) => copies);
}

function isHeredocOrUrl(source: string): boolean {
  return source.startsWith('<<') || source.startsWith('git@') || source.includes('://');
}
