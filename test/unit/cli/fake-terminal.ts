// Runs a command in the test's process, with a user who reads its output and answers its prompts.
import { PassThrough } from 'node:stream';
import { onTestFinished, vi } from 'vitest';
import { interruptCommands, runInProcess } from '../../integration/in-process.ts';
import { eventually } from '../../support/eventually.ts';
import { limitWait, withoutEscapes } from '../../support/terminal.ts';
import type { Project } from './recorded-cluster.ts';
import { enterForeground } from './stubbed-cluster.ts';

/** Starts a command, which is interrupted when the test ends. */
export function startInFakeTerminal({ cwd, env }: Project, line: string) {
  let [output, seenLength] = ['', 0];
  const append = (text: string) => void (output += withoutEscapes(text));
  const keyboard = Object.assign(new PassThrough(), { isTTY: true });
  const screen = Object.assign(new PassThrough({ encoding: 'utf8' }), { columns: 1000 }).on('data', append);
  const spies = [
    vi.spyOn(process, 'stdin', 'get').mockReturnValue(keyboard as never),
    vi.spyOn(process, 'stderr', 'get').mockReturnValue(screen as never),
  ];
  enterForeground();
  const ended = runInProcess({ folder: cwd, environment: env, onOutput: append }, line.split(' '));
  onTestFinished(async () => {
    keyboard.write('\u0003');
    await interruptCommands(cwd);
    for (const spy of spies) spy.mockRestore();
  });
  return {
    readOutput: () => output,
    /** Waits until the output has the text after the start of the previous match. */
    sees: (text: string | RegExp) =>
      eventually(() => {
        const unseen = output.slice(seenLength);
        const index = typeof text === 'string' ? unseen.indexOf(text) : unseen.search(text);
        if (index < 0) throw new Error(`The output lacks ${text}:\n${output}`);
        seenLength += index + 1;
      }),
    type: (text: string) => void keyboard.write(text),
    get ended() {
      return limitWait(ended, `the end of \`${line}\``, () => output).then(({ code }) => code);
    },
  };
}
