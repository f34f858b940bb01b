import { closeSync } from 'node:fs';
import { isatty } from 'node:tty';
import { valueOr } from '#support/errors';

/**
 * As it exits, Node.js restores the modes of its terminal, and aborts if that terminal has been closed. It skips a closed
 * descriptor, so this keeps the exit code. Source: `ResetStdio` in src/node.cc of Node.js.
 */
export function releaseClosedTerminalOnExit(): void {
  const descriptors = [0, 1, 2].filter((descriptor) => isatty(descriptor));
  process.on('exit', () => {
    for (const descriptor of descriptors) if (!isatty(descriptor)) valueOr(() => closeSync(descriptor), undefined);
  });
}
