// Follows the files that git ignores from a build's context through the stages of its Dockerfile.
import { posix } from 'node:path';
import { baseWorkdir, type Copy, type Stage } from '../dockerfile-syntax.ts';
import { parsePathRule } from '../path-rules.ts';

interface IgnoredFile {
  /** The path in the context. */
  path: string;
  /** The outermost ignored folder around the file, with a slash at its end, or else the file's own path. */
  root: string;
}

export interface CopiedFile extends IgnoredFile {
  /** Where the file lies if no `RUN` has moved it. */
  imagePath: string;
  /** Whether a layer of the stage has the file for certain. One from another stage may have been deleted there. */
  isDirect: boolean;
  /** Whether a `COPY` on its way has named the file, or an ignored folder around it. */
  isNamed: boolean;
}

const splitPath = (path: string) => path.split('/').filter((name) => name !== '' && name !== '.');

/**
 * Lists the ignored files that may reach the image, and that no `COPY` on their way names.
 * @param namingSources the sources in the context that match nothing but ignored files and folders
 * @param target the name of the image's stage; by default, it is the last one
 */
export function traceUnnamedFiles(
  stages: readonly Stage[],
  files: readonly IgnoredFile[],
  namingSources: ReadonlySet<string>,
  target?: string,
): CopiedFile[] {
  const context = files.map((file) => ({ ...file, imagePath: file.path, isDirect: true, isNamed: false }));
  const filesByStage = new Map<string, CopiedFile[]>();
  for (const [index, { name, base, copies }] of stages.entries()) {
    const copied = copies.flatMap((copy) =>
      copy.sources.flatMap((source) =>
        copy.from === undefined
          ? copyFiles(context, copy, source, namingSources.has(source))
          : copyFiles(placeAlong(filesByStage.get(copy.from) ?? [], source), copy, source, !/[*?[]/.test(source)),
      ),
    );
    const all = [...(filesByStage.get(base) ?? []), ...copied];
    filesByStage.set(String(index), all);
    if (name !== undefined) filesByStage.set(name, all);
  }
  const shipped = filesByStage.get(target?.toLowerCase() ?? String(stages.length - 1)) ?? [];
  const named = new Set(shipped.filter(({ isNamed }) => isNamed).map(({ path }) => path));
  return shipped.filter(({ path }) => !named.has(path));
}

/** A base image's working folder may be any folder on the way to the source, so its files get a place in each. */
function placeAlong(files: readonly CopiedFile[], source: string): CopiedFile[] {
  const names = splitPath(source);
  const folders = ['', ...names.map((_, i) => `/${names.slice(0, i + 1).join('/')}`)];
  return files.flatMap((file) =>
    file.imagePath.startsWith(`${baseWorkdir}/`)
      ? folders.map((folder) => ({ ...file, imagePath: folder + file.imagePath.slice(baseWorkdir.length) }))
      : file,
  );
}

/** @param namesMatches whether the source names the paths that it matches, unlike `*` */
function copyFiles(files: readonly CopiedFile[], copy: Copy, source: string, namesMatches: boolean): CopiedFile[] {
  const sourceDepth = splitPath(source).length;
  // In a source, `**` matches no more than `*` does. A leading `./` keeps a `!` from making an exception.
  const { matches } = parsePathRule(`./${source.replace(/\*+/g, '*')}`);
  return files.flatMap((file) => {
    const names = splitPath(file.imagePath);
    if (sourceDepth > 0 && !matches(names.join('/'))) return [];
    const belowSource = names.slice(sourceDepth);
    const depthBelowRoot = splitPath(file.path).length - splitPath(file.root).length;
    const isNamed = belowSource.length < depthBelowRoot || (belowSource.length === depthBelowRoot && namesMatches);
    return {
      ...file,
      imagePath: posix.join(copy.destination, ...(belowSource.length > 0 ? belowSource : names.slice(-1))),
      isDirect: copy.from === undefined && !copy.hasExclusions,
      isNamed: file.isNamed || isNamed,
    };
  });
}
