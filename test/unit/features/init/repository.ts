// Gives the modules of the search a repository without asking git, which would take most of a test's time.
import { toDefinitionText } from '../../../../src/features/definitions/files.ts';
import { parseCandidate } from '../../../../src/features/init/internal/candidates.ts';
import type { Repository } from '../../../../src/features/init/internal/repository.ts';
import { createRepository, type Files } from '../../cli/init-repository.ts';

/** Writes the files into a folder named `shop`. Those in `test` are fixtures, and `submodule` is a submodule. */
export async function openRepository(files: Files): Promise<Repository> {
  const paths = Object.keys(files).sort();
  return {
    root: await createRepository(files),
    files: paths.filter((path) => !path.startsWith('test/')),
    fixtures: paths.filter((path) => path.startsWith('test/')),
    findByName: (name) => paths.filter((path) => !path.startsWith('test/') && `/${path}`.endsWith(`/${name}`)),
    isInSubmodule: (path) => path.startsWith('submodule/'),
  };
}

/** Parses definitions without writing them. */
export const toCandidates = (files: Files, named: readonly string[] = []) =>
  Promise.all(
    Object.entries(files).map(([path, content]) => {
      const text = typeof content === 'string' ? content : JSON.stringify(content);
      return parseCandidate(toDefinitionText(path, text), named.includes(path));
    }),
  );
