// Stops the tasks of a node in Docker: those with containers through the engine, and the others inside the node's own.
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import type Docker from 'dockerode';
import { journalPath } from '#protocols/mesos/task-processes';
import { settleAll } from '#support/async/promises';
import { packageRoot } from '#support/package/package-root';
import { readFirstFile } from '#support/tar/entries';
import { hasService } from '../../topology/services.ts';
import type { ClusterPlan, NodePlan } from '../../topology/types.ts';
import type { TaskStop, TaskStopper, TaskStopRequest, TaskStopResult } from '../task-stops.ts';
import { type ClusterContainer, isContainerAlive } from './cluster-containers.ts';
import { createArchiveFetcher, HiddenFilesError } from './engine/container-files.ts';
import type { DockerEngine } from './engine/engine.ts';
import { ignoreStatuses } from './engine/errors.ts';
import { runToEnd } from './exec.ts';
import { imagePaths } from './images/embedded-image.ts';
import { containersOfNode } from './lifecycle.ts';

const sigkillExitCode = 137;

export function createTaskStopper(engine: DockerEngine): TaskStopper {
  return {
    readJournal: (plan, node, workDir) => engine.with((docker) => readJournal(docker, plan, node, workDir)),
    stopTasks: (plan, node, request) => engine.with((docker) => stopTasks(docker, plan, node, request)),
  };
}

async function readJournal(
  docker: Docker,
  plan: ClusterPlan,
  node: NodePlan,
  workDir: string,
): Promise<string | undefined> {
  const { units, tasks } = await containersOfNode(docker, plan, node);
  const host = units.find(({ isHost }) => isHost);
  if (!host || ![host, ...tasks].some(isContainerAlive)) return undefined;
  try {
    const archive = await createArchiveFetcher(docker.getContainer(host.id))(journalPath(workDir));
    return archive && (await readFirstFile(archive))?.toString();
  } catch (error) {
    if (!(error instanceof HiddenFilesError)) throw error;
    const result = await ignoreStatuses(runToEnd(docker, host.id, ['cat', journalPath(workDir)]), 404, 409);
    return result?.code === 0 ? result.output : undefined;
  }
}

async function stopTasks(docker: Docker, plan: ClusterPlan, node: NodePlan, request: TaskStopRequest): Promise<void> {
  const { units, tasks: containers } = await containersOfNode(docker, plan, node);
  const host = units.find(({ isHost, state }) => isHost && state === 'running');
  const findContainer = ({ id }: TaskStop) => containers.find((each) => each.taskId === id && isContainerAlive(each));
  const stopInOwnContainer = async (task: TaskStop) => {
    const container = findContainer(task);
    if (!container) return;
    const wasKilled = !request.keepsContainers && (await stopContainer(docker, container, task.graceMs));
    request.onEnded({ id: task.id, wasKilled });
  };
  const processTasks = request.tasks.filter((task) => !findContainer(task));
  await settleAll([
    ...request.tasks.map(stopInOwnContainer),
    // The tasks of an upstream agent never run in the host's container.
    ...(host && hasService(node, 'mesos-agent', 'embedded')
      ? [stopInHostContainer(docker, host, { ...request, tasks: processTasks })]
      : []),
  ]);
}

/** @returns whether the container had to be killed */
async function stopContainer(docker: Docker, { id }: ClusterContainer, graceMs: number): Promise<boolean> {
  const container = docker.getContainer(id);
  const deadline = performance.now() + graceMs;
  await ignoreStatuses(container.stop({ t: Math.ceil(graceMs / 1000) }), 304, 404, 409);
  if (performance.now() < deadline) return false;
  return (await ignoreStatuses(container.inspect(), 404))?.State.ExitCode === sigkillExitCode;
}

/** The program is passed as text, since the node may run another build's image, whose program takes other arguments. */
async function stopInHostContainer(docker: Docker, host: ClusterContainer, request: TaskStopRequest): Promise<void> {
  const { workDir, tasks, onEnded } = request;
  const program = await readFile(join(packageRoot(), 'dist', 'stop-tasks.cjs'), 'utf8');
  const command = [imagePaths.node, '-e', program, workDir, ...tasks.map((task) => JSON.stringify(task))];
  const onLine = (line: string) => line.startsWith('{"id"') && onEnded(JSON.parse(line) as TaskStopResult);
  const { code } = await runToEnd(docker, host.id, command, { onLine });
  if (code !== 0) throw new Error(`the program that stops them in ${host.name} exited with ${code}`);
}
