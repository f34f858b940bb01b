import { existsSync, type Stats } from 'node:fs';
import { type FileHandle, open, stat } from 'node:fs/promises';
import type { ServerResponse } from 'node:http';
import { dirname, join } from 'node:path';
import { finished } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import { components } from '#protocols/devcluster/components';
import type { ConsoleSettings } from '#protocols/devcluster/console';
import { HttpError, type HttpRequest, handled } from '#support/http/server';
import type { Clock } from '#support/time/clock';
import { commonHeaders, contentPolicy } from './browser-security.ts';
import { openContainerLog } from './container-logs.ts';

const maxBytes = 10 << 20;
const defaultBytes = 64 << 10;
/** A log is polled at this interval, since file notifications aren't reliable on all systems. */
const pollMs = 250;
/** Docker selects logs by lines. This estimate is low on purpose, since only some of a node's lines are the service's. */
const bytesPerLine = 20;

/** Which end of a log is read: `bytes` of a file, or `lines` of a container. */
type LogRange = { bytes: number; lines: number; signal: AbortSignal; follows: boolean; clock: Clock };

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
  const disconnected = new AbortController();
  finished(response, () => disconnected.abort());
  const range = { bytes, lines: Math.ceil(bytes / bytesPerLine), follows: true, signal: disconnected.signal, clock };
  const log = await openLog(settings, { node, component }, range);
  response.writeHead(200, {
    ...commonHeaders,
    'Content-Type': 'text/plain; charset=utf-8',
    'Content-Security-Policy': contentPolicy,
    'Cache-Control': 'no-store',
  });
  response.flushHeaders();
  // The pipeline reads only as fast as the client does.
  pipeline(log, response).catch(() => {});
  return handled;
}

/**
 * @returns the log's chunks, which the caller must read, since that closes the log's files
 * @throws HttpError if there is no log, or it isn't accessible
 */
export async function openLog(
  { nodesDir, engineSocket, cluster }: ConsoleSettings,
  { node, component }: { node: string; component: string },
  range: LogRange,
): Promise<AsyncIterable<string | Buffer>> {
  if (engineSocket !== undefined)
    return openContainerLog(engineSocket, { cluster: cluster.name, node, component }, range);
  if (nodesDir === undefined)
    throw new HttpError(501, {
      message: "The console can't read the logs of these nodes",
      hint: `Run \`devcluster logs -c ${cluster.name} ${node}/${component} -f\`.`,
    });
  const isKnown = component === 'host' || components.some((each) => each === component);
  const path = join(nodesDir, node, 'logs', `${component}.log`);
  const file = isKnown && /^[\w-][\w.-]*$/.test(node) ? await open(path).catch(() => undefined) : undefined;
  if (!file) throw new HttpError(404, { message: `There is no log of ${node}/${component}` });
  return readLogFile(path, file, range);
}

/** Yields the end of an open log, and maybe new lines. Continues with the next file when the log is rotated. */
async function* readLogFile(path: string, file: FileHandle, { bytes, signal, follows, clock }: LogRange) {
  try {
    // Soon after a rotation, most of the log's end is in the previous file.
    const isShort = !follows && (await file.stat()).size < bytes;
    const previous = isShort && (await open(`${path}.1`).catch(() => undefined));
    if (previous) yield* previous.createReadStream({ start: await findTailStart(previous, bytes) });
    let offset = await findTailStart(file, bytes);
    while (!signal.aborted) {
      offset += yield* readNewBytes(file, offset);
      // During a rotation the file is missing for a moment, but the folder only disappears when the node is removed.
      if (!follows || !existsSync(dirname(path))) return;
      const newFile = (await isCurrent(path, await file.stat())) ? undefined : await open(path).catch(() => undefined);
      if (!newFile) {
        await new Promise<void>((resolve) => void clock.after(pollMs, resolve));
        continue;
      }
      try {
        // The old file may have new lines from before the rotation.
        yield* readNewBytes(file, offset);
      } finally {
        await file.close();
        [file, offset] = [newFile, 0];
      }
    }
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

/** Yields the file from an offset to its current end. @returns the number of bytes */
async function* readNewBytes(file: FileHandle, from: number): AsyncGenerator<Buffer, number> {
  for (let count = 0; ;) {
    const { bytesRead, buffer } = await file.read(Buffer.alloc(64 << 10), 0, 64 << 10, from + count);
    if (bytesRead === 0) return count;
    count += bytesRead;
    yield buffer.subarray(0, bytesRead);
  }
}
