// Builds the task of a job.

import { moveSecretsToLabel } from '#protocols/devcluster/task-secrets';
import { defaultModelConfig } from '#protocols/marathon/definition/config';
import { containerInfo, urisOf } from '#protocols/marathon/task-container';
import { buildTaskEnvironment } from '#protocols/marathon/task-environment';
import type { AppContainer, AppDefinition, AppVolume } from '#protocols/marathon/types';
import { jobInputLabel, jobLabel, prepareLabel } from '#protocols/mesos/jobs';
import type { CommandInfo, EnvironmentVariable, Offer, TaskInfo } from '#protocols/mesos/types';
import { omitUndefined } from '#support/values/omit-undefined';

/** A command that runs once, as a task of Mesos. */
export interface Job {
  /** The program and its arguments. May be empty for an image with a default command. */
  command: readonly string[];
  cpus: number;
  /** Memory in megabytes. */
  mem: number;
  image?: string | undefined;
  /** The app whose image, variables, secrets, user, host mounts and network the job has. */
  app?: AppDefinition | undefined;
  env: readonly EnvironmentVariable[];
  /** Its standard input, which only embedded agents deliver. Without it, the command reads from /dev/null. */
  input?: AsyncIterable<Buffer> | undefined;
  /** The id of the app whose `prepare` this job runs. */
  preparedApp?: string;
  /** Whether a label names the job's secrets, as the cluster's upstream agents need it. */
  labelsSecrets?: boolean;
}

export function buildJobTask(job: Job, id: string, { agent_id, hostname }: Offer): TaskInfo {
  const { cpus, mem, input, app, preparedApp } = job;
  const scalar = (name: string, value: number) => ({ name, type: 'SCALAR' as const, scalar: { value } });
  const jobLabels = [jobLabel, ...(input ? [jobInputLabel] : [])].map((key) => ({ key, value: 'true' }));
  if (preparedApp) jobLabels.push({ key: prepareLabel, value: preparedApp });
  // Agents read devcluster's labels, such as the one that pins the image.
  const appLabels = Object.entries(app?.labels ?? {}).filter(([key]) => key.startsWith('devcluster.'));
  const program = app ? buildAppProgram(job, app, id, hostname) : buildPlainProgram(job);
  return {
    name: 'job',
    task_id: { value: id },
    agent_id,
    labels: { labels: [...jobLabels, ...appLabels.map(([key, value]) => ({ key, value }))] },
    resources: [scalar('cpus', cpus), scalar('mem', mem)],
    ...(job.labelsSecrets ? moveSecretsToLabel(program) : program),
  };
}

type Program = Pick<TaskInfo, 'command' | 'container'>;

function buildPlainProgram({ command, image, env }: Job): Program {
  const [program] = command;
  return {
    command: {
      shell: false,
      // With an image, the command is what follows the image's name in `docker run`.
      ...(image === undefined && program !== undefined ? { value: program } : {}),
      ...(command.length > 0 ? { arguments: [...command] } : {}),
      environment: { variables: [...env] },
    },
    ...(image === undefined ? {} : { container: { type: 'DOCKER', docker: { image, network: 'HOST' } } }),
  };
}

function buildAppProgram({ command, env }: Job, app: AppDefinition, taskId: string, host: string): Program {
  const [program = '', ...args] = command;
  const context = { config: defaultModelConfig, taskId, random: Math.random, enforceRole: false };
  const jobApp = { ...app, tty: false, ...(app.container && { container: toJobContainer(app.container, program) }) };
  const variables = [...buildTaskEnvironment(app, host, [], context), ...env];
  const isDocker = app.container?.type === 'DOCKER';
  return omitUndefined<Program>({
    container: containerInfo(jobApp, [], context),
    command: omitUndefined<CommandInfo>({
      shell: false,
      value: isDocker ? undefined : program,
      arguments: isDocker ? args : [...command],
      environment: { variables: [...new Map(variables.map((each) => [each.name, each])).values()] },
      uris: urisOf(app.fetch),
      user: app.user,
    }),
  });
}

/** These options of `docker run` would give the job the app's ports, names, addresses or way of running. */
const appOnlyParameters = new Set([
  ...['publish', 'p', 'publish-all', 'P', 'expose', 'name', 'hostname', 'h', 'net-alias', 'network-alias'],
  ...['ip', 'ip6', 'mac-address', 'entrypoint', 'restart', 'tty', 't'],
]);

/** The program replaces the image's entry point, which might start the server and ignore its arguments. */
function toJobContainer(container: AppContainer, program: string): AppContainer {
  const { docker, volumes = [] } = container;
  const parameters = (docker?.parameters ?? []).filter(({ key }) => !appOnlyParameters.has(key));
  return {
    ...container,
    volumes: volumes.filter((volume) => !isAppOnlyVolume(volume, volumes)),
    ...(docker && { docker: { ...docker, parameters: [...parameters, { key: 'entrypoint', value: program }] } }),
  };
}

/** Persistent and external volumes belong to the app's instances, and so do the mounts of a persistent volume. */
function isAppOnlyVolume(volume: AppVolume, volumes: readonly AppVolume[]): boolean {
  return 'hostPath' in volume ? volumes.some((other) => isMountOf(volume, other)) : !('secret' in volume);
}

function isMountOf(mount: AppVolume, volume: AppVolume): boolean {
  return 'hostPath' in mount && 'persistent' in volume && `${mount.hostPath}/`.startsWith(`${volume.containerPath}/`);
}

/** Lists the paths at which an app uses the volumes that its jobs lack. */
export function listMissingVolumes({ container }: Pick<AppDefinition, 'container'>): string[] {
  const volumes = container?.volumes ?? [];
  return volumes
    .filter((volume) => isAppOnlyVolume(volume, volumes) && !volumes.some((other) => isMountOf(other, volume)))
    .map(({ containerPath }) => containerPath);
}
