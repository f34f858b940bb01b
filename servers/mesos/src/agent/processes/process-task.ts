import { hasJobInput, isJobTask, lostOutputPrefix } from '#protocols/mesos/jobs';
import { saveTaskEnvironment } from '#protocols/mesos/task-exec-context';
import { usesHostNameResolution } from '#protocols/mesos/task-name-resolution';
import { readTaskRecord } from '#protocols/mesos/task-processes';
import type { CommandEnd, TaskRecord } from '#protocols/mesos/task-record';
import { sleep } from '#support/async/retry';
import { isAlive } from '#support/processes/process';
import { addCommandVariables, type ProcessEnvironment, readVariables } from '../tasks/environment.ts';
import { inferKillCause, type StartedTask, type TaskEnd, type TaskRunner } from '../tasks/lifecycle.ts';
import { prepareSandbox, type TaskTools } from '../tasks/prepare.ts';
import { toCommandLine } from '../tasks/probe.ts';
import type { TaskSpec } from '../tasks/task-spec.ts';
import { withTerminal } from '../tasks/task-terminal.ts';
import { chownVolumes, hasSecretFiles, prepareVolumes } from '../tasks/volumes.ts';
import type { RunningCommand } from './commands.ts';

/**
 * Runs a task's command as a process of the agent. Source: src/launcher/executor.cpp and slave.cpp of Apache Mesos.
 */
export function createProcessTaskRunner(tools: TaskTools, spec: TaskSpec): TaskRunner {
  const { task, directory, command, parent, secretsFolder } = spec;
  const ended = Promise.withResolvers<TaskEnd>();
  let runningCommand: RunningCommand | undefined;

  const readTaskVariables = async (): Promise<ProcessEnvironment> => {
    const variables = await readVariables(command, tools.resolveSecret);
    return { ...variables, ...(await tools.prepareProcessTrust({ ...spec.environment, ...variables })) };
  };

  const follow = (started: RunningCommand, variables: ProcessEnvironment): StartedTask => {
    runningCommand = started;
    void started.exited.then(async (commandEnd) => ended.resolve(await toTaskEnd(spec, commandEnd)));
    const environment = addCommandVariables(spec.environment, variables);
    return { checks: { prober: tools.prober, environment, directory, pid: started.pid } };
  };

  return {
    async start(killed) {
      const { resolveSecret, workDir } = tools;
      const volumes = { sandbox: directory, workDir, secretsFolder, resolveSecret, signal: killed, parent };
      const user = await prepareSandbox(tools, spec, killed, () => prepareVolumes(task, volumes));
      if (user) {
        await chownVolumes(task, user, tools, killed);
        if (hasSecretFiles(task)) await tools.chownTree(secretsFolder, user, killed);
      }
      const variables = await readTaskVariables();
      const environment = addCommandVariables(spec.environment, variables);
      // Further commands in the task need its environment. /proc only shows it on Linux, and not always for another
      // user.
      if (user || process.platform !== 'linux') await saveTaskEnvironment(secretsFolder, environment);
      killed.throwIfAborted();
      const launched = await tools.commands.launch({
        directory,
        command: withTerminal(task, toCommandLine(command)),
        environment,
        ...(user ? { user } : {}),
        namesOfHost: usesHostNameResolution(task),
        ...(isJobTask(task) ? { job: { hasInput: hasJobInput(task) } } : {}),
      });
      return follow(launched, variables);
    },

    async resume({ rebooted, stopped }) {
      const record = await recoverCommandRecord(tools, directory, rebooted);
      if (record && !record.end) {
        const variables = await readTaskVariables().catch(() => ({}));
        return follow(tools.commands.adopt(directory, record.leader), variables);
      }
      await tools.commands.killSandboxProcesses(directory);
      const end = record?.end ?? (stopped ? killedOutright : undefined);
      if (!end) return undefined;
      ended.resolve(await toTaskEnd(spec, end));
      return { endedBy: stopped ? 'node-stopped' : inferKillCause(end) };
    },

    ended: ended.promise,
    kill: (graceMs, waitsForAll) => runningCommand?.kill(graceMs, waitsForAll),
    release: () => runningCommand?.release(),
  };
}

/** A job whose command has succeeded fails if some of its output is missing. */
async function toTaskEnd({ task, directory }: TaskSpec, commandEnd: CommandEnd | undefined): Promise<TaskEnd> {
  const hasSucceeded = commandEnd && 'status' in commandEnd && commandEnd.status === 0;
  const loss = hasSucceeded && isJobTask(task) && (await readTaskRecord(directory))?.outputLoss;
  return loss ? { failure: `${lostOutputPrefix}its node can't store it: ${loss}` } : { commandEnd };
}

const killedOutright: CommandEnd = { signal: 'SIGKILL', coreDumped: false };

/**
 * Reads the record of a command that the agent's previous run started in this sandbox. The record has no `end` while
 * the command runs. If that agent was killed while starting the process, the record may appear a little later, so this
 * waits up to the executor reregistration timeout.
 * @returns undefined if the command's outcome is unknown
 */
export async function recoverCommandRecord(
  { scans, clock, reregistrationTimeoutMs }: Pick<TaskTools, 'scans' | 'clock' | 'reregistrationTimeoutMs'>,
  directory: string,
  rebooted: boolean,
): Promise<TaskRecord | undefined> {
  const deadline = clock.monotonic() + reregistrationTimeoutMs;
  for (;;) {
    const record = await readTaskRecord(directory);
    if (record) {
      if (record.end || (!rebooted && isAlive(record.leader))) return record;
      // The record may have been completed since.
      const last = await readTaskRecord(directory);
      return last?.end ? last : undefined;
    }
    const isStarting = !rebooted && (await scans.scan().catch(() => [])).some((process) => process.tag === directory);
    if (!isStarting || clock.monotonic() > deadline) return undefined;
    await sleep(20);
  }
}
