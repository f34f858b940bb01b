import type { MesosClient, Sandbox } from '../../clients/mesos.ts';
import { retry, sleep } from '../../support/retry.ts';
import { droppedNotice, readPiece, withoutAgentLines } from './files.ts';
import { readerOf } from './stream-reader.ts';

export type OnOutput = (text: string, stream: 'stdout' | 'stderr') => void;

/** The files API can't report new data, so it is polled. */
const readAgainMs = 150;

/** Passes on everything that a task writes until it has ended. */
export async function copyTaskOutput(
  mesos: MesosClient,
  taskId: string,
  ended: Promise<unknown>,
  onOutput: OnOutput,
): Promise<void> {
  // Masters and agents list a task a moment after it has started.
  const sandbox = await retry(() => mesos.sandbox(taskId), { timeoutMs: 2000, maxDelayMs: 100 });
  const files = (['stdout', 'stderr'] as const).map((stream) => copier(mesos, sandbox, stream, onOutput));
  let last = false;
  const end = ended.then(
    () => {
      last = true;
    },
    () => {
      last = true;
    },
  );
  for (;;) {
    const isLast = last;
    const copied = await Promise.all(
      files.map((copy) =>
        copy().catch((error: unknown) => {
          // The task may outlive a restart of its agent.
          if (isLast) throw error;
          return false;
        }),
      ),
    );
    if (copied.includes(true)) continue;
    if (isLast) return;
    await Promise.race([end, sleep(readAgainMs)]);
  }
}

/** A stream that never pauses must not hold back the other one. */
const piecesPerTurn = 16;

/** @returns a function that passes on what was written since the last call, and tells whether more may be waiting */
function copier(
  mesos: MesosClient,
  sandbox: Sandbox,
  stream: 'stdout' | 'stderr',
  onOutput: OnOutput,
): () => Promise<boolean> {
  const read = readerOf(mesos, sandbox);
  let offset = 0;
  let isInLine = false;
  return async () => {
    for (let pieces = 0; pieces < piecesPerTurn; pieces++) {
      const { text, next, dropped } = await readPiece(read, stream, offset);
      if (next === offset) return false;
      offset = next;
      if (dropped > 0) {
        // The rest of this line is gone, and the next output is no part of it.
        if (isInLine) onOutput('\n', stream);
        isInLine = false;
        onOutput(`${droppedNotice(dropped, stream)}\n`, 'stderr');
      }
      const own = stream === 'stderr' ? withoutAgentLines(text) : text;
      if (!own) continue;
      isInLine = !own.endsWith('\n');
      onOutput(own, stream);
    }
    return true;
  };
}
