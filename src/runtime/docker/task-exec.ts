import { basename, join } from 'node:path';
import type Docker from 'dockerode';
import { taskLabels } from '../../protocols/docker-labels.ts';
import { taskRecordFile } from '../../protocols/mesos/task-record.ts';
import { parseEnvironment } from '../../support/processes/process.ts';
import type { TaskSandbox } from '../types.ts';
import { ignoreStatuses } from './engine/errors.ts';
import { runInside } from './exec.ts';

/**
 * Finds the container of a task; undefined if the task is a process on its node. Embedded agents label the container.
 * An upstream agent names it `mesos-` followed by the Mesos container id, which is also the name of the sandbox's
 * folder.
 */
export async function findTaskContainer(docker: Docker, { id, sandbox }: TaskSandbox): Promise<string | undefined> {
  const labelled = await docker.listContainers({ filters: { label: [`${taskLabels.task}=${id}`] } });
  if (labelled[0]) return labelled[0].Id;
  const upstream = await ignoreStatuses(docker.getContainer(`mesos-${basename(sandbox)}`).inspect(), 404);
  return upstream?.State.Running ? upstream.Id : undefined;
}

/**
 * Reads the environment and the user of a task that is a process on its node. It finds neither for the task of an
 * upstream agent, which writes no task record.
 */
export async function readTaskEnvironment(
  docker: Docker,
  container: string,
  node: string,
  { sandbox }: TaskSandbox,
): Promise<{ environment: Record<string, string>; user?: string }> {
  // The task's record has the pid of its first process as the second word.
  const script = 'read -r _ pid _ <"$1" && exec cat "/proc/$pid/environ" "/proc/$pid/status"';
  const command = ['sh', '-c', script, 'sh', join(sandbox, taskRecordFile)];
  const readAs = async (user?: string) => {
    const { output } = await runInside(docker, container, node, command, user);
    const end = output.lastIndexOf('\0') + 1;
    const [uid, gid] = ['Uid', 'Gid'].map(
      (name) => new RegExp(`^${name}:\\s+(\\d+)`, 'm').exec(output.slice(end))?.[1],
    );
    const environment = parseEnvironment(output.slice(0, end));
    return uid === undefined ? { environment } : { environment, user: `${uid}:${gid}` };
  };
  const readAsDefaultUser = await readAs();
  // In containers, root can't read the environment of other users' processes.
  return readAsDefaultUser.user === undefined || readAsDefaultUser.user === '0:0'
    ? readAsDefaultUser
    : readAs(readAsDefaultUser.user);
}
