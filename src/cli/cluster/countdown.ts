// Gives a person the time to press Ctrl-C before a command goes ahead.
import { sleep } from '#support/async/retry';
import type { CommandContext } from '../table/spec.ts';
import { isInForeground } from '../terminal/foreground.ts';

/** How long a user has to press Ctrl-C. */
const graceSeconds = 5;

/** Whether a user watches the command in a terminal, and hasn't asked it to go ahead. */
export function shouldWaitForCtrlC({ globals }: CommandContext): boolean {
  return !globals.yes && !globals.json && !globals.quiet && isInForeground();
}

const interruptMessage = 'Nothing was changed.';

/** Gives the user time to interrupt the command. It never reads input, since scripts run in terminals too. */
export async function waitForCtrlC(
  { progress, signal, interruptMessages }: CommandContext,
  purpose: string,
  then: string,
): Promise<void> {
  progress.note(`To ${purpose}, press Ctrl-C within ${graceSeconds} seconds and ${then}. --yes skips this wait.`);
  interruptMessages.add(interruptMessage);
  await sleep(graceSeconds * 1000, signal);
  interruptMessages.delete(interruptMessage);
}
