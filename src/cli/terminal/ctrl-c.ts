import { spawn } from 'node:child_process';
import { divertSigint } from './signals.ts';

const doublePressMs = 2000;
/** A SIGINT and the witness's report of it are at most this far apart. */
const witnessDelayMs = 1000;
/** Prints a line for each SIGINT, until its input is closed. */
const witnessScript = `trap 'echo; again=1' INT; again=1; while [ "$again" ]; do again=; read line; done`;

/**
 * Leaves Ctrl-C to a child process that shares the terminal, since a debugger only pauses. Node.js can't tell who has
 * sent a signal, so a shell serves as a witness: the terminal signals the whole process group, and `kill` only this process.
 * @returns a signal that aborts at two presses in quick succession, or at a SIGINT from another program
 */
export function leaveCtrlCToChild(): { signal: AbortSignal; close(): void } {
  const controller = new AbortController();
  let pressedAt = Number.NEGATIVE_INFINITY;
  let timer: NodeJS.Timeout | undefined;
  const witness = spawn('/bin/sh', ['-c', witnessScript], { stdio: ['pipe', 'pipe', 'ignore'], env: {} });
  // Without a witness, every SIGINT aborts.
  witness.on('error', () => {});
  witness.stdout?.on('data', (lines: Buffer) => {
    if (lines.length > 1 || performance.now() - pressedAt < doublePressMs) controller.abort();
    pressedAt = performance.now();
    clearTimeout(timer);
  });
  const endDiversion = divertSigint(() => {
    clearTimeout(timer);
    if (performance.now() - pressedAt > witnessDelayMs) timer = setTimeout(() => controller.abort(), witnessDelayMs);
  });
  return {
    signal: controller.signal,
    close() {
      endDiversion();
      clearTimeout(timer);
      witness.kill('SIGKILL');
      // The terminal has echoed ^C, without ending the line.
      if (pressedAt > 0 && process.stderr.isTTY) process.stderr.write('\n');
    },
  };
}
