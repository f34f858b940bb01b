import type { MesosClient, Sandbox } from '../../clients/mesos.ts';
import { retry, sleep } from '../../support/retry.ts';
import { droppedNotice, readPiece, withoutAgentLines } from './files.ts';
import { readerOf } from './logs.ts';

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
    await Promise.all(files.map((copy) => copy())).catch((error: unknown) => {
      // The task may outlive a restart of its agent.
      if (isLast) throw error;
    });
    if (isLast) return;
    await Promise.race([end, sleep(readAgainMs)]);
  }
}

/** @returns a function that passes on what was written since the last call */
function copier(
  mesos: MesosClient,
  sandbox: Sandbox,
  stream: 'stdout' | 'stderr',
  onOutput: OnOutput,
): () => Promise<void> {
  const read = readerOf(mesos, sandbox);
  let offset = 0;
  let isInLine = false;
  return async () => {
    for (;;) {
      const { text, next, dropped } = await readPiece(read, stream, offset);
      if (next === offset) return;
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
  };
}
