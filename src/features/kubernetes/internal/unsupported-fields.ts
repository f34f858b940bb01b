// Warns about the fields of a definition that the conversion drops.

import { type AppField, appFields } from '#protocols/marathon/app-fields';
import { isResident } from '#protocols/marathon/definition/normalize';
import { executorResources } from '#protocols/marathon/definition/schema-parts';
import type { PodDefinition } from '#protocols/marathon/pods';
import type { AppDefinition, PortMapping } from '#protocols/marathon/types';
import { maskSecrets } from '#support/secrets/mask';
import type { ReportWarning } from './manifest.ts';

type AppOrPod = Partial<AppDefinition> & Partial<Omit<PodDefinition, keyof AppDefinition>>;

const restartAdvice = 'Kubernetes waits 10 s before it restarts a program, later up to 5 minutes.';
const linuxAdvice = 'See seccompProfile under securityContext, and an emptyDir with `medium: Memory` at /dev/shm.';

const hostPortAdvice = 'If others need the port at the address of the nodes, set hostPort beside containerPort.';

/** Each field without a counterpart, with a function that reads it and advice on what to do instead. */
const unsupportedFields: readonly (readonly [
  field: string,
  find: (definition: AppOrPod) => unknown,
  advice: string,
])[] = [
  ['acceptedResourceRoles', (each) => each.acceptedResourceRoles, 'Nodes have no roles, but labels and taints.'],
  ['backoffFactor', (each) => each.backoffFactor, restartAdvice],
  ['backoffSeconds', (each) => each.backoffSeconds, restartAdvice],
  ['maxLaunchDelaySeconds', (each) => each.maxLaunchDelaySeconds, restartAdvice],
  [
    'check',
    (each) => each.check,
    'Its results were only shown. Make it the readinessProbe if traffic should wait for it.',
  ],
  ['healthChecks', (each) => each.healthChecks?.slice(1), 'A container has one check. Let it answer for these too.'],
  ['dependencies', (each) => each.dependencies, 'All apps start at once: let the program wait for what it needs.'],
  ['executor', (each) => each.executor, 'Put what the executor does into the image.'],
  ['executorResources', (each) => each.executorResources, 'There is no executor that needs them.'],
  ['killSelection', (each) => each.killSelection, 'Kubernetes chooses by itself which pods go.'],
  ['role', (each) => each.role, 'Divide a cluster by namespaces, each with a ResourceQuota.'],
  [
    'unreachableStrategy',
    (each) => each.unreachableStrategy,
    'Pods of a lost node are replaced after 5 minutes, or as tolerations say.',
  ],
  [
    'networks',
    (each) => each.networks?.filter(({ name, labels }) => name || labels),
    'Pods have one network. See NetworkPolicy for what it kept apart.',
  ],
  ['linuxInfo', (each) => each.linuxInfo ?? each.container?.linuxInfo, linuxAdvice],
  ['containers.linuxInfo', (each) => each.containers?.flatMap(({ linuxInfo = [] }) => linuxInfo), linuxAdvice],
  [
    'containers.labels',
    (each) => each.containers?.flatMap(({ labels }) => (labels ? [labels] : [])),
    'Containers have no labels.',
  ],
  [
    'container.docker.credential',
    (each) => each.container?.docker?.credential,
    'Logins for registries are secrets: see imagePullSecrets.',
  ],
  ['container.portMappings', (each) => each.container?.portMappings?.filter(hasHostPort), hostPortAdvice],
  [
    'containers.endpoints',
    (each) => each.containers?.flatMap(({ endpoints = [] }) => endpoints.filter(hasHostPort)),
    hostPortAdvice,
  ],
  [
    'requirePorts',
    (each) => (each.requirePorts ? each.portDefinitions?.filter(({ port }) => port > 0) : []),
    hostPortAdvice,
  ],
  ['ports.labels', labelsOfPorts, 'Ports have no labels.'],
];

/** Maps options of `docker run` to their equivalents in a pod's specification. */
const dockerOptions: Readonly<Record<string, string>> = {
  'add-host': 'hostAliases',
  'cap-add': 'securityContext.capabilities.add',
  'cap-drop': 'securityContext.capabilities.drop',
  dns: 'dnsConfig.nameservers',
  entrypoint: 'command',
  env: 'env',
  hostname: 'hostname',
  // The program isn't the first process there either.
  init: 'shareProcessNamespace',
  label: 'an annotation',
  'shm-size': 'an emptyDir with `medium: Memory` at /dev/shm',
  sysctl: 'securityContext.sysctls',
  user: 'securityContext.runAsUser',
  volume: 'a volume with its volumeMount',
  workdir: 'workingDir',
};

const hasHostPort = ({ hostPort = 0 }: Pick<PortMapping, 'hostPort'>) => hostPort > 0;

function labelsOfPorts({ container, portDefinitions = [] }: AppOrPod): unknown[] {
  const labels = (container?.portMappings ?? portDefinitions).flatMap((port) => Object.entries(port.labels ?? {}));
  return labels.filter(([key]) => !key.startsWith('VIP_')).map((entry) => entry.join('='));
}

/** Warns about each Docker parameter, and about each unsupported field that differs from Marathon's default. */
export function warnAboutUnsupportedFields(definition: AppDefinition | PodDefinition, warn: ReportWarning): void {
  const isPod = 'containers' in definition;
  const keepsData = isPod ? definition.volumes.some((volume) => 'persistent' in volume) : isResident(definition);
  const fieldDefaults: Readonly<Record<string, AppField>> = {
    ...appFields,
    ...(isPod && { executorResources: { default: executorResources.of({}) } }),
    ...(keepsData && { unreachableStrategy: { default: 'disabled' } }),
  };
  for (const { key, value } of (isPod ? undefined : definition.container?.docker?.parameters) ?? [])
    warn(
      'container.docker.parameters',
      `\`docker run --${key}=${maskSecrets({ key, value }).value}\` is ${dockerOptions[key] ?? 'a matter of the nodes'} in Kubernetes.`,
    );
  for (const [field, find, advice] of unsupportedFields) {
    const fieldValue = find(definition) ?? [];
    const value = JSON.stringify(fieldValue);
    if (value !== '[]' && value !== JSON.stringify(fieldDefaults[field]?.default))
      warn(field, `${advice} It was ${JSON.stringify(maskSecrets(fieldValue))}.`);
  }
}
