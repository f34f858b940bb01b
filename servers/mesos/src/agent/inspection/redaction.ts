import { readStoredSecrets } from '#protocols/devcluster/stored-secrets';
import type { AgentTask } from '#protocols/mesos/agent-records';
import { maskSecrets } from '#support/secrets/mask';
import type { Agent } from '../agent.ts';

/** Removes secrets from a text or a document about a task. */
export async function redactForTask<T>(agent: Agent, task: AgentTask, content: T): Promise<T> {
  // The task's variables, labels and Docker parameters tell which other values are secret.
  return maskSecrets(content, { known: await listSecretValues(agent), context: task.info });
}

/** Lists the stored secrets, and those that tasks have received earlier. */
async function listSecretValues({ flags: { secretsDir: folder }, tools }: Agent): Promise<string[]> {
  return folder === undefined ? [] : [...(await readStoredSecrets(folder)), ...tools.resolvedSecrets];
}
