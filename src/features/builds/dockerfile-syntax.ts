// Splits a Dockerfile into instructions as BuildKit does. Source: docs.docker.com/reference/dockerfile, "Format".
import { normalize } from 'node:path';
import { valueOr } from '../../support/errors.ts';
import { interpolate } from './interpolate.ts';

export interface Instruction {
  /** The keyword is in capitals. */
  keyword: string;
  flags: string[];
  /** The arguments, without their quotes. */
  words: string[];
}

const maxInstructions = 2000;
const maxSources = 200;

export function parseInstructions(text: string): Instruction[] {
  const usesBacktick = /^(# *\w+ *=.*\r?\n){0,2}# *escape *= *`/i.test(text);
  const continuation = usesBacktick ? /`[ \t]*$/ : /\\[ \t]*$/;
  const instructions: Instruction[] = [];
  let start = '';
  let heredocEnds: string[] = [];
  for (const line of text.split(/\r?\n/)) {
    if (heredocEnds.length > 0) heredocEnds = heredocEnds.slice(line.trim() === heredocEnds[0] ? 1 : 0);
    else if (/^\s*(#|$)/.test(line)) continue;
    else if (continuation.test(line)) start += line.replace(continuation, '');
    else {
      instructions.push(parseInstruction(start + line));
      heredocEnds = listHeredocEnds(start + line);
      start = '';
    }
  }
  return [...instructions, parseInstruction(start)].slice(0, maxInstructions);
}

function parseInstruction(line: string): Instruction {
  const [, keyword = '', flags = '', rest = ''] = /^\s*(\S+)((?:\s+--\S+){0,20})(.*)/s.exec(line) ?? [];
  const list: unknown = /^\s*\[/.test(rest) && valueOr(() => JSON.parse(rest), undefined);
  const words = Array.isArray(list) ? list.map(String) : splitAtSpaces(rest).map(removeQuotes);
  return { keyword: keyword.toUpperCase(), flags: splitAtSpaces(flags), words };
}

/** Lists the names and values that `ARG` or `ENV` sets. @param args the build's arguments, which replace defaults */
export function listAssignedValues({ keyword, words }: Instruction, args: Record<string, string>): [string, string][] {
  if (keyword === 'ENV' && !words[0]?.includes('=')) return [[words[0] ?? '', words.slice(1).join(' ')]];
  return (/^(ARG|ENV)$/.test(keyword) ? words : []).flatMap((assignment): [string, string][] => {
    const [name = '', written] = assignment.split(/=(.*)/);
    const value = keyword === 'ARG' && Object.hasOwn(args, name) ? args[name] : written;
    return value === undefined ? [] : [[name, value]];
  });
}

/** Lists the paths in the context that `COPY` and `ADD` read, with the values of `ARG` and `ENV` filled in. */
export function listSources(instructions: readonly Instruction[], args: Record<string, string> = {}): string[] {
  const values = new Map<string, string>();
  const sources = instructions.flatMap(({ keyword, flags, words }) => {
    for (const [name, value] of listAssignedValues({ keyword, flags, words }, args))
      values.set(name, interpolate(value, values));
    const copiesFromContext = /^(COPY|ADD)$/.test(keyword) && !flags.some((flag) => flag.startsWith('--from'));
    return copiesFromContext ? words.slice(0, -1).map((word) => interpolate(word, values)) : [];
  });
  const paths = sources.filter((source) => !/^<<|^git@|:\/\//.test(source)).slice(0, maxSources);
  return paths.map((path) => normalize(`./${path}`).replace(/\/$/, ''));
}

function listHeredocEnds(line: string): string[] {
  const words = /^\s*(ONBUILD\s+)?(RUN|COPY|ADD)\s/i.test(line) ? splitAtSpaces(line) : [];
  return words.flatMap((word) => /^\d*<<-?["']?([^<"']+)["']?$/.exec(word)?.[1] ?? []).slice(0, 20);
}

const splitAtSpaces = (text: string): string[] => text.match(/(?:"[^"]*"|'[^']*'|\S)+/g) ?? [];
const removeQuotes = (word: string): string => word.replace(/["']/g, '');
