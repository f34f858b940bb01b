/**
 * Starts a task's container in these steps: create the sandbox, fetch the task's files, pull the image, and create and
 * start the container. Tasks of both the Docker containerizer and the Mesos containerizer take this path.
 */

import { taskLabels } from '#protocols/devcluster/docker-labels';
import { noteMarkers } from '#protocols/devcluster/markers';
import { EngineError, retryWhileEngineDown } from '#protocols/docker/engine';
import { hasJobInput, isJobTask } from '#protocols/mesos/jobs';
import { untilAborted } from '#support/async/promises';
import { messageOf } from '#support/errors';
import { appendToSandboxStderr } from '../sandbox/folders.ts';
import { readVariables } from '../tasks/environment.ts';
import { getContainerImage, usesDockerContainerizer } from '../tasks/infos.ts';
import { ExecutorError } from '../tasks/lifecycle.ts';
import { prepareSandbox } from '../tasks/prepare.ts';
import type { TaskSpec } from '../tasks/task-spec.ts';
import { chownVolumes, readSecret } from '../tasks/volumes.ts';
import { addAliasTrust } from './alias-trust.ts';
import { createTaskContainer, toDockerRunExitCode } from './create-container.ts';
import { inspectNodeContainer } from './group-network.ts';
import { startJobOutputCopy, stopJobOutputCopy } from './job-output.ts';
import { limitLogConfig } from './log-limits.ts';
import { type LogSizes, readLogSizes } from './logs.ts';
import { buildMesosContainer } from './mesos-container.ts';
import { prepareMounts, prepareVolumeMounts } from './mounts.ts';
import { mountNameFiles } from './name-files.ts';
import { isNodeNetwork, selectMesosNetwork, type TaskNetwork } from './network.ts';
import { buildDockerContainer, buildDockerTaskNetwork, type TaskContainer } from './task-container.ts';
import type { DockerTask, OpenNetwork, RunningContainer } from './tools.ts';

/**
 * @param killed aborted when the task is killed before its container has started
 * @param onStarting reports TASK_STARTING, once. It is called when the container exists, or can't be created.
 * @throws Error with a message for the task's status
 */
export async function startTaskContainer(
  task: DockerTask,
  killed: AbortSignal,
  onStarting: () => void,
): Promise<RunningContainer> {
  const { docker, spec, lifetime, name } = task;
  // The executor of a task group starts before its containers, so its tasks report TASK_STARTING at once.
  if (spec.parent) onStarting();
  const { groupNetwork, buildContainer } = await (usesDockerContainerizer(spec.task)
    ? prepareDockerContainer(task, killed)
    : prepareMesosContainer(task, killed));
  // The container's output will be appended to the sandbox's `stdout` and `stderr`, from these sizes on.
  const logSizes = await readLogSizes(spec.directory);
  const taskContainer = buildContainer(buildLabels(task, logSizes));
  const { HostConfig } = taskContainer.request;
  // A job's output is copied from the attached container (job-output.ts), so the engine keeps no log of it.
  HostConfig.LogConfig = isJobTask(spec.task)
    ? { Type: 'none', Config: {} }
    : limitLogConfig(HostConfig.LogConfig, spec.outputBytes);
  if (hasJobInput(spec.task)) Object.assign(taskContainer.request, { OpenStdin: true, StdinOnce: true });
  if (isNodeNetwork(taskContainer.network)) await mountNameFiles(HostConfig, spec.secretsFolder);
  const containerStart = createAndStartContainer(task, taskContainer, killed, onStarting);
  try {
    return {
      ...(await untilAborted(containerStart, killed)),
      taskNetwork: taskContainer,
      groupNetwork,
      sizes: logSizes,
    };
  } catch (error) {
    // A hanging engine may still start the container, so remove it afterwards. If the agent is stopping, its next run
    // takes the container over.
    if (!lifetime.signal.aborted)
      void containerStart
        .catch(() => {})
        .then(() => {
          stopJobOutputCopy(spec.directory);
          // A container whose program can't be executed is kept like an ended one, so that it can be inspected.
          if (error instanceof EngineError && /\bexec\b/.test(error.message)) docker.retire(name);
          else docker.discard(name);
        });
    throw usesDockerContainerizer(spec.task) && !killed.aborted ? await toDockerRunError(spec, error) : error;
  }
}

/** Returns the network of the task's container, whether this agent or an earlier one created the container. */
export function selectTaskNetwork({ docker, spec }: DockerTask, groupNetwork: OpenNetwork | undefined): TaskNetwork {
  if (usesDockerContainerizer(spec.task)) return buildDockerTaskNetwork(spec.task, docker.placement);
  // The ports of a group lead to the container that holds its network.
  return selectMesosNetwork(groupNetwork ? [{ name: groupNetwork.mode }] : spec.networks, docker.placement);
}

/** The result of preparing a task's sandbox and image, from which the request for its container is built. */
interface Prepared {
  /** The network of the task's group, if the group has its own. */
  groupNetwork?: OpenNetwork | undefined;
  /** @throws Error with a message for the task's status */
  buildContainer(labels: Record<string, string>): TaskContainer;
}

async function prepareDockerContainer(task: DockerTask, signal: AbortSignal): Promise<Prepared> {
  const { docker, spec, name } = task;
  const { common } = await prepareFiles(task, signal);
  const { image = '', force_pull_image: force = false } = spec.task.container?.docker ?? {};
  const reference = await docker.fetchImage({ image, pins: spec.imagePins, force, sandbox: spec.directory }, signal);
  return {
    buildContainer(labels) {
      try {
        const container = buildDockerContainer(spec.task, { ...common, name, labels });
        return { ...container, request: { ...container.request, Image: reference } };
      } catch (error) {
        throw new ExecutorError(`Failed to create docker run options: ${messageOf(error)}`);
      }
    },
  };
}

async function prepareMesosContainer(task: DockerTask, signal: AbortSignal): Promise<Prepared> {
  const { docker, spec } = task;
  const { common, user } = await prepareFiles(task, signal);
  if (user) await chownVolumes(spec.task, user, task.tools, signal);
  const image = await fetchMesosImage(task, signal);
  const profile = spec.task.container?.linux_info?.seccomp?.profile_name;
  if (profile !== undefined)
    await appendToSandboxStderr(
      spec.directory,
      `${noteMarkers.missingSeccompProfile} '${profile}' doesn't exist here: the container uses the Docker engine's default`,
    );
  const imageInfo = await retryWhileEngineDown(
    () => docker.engine.findImage(image),
    signal,
    docker.flags.launchTimeoutMs,
  );
  const groupNetwork = task.group && (await untilAborted(task.group.opened, signal));
  const mounts = [...common.mounts, ...(await prepareVolumeMounts(task))];
  const environment = { ...spec.environment, ...(groupNetwork ? { MESOS_CONTAINER_IP: groupNetwork.reachedAt } : {}) };
  const container = { ...common, mounts, image, config: imageInfo?.Config ?? {}, environment, user };
  const network = selectTaskNetwork(task, groupNetwork);
  return {
    groupNetwork,
    buildContainer: (labels) => buildMesosContainer(spec.task, { ...container, labels, at: network }),
  };
}

/** Creates the sandbox with the task's files, and collects the settings that both containerizers need. */
async function prepareFiles(task: DockerTask, signal: AbortSignal) {
  const { tools, docker, spec } = task;
  const user = await prepareSandbox(tools, spec, signal);
  const variables = await readVariables(spec.command, tools.resolveSecret);
  const mounts = await prepareMounts(task);
  const { placement, ip, flags } = docker;
  const { limitCpus, dns, mappedSandbox } = flags;
  return {
    user,
    common: { variables, mounts, sandbox: spec.directory, placement, ip, limitCpus, dns, mappedSandbox },
  };
}

/** @returns the image's name or id. A task without an image gets the node's, since it expects the node's programs. */
async function fetchMesosImage({ docker, spec, tools }: DockerTask, signal: AbortSignal): Promise<string> {
  const { container } = spec.task;
  const name = getContainerImage(container);
  if (name === undefined) return (await inspectNodeContainer(docker, signal)).Image;
  const { type, docker: dockerImage, cached = true } = container?.mesos?.image ?? {};
  if (type === 'APPC') throw new Error(`the image '${name}' is of the type APPC; this agent only runs Docker images`);
  const config = dockerImage?.config && (await readSecret(dockerImage.config, tools.resolveSecret)).toString('utf8');
  const sandbox = spec.directory;
  return docker.fetchImage(
    { image: name, pins: spec.imagePins, force: !cached, sandbox, ...(config === undefined ? {} : { config }) },
    signal,
  );
}

async function createAndStartContainer(
  task: DockerTask,
  taskContainer: TaskContainer,
  signal: AbortSignal,
  onStarting: () => void,
): Promise<Pick<RunningContainer, 'id'>> {
  const { docker, spec } = task;
  const fillTrustStores = await addAliasTrust(task, taskContainer.request, signal);
  // Swarm looks for the container at the task's first status update, so that is only sent now. If the engine rejects
  // the request, the failure still follows that update.
  const id = await createTaskContainer(docker, spec.containerId, taskContainer, signal).finally(onStarting);
  await fillTrustStores?.(id);
  signal.throwIfAborted();
  const { launchTimeoutMs } = docker.flags;
  const attach = () => startJobOutputCopy(spec.directory, (stop) => docker.engine.attach(id, stop));
  if (isJobTask(spec.task)) await retryWhileEngineDown(attach, signal, launchTimeoutMs);
  await retryWhileEngineDown(() => docker.engine.start(id), signal, launchTimeoutMs);
  return { id };
}

/** Converts an error to the message that upstream reports when `docker run` fails in this way. */
async function toDockerRunError({ directory }: TaskSpec, error: unknown): Promise<ExecutorError> {
  const message = messageOf(error);
  if (!(error instanceof EngineError)) return new ExecutorError(`Failed to run docker container: ${message}`);
  await appendToSandboxStderr(directory, `docker: Error response from daemon: ${message}.`);
  return new ExecutorError(`Container exited with status ${toDockerRunExitCode(message)}: ${message}`);
}

function buildLabels({ docker, spec }: DockerTask, sizes: LogSizes): Record<string, string> {
  return {
    ...docker.ownLabels,
    [taskLabels.agent]: docker.agentId(),
    [taskLabels.framework]: spec.frameworkId,
    [taskLabels.task]: spec.task.task_id.value,
    [taskLabels.container]: spec.containerId,
    [taskLabels.logStart]: `${sizes.stdout},${sizes.stderr}`,
  };
}
