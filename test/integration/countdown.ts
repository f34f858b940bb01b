import { join } from 'node:path';
import { quoteShellWord } from '../../src/support/processes/shell-quoting.ts';

const preload = quoteShellWord(join(import.meta.dirname, 'endless-countdown.cjs'));

/** Builds a typist's line for a command whose countdown lasts until Ctrl-C, once the command has printed the text. */
export function holdCountdown(args: string, text = 'press Ctrl-C'): string {
  const variable = `DEVCLUSTER_TEST_HOLD_AFTER=${quoteShellWord(text)}`;
  return `${variable} exec node --require ${preload} "$(command -v devcluster)" ${args}`;
}
