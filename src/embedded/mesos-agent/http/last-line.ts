import { readdir } from 'node:fs/promises';
import { join } from 'node:path';
import { lastLinePath } from '../../../protocols/marathon/activity.ts';
import { checkFailurePrefix } from '../../../protocols/mesos/files.ts';
import { readRegularFile } from '../../../support/files/file-io.ts';
import type { Route } from '../../../support/http/server.ts';
import { redact } from '../../../support/secrets/redact.ts';
import { errorSearchLines, findErrorLine } from '../../../support/text/error-line.ts';
import { sanitizeForTerminal } from '../../../support/text/terminal-text.ts';
import type { Agent } from '../agent.ts';
import { iterateExecutors, listEndedExecutors } from '../records.ts';
import type { SandboxFiles } from './files.ts';

const tailBytes = 8192;
const maxLineLength = 200;

/** The route that returns a task's most informative last line of output. Marathon adds it to its record of crashes. */
export function lastLineRoute(agent: Agent, files: SandboxFiles): Route {
  return {
    method: 'GET',
    path: new RegExp(`^${lastLinePath}$`),
    handler: async ({ query }) => ({
      status: 200,
      body: { line: await findLastLine(agent, files, query.get('task') ?? '') },
    }),
  };
}

/** The most informative of a task's last lines on stderr or else on stdout, without secrets. */
async function findLastLine(agent: Agent, files: SandboxFiles, taskId: string): Promise<string | undefined> {
  const { journal } = agent;
  for (const executor of [...iterateExecutors(journal.records), ...listEndedExecutors(journal.records)]) {
    const task = [...executor.tasks.values(), ...executor.completedTasks].find(
      ({ info }) => info.task_id.value === taskId,
    );
    if (!task) continue;
    const folder = executor.kind === 'command' ? executor.directory : join(executor.directory, 'tasks', taskId);
    const text = (await readTail(files, join(folder, 'stderr'))) || (await readTail(files, join(folder, 'stdout')));
    if (text === '') return undefined;
    // The task's variables, labels and Docker parameters tell which other values are secret.
    const [, redactedOutput] = redact([task.info, text], await listSecretValues(agent));
    return findErrorLine(String(redactedOutput?.content).split('\n').slice(-errorSearchLines))?.slice(0, maxLineLength);
  }
  return undefined;
}

/** Reads the end of an output file. Only whole lines are returned, since a part of a secret wouldn't be redacted. */
async function readTail(files: SandboxFiles, path: string): Promise<string> {
  try {
    const { size } = await files.read(path, undefined, undefined);
    const { data, offset } = await files.read(path, Math.max(0, size - tailBytes), tailBytes);
    const lines = sanitizeForTerminal(data.toString('utf8'), false).split('\n');
    const isWrittenByAgent = (line: string) => line.startsWith("Fetching URI '") || line.startsWith(checkFailurePrefix);
    const taskLines = lines.slice(offset > 0 ? 1 : 0).filter((line) => line.trim() && !isWrittenByAgent(line));
    return taskLines.join('\n');
  } catch {
    // A task that never started has no output.
    return '';
  }
}

/**
 * Lists the values to redact. Each line of a multi-line secret is listed too, since only one line of output is
 * returned.
 */
async function listSecretValues({ flags: { secretsDir: folder }, tools }: Agent): Promise<string[]> {
  if (folder === undefined) return [];
  const names = await readdir(folder, { recursive: true }).catch(() => []);
  const values = await Promise.all(names.map((name) => readRegularFile(join(folder, name)).then(String, () => '')));
  return [...values, ...tools.resolvedSecrets].flatMap((value) => [
    value.trim(),
    ...value.split(/\r?\n/).filter((line) => line.length >= 8),
  ]);
}
