// Selects files by patterns in the syntax of .dockerignore. Source: docs.docker.com/build/concepts/context, "Syntax".
import { lstatSync, readdirSync, type Stats } from 'node:fs';
import { posix } from 'node:path';
import { setImmediate } from 'node:timers/promises';
import { valueOr } from '../../support/errors.ts';
import { type IgnorePattern, modelBuilders } from './builder-matching.ts';

export interface PathRule {
  isException: boolean;
  /** The rule's folders before its first wildcard. */
  root: string;
  /** Whether the rule matches the path or one of its folders. */
  matches(path: string): boolean;
  mayMatchBelow(folder: string): boolean;
}

const wildcards: Readonly<Record<string, string>> = { '**/': '(?:.*/)?', '**': '.*', '*': '[^/]*', '?': '[^/]' };

function parsePattern(line: string): IgnorePattern {
  return {
    text: posix.normalize(line.replace(/^!\s*/, '')).replace(/^\/|\/$/g, ''),
    isException: line.startsWith('!'),
  };
}

export function parsePathRule(line: string): PathRule {
  const { text, isException } = parsePattern(line);
  const source = text.replace(
    /\*\*\/?|[*?]|\[[^\]]+\]|\\.|[^\w/]/g,
    (part) => wildcards[part] ?? (part.length > 1 ? part : `\\${part}`),
  );
  const pattern = valueOr(() => new RegExp(`^${source}(?:/|$)`), undefined);
  const root = text.replace(/(^|\/)[^/]*[*?[\\].*$/, '');
  const depth = text.includes('**') ? Infinity : text.split('/').length;
  return {
    isException,
    root,
    matches: (path) => pattern?.test(path) === true,
    mayMatchBelow: (folder) =>
      folder.split('/').length < depth &&
      (root === '' || `${root}/`.startsWith(`${folder}/`) || folder.startsWith(`${root}/`)),
  };
}

/** The last rule that matches a path decides. */
export function isSelected(rules: readonly PathRule[], path: string): boolean {
  return path !== '' && rules.findLast((rule) => rule.matches(path))?.isException === false;
}

function listPatternLines(text: string): string[] {
  const lines = text.split('\n').filter((line) => !line.startsWith('#') && line.trim() !== '');
  return lines.map((line) => line.trim());
}

/** Reads .dockerignore by its documented syntax, which may select a file that Docker reads. */
export const parseDocumentedRules = (text: string): PathRule[] => listPatternLines(text).map(parsePathRule);

/** Selects only what every builder ignores: a last exception brings back the paths that one of them may read. */
export function parseDockerignore(text: string): PathRule[] {
  const rules = parseDocumentedRules(text);
  const lines = listPatternLines(text.replace(/^\uFEFF/, ''));
  // All builders follow the documentation if there are only plain names and single stars.
  if (lines.length === rules.length && !lines.some((line) => /[^\w./*-]|\*\*/.test(line))) return rules;
  const { maySend, maySendBelow } = modelBuilders(lines.map(parsePattern));
  // Most paths aren't selected, and the first test saves them the slower second one.
  const matches = (path: string) => isSelected(rules, path) && maySend(path);
  return [...rules, { isException: true, root: '', matches, mayMatchBelow: maySendBelow }];
}

/** Lists the files and folders at and below `roots`, sorted, without following links or entering a skipped path. */
export async function listEntries(folder: string, roots: readonly string[], isSkipped: (path: string) => boolean) {
  const entries: { path: string; stats: Stats }[] = [];
  const pending = [...roots];
  for (let count = 0; pending.length > 0; count++) {
    if (count % 1000 === 0) await setImmediate();
    const path = pending.pop()!;
    const stats = isSkipped(path) ? undefined : valueOr(() => lstatSync(`${folder}/${path}`), undefined);
    if (stats) entries.push({ path, stats });
    if (!stats?.isDirectory()) continue;
    for (const name of valueOr(() => readdirSync(`${folder}/${path}`), []))
      pending.push(path ? `${path}/${name}` : name);
  }
  return entries.sort((a, b) => (a.path < b.path ? -1 : 1));
}
