import { mkdir, readFile, stat, writeFile } from 'node:fs/promises';
import { basename, join } from 'node:path';
import { type ProcessIdentity, parseEnvironment } from '../../support/process.ts';

/**
 * Reads the environment and the user that a running task was started with, in order to run further commands in the
 * task. Linux shows a process's environment to its user, but in a container not to root. macOS hides the environment of
 * its own programs, such as the shell around each task. So for other users' tasks, and for all tasks on macOS, the
 * agent saves the environment in a file. That file is beside the task's secrets, and is removed with them.
 */
export async function surroundingsOf(sandbox: string, { pid }: ProcessIdentity) {
  const kept = () => readFile(keptIn(secretsOf(sandbox)), 'utf8');
  const [text, { uid, gid }] = await Promise.all(
    process.platform === 'linux'
      ? [readFile(`/proc/${pid}/environ`, 'utf8').catch(kept), stat(`/proc/${pid}`)]
      : [kept(), stat(sandbox)],
  );
  return { environment: parseEnvironment(text), uid, gid };
}

/** @param secretsFolder the task's folder of secrets, which may not exist yet */
export async function keepEnvironment(secretsFolder: string, environment: Record<string, string>): Promise<void> {
  await mkdir(secretsFolder, { recursive: true, mode: 0o700 });
  const text = Object.entries(environment).map(([name, value]) => `${name}=${value}\0`);
  await writeFile(keptIn(secretsFolder), text, { mode: 0o600 });
}

const keptIn = (secretsFolder: string) => join(secretsFolder, 'environment');

/**
 * Derives the task's folder of secrets from its sandbox. The sandbox is `slaves/…/runs/<container>` in the agent's work
 * folder, followed by `/containers/<container>` for a task in a group.
 */
function secretsOf(sandbox: string): string {
  const workDir = sandbox.replace(/\/slaves\/[^/]+\/frameworks\/[^/]+\/executors\/[^/]+\/runs\/.+$/, '');
  return join(workDir, 'meta', 'secrets', basename(sandbox));
}
