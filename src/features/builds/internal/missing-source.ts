// Explains why `COPY` or `ADD` hasn't found its source. Docker says the same of a typo, of an output that isn't built
// yet, and of a file that .dockerignore excludes.
import { existsSync } from 'node:fs';
import { basename, join, posix } from 'node:path';
import { chooseDestinationWording, nameSettings } from '#support/wording';
import { gitIn } from '../../checkout/run-git.ts';
import { readText } from '../build-inputs.ts';
import type { ImageSource } from '../image.ts';
import { isSelected, parseDocumentedRules, parsePathRule } from '../path-rules.ts';
import { listEntries } from './list-entries.ts';

/** Matches what the classic builder and BuildKit say if the source of `COPY` or `ADD` is missing. */
export const sourceMissing =
  /(COPY|ADD) failed: (file not found|no source|stat)|failed to (compute cache key|walk)|: lstat /;

/** These patterns capture the path in such a message. Older builders put their temporary folder before it. */
const missingPathPatterns = [
  /"([^"]+)":? not found/,
  /\bl?stat (?:\S*\/(?:docker-builder|buildkit-mount)\d+)?(.+?): (?:no such file|file does not exist)/,
];

const hasWildcard = (pattern: string) => /[*?[]/.test(pattern);

/**
 * @param lines the last lines of the failed build
 * @returns a hint, or undefined if the path isn't known to be one of the build context
 */
export async function explainMissingSource(source: ImageSource, lines: readonly string[]): Promise<string | undefined> {
  const { folder, dockerfile, findProposal } = source;
  const error = lines.findLast((line) => sourceMissing.test(line)) ?? '';
  const ownIgnoreFile = `${dockerfile}.dockerignore`;
  // Only BuildKit reads a Dockerfile's own ignore file.
  const readsOwnFile = !/(COPY|ADD) failed: /.test(error) && existsSync(ownIgnoreFile);
  const ignoreFile = readsOwnFile ? ownIgnoreFile : join(folder, '.dockerignore');
  const rules = parseDocumentedRules(readText(ignoreFile) ?? '');
  for (const pattern of selectFailedSources(await listCopySources(source), error, lines)) {
    const matches = await listMatches(folder, pattern);
    if (matches.some((path) => !isSelected(rules, path))) continue;
    const exception = `Add the line \`!${pattern}\` at its end.`;
    if (matches.length > 0) return `${pattern} exists, but ${ignoreFile} keeps it from Docker. ${exception}`;
    const remedy = findProposal?.() ?? (await explainAbsence(source, pattern));
    return isSelected(rules, pattern) ? `${remedy} ${basename(ignoreFile)} excludes it too. ${exception}` : remedy;
  }
  return findProposal?.();
}

async function explainAbsence({ folder, dockerfile, before }: ImageSource, pattern: string): Promise<string> {
  const absence = `The build context is ${folder}, which has no ${pattern}.`;
  const otherContext = chooseDestinationWording({
    cluster: `, or set another \`context\` under \`build\` in ${nameSettings()}`,
    target: '',
  });
  if (!(await isIgnoredByGit(folder, pattern))) return `${absence} Correct that path in ${dockerfile}${otherContext}.`;
  if (before !== undefined)
    return `${absence} git ignores it, and the build's \`before\` command hasn't created it. Check what that command writes, and where.`;
  const remedy = chooseDestinationWording({
    cluster: `Set \`before\` under \`build\` in ${nameSettings()} to the command that creates it.`,
    target: 'Run the command that creates it, and deploy again.',
  });
  return `${absence} git ignores it, so it has to be built first. ${remedy}`;
}

/** Selects the sources that an error may be about. */
function selectFailedSources(sources: readonly string[], error: string, lines: readonly string[]): string[] {
  const named = missingPathPatterns.map((pattern) => pattern.exec(error)?.[1]).find(Boolean);
  if (named !== undefined) {
    const path = posix.join('.', named).replace(/\/$/, '');
    // Of a pattern, BuildKit names the missing folder.
    return sources.filter((each) => each === path || (hasWildcard(each) && each.startsWith(`${path}/`)));
  }
  // The classic builder doesn't name a pattern without matches, but it has printed the step.
  const step = lines.findLast((line) => /^Step \d+\/\d+ :/.test(line)) ?? '';
  return sources.filter((each) => hasWildcard(each) && (step.includes(each) || step.includes('$')));
}

/** Lists the paths and patterns in the build context that the Dockerfile copies. */
export async function listCopySources(source: ImageSource): Promise<string[]> {
  return (await import('../image-inputs.ts')).readCopySources(source);
}

export async function isIgnoredByGit(folder: string, pattern: string): Promise<boolean> {
  // git can't see that a missing path is a folder, so a rule such as `dist/` only matches a path below it.
  return Boolean(await gitIn(folder)(['check-ignore', '--', pattern, `${pattern}/_`]).catch(() => undefined));
}

/** Lists the paths in a folder that a source of `COPY` matches, whether or not Docker gets them. */
export async function listMatches(folder: string, pattern: string): Promise<string[]> {
  if (existsSync(join(folder, pattern))) return [pattern];
  const { root, matches, mayMatchBelow } = parsePathRule(pattern);
  const entries = await listEntries(folder, [root], (path) => path !== root && !matches(path) && !mayMatchBelow(path));
  return entries.map(({ path }) => path).filter(matches);
}
