import { existsSync, type Stats } from 'node:fs';
import { type FileHandle, open, stat } from 'node:fs/promises';
import type { ServerResponse } from 'node:http';
import { dirname, join } from 'node:path';
import { components } from '../../protocols/components.ts';
import type { ConsoleSettings } from '../../protocols/console.ts';
import { HttpError, type HttpRequest, handled } from '../../support/http/server.ts';
import type { Clock } from '../../support/time/clock.ts';
import { commonHeaders, contentPolicy } from './browser-security.ts';
import { openContainerLog } from './container-logs.ts';

const maxBytes = 10 << 20;
const defaultBytes = 64 << 10;
/** A log is polled at this interval, since file notifications aren't reliable on all systems. */
const pollMs = 250;

/** Streams the end of a service's log, and then new lines until the client disconnects. */
export async function streamLog(
  settings: ConsoleSettings,
  request: HttpRequest,
  response: ServerResponse,
  clock: Clock,
): Promise<typeof handled> {
  const { node = '', component = '' } = request.params;
  const requestedBytes = Number(request.query.get('bytes') ?? defaultBytes);
  const bytes = Number.isFinite(requestedBytes) ? Math.min(Math.max(0, requestedBytes), maxBytes) : defaultBytes;
  const write = await openLog(settings, { node, component }, bytes, clock);
  response.writeHead(200, {
    ...commonHeaders,
    'Content-Type': 'text/plain; charset=utf-8',
    'Content-Security-Policy': contentPolicy,
    'Cache-Control': 'no-store',
  });
  response.flushHeaders();
  write(response);
  return handled;
}

/**
 * @returns a function that writes the log to a response, and closes the log's files afterwards
 * @throws HttpError if there is no log, or it isn't accessible
 */
async function openLog(
  { nodesDir, engineSocket, cluster }: ConsoleSettings,
  service: { node: string; component: string },
  bytes: number,
  clock: Clock,
): Promise<(response: ServerResponse) => void> {
  const { node, component } = service;
  if (engineSocket !== undefined) return openContainerLog(engineSocket, { cluster: cluster.name, ...service }, bytes);
  if (nodesDir === undefined)
    throw new HttpError(501, {
      message: "The console can't read the logs of these nodes",
      hint: `Run \`devcluster logs -c ${cluster.name} ${node}/${component} -f\`.`,
    });
  const isKnown = component === 'host' || components.some((each) => each === component);
  const path = join(nodesDir, node, 'logs', `${component}.log`);
  const file = isKnown && /^[\w-][\w.-]*$/.test(node) ? await open(path).catch(() => undefined) : undefined;
  if (!file) throw new HttpError(404, { message: `There is no log of ${node}/${component}` });
  return (response) => void followLogFile({ path, file }, bytes, response, clock);
}

/** Copies the last `bytes` of an open log, and then new lines. Continues with the next file when the log is rotated. */
async function followLogFile(
  log: { path: string; file: FileHandle },
  bytes: number,
  response: ServerResponse,
  clock: Clock,
) {
  const { path } = log;
  let { file } = log;
  try {
    let offset = await findTailStart(file, bytes);
    while (!response.destroyed) {
      offset += await copyNewBytes(file, offset, response);
      const newFile = (await isCurrent(path, await file.stat())) ? undefined : await open(path).catch(() => undefined);
      if (!newFile) {
        // During a rotation the file is missing for a moment, but the folder only disappears when the node is removed.
        if (!existsSync(dirname(path))) break;
        await new Promise<void>((resolve) => void clock.after(pollMs, resolve));
        continue;
      }
      // The old file may have new lines from before the rotation.
      await copyNewBytes(file, offset, response);
      await file.close();
      file = newFile;
      offset = 0;
    }
    response.end();
  } catch {
    response.destroy();
  } finally {
    await file.close();
  }
}

async function isCurrent(path: string, { ino, dev }: Stats): Promise<boolean> {
  const now = await stat(path).catch(() => undefined);
  return now?.ino === ino && now.dev === dev;
}

/** The start of the first complete line in the last bytes. */
async function findTailStart(file: FileHandle, bytes: number): Promise<number> {
  const { size } = await file.stat();
  const from = Math.max(0, size - bytes);
  if (from === 0 || bytes === 0) return from;
  const { bytesRead, buffer } = await file.read(Buffer.alloc(bytes + 1), 0, bytes + 1, from - 1);
  const end = buffer.subarray(0, bytesRead).indexOf('\n');
  return end < 0 ? from : from + end;
}

/**
 * Copies the file from an offset to its current end. @returns the number of bytes copied
 * @returns the number of bytes
 */
async function copyNewBytes(file: FileHandle, from: number, response: ServerResponse): Promise<number> {
  let copied = 0;
  for (;;) {
    const { bytesRead, buffer } = await file.read(Buffer.alloc(64 << 10), 0, 64 << 10, from + copied);
    if (bytesRead === 0 || response.destroyed) return copied;
    copied += bytesRead;
    if (!response.write(buffer.subarray(0, bytesRead))) await waitForDrain(response);
  }
}

/** Also resolves when the client disconnects. */
function waitForDrain(response: ServerResponse): Promise<void> {
  return new Promise((resolve) => {
    const done = () => {
      response.off('drain', done);
      response.off('close', done);
      resolve();
    };
    response.once('drain', done);
    response.once('close', done);
  });
}
