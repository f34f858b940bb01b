// Reads the texts in which a job, an app or a pod may name a server: its variables, its secrets and its command.

import { definitionVariables } from '#protocols/marathon/task-environment';
import type { AppDefinition } from '#protocols/marathon/types';
import { ifFound } from '#support/errors';
import type { OperationContext } from '../../context.ts';
import { listTextsFromShell } from '../../definitions/masked-values.ts';
import type { ParsedDefinition } from '../../preflight/types.ts';
import { formatExec } from '../../preflight/workloads.ts';
import { openSecretStore } from '../../secrets/cluster-secrets.ts';
import type { AppJob } from '../app-job.ts';
import type { JobText } from './database-uses.ts';

type Workload = ParsedDefinition['spec'];

/** What one container of a workload is started with. */
interface Launch {
  env: AppDefinition['env'];
  /** These variables override those of `env`. */
  overrides?: AppJob['env'];
  /** The path of each secret file, with the name that the workload has for its secret. */
  secretFiles: readonly { path: string; secret: string }[];
  command: string;
}

/** A command that gets an app's variables on the host machine. */
export interface LocalCommand {
  app: AppDefinition;
  /** The values that the command gets for the app's variables, with local addresses in place of the cluster's. */
  variables: Readonly<Record<string, string>>;
  /** The program and its arguments. It is empty if the user starts the program. */
  command: readonly string[];
}

export function listJobTexts(context: OperationContext, cluster: string, job: AppJob): Promise<JobText[]> {
  const launch = { ...describeAppLaunch(job.app), overrides: job.env, command: job.command.join(' ') };
  return listTexts(context, cluster, job.app, launch);
}

/** A command on the host machine gets neither secret files nor Docker's parameters, and `env NAME=…` overrides a variable. */
export async function listLocalCommandTexts(
  context: OperationContext,
  cluster: string,
  { app, variables, command }: LocalCommand,
): Promise<JobText[]> {
  const end = command[0] === 'env' ? command.findIndex((word, i) => i > 0 && !/^\w+=/.test(word)) : 0;
  const overrides = command
    .slice(1, end < 0 ? undefined : end)
    .map((word) => ({ name: word.replace(/=.*/s, ''), value: word.replace(/^\w+=/, '') }));
  const launch = { env: app.env, overrides, secretFiles: [], command: command.slice(end).join(' ') };
  const { container: _, ...withoutContainer } = app;
  const texts = await listTexts(context, cluster, withoutContainer, launch);
  return texts.map((text) => (text.origin === 'env' ? { ...text, value: variables[text.name] ?? '' } : text));
}

/** Returns one list for an app, and one for each container of a pod. */
export function listContainerTexts(
  context: OperationContext,
  cluster: string,
  workload: Workload,
): Promise<JobText[][]> {
  return Promise.all(listLaunches(workload).map((launch) => listTexts(context, cluster, workload, launch)));
}

function listLaunches(workload: Workload): Launch[] {
  if (!('containers' in workload)) return [describeAppLaunch(workload)];
  return workload.containers.map(({ environment, exec, volumeMounts = [] }) => ({
    env: { ...workload.env, ...environment },
    secretFiles: volumeMounts.flatMap(({ name, mountPath }) => {
      const volume = workload.volumes.find((each) => each.name === name);
      return volume && 'secret' in volume ? { path: mountPath, secret: volume.secret } : [];
    }),
    command: formatExec(exec),
  }));
}

function describeAppLaunch({ env, container, cmd, args }: AppDefinition): Launch {
  const secretFiles = (container?.volumes ?? [])
    .filter((volume) => 'secret' in volume)
    .map(({ containerPath, secret }) => ({ path: containerPath, secret }));
  return { env, secretFiles, command: cmd ?? args?.join(' ') ?? '' };
}

async function listTexts(
  context: OperationContext,
  cluster: string,
  workload: Workload,
  { env, overrides = [], secretFiles, command }: Launch,
): Promise<JobText[]> {
  const store = openSecretStore(context, cluster);
  const readSecret = async (origin: JobText['origin'], name: string, source = ''): Promise<JobText> => ({
    origin,
    name,
    value: `${(await ifFound(store.read(source))) ?? ''}`,
    isSecret: true,
  });
  const shellTexts = listTextsFromShell(workload);
  const toText = (origin: JobText['origin'], name: string, value = ''): JobText => ({
    origin,
    name,
    value,
    isSecret: shellTexts.some((text) => value.includes(text)),
  });
  const variables = new Map(
    [...definitionVariables(env, workload.secrets), ...overrides].map((each) => [each.name, each]),
  );
  return Promise.all([
    ...[...variables.values()].map(({ name, value, secret }) => {
      const origin = overrides.some((each) => each.name === name) ? 'option' : 'env';
      return secret ? readSecret(origin, name, secret.reference?.name) : toText(origin, name, value);
    }),
    ...secretFiles.map(({ path, secret }) => readSecret('file', path, workload.secrets[secret]?.source)),
    ...listParameters(workload, 'env', 'e').map((value) =>
      toText('option', value.replace(/=.*/s, ''), value.replace(/^.*?=/, '')),
    ),
    toText('command', 'The command', command),
  ]);
}

/** Lists the values of an app's Docker parameters with these keys. A pod has none. */
export function listParameters(workload: Workload, ...keys: string[]): string[] {
  const parameters = 'containers' in workload ? [] : (workload.container?.docker?.parameters ?? []);
  return parameters.filter(({ key }) => keys.includes(key)).map(({ value }) => value);
}

/** Maps the names that Docker adds to a container's hosts file to their addresses. */
export function listHostEntries(workload: Workload): Map<string, string> {
  const parseEntry = (value: string) => value.toLowerCase().split(/[:=](.*)/, 2) as [string, string];
  return new Map(listParameters(workload, 'add-host').map(parseEntry));
}
