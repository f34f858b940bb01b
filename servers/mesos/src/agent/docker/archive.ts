/** Reads files of a container by the engine's archive API, which also works if the container doesn't run. */

import { type EngineConnection, EngineError, streamFromEngine } from '#protocols/docker/engine';
import { createTimeoutSignal } from '#support/async/timeout-signal';
import { readFirstFile } from '#support/tar/entries';
import { type FileHead, fileHeadBytes } from '../inspection/file-format.ts';

const timeoutMs = 10_000;
/** This bit of Go's `FileMode` marks a folder. */
const folderBit = 1 << 31;

/** Follows links. @returns undefined if the file doesn't exist, or if the engine can't mount the container's files */
export async function readContainerFileHead(
  engine: EngineConnection,
  container: string,
  path: string,
  maxBytes = fileHeadBytes,
): Promise<FileHead | undefined> {
  const request = (method: string, file: string) => {
    const url = `/containers/${encodeURIComponent(container)}/archive?path=${encodeURIComponent(file)}`;
    return streamFromEngine(engine, url, createTimeoutSignal(timeoutMs), { method });
  };
  const statFile = async (file: string): Promise<{ mode: number; linkTarget: string }> => {
    const { headers } = (await request('HEAD', file)).resume();
    return JSON.parse(Buffer.from(String(headers['x-docker-container-path-stat']), 'base64').toString());
  };
  try {
    const stat = await statFile(path);
    // The engine resolves a whole chain of links.
    const { mode } = stat.linkTarget ? await statFile(stat.linkTarget) : stat;
    const isFolder = (mode & folderBit) !== 0;
    const archive = isFolder ? undefined : await request('GET', stat.linkTarget || path);
    const bytes = (archive && (await readFirstFile(archive, maxBytes))) ?? Buffer.alloc(0);
    return { isFolder, mode, bytes };
  } catch (error) {
    if (error instanceof EngineError && error.status === 404) return undefined;
    throw error;
  }
}
