import { readdir } from 'node:fs/promises';
import { join } from 'node:path';
import { readRegularFile } from '../../../support/files/file-io.ts';
import { redact } from '../../../support/secrets/redact.ts';
import type { Agent } from '../agent.ts';
import type { AgentTask } from '../records.ts';

/** Removes secrets from a text or a document about a task. */
export async function redactForTask<T>(agent: Agent, task: AgentTask, content: T): Promise<T> {
  // The task's variables, labels and Docker parameters tell which other values are secret.
  const [, redacted] = redact<unknown>([task.info, content], await listSecretValues(agent));
  return redacted?.content as T;
}

/** Lists the values to redact. Each line of a multi-line secret is listed too, since output may have only some. */
async function listSecretValues({ flags: { secretsDir: folder }, tools }: Agent): Promise<string[]> {
  if (folder === undefined) return [];
  const names = await readdir(folder, { recursive: true }).catch(() => []);
  const values = await Promise.all(names.map((name) => readRegularFile(join(folder, name)).then(String, () => '')));
  return [...values, ...tools.resolvedSecrets].flatMap((value) => [
    value.trim(),
    ...value.split(/\r?\n/).filter((line) => line.length >= 8),
  ]);
}
