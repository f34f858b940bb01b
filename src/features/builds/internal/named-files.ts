// Decides which ignored files a Dockerfile names. `COPY target/app.jar /app/` names one, and `COPY . /app` names none.
import type { Copy } from '../dockerfile-syntax.ts';
import type { IgnoredFile } from '../ignored-files.ts';
import { parsePathRule } from '../path-rules.ts';

export type FileTest = (file: Pick<IgnoredFile, 'path' | 'root'>) => boolean;

const splitPath = (path: string): string[] => path.split('/').filter((name) => name !== '' && name !== '.');

/**
 * Returns a test of whether a copy names a file, or an ignored folder around it.
 * @param exclusiveSources the sources in the context that match nothing but ignored files and folders
 */
export function createNamingTest(copies: readonly Copy[], exclusiveSources: ReadonlySet<string>): FileTest {
  const tests = copies.flatMap(({ isFromContext, sources }) =>
    sources.map((source) =>
      isFromContext ? testContextSource(source, exclusiveSources.has(source)) : testStageSource(source),
    ),
  );
  return (file) => tests.some((test) => test(file));
}

function testContextSource(source: string, isExclusive: boolean): FileTest {
  const names = splitPath(source);
  const matches = createMatcher(names);
  return ({ path, root }) => {
    const depthBelowRoot = names.length - splitPath(root).length;
    return (depthBelowRoot > 0 || (depthBelowRoot === 0 && isExclusive)) && matches(path);
  };
}

/** A stage may have the context anywhere, so only the source's last segments count: those from the root's own name on. */
function testStageSource(source: string): FileTest {
  const names = splitPath(source);
  const tails = names.map((name, i) => ({ name, matches: createMatcher(names.slice(i)) }));
  return ({ path, root }) => {
    const fromRoot = splitPath(path).slice(splitPath(root).length - 1);
    return tails.some(({ name, matches }) => name === fromRoot[0] && matches(fromRoot.join('/')));
  };
}

/** In a source, `**` matches no more than `*` does. A leading `./` keeps a `!` from making an exception. */
function createMatcher(names: readonly string[]): (path: string) => boolean {
  return parsePathRule(`./${names.join('/').replace(/\*+/g, '*')}`).matches;
}
