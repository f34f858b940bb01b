import { defaultModelConfig } from '#protocols/marathon/definition/config';
import { bindEndpoints, buildContainerEnvironment } from '#protocols/marathon/pod-environment';
import type { PodContainer, PodDefinition } from '#protocols/marathon/pods';
import { buildTaskEnvironment } from '#protocols/marathon/task-environment';
import type { AppDefinition, EnvValue } from '#protocols/marathon/types';
import type { EnvironmentVariable } from '#protocols/mesos/types';
import { maskSecrets } from '#support/secrets/mask';
import { secretKey } from '../names.ts';
import type { AddressTranslator } from './addresses.ts';
import { type ReportWarning, sandbox } from './manifest.ts';
import { type ConvertedPort, declaredPorts } from './ports.ts';

/** An entry of a container's `env`. */
export interface Variable {
  readonly name: string;
  readonly value?: string;
  readonly valueFrom?: Readonly<Record<string, unknown>>;
}

/** Values that differ between instances are left empty here. `translate` takes them from the pod's fields. */
const context = { config: defaultModelConfig, taskId: '', executorId: '', enforceRole: false, random: () => 0 };

/** `HOST` becomes the pod's address, so the container's port takes the place of the host port. */
const hostPortOf = ({ number, hadHostPort, wasChosen }: ConvertedPort) =>
  hadHostPort || wasChosen ? number : undefined;

/** The variables that Marathon and Mesos set for an app. */
export function variablesOfApp(app: AppDefinition, ports: readonly ConvertedPort[], keepsData: boolean): Variable[] {
  const hostPorts = declaredPorts(ports).map(hostPortOf);
  const ofDocker = app.container?.type === 'DOCKER' ? [{ name: 'MESOS_CONTAINER_NAME' }] : [];
  return translate([...buildTaskEnvironment({ ...app, env: {} }, '', hostPorts, context), ...ofDocker], keepsData);
}

/**
 * Returns the variables that Marathon and Mesos set for a container of a pod.
 * @param ports the ports of all containers of the pod
 */
export function variablesOfContainer(
  pod: PodDefinition,
  container: PodContainer,
  ports: readonly ConvertedPort[],
  keepsData: boolean,
): Variable[] {
  const endpoints = bindEndpoints(pod, ports.map(hostPortOf));
  const all = buildContainerEnvironment({ ...pod, env: {} }, { ...container, environment: {} }, '', endpoints, context);
  return translate(all, keepsData);
}

function translate(variables: readonly EnvironmentVariable[], keepsData: boolean): Variable[] {
  const fields: Readonly<Record<string, string>> = {
    HOST: 'status.podIP',
    MARATHON_APP_VERSION: `metadata.labels['${keepsData ? 'controller-revision-hash' : 'pod-template-hash'}']`,
    MESOS_CONTAINER_NAME: 'metadata.name',
    MESOS_EXECUTOR_ID: 'metadata.name',
    MESOS_TASK_ID: 'metadata.name',
  };
  return [...variables, { name: 'MESOS_SANDBOX', value: sandbox }].map(({ name, value = '' }) => {
    const fieldPath = fields[name];
    return fieldPath ? { name, valueFrom: { fieldRef: { fieldPath } } } : { name, value: escapeExpansion(value) };
  });
}

/** Warns about variables of the Mesos agent that the text uses, because Kubernetes doesn't set them. */
export function warnAboutUnsetVariables(text: string, variables: readonly Variable[], warn: ReportWarning): void {
  for (const [, used] of text.matchAll(/\$\{?((?:MESOS|LIBPROCESS)_\w+)/g))
    if (!variables.some(({ name }) => name === used))
      warn('env', `$${used} is not set, since there is no Mesos agent: set it under env, or do without it.`);
}

/** The definition's own variables. A secret's value is never written, only where Kubernetes finds it. */
export function ownVariables(
  env: Readonly<Record<string, EnvValue>>,
  secrets: Readonly<Record<string, { readonly source: string }>>,
  { addresses, warn }: { addresses: AddressTranslator; warn: ReportWarning },
): Variable[] {
  return Object.entries(env).flatMap(([name, value]): Variable[] => {
    if (!isName(name)) {
      const was = JSON.stringify(maskSecrets({ name, value }).value);
      warn('env', `Kubernetes doesn't take the name '${name}'. Its value was ${was}.`);
      return [];
    }
    if (!/^[-._a-z][-.\w]*$/i.test(name)) warn('env', `The name '${name}' needs Kubernetes 1.32 or later.`);
    if (typeof value === 'string') return [{ name, value: escapeExpansion(addresses.inVariable(name, value, warn)) }];
    return [{ name, valueFrom: { secretKeyRef: secretKey(value.secret, secrets) } }];
  });
}

/** A variable's name may have any printable ASCII characters except the equals sign. */
const isName = (name: string) => /^[ -<>-~]+$/.test(name);

/** Later variables replace earlier ones. */
export function mergeVariables(...lists: readonly (readonly Variable[])[]): Variable[] {
  return [...new Map(lists.flat().map((variable) => [variable.name, variable])).values()];
}

/** Escapes a text, because Kubernetes would expand `$(NAME)` and turn `$$` into `$`. */
export function escapeExpansion(text: string): string {
  return text.replace(/\${2,}|\$(?=\()/g, (dollars) => dollars + dollars);
}
