import { fileChangesPath, type KnownFile } from '#protocols/mesos/file-changes';
import { poll } from '#support/async/poll';
import { HttpError, type Route } from '#support/http/server';
import { fallBackTo } from '#support/ignored-errors';
import { isObject } from '#support/values/is-object';
import { readJsonBody } from '../trash/requests.ts';
import { FilesError, type SandboxFiles } from './files.ts';

/** The files are polled, since a machine may have no inotify instance left. The wait ends before a client's timeout. */
const timing = { intervalMs: 400, timeoutMs: 5000 };

/** The route by which a client follows the output of many quiet tasks with one request. */
export function fileChangesRoute(sandboxFiles: SandboxFiles): Route {
  return {
    method: 'POST',
    path: new RegExp(`^${fileChangesPath}$`),
    async handler(request, response) {
      const closed = new AbortController();
      response.once('close', () => closed.abort());
      const { files } = await readJsonBody<{ files: unknown }>(request);
      if (!Array.isArray(files) || !files.every(isKnownFile))
        throw new HttpError(400, "Expected 'files', each with a 'path' and a 'size'");
      const options = { ...timing, signal: closed.signal, until: (paths: string[]) => paths.length > 0 };
      const changed = await poll(() => listChangedFiles(sandboxFiles, files, closed.signal), options).catch(
        fallBackTo([]),
      );
      return { status: 200, body: changed };
    },
  };
}

const isKnownFile = (file: unknown): file is KnownFile =>
  isObject(file) && typeof file.path === 'string' && typeof file.size === 'number';

/**
 * Measures one file at a time, which leaves a thread for other requests. A file that can't be measured counts as changed,
 * so that the client reads it and gets the error.
 */
async function listChangedFiles(
  sandboxFiles: SandboxFiles,
  files: readonly KnownFile[],
  signal: AbortSignal,
): Promise<string[]> {
  const changed: string[] = [];
  for (const known of files) {
    signal.throwIfAborted();
    const size = await sandboxFiles
      .measure(known.path)
      .catch((error: unknown) => (error instanceof FilesError && error.status === 404 ? 0 : undefined));
    if (size !== known.size) changed.push(known.path);
  }
  return changed;
}
