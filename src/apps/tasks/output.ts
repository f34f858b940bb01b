import type { MesosClient, Sandbox } from '../../clients/mesos.ts';
import { maxRawReadBytes, wholeCharacters } from '../../protocols/mesos/files.ts';
import { sleep } from '../../support/retry.ts';
import { sizeText } from '../../support/size-text.ts';
import { readPiece, withoutAgentLines } from './files.ts';
import { readerOf } from './stream-reader.ts';

type Stream = 'stdout' | 'stderr';

/** Gets bytes that never end inside a character of UTF-8. Reading continues when the result has settled. */
export type OnOutput = (data: Buffer, stream: Stream) => unknown;

/** The position in one of a task's two files. */
interface Cursor {
  readonly mesos: MesosClient;
  readonly sandbox: Sandbox;
  readonly stream: Stream;
  offset: number;
}

/** The files API can't report new data, so it is polled. */
const readAgainMs = 150;

/**
 * Passes on everything that a task writes until it has ended.
 * @throws Error as soon as a part of the output is known to be lost
 */
export async function copyTaskOutput(
  mesos: MesosClient,
  sandbox: Sandbox,
  ended: Promise<unknown>,
  onOutput: OnOutput,
): Promise<void> {
  let hasEnded = false;
  const end = Promise.allSettled([ended]).then(() => {
    hasEnded = true;
  });
  const copy = async (cursor: Cursor) => {
    for (;;) {
      const isLast = hasEnded;
      const chunk = await readChunk(cursor, isLast).catch((error: unknown) => {
        // The task may outlive a restart of its agent.
        if (isLast) throw error;
      });
      if (chunk && chunk.dropped > 0)
        throw new Error(`the agent dropped ${sizeText(chunk.dropped)} of ${cursor.stream} before it was read`);
      if (chunk && chunk.next > cursor.offset) {
        cursor.offset = chunk.next;
        await onOutput(chunk.data, cursor.stream);
      } else if (!isLast) await Promise.race([end, sleep(readAgainMs)]);
      else if (await wasTruncated(cursor)) cursor.offset = 0;
      else return;
    }
  };
  const streams = ['stdout', 'stderr'] as const;
  const results = await Promise.allSettled(streams.map((stream) => copy({ mesos, sandbox, stream, offset: 0 })));
  for (const result of results) if (result.status === 'rejected') throw result.reason;
}

/** Upstream agents only serve text, and write their own log to a task's stderr. */
async function readChunk({ mesos, sandbox, stream, offset }: Cursor, isLast: boolean) {
  const raw = await mesos.readRaw(sandbox, stream, offset, maxRawReadBytes);
  if (raw) {
    const data = raw.data.subarray(0, wholeCharacters(raw.data) || (isLast ? raw.data.length : 0));
    return { data, next: raw.offset + data.length, dropped: raw.offset - offset };
  }
  const { text, ...position } = await readPiece(readerOf(mesos, sandbox), stream, offset);
  return { data: Buffer.from(stream === 'stderr' ? withoutAgentLines(text) : text), ...position };
}

/** On Linux, `>/dev/stderr` truncates the file. @throws Error if the file is gone, which reads like its end */
async function wasTruncated({ mesos, sandbox, stream, offset }: Cursor): Promise<boolean> {
  if (offset === 0 || (await mesos.read(sandbox, stream, -1)).offset >= offset) return false;
  if ((await mesos.modifiedAt(sandbox, stream)) !== undefined) return true;
  throw new Error(`the agent removed the sandbox before ${stream} was read to its end`);
}
