// The terminals in which other tests run commands.
import { tmpdir } from 'node:os';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { deadlineMs } from '../../support/deadline.ts';
import { holdTimeouts } from '../../support/fake-time.ts';
import { skippedWithout } from '../../support/skipped.ts';
import { openTerminal, type Terminal } from '../../support/terminal.ts';

/** Starts a program that overwrites its first word, and ends when it has read a line. */
async function startProgram(): Promise<Terminal> {
  const script = String.raw`printf 'draft\rfinal\nready\n'; read -r line`;
  const terminal = openTerminal(['sh', '-c', script], { cwd: tmpdir(), env: { PATH: process.env.PATH } });
  onTestFinished(terminal.kill);
  await expect.poll(terminal.screen.read).toBe('final\nready');
  return terminal;
}

/** Starts a wait, and advances the timers almost to a test's limit. @returns the message of the wait's error, if any */
async function exhaustWait(startWait: () => Promise<unknown>): Promise<string | undefined> {
  let message: string | undefined;
  holdTimeouts();
  startWait().catch((error: Error) => {
    message = error.message;
  });
  await vi.advanceTimersByTimeAsync(2 * deadlineMs - 1);
  return message;
}

describe.skipIf(skippedWithout('python3', 'terminals'))('a terminal', () => {
  it('names the text and shows the screen when a wait for the text times out', async () => {
    const terminal = await startProgram();
    expect(await exhaustWait(() => terminal.sees(/never/))).toMatch(
      /^Timed out waiting for \/never\/.*\nfinal\nready$/s,
    );
  });

  it("shows the screen when a wait for the program's end times out", async () => {
    const terminal = await startProgram();
    expect(await exhaustWait(() => terminal.ended)).toMatch(/^Timed out waiting for the end of .*\nfinal\nready$/s);
  });

  it("doesn't take output from before a resize for a redraw", async () => {
    const terminal = await startProgram();
    await terminal.resize(40);
    terminal.type('\r');
    await expect(terminal.sees('ready')).rejects.toThrow('ended without ready');
  });
});
