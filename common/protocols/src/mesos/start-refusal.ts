// Reads why Docker has refused to create or start a task's container.
import { parseProgramEnd } from './program-end.ts';

/** Docker's client prints this before the engine's reason. */
const heading = 'Error response from daemon: ';

/** Each layer between the engine and the kernel adds such a clause, and together they would fill a quote. */
const runtimeClauses =
  /(?:(?:failed to create (?:shim )?task(?: for container)?|failed to create shim|OCI runtime create failed|runc create failed|unable to start container process|error during container init|\w+\.go:\d+|starting container process caused|container init caused): )+/;

export function dropRuntimeClauses(message: string): string {
  return message.replace(runtimeClauses, '');
}

/**
 * Returns Docker's error in one line, or undefined if the task has ended otherwise. The embedded agent has the reason in
 * the task's status, and an upstream one only in its stderr.
 * @param message the message of the task's last status
 */
export function findStartRefusal(message: string, stderr: readonly string[] = []): string | undefined {
  const { exitCode = 0, isOutOfMemory } = parseProgramEnd(message);
  // These are the exit codes of `docker run` itself.
  if (exitCode < 125 || exitCode > 127 || isOutOfMemory) return undefined;
  const reason =
    /^Container exited with status \d+: (.+)/s.exec(message)?.[1] ??
    stderr.findLast((line) => line.startsWith(`docker: ${heading}`))?.replace(`docker: ${heading}`, '');
  return reason && heading + dropRuntimeClauses(reason).replace(/\s+/g, ' ').trim();
}
