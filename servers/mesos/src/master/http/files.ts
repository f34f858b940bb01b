import { open } from 'node:fs/promises';
import { maxReadBytes } from '#protocols/mesos/files';
import { systemCode } from '#support/errors';
import { HttpError, type HttpRequest, type HttpResult, type Route } from '#support/http/server';
import type { MasterServer } from './server.ts';

/** The log is the only file that is served. It has the same virtual path as on the upstream master. */
const logPath = '/master/log';

/** /files/browse, read, download and debug for the master's log. Source: src/files/files.cpp of Apache Mesos. */
export function fileRoutes(server: MasterServer): Route[] {
  const route = (name: string, handler: (request: HttpRequest) => HttpResult | Promise<HttpResult>): Route => ({
    method: '*',
    path: new RegExp(`^/files/${name}/?$`),
    handler,
  });
  return [
    route('browse', (request) => {
      requirePath(request);
      return { status: 404, headers: { 'Content-Type': 'text/plain; charset=utf-8' } };
    }),
    route('read', async (request) => {
      const path = findFile(server, requirePath(request));
      const offset = readIntegerParameter(request, 'offset') ?? 0;
      const length = readIntegerParameter(request, 'length');
      if (offset < 0) {
        const { size } = await readFileChunk(path, 0, 0);
        return { status: 200, body: { data: '', offset: size } };
      }
      const chunk = await readFileChunk(path, offset, length === undefined || length < 0 ? undefined : length);
      return { status: 200, body: { data: chunk.data.toString('latin1'), offset } };
    }),
    route('download', async (request) => {
      const path = findFile(server, requirePath(request));
      const { data } = await readFileChunk(path, 0, Number.POSITIVE_INFINITY);
      return {
        status: 200,
        headers: { 'Content-Type': 'application/octet-stream', 'Content-Disposition': 'attachment; filename=log' },
        body: data,
      };
    }),
    route('debug', () => ({ status: 200, body: server.logFile === undefined ? {} : { [logPath]: server.logFile } })),
  ];
}

function requirePath(request: HttpRequest): string {
  const path = request.query.get('path');
  if (!path) throw new HttpError(400, "Expecting 'path=value' in query.\n");
  return path;
}

function readIntegerParameter(request: HttpRequest, name: string): number | undefined {
  const text = request.query.get(name);
  if (text === null) return undefined;
  if (!/^-?\d+$/.test(text))
    throw new HttpError(400, `Failed to parse ${name}: Failed to convert '${text}' to number.\n`);
  return Number(text);
}

/**
 * Resolves a virtual path of the API to a file on disk.
 * @throws HttpError 404
 */
export function findFile(server: MasterServer, path: string): string {
  if (path === logPath && server.logFile !== undefined) return server.logFile;
  throw new HttpError(404, '');
}

/** Reads from `offset`, at most 64 KiB unless everything is requested. @throws HttpError 404 */
export async function readFileChunk(
  path: string,
  offset: number,
  length: number | undefined,
): Promise<{ size: number; data: Buffer }> {
  try {
    await using handle = await open(path, 'r');
    const { size } = await handle.stat();
    const maxBytes = length === Number.POSITIVE_INFINITY ? size : Math.min(length ?? maxReadBytes, maxReadBytes);
    const bytesToRead = Math.max(0, Math.min(size - offset, maxBytes));
    const { buffer, bytesRead } = await handle.read(Buffer.alloc(bytesToRead), 0, bytesToRead, offset);
    return { size, data: buffer.subarray(0, bytesRead) };
  } catch (error) {
    if (systemCode(error) === 'ENOENT') throw new HttpError(404, '');
    throw error;
  }
}
