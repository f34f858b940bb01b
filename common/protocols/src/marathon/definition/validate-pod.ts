/** The rules of pods, with Marathon's own texts. Source: api/v2/validation/PodsValidation.scala of Marathon. */
import type { FieldErrors } from '../types.ts';
import type { ModelConfig } from './config.ts';
import { validateConstraint } from './constraint-errors.ts';
import { createErrorCollector, type ErrorCollector } from './json-check.ts';
import { isAbsolute, rootPath, validatePathId } from './path-id.ts';
import type { RawPod, RawPodContainer } from './raw.ts';
import {
  checkEnvironment,
  checkLimits,
  checkRoles,
  checkSecrets,
  checkTimeout,
  formatScalaDouble,
} from './validate.ts';
import {
  checkHostPort,
  checkNetworkNames,
  checkNetworks,
  checkPersistentInfo,
  checkPullSecret,
  describeMissingFeature,
  isUnique,
  type RuleContext,
} from './validate-container.ts';

function checkEndpoints(container: RawPodContainer, pod: RawPod, path: string, errors: ErrorCollector): void {
  const modes = pod.networks.map(({ mode }) => mode);
  container.endpoints?.forEach((endpoint, index) => {
    const at = `${path}/endpoints(${index})`;
    checkNetworkNames(endpoint, pod.networks, at, errors);
    if (modes.includes('host') && endpoint.containerPort !== undefined)
      errors.add(`${at}/containerPort`, 'is not allowed when using host-mode networking');
    if (modes.includes('container') && endpoint.containerPort === undefined)
      errors.add(`${at}/containerPort`, 'is required when using container-mode networking');
    if (!isUnique(endpoint.protocol ?? []))
      errors.add(`${at}/protocol`, 'Duplicate protocols within the same endpoint are not allowed');
    checkHostPort(endpoint, pod.networks, at, errors);
  });
}

function checkHealth(container: RawPodContainer, path: string, errors: ErrorCollector): void {
  const { healthCheck: check, endpoints = [] } = container;
  if (!check) return;
  const at = `${path}/healthCheck`;
  checkTimeout(check, at, errors);
  for (const kind of ['http', 'tcp'] as const) {
    const target = check[kind];
    if (target && !endpoints.some(({ name }) => name === target.endpoint))
      errors.add(`${at}/${kind}/endpoint`, 'contained in the container endpoints');
  }
  if ([check.http, check.tcp, check.exec].filter((kind) => kind !== undefined).length !== 1)
    errors.add(at, 'Only one of http, tcp, or command may be specified');
}

function checkContainer(container: RawPodContainer, pod: RawPod, path: string, context: RuleContext): void {
  const { errors } = context;
  const { resources, resourceLimits, image } = container;
  checkLimits(resourceLimits, resources, `${path}/resourceLimits`, errors);
  if (resourceLimits && pod.legacySharedCgroups)
    errors.add(`${path}/resourceLimits`, 'resourceLimits cannot be defined if legacySharedCgroups is enabled');
  checkEndpoints(container, pod, path, errors);
  if (image?.pullConfig) checkPullSecret(image.pullConfig.secret, `${path}/image/pullConfig`, context);
  checkEnvironment(container.environment, `${path}/environment`, context);
  checkHealth(container, path, errors);
  const volumeNames = pod.volumes.map(({ name }) => name);
  container.volumeMounts?.forEach(({ name }, index) => {
    if (!volumeNames.includes(name))
      errors.add(`${path}/volumeMounts(${index})/name`, 'Referenced Volume in VolumeMount should exist');
  });
}

function checkVolumes(pod: RawPod, config: ModelConfig, errors: ErrorCollector): void {
  const { volumes } = pod;
  volumes.forEach((volume, index) => {
    const at = `/volumes(${index})`;
    if (!pod.containers.some(({ volumeMounts = [] }) => volumeMounts.some(({ name }) => name === volume.name)))
      errors.add(at, 'volume must be referenced by at least one container');
    if ('persistent' in volume) checkPersistentInfo(volume.persistent, `${at}/persistent`, errors);
    if ('secret' in volume && !Object.hasOwn(pod.secrets ?? {}, volume.secret))
      errors.add(`${at}/secret`, 'volume.secret must refer to an existing secret');
  });
  if (!isUnique(volumes.map(({ name }) => name))) errors.add('/volumes', 'volume names must be unique');
  if (volumes.some((volume) => 'secret' in volume) && !config.features.has('secrets'))
    errors.add('/volumes', describeMissingFeature('secrets'));
}

/** The rules of a resident pod, which is one with persistent volumes. */
function checkResidency(pod: RawPod, errors: ErrorCollector): void {
  if (!pod.volumes.some((volume) => 'persistent' in volume)) return;
  const { upgrade, unreachableStrategy, placement } = pod.scheduling;
  const overCapacity = upgrade?.maximumOverCapacity;
  if (overCapacity !== undefined && overCapacity !== 0)
    errors.add('/upgrade/maximumOverCapacity', `got ${formatScalaDouble(overCapacity)}, expected 0.0`);
  if (unreachableStrategy !== undefined && unreachableStrategy !== 'disabled')
    errors.add('/', 'unreachableStrategy must be disabled for pods with persistent volumes');
  const acceptedRoles = placement?.acceptedResourceRoles ?? [];
  if (acceptedRoles.length > 0 && !(acceptedRoles.length === 1 && acceptedRoles[0] === '*'))
    errors.add('/acceptedResourceRoles', 'A resident pod must have `acceptedResourceRoles = ["*"]`.');
  if (pod.role === '*') errors.add('/role', 'Resident pods cannot have the role *');
}

/** The rules of a complete pod with its absolute id and its role. */
export function validatePod(pod: RawPod, config: ModelConfig, validRoles: readonly string[]): FieldErrors[] {
  const errors = createErrorCollector();
  const context = { secrets: pod.secrets, config, errors };
  const idErrors = validatePathId(pod.id);
  if (idErrors.length > 0) errors.add('/id', ...idErrors);
  if (!isAbsolute(pod.id)) errors.add('/id', 'Path needs to be absolute');
  if (pod.id === rootPath) errors.add('/id', 'Path must contain at least one path element');
  const { instances } = pod.scaling;
  if (instances < 0) errors.add('/scaling/instances', `got ${instances}, expected 0 or more`);
  if (pod.user === '') errors.add('/user', 'must not be empty');
  checkEnvironment(pod.environment, '/environment', context);
  checkVolumes(pod, config, errors);
  pod.containers.forEach((container, index) => {
    checkContainer(container, pod, `/containers(${index})`, context);
  });
  if (!isUnique(pod.containers.map(({ name }) => name))) errors.add('/containers', 'container names must be unique');
  checkSecrets(pod.secrets, config, errors);
  checkNetworks(pod.networks, config, '/networks', errors);
  pod.scheduling.placement?.constraints?.forEach(({ fieldName, operator, value }, index) => {
    const messages =
      fieldName === ''
        ? ['missing field for constraint declaration']
        : validateConstraint(value === undefined ? [fieldName, operator] : [fieldName, operator, value]);
    if (messages.length > 0) errors.add(`/scheduling/placement/constraints(${index})`, ...messages);
  });
  const endpoints = pod.containers.flatMap((container) => container.endpoints ?? []);
  const fixedPortsOf = (ports: readonly (number | undefined)[]) =>
    ports.filter((port) => port !== undefined && port !== 0);
  if (!isUnique(endpoints.map(({ name }) => name)))
    errors.add('/', 'endpoint names nust be unique across all containers');
  if (!isUnique(fixedPortsOf(endpoints.map(({ containerPort }) => containerPort))))
    errors.add('/', 'container ports must be unique across all containers');
  if (!isUnique(fixedPortsOf(endpoints.map(({ hostPort }) => hostPort))))
    errors.add('/', 'host ports must be unique across all containers');
  checkResidency(pod, errors);
  checkRoles(
    {
      ...(pod.role !== undefined && { role: pod.role }),
      acceptedResourceRoles: pod.scheduling.placement?.acceptedResourceRoles ?? [],
    },
    validRoles,
    errors,
  );
  return errors.list();
}
