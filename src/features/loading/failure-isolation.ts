// Lets `deploy --watch` plan the sound parts of a project. Without an isolation, the first failure ends the planning.
import type { ImageSet } from '../builds/images.ts';
import type { RenderedDefinitions } from '../definitions/render.ts';

/** Collects the errors of the parts that a plan leaves out. */
export interface FailureIsolation {
  /** The errors of whole files, by the path of the file or folder, or the name of a command's output. */
  files: Map<string, unknown>;
  /** The errors of single apps, by their ids. */
  apps: Map<string, unknown>;
  /** The errors of builds and their commands, by their settings. One that is listed beforehand doesn't run again. */
  builds: Map<string, unknown>;
  /** Runs the work for one part, and records its error. It throws an error that isn't the part's own, such as an outage. */
  attempt<T>(errors: Map<string, unknown>, key: string, work: () => Promise<T>): Promise<T | undefined>;
  /** Is given the files that could be rendered, with all of their apps, before the images are built. */
  onRendered(definitions: readonly RenderedDefinitions[], imageSet: ImageSet): void;
}

/** Runs the work for one file. With an isolation, a failure returns undefined. */
export async function attemptFile<T>(
  isolation: FailureIsolation | undefined,
  path: string,
  work: () => T | Promise<T>,
): Promise<T | undefined> {
  return isolation ? isolation.attempt(isolation.files, path, async () => work()) : work();
}

/** Converts files one after the other. With an isolation, those that fail are left out. */
export async function mapFiles<F extends { path: string }, T>(
  isolation: FailureIsolation | undefined,
  files: readonly F[],
  convert: (file: F, index: number) => T | Promise<T>,
): Promise<T[]> {
  const results: T[] = [];
  for (const [index, file] of files.entries()) {
    const result = await attemptFile(isolation, file.path, () => convert(file, index));
    if (result !== undefined) results.push(result);
  }
  return results;
}

/** Runs a build or its command, unless it has failed before. @returns its error, if it has one */
export async function attemptBuild(
  isolation: FailureIsolation,
  key: string,
  work: () => Promise<unknown>,
): Promise<unknown> {
  if (!isolation.builds.has(key)) await isolation.attempt(isolation.builds, key, work);
  return isolation.builds.get(key);
}
