/**
 * The rules for a well-typed definition, with Marathon's own messages. Source: api/v2/validation/*.scala,
 * state/AppDefinition.scala of Marathon.
 */
import { sameJson, sameUnordered } from '#support/values/same-json';
import type { AppDefinition, FieldErrors, ReadinessCheck } from '../types.ts';
import type { ModelConfig } from './config.ts';
import { validateConstraint } from './constraint-errors.ts';
import { createErrorCollector, type ErrorCollector } from './json-check.ts';
import { defaultUpgrade, isResident, usesHostNetwork, withDefaults } from './normalize.ts';
import { rootPath, splitPathId, validatePathId } from './path-id.ts';
import type { RawApp, RawAppUpdate } from './raw.ts';
import {
  checkContainer,
  checkNetworks,
  checkPortNames,
  countContainerNetworks,
  describeMissingFeature,
  isUnique,
  type RuleContext,
} from './validate-container.ts';

/** A double as Scala prints it. */
export const formatScalaDouble = (value: number) => (Number.isInteger(value) ? value.toFixed(1) : String(value));

export const singleInstanceLabel = 'MARATHON_SINGLE_INSTANCE_APP';

function isUri(text: string): boolean {
  return /^[^\s<>"{}|\\^`]*$/.test(text) && !/%(?![0-9A-Fa-f]{2})/.test(text) && !/^[a-zA-Z][\w+.-]*:$/.test(text);
}

const invalidUriMessage = 'URI has invalid syntax.';

/** Validates legacy fields, and their combinations with current ones. It must run before they are converted. */
export function validateLegacy(raw: RawAppUpdate): FieldErrors[] {
  const errors = createErrorCollector();
  checkLegacyContainer(raw, errors);
  checkLegacyUris(raw, errors);
  checkLegacyNetworks(raw, errors);
  checkLegacyPorts(raw, errors);
  return errors.list();
}

function checkLegacyContainer({ container, ipAddress }: RawAppUpdate, errors: ErrorCollector): void {
  const docker = container?.docker;
  if (docker) {
    if (docker.credential) errors.add('/container/docker/credential', 'must be empty');
    if (container.type === 'MESOS') {
      if (docker.network) errors.add('/container/docker/network', 'must be empty');
      if (docker.parameters.length > 0) errors.add('/container/docker/parameters', 'must be empty');
      if (docker.portMappings) errors.add('/container/docker/portMappings', 'must be empty');
    }
    checkPortNames(docker.portMappings ?? [], '/container/docker/portMappings', errors);
  }
  if (ipAddress?.discovery && container?.type === 'DOCKER')
    errors.add('/ipAddress', 'ipAddress/discovery is not allowed for Docker containers');
}

function checkLegacyUris({ uris = [], fetch = [] }: RawAppUpdate, errors: ErrorCollector): void {
  uris.forEach((uri, index) => {
    if (!isUri(uri)) errors.add(`/uris(${index})`, invalidUriMessage);
  });
  if (uris.length > 0 && fetch.length > 0) errors.add('/uris', 'may not be set in conjunction with fetch');
}

function checkLegacyNetworks({ container, ipAddress, networks = [] }: RawAppUpdate, errors: ErrorCollector): void {
  if (networks.length === 0) return;
  if (container?.docker?.network) errors.add('/', 'must not specify both container.docker.network and networks');
  if (ipAddress) errors.add('/', 'must not specify both networks and ipAddress');
}

function checkLegacyPorts({ ipAddress, ports, portDefinitions }: RawAppUpdate, errors: ErrorCollector): void {
  if (!isUnique((ports ?? []).filter((port) => port !== 0))) errors.add('/', 'ports must be unique');
  if (ipAddress && ((ports?.length ?? 0) > 0 || (portDefinitions?.length ?? 0) > 0))
    errors.add('/', 'cannot specify both an IP address and port');
  if (ports && portDefinitions && JSON.stringify(ports) !== JSON.stringify(portDefinitions.map((p) => p.port)))
    errors.add('/', 'cannot specify both ports and port definitions');
}

/** Validates an update by itself, before it is merged into an app. */
export function validateUpdate(raw: RawAppUpdate): FieldErrors[] {
  const errors = createErrorCollector();
  const otherFields = Object.keys(raw).filter((name) => name !== 'id' && name !== 'version');
  if (raw.version !== undefined && otherFields.length > 0)
    errors.add('/', "The 'version' field may only be combined with the 'id' field.");
  return errors.list();
}

/** The errors in a role's name. */
function validateRoleName(role: string): string[] {
  const errors: string[] = [];
  if (role === '') errors.push('A role name must not be "".');
  if (role === '.') errors.push('A role name must not be ".".');
  if (role === '..') errors.push('A role name must not be "..".');
  if (role.startsWith('-')) errors.push("A role name must not start with a '-'.");
  const characters: [string, string][] = [
    ['\t', 'horizontal tab (\\x09)'],
    ['\n', 'line feed (\\x0a)'],
    ['\v', 'vertical tab (\\x0b)'],
    ['\f', 'form feed (\\x0c)'],
    ['\r', 'carriage return (\\x0d)'],
    [' ', 'space (\\x20)'],
    ['/', 'slash (\\x2f)'],
    ['\x7f', 'backspace (\\x7f)'],
  ];
  for (const [character, characterName] of characters)
    if (role.includes(character)) errors.push(`A role name must not include a ${characterName} character.`);
  return errors;
}

export function checkRoles(
  app: { readonly role?: string; readonly acceptedResourceRoles?: readonly string[] },
  validRoles: readonly string[],
  errors: ErrorCollector,
): void {
  if (app.role !== undefined && !validRoles.includes(app.role))
    errors.add('/role', `got ${app.role}, expected one of: [${validRoles.join(', ')}]`);
  const acceptedRoles = app.acceptedResourceRoles ?? [];
  const allowedRoles = [...new Set(['*', ...(app.role === undefined ? [] : [app.role])])].sort();
  if (!acceptedRoles.every((role) => allowedRoles.includes(role)))
    errors.add('/acceptedResourceRoles', `acceptedResourceRoles can only contain ${allowedRoles.join(' and ')}`);
}

function checkHealthChecks(raw: RawApp, errors: ErrorCollector): void {
  const mappings = raw.container?.portMappings;
  const portCount = (mappings && mappings.length > 0 ? mappings : raw.portDefinitions)?.length ?? 0;
  const isDocker = raw.container?.type === 'DOCKER';
  const checks = raw.healthChecks ?? [];
  // A check needs an index within the app's ports, or a port number, unless the app has exactly one port.
  const hasPort = ({ port, portIndex }: { port?: number; portIndex?: number }, count = portCount) =>
    portIndex === undefined ? port !== undefined || count === 1 : portIndex < count;
  checks.forEach((check, index) => {
    const path = `/healthChecks(${index})`;
    const { protocol } = check;
    if (check.command === undefined && ['HTTP', 'HTTPS', 'TCP'].includes(protocol) && !hasPort(check))
      errors.add(
        path,
        'Health check port indices must address an element of the ports array or container port mappings.',
      );
    if (check.ipProtocol === 'IPv6' && !(protocol.startsWith('MESOS_') && isDocker))
      errors.add(path, 'IPv6 can only be used for container type DOCKER and Mesos http/https/tcp health checks');
    if (check.command !== undefined && protocol !== 'COMMAND')
      errors.add(path, `illegal protocol ${protocol} specified with command`);
  });
  const mesosChecks = checks.filter((check) => check.command === undefined && check.protocol.startsWith('MESOS_'));
  // Upstream reads the checks as a set, so a repeated one counts once.
  if (mesosChecks.some((check) => !sameJson(check, mesosChecks[0])))
    errors.add('/', 'AppDefinition can contain at most one Mesos health check');
  const target = raw.check?.http ?? raw.check?.tcp;
  // Upstream validates `check` after it has added the default container, which has one port.
  const getsDefaultContainer = !raw.container && !usesHostNetwork({ networks: raw.networks ?? [] });
  if (target && !hasPort(target, getsDefaultContainer ? 1 : portCount))
    errors.add('/check', 'check port index must address an element of the ports array or container port mappings.');
  if (raw.check && isDocker) errors.add('/', "AppDefinition must not use 'checks' if using docker");
}

function checkReadiness(raw: RawApp, errors: ErrorCollector): void {
  const checks = raw.readinessChecks ?? [];
  if (checks.length > 1) errors.add('/readinessChecks/size', `got ${checks.length}, expected 1 or less`);
  const ports = raw.container?.portMappings ?? raw.portDefinitions ?? [];
  const names = ports.flatMap(({ name }) => name ?? []);
  checks.forEach(({ portName, ...times }, index) => {
    const path = `/readinessChecks(${index})`;
    if (!names.includes(portName))
      errors.add(`${path}/portName`, `No port definition reference for portName ${portName}`);
    checkTimeout(times, path, errors);
  });
}

export function checkTimeout(
  { timeoutSeconds, intervalSeconds }: Pick<ReadinessCheck, 'timeoutSeconds' | 'intervalSeconds'>,
  path: string,
  errors: ErrorCollector,
): void {
  if (timeoutSeconds >= intervalSeconds)
    errors.add(`${path}/timeoutSeconds`, `got ${timeoutSeconds}, expected less than ${intervalSeconds}`);
}

/** The rules of secrets and of environments that may refer to them; for apps and pods. */
export function checkSecrets(secrets: RawApp['secrets'] = {}, config: ModelConfig, errors: ErrorCollector): void {
  const isFeatureEnabled = config.features.has('secrets');
  if (Object.keys(secrets).length > 0 && !isFeatureEnabled) errors.add('/secrets', describeMissingFeature('secrets'));
  if (isFeatureEnabled)
    Object.keys(secrets).forEach((name, index) => {
      if (name === '') errors.add(`/secrets/keys(${index})`, 'must not be empty');
    });
}

export function checkEnvironment(
  env: RawApp['env'] = {},
  path: string,
  { secrets = {}, config, errors }: RuleContext,
): void {
  Object.keys(env).forEach((name, index) => {
    if (name === '') errors.add(`${path}/keys(${index})`, 'must not be empty');
  });
  const references = Object.entries(env).filter(([, value]) => typeof value === 'object');
  if (references.length > 0 && !config.features.has('secrets'))
    errors.add(path, 'use of secret-references in the environment requires the secrets feature to be enabled');
  for (const [name, value] of references)
    if (typeof value === 'object' && !Object.hasOwn(secrets, value.secret))
      errors.add(`${path}/${name}/secret`, 'references an undefined secret');
}

function checkStrategies(raw: RawApp, hasPersistentVolume: boolean, errors: ErrorCollector): void {
  const { upgradeStrategy, unreachableStrategy } = raw;
  const isSingleInstance = raw.labels?.[singleInstanceLabel] === 'true';
  if (isSingleInstance && withDefaults(raw).instances > 1)
    errors.add('/', 'Single instance app may only have one instance');
  // An app with the single-instance label must set both capacities to 0, so the default strategy is invalid for it.
  // Upstream checks that last, so its error appears only if there is no other one.
  if (isSingleInstance && upgradeStrategy === undefined) {
    if (errors.empty) errors.add('/isSingleInstance', 'must be false');
    else return;
  }
  const { minimumHealthCapacity, maximumOverCapacity } =
    upgradeStrategy ??
    (hasPersistentVolume ? { minimumHealthCapacity: 0, maximumOverCapacity: 0 } : defaultUpgrade(false));
  if (isSingleInstance && minimumHealthCapacity !== 0)
    errors.add(
      '/upgradeStrategy/minimumHealthCapacity',
      `got ${formatScalaDouble(minimumHealthCapacity)}, expected 0.0`,
    );
  if ((isSingleInstance || hasPersistentVolume) && maximumOverCapacity !== 0)
    errors.add('/upgradeStrategy/maximumOverCapacity', `got ${formatScalaDouble(maximumOverCapacity)}, expected 0.0`);
  if (unreachableStrategy === undefined || unreachableStrategy === 'disabled') return;
  if (hasPersistentVolume) errors.add('/', 'unreachableStrategy must be disabled for resident tasks');
  const { inactiveAfterSeconds, expungeAfterSeconds } = unreachableStrategy;
  if (inactiveAfterSeconds > expungeAfterSeconds)
    errors.add(
      '/unreachableStrategy/inactiveAfterSeconds',
      `inactiveAfterSeconds (${inactiveAfterSeconds}) must be less or equal to expungeAfterSeconds, which is ${expungeAfterSeconds}`,
    );
}

export function checkLimits(
  limits: RawApp['resourceLimits'],
  requested: { readonly cpus: number; readonly mem: number },
  path: string,
  errors: ErrorCollector,
): void {
  for (const name of ['cpus', 'mem'] as const) {
    const limit: unknown = limits?.[name];
    if (typeof limit === 'string' && limit !== 'unlimited')
      errors.add(`${path}/${name}`, `'${limit}' is an invalid resource limit. It must be 'unlimited' or a number`);
    if (typeof limit === 'number' && limit < requested[name])
      errors.add(
        `${path}/${name}`,
        `resource limit must be greater than or equal to requested resource (${formatScalaDouble(requested[name])})`,
      );
  }
}

function checkMigrationLabels(labels: Readonly<Record<string, string>>, errors: ErrorCollector): void {
  const version = labels.DCOS_MIGRATION_API_VERSION;
  if (!version) return;
  if (version !== 'v1' || !labels.DCOS_PACKAGE_FRAMEWORK_NAME || !labels.DCOS_MIGRATION_API_PATH)
    errors.add(
      '/',
      'DCOS_PACKAGE_FRAMEWORK_NAME and DCOS_MIGRATION_API_PATH must be defined when using DCOS_MIGRATION_API_VERSION',
    );
}

function checkPortDefinitions({ portDefinitions: ports = [] }: RawApp, errors: ErrorCollector): void {
  checkPortNames(ports, '/portDefinitions', errors);
  if (!isUnique(ports.map(({ port }) => port).filter((port) => port !== 0)))
    errors.add('/portDefinitions', 'Ports must be unique.');
  ports.forEach(({ port }, index) => {
    if (port < 0) errors.add(`/portDefinitions(${index})/port`, `got ${port}, expected 0 or more`);
  });
}

function checkCommand({ cmd, args = [], container }: RawApp, errors: ErrorCollector): void {
  const hasCmd = cmd !== undefined;
  const hasArgs = args.length > 0;
  const hasImage = container !== undefined && (container.docker !== undefined || container.type === 'MESOS');
  if ((hasCmd && hasArgs) || !(hasCmd || hasArgs || hasImage))
    errors.add('/', "AppDefinition must either contain one of 'cmd' or 'args', and/or a 'container'.");
}

function checkAcceptedRoles(
  { acceptedResourceRoles: acceptedRoles }: RawApp,
  hasPersistentVolume: boolean,
  errors: ErrorCollector,
): void {
  if (!acceptedRoles) return;
  if (acceptedRoles.length === 0) errors.add('/acceptedResourceRoles', 'must not be empty');
  acceptedRoles.forEach((role, index) => {
    const messages = validateRoleName(role);
    if (messages.length > 0) errors.add(`/acceptedResourceRoles(${index})`, ...messages);
  });
  if (hasPersistentVolume && acceptedRoles.some((role) => role !== '*'))
    errors.add('/acceptedResourceRoles', 'A resident app must have `acceptedResourceRoles = ["*"]`.');
}

function checkGpus({ gpus = 0, container }: RawApp, config: ModelConfig, errors: ErrorCollector): void {
  if (gpus <= 0) return;
  if (container?.type === 'DOCKER') errors.add('/', 'GPU resources only work with the Mesos containerizer');
  if (!config.features.has('gpu_resources')) errors.add('/', describeMissingFeature('gpu_resources'));
}

function checkIdAndDependencies(raw: RawApp, errors: ErrorCollector): void {
  const idErrors = validatePathId(raw.id);
  if (idErrors.length > 0) errors.add('/id', ...idErrors);
  if (splitPathId(raw.id).length === 0) errors.add('/id', 'Path must contain at least one path element');
  raw.dependencies?.forEach((id, index) => {
    const messages = validatePathId(id);
    if (messages.length > 0) errors.add(`/dependencies(${index})`, ...messages);
  });
}

/**
 * Validates a complete app, which has an absolute id, a role and no legacy fields. The order of the checks is the order
 * of the errors in the response.
 */
export function validateApp(raw: RawApp, config: ModelConfig, validRoles: readonly string[]): FieldErrors[] {
  const errors = createErrorCollector();
  const networks = raw.networks ?? [];
  const hasPersistentVolume = isResident(raw);

  checkContainer(raw, config, errors);
  checkPortDefinitions(raw, errors);
  checkCommand(raw, errors);
  checkHealthChecks(raw, errors);
  raw.fetch?.forEach(({ uri }, index) => {
    if (!isUri(uri)) errors.add(`/fetch(${index})/uri`, invalidUriMessage);
  });
  checkLimits(raw.resourceLimits, withDefaults(raw), '/resourceLimits', errors);
  checkSecrets(raw.secrets, config, errors);
  checkEnvironment(raw.env, '/env', { secrets: raw.secrets, config, errors });
  checkAcceptedRoles(raw, hasPersistentVolume, errors);
  checkGpus(raw, config, errors);
  checkMigrationLabels(raw.labels ?? {}, errors);
  checkReadiness(raw, errors);
  checkStrategies(raw, hasPersistentVolume, errors);
  if (raw.container?.type === 'DOCKER' && countContainerNetworks(networks) > 1)
    errors.add('/', 'may only specify a single container network when using the Docker container engine');
  const constraintErrors = (raw.constraints ?? []).flatMap(validateConstraint);
  if (constraintErrors.length > 0) errors.add('/constraints', ...constraintErrors);
  checkRoles(raw, validRoles, errors);
  if (hasPersistentVolume && raw.role === '*') errors.add('/role', 'Resident apps cannot have the role *');
  checkIdAndDependencies(raw, errors);
  checkNetworks(networks, config, '/networks', errors);
  if (raw.id === rootPath) errors.add('/', 'must not be root');
  if (raw.cmd !== undefined && raw.cmd.length <= 1) errors.add('/', 'must not be an empty string');
  return errors.list();
}

const resourceChangeMessage =
  'Services with persistent volumes configured may not change resource requirements. ' +
  'If you need to make this change, please create a new service.';
const portChangeMessage =
  'Services with persistent volumes configured may not change host ports. ' +
  'If you need to make this change, please create a new service.';

/** Rejects a new role for an app or pod with persistent volumes, since its reservations would keep the old role. */
export function validateRoleChange(from: string, to: string): FieldErrors[] {
  if (from === to) return [];
  const warning =
    'It is not possible to change the role for existing reservations. If you proceed with this change, all existing ' +
    `instances will continue to run under the previous role, ${from}. Only new instances will be allocated with ` +
    `the new role, ${to}. In order to continue, retry your request with ?force=true`;
  return [{ path: '/role', errors: [warning] }];
}

/** Rejects changes to an app with persistent volumes that its existing reservations couldn't serve. */
export function validateResidentAppChange(from: AppDefinition, to: AppDefinition): FieldErrors[] {
  if (!isResident(from) && !isResident(to)) return [];
  const errors = createErrorCollector();
  const volumes = (app: AppDefinition) => (app.container?.volumes ?? []).filter((volume) => 'persistent' in volume);
  const [before, after] = [volumes(from), volumes(to)];
  if (!sameUnordered(before, after)) errors.add('/', 'Persistent volumes can not be changed!');
  for (const name of ['cpus', 'mem', 'disk', 'gpus', 'requirePorts'] as const)
    if (from[name] !== to[name]) errors.add(`/${name}`, resourceChangeMessage);
  const hostPorts = (app: AppDefinition) =>
    (app.container?.portMappings?.map(({ hostPort }) => hostPort) ?? app.portDefinitions?.map(({ port }) => port) ?? [])
      .filter((port) => port !== undefined)
      .sort();
  if (JSON.stringify(hostPorts(from)) !== JSON.stringify(hostPorts(to))) errors.add('/', portChangeMessage);
  if (to.upgradeStrategy.maximumOverCapacity !== 0)
    errors.add(
      '/upgradeStrategy/maximumOverCapacity',
      `got ${formatScalaDouble(to.upgradeStrategy.maximumOverCapacity)}, expected 0.0`,
    );
  return errors.list();
}
