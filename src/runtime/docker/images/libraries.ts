import { existsSync } from 'node:fs';
import { basename, dirname, join, normalize } from 'node:path';
import { DevclusterError } from '#support/errors';
import { loadExeca } from '#support/processes/load-execa';
import { formatRuntimeOption } from '#support/wording';

/** A file of this machine, and its path in an image. */
export interface ImageFile {
  source: string;
  path: string;
}

/** The loader's index of libraries. Without it, an image's programs miss those outside of the loader's own folders. */
export const loaderCache = '/etc/ld.so.cache';

/** Libraries that the C library loads at runtime. */
const runtimeLibraries = ['libnss_files.so.2', 'libnss_dns.so.2', 'libresolv.so.2'];

/** How many programs to pass to each `ldd`, which examines them one by one; several in parallel use all cores. */
const programsPerLdd = 32;

/**
 * The shared libraries and the loader of programs, at the paths where the programs look for them in the image.
 * @returns the files, some of them repeatedly, and the folders that paths with `..` lead through
 * @throws DevclusterError missing
 */
export async function findSharedLibraries(
  programs: readonly ImageFile[],
): Promise<{ files: ImageFile[]; folders: string[] }> {
  const sources = [...new Set(programs.map(({ source }) => source))];
  const groups = Array.from({ length: Math.ceil(sources.length / programsPerLdd) }, (_, i) =>
    sources.slice(i * programsPerLdd, (i + 1) * programsPerLdd),
  );
  const librariesByProgram = new Map((await Promise.all(groups.map(runLdd))).flatMap((group) => [...group]));
  const libraries = programs
    .flatMap((program) =>
      (librariesByProgram.get(program.source) ?? []).flatMap((library) => listImagePaths(library, program)),
    )
    .filter(({ source }) => existsSync(source));
  if (libraries.length === 0)
    throw new DevclusterError('missing', 'NO_LDD', "`ldd` can't list the libraries that Node.js needs", {
      hint: `Use ${formatRuntimeOption('process')}.`,
    });
  const libc = libraries.find(({ source }) => basename(source).startsWith('libc.so'));
  const runtimeLibraryPaths = (libc ? runtimeLibraries.map((name) => join(dirname(libc.source), name)) : []).filter(
    existsSync,
  );
  return {
    files: [
      ...libraries.map(({ source, path }) => ({ source, path: normalize(path) })),
      ...runtimeLibraryPaths.map((source) => ({ source, path: source })),
    ],
    folders: libraries.flatMap(({ path }) =>
      [...path.matchAll(/(?<=[^/])\/\.\.(?=\/)/g)].map(({ index }) => normalize(path.slice(0, index))),
    ),
  };
}

/**
 * A path that begins with the program's folder may come from `$ORIGIN` in its search path, as in conda's
 * `bin/../lib/libnode.so`, and then has to move with the program. It may also be a fixed one.
 */
function listImagePaths(library: string, program: ImageFile): ImageFile[] {
  const origin = dirname(program.source);
  const moved = library.startsWith(`${origin}/`) ? [dirname(program.path) + library.slice(origin.length)] : [];
  return [...moved, library].map((path) => ({ source: library, path }));
}

/**
 * `ldd` fails if a script or a static program is among them; its output about the others is still valid.
 * @returns the libraries of each program
 */
async function runLdd(programs: readonly string[]): Promise<Map<string, string[]>> {
  // Containers don't have these variables.
  const { LD_LIBRARY_PATH: _, LD_PRELOAD: __, ...env } = process.env;
  const execa = await loadExeca();
  const { stdout = '' } = await execa('ldd', programs, { env, extendEnv: false, reject: false });
  const librariesByProgram = new Map(programs.map((program): [string, string[]] => [program, []]));
  // A single program has no heading.
  let current = librariesByProgram.get(programs[0] ?? '');
  for (const line of stdout.split('\n')) {
    if (line.endsWith(':')) current = librariesByProgram.get(line.slice(0, -1));
    const path = /^\s+(?:.+? => )?(\/.+) \(0x/.exec(line)?.[1];
    if (path) current?.push(path);
  }
  return librariesByProgram;
}
