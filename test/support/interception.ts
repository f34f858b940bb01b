import { once } from 'node:events';
import { readFile } from 'node:fs/promises';
import { parseDotenv } from '../../src/features/secrets/dotenv.ts';
import type { Shell, SpawnedCommand } from '../integration/shell.ts';

/** Resolves with the first match in what a command prints from now on. Fails with its output if it ends before that. */
export function waitForOutput({ child, ended }: SpawnedCommand, pattern: RegExp): Promise<RegExpExecArray> {
  return new Promise((resolve, reject) => {
    for (const stream of [child.stdout, child.stderr]) {
      let text = '';
      stream?.on('data', (chunk) => {
        text += chunk;
        const match = pattern.exec(text);
        if (match) resolve(match);
      });
    }
    void ended.then(({ code, stdout, stderr }) => reject(new Error(`it ended with ${code}\n${stdout}${stderr}`)));
  });
}

/** Runs `intercept` without a command, as for an IDE. Resolves when it has written its file. */
export async function interceptForIde(shell: Shell, app: string, ...options: string[]) {
  const command = shell.spawn('intercept', app, ...options);
  const [, envFile = ''] = await waitForOutput(command, /^(\/.*\.env)\n/m);
  const variables = Object.fromEntries(parseDotenv(await readFile(envFile, 'utf8'), envFile));
  return { command, envFile, variables };
}

/** Sends a signal, and waits until the process has exited. A child that it leaves behind may keep its output open. */
export async function signalAndWait({ child }: SpawnedCommand, signal: NodeJS.Signals): Promise<void> {
  if (child.exitCode !== null || child.signalCode !== null) return;
  child.kill(signal);
  await once(child, 'exit');
}
