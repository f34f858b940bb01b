import { readdir } from 'node:fs/promises';
import { join } from 'node:path';
import { lastLinePath } from '../../../protocols/marathon/activity.ts';
import { checkFailureNote } from '../../../protocols/mesos/files.ts';
import { readRegular } from '../../../support/files.ts';
import type { Route } from '../../../support/http-server.ts';
import { consideredLines, informativeLine } from '../../../support/informative-line.ts';
import { redact } from '../../../support/redact.ts';
import { terminalText } from '../../../support/terminal-text.ts';
import type { Agent } from '../agent.ts';
import { endedExecutorsOf, executorsOf } from '../records.ts';
import type { Files } from './files.ts';

const tailBytes = 8192;
const mostLength = 200;

/** The route that returns a task's most informative last line of output. Marathon adds it to its record of crashes. */
export function lastLineRoute(agent: Agent, files: Files): Route {
  return {
    method: 'GET',
    path: new RegExp(`^${lastLinePath}$`),
    handler: async ({ query }) => ({
      status: 200,
      body: { line: await lastLineOf(agent, files, query.get('task') ?? '') },
    }),
  };
}

/** The most informative of a task's last lines on stderr or else on stdout, without secrets. */
async function lastLineOf(agent: Agent, files: Files, taskId: string): Promise<string | undefined> {
  const { journal } = agent;
  for (const executor of [...executorsOf(journal.records), ...endedExecutorsOf(journal.records)]) {
    const task = [...executor.tasks.values(), ...executor.completedTasks].find(
      ({ info }) => info.task_id.value === taskId,
    );
    if (!task) continue;
    const folder = executor.kind === 'command' ? executor.directory : join(executor.directory, 'tasks', taskId);
    const text = (await tailOf(files, join(folder, 'stderr'))) || (await tailOf(files, join(folder, 'stdout')));
    if (text === '') return undefined;
    // The task's variables, labels and Docker parameters tell which other values are secret.
    const [, safe] = redact([task.info, text], await secretValues(agent));
    return informativeLine(String(safe?.content).split('\n').slice(-consideredLines))?.slice(0, mostLength);
  }
  return undefined;
}

/** Reads the end of an output file. Only whole lines are returned, since a part of a secret wouldn't be redacted. */
async function tailOf(files: Files, path: string): Promise<string> {
  try {
    const { size } = await files.read(path, undefined, undefined);
    const { data, offset } = await files.read(path, Math.max(0, size - tailBytes), tailBytes);
    const lines = terminalText(data.toString('utf8'), false).split('\n');
    const isNote = (line: string) => line.startsWith("Fetching URI '") || line.startsWith(checkFailureNote);
    const own = lines.slice(offset > 0 ? 1 : 0).filter((line) => line.trim() && !isNote(line));
    return own.join('\n');
  } catch {
    // A task that never started has no output.
    return '';
  }
}

/**
 * Lists the values to redact. Each line of a multi-line secret is listed too, since only one line of output is
 * returned.
 */
async function secretValues({ flags: { secretsDir: folder }, tools }: Agent): Promise<string[]> {
  if (folder === undefined) return [];
  const names = await readdir(folder, { recursive: true }).catch(() => []);
  const values = await Promise.all(names.map((name) => readRegular(join(folder, name)).then(String, () => '')));
  return [...values, ...tools.resolvedSecrets].flatMap((value) => [
    value.trim(),
    ...value.split(/\r?\n/).filter((line) => line.length >= 8),
  ]);
}
