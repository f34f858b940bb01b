import { convertProcessSignalToExitCode } from 'node:util';
import { readTaskExecContext } from '#protocols/mesos/task-exec-context';
import { readTaskRecord } from '#protocols/mesos/task-processes';
import { adaptCommands } from '#support/command-lines';
import { DevclusterError, messageOf } from '#support/errors';
import { buildEnterViewPrefix } from '#support/files/file-view';
import { isAlive } from '#support/processes/process';
import { isMissingProgram } from '#support/processes/program-path';
import type { ClusterPlan, NodePlan } from '../../topology/types.ts';
import { nodeEnvironment } from '../node-environment.ts';
import type { TaskSandbox } from '../types.ts';

/**
 * Runs a command on this machine, which all nodes share, with this process's own terminal: with the node's environment
 * and data folder, or in a task's sandbox with the task's environment.
 * @returns its exit code; 128 and the signal's number if a signal ended it
 */
export async function execOnNode(
  plan: ClusterPlan,
  node: NodePlan,
  command: readonly string[],
  task?: TaskSandbox,
): Promise<number> {
  const [file, ...args] = command;
  if (!file) throw new DevclusterError('usage', 'NO_COMMAND', 'There is no command to run');
  const { within, ...spawnOptions } = task
    ? await buildTaskSpawnOptions(task)
    : { within: [], cwd: node.allocation.dataDir, env: nodeEnvironment(plan, node) };
  const { execa } = await import('execa');
  const [first = file, ...others] = [...within, file, ...args];
  const result = await execa(first, others, { ...spawnOptions, stdio: 'inherit', reject: false });
  if (result.exitCode !== undefined) return result.exitCode;
  if (result.signal) return convertProcessSignalToExitCode(result.signal as NodeJS.Signals);
  const isMissing = isMissingProgram(result.cause, first, spawnOptions.env.PATH);
  throw new DevclusterError(
    'missing',
    'COMMAND_NOT_STARTED',
    isMissing ? `There is no program '${file}' on the PATH` : `'${file}' can't be run: ${messageOf(result.cause)}`,
    { hint: 'Nodes that are local processes have the commands of this machine.' },
  );
}

/**
 * Builds the options that run a command as the task runs: in its sandbox and file system, as its user, and with its
 * environment plus this terminal's TERM. `within` is the command prefix that enters the task's file system.
 * @throws DevclusterError notFound when the task has ended, missing if the environment can't be read
 */
async function buildTaskSpawnOptions({ id, sandbox }: TaskSandbox) {
  const record = await readTaskRecord(sandbox);
  if (!record || record.end || !isAlive(record.leader))
    throw new DevclusterError('notFound', 'TASK_ENDED', `The task '${id}' is no longer running`, {
      hint: adaptCommands('See `devcluster apps --tasks`.'),
    });
  const { environment, uid, gid } = await readTaskExecContext(sandbox, record.leader).catch((error: unknown) => {
    throw new DevclusterError('missing', 'NO_TASK_ENVIRONMENT', `The environment of '${id}' can't be read`, {
      hint: `Its sandbox is ${sandbox}.`,
      cause: error,
    });
  });
  const { TERM } = process.env;
  const env: Record<string, string> = { ...(TERM === undefined ? {} : { TERM }), ...environment };
  const spawnOptions = { cwd: sandbox, env, extendEnv: false };
  const within = buildEnterViewPrefix(record.leader.pid, sandbox);
  if (uid === process.getuid?.()) return { within, ...spawnOptions };
  if (within.length === 0) return { within, ...spawnOptions, uid, gid };
  // Only root may enter the view, so the change of users comes after it.
  return {
    within: [...within, '/usr/bin/setpriv', `--reuid=${uid}`, `--regid=${gid}`, '--clear-groups'],
    ...spawnOptions,
  };
}
