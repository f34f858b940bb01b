/**
 * The first validation of a body: that it is JSON, and that every field has its type and range. Valid bodies may still
 * violate the rules of validate.ts. Unknown fields are dropped, and `null` is the same as absent. Members of a field get
 * their defaults here; the app's own fields get theirs in normalize.ts, since an update must not have them. Source:
 * docs/docs/rest-api/public/api/v2/types/*.raml of Marathon.
 */
import type { Interruptible } from '#support/async/interruptible';
import { isObject } from '#support/values/is-object';
import { choices } from '../choices.ts';
import type { FieldErrors } from '../types.ts';
import {
  anything,
  byMember,
  type Check,
  type Checked,
  createErrorCollector,
  defaulted,
  flag,
  integer,
  list,
  literal,
  map,
  number,
  type OnUnknown,
  object,
  optional,
  text,
} from './json-check.ts';
import { podShape, type RawPod } from './pod-schema.ts';
import { okResult, problems, type Result } from './problem.ts';
import {
  anyPort,
  artifact,
  capacity,
  checkBody,
  checkDefaults,
  constraint,
  environment,
  execCommand,
  executorResources,
  httpScheme,
  labels,
  linuxInfo,
  network,
  nonNegativeInt,
  nonNegativeLong,
  pathId,
  persistentInfo,
  resourceLimits,
  secrets,
  shortText,
  timestamp,
  unreachableStrategy,
  uri,
} from './schema-parts.ts';

const legacyName = text({ min: 1, pattern: /^[a-z0-9]([-a-z0-9]*[a-z0-9])?$/ });
const networkProtocol = literal(choices.portProtocol);
const volumeMode = literal(choices.volumeMode);

export const portDefinition = object({
  port: defaulted(anyPort, 0),
  protocol: defaulted(networkProtocol, 'tcp'),
  name: optional(legacyName),
  labels: optional(labels),
});

export const portMapping = object({
  containerPort: defaulted(anyPort, 0),
  hostPort: optional(anyPort),
  servicePort: defaulted(anyPort, 0),
  protocol: defaulted(networkProtocol, 'tcp'),
  name: optional(legacyName),
  labels: optional(labels),
  networkNames: optional(list(text())),
});

const hostVolume = object({ containerPath: text({ min: 1 }), hostPath: text({ min: 1 }), mode: volumeMode });
const persistentVolume = object({ containerPath: text({ min: 1 }), mode: volumeMode, persistent: persistentInfo });
const externalVolume = object({
  containerPath: text({ min: 1 }),
  mode: volumeMode,
  external: object({
    size: optional(nonNegativeLong),
    name: optional(text()),
    provider: optional(text()),
    options: optional(map(anything)),
    shared: optional(flag),
  }),
});
const secretVolume = object({ containerPath: text({ min: 1 }), secret: text({ min: 1 }) });

const volume = byMember({ persistent: persistentVolume, external: externalVolume, secret: secretVolume }, hostVolume);

export const container = object({
  type: defaulted(literal(choices.containerType), 'DOCKER'),
  docker: optional(
    object({
      image: text({ min: 1 }),
      forcePullImage: defaulted(flag, false),
      privileged: defaulted(flag, false),
      parameters: defaulted(list(object({ key: text({ min: 1 }), value: text() })), []),
      pullConfig: optional(object({ secret: text() })),
      credential: optional(object({ principal: text(), secret: optional(text()) })),
      /** This field and the next are legacy fields, which modernize.ts converts. */
      network: optional(literal(['BRIDGE', 'HOST', 'NONE', 'USER'])),
      portMappings: optional(list(portMapping)),
    }),
  ),
  volumes: defaulted(list(volume), []),
  portMappings: optional(list(portMapping)),
  linuxInfo: optional(linuxInfo),
});

export const healthCheck = object({
  protocol: defaulted(literal(choices.healthCheckProtocol), 'HTTP'),
  path: optional(text()),
  port: optional(anyPort),
  portIndex: optional(anyPort),
  command: optional(object({ value: text() })),
  gracePeriodSeconds: defaulted(nonNegativeInt, checkDefaults.grace),
  intervalSeconds: defaulted(nonNegativeInt, checkDefaults.interval),
  timeoutSeconds: defaulted(integer(), checkDefaults.timeout),
  maxConsecutiveFailures: defaulted(nonNegativeInt, checkDefaults.failures),
  delaySeconds: defaulted(nonNegativeInt, checkDefaults.delay),
  ignoreHttp1xx: optional(flag),
  ipProtocol: defaulted(literal(choices.ipProtocol), 'IPv4'),
});

const appCheck = object({
  http: optional(
    object({
      portIndex: optional(anyPort),
      port: optional(anyPort),
      path: optional(shortText),
      scheme: defaulted(httpScheme, 'HTTP'),
    }),
  ),
  tcp: optional(object({ portIndex: optional(anyPort), port: optional(anyPort) })),
  exec: optional(object({ command: execCommand })),
  intervalSeconds: defaulted(nonNegativeInt, checkDefaults.interval),
  timeoutSeconds: defaulted(nonNegativeInt, checkDefaults.timeout),
  delaySeconds: defaulted(nonNegativeInt, checkDefaults.delay),
});

const readinessCheck = object({
  name: defaulted(text({ min: 1 }), 'readinessCheck'),
  protocol: defaulted(httpScheme, 'HTTP'),
  path: defaulted(shortText, '/'),
  portName: defaulted(legacyName, 'http-api'),
  intervalSeconds: defaulted(nonNegativeInt, 30),
  timeoutSeconds: defaulted(integer({ min: 1 }), 10),
  httpStatusCodesForReady: defaulted(list(integer(), { min: 1 }), [200]),
  preserveLastResponse: defaulted(flag, false),
});

/** The legacy form of a container network. */
const ipAddress = object({
  discovery: optional(
    object({
      ports: optional(
        list(
          object({
            number: optional(anyPort),
            name: legacyName,
            protocol: optional(networkProtocol),
            labels: optional(labels),
          }),
        ),
      ),
    }),
  ),
  groups: optional(list(text())),
  labels: optional(labels),
  networkName: optional(text({ min: 1 })),
});

const updateShape = {
  id: optional(pathId),
  acceptedResourceRoles: optional(list(text())),
  args: optional(list(text())),
  backoffFactor: optional(number({ min: 1 })),
  backoffSeconds: optional(nonNegativeInt),
  check: optional(appCheck),
  cmd: optional(text({ min: 1 })),
  constraints: optional(list(constraint)),
  container: optional(container),
  cpus: optional(number({ min: 0 })),
  dependencies: optional(list(text())),
  disk: optional(number({ min: 0 })),
  env: optional(environment),
  executor: optional(text({ pattern: /^(?:\/\/cmd|\/?[^/]+(?:\/[^/]+)*|)$/ })),
  executorResources: optional(executorResources),
  fetch: optional(list(artifact)),
  gpus: optional(nonNegativeInt),
  healthChecks: optional(list(healthCheck)),
  instances: optional(nonNegativeInt),
  ipAddress: optional(ipAddress),
  killSelection: optional(literal(choices.killSelection)),
  labels: optional(labels),
  maxLaunchDelaySeconds: optional(nonNegativeInt),
  mem: optional(number({ min: 0 })),
  networks: optional(list(network)),
  portDefinitions: optional(list(portDefinition)),
  /** Legacy. */
  ports: optional(list(integer())),
  readinessChecks: optional(list(readinessCheck)),
  requirePorts: optional(flag),
  residency: optional(
    object({
      relaunchEscalationTimeoutSeconds: optional(nonNegativeLong),
      taskLostBehavior: optional(literal(choices.taskLostBehavior)),
    }),
  ),
  resourceLimits: optional(resourceLimits),
  role: optional(text({ min: 1 })),
  secrets: optional(secrets),
  taskKillGracePeriodSeconds: optional(nonNegativeInt),
  tty: optional(flag),
  unreachableStrategy: optional(unreachableStrategy),
  upgradeStrategy: optional(object({ minimumHealthCapacity: capacity, maximumOverCapacity: capacity })),
  /** Legacy. */
  uris: optional(list(uri)),
  user: optional(text()),
  version: optional(timestamp),
  versionInfo: optional(object({ lastScalingAt: timestamp, lastConfigChangeAt: timestamp })),
} as const;

const app = object({ ...updateShape, id: pathId });
const appUpdate = object(updateShape);
export type RawApp = Checked<typeof app>;
export type RawAppUpdate = Checked<typeof appUpdate>;

export interface RawGroupUpdate {
  readonly id?: string;
  readonly apps?: readonly RawApp[];
  readonly groups?: readonly RawGroupUpdate[];
  readonly dependencies?: readonly string[];
  readonly scaleBy?: number;
  readonly version?: string;
  readonly enforceRole?: boolean;
  readonly pods?: readonly RawPod[];
}

/** Groups contain groups. This wrapper lets `groupShape` refer to itself before it is initialized. */
const groupUpdate: Check<RawGroupUpdate> = (json, path, errors) => groupShape(json, path, errors);
const groupShape = object({
  id: optional(pathId),
  apps: optional(list(app)),
  groups: optional(list(groupUpdate)),
  dependencies: optional(list(text())),
  scaleBy: optional(number({ min: 0 })),
  version: optional(timestamp),
  enforceRole: optional(flag),
  pods: optional(list(podShape)),
});

/** Tells a pod, a group and an app apart by their members. */
function shapeOf(json: object): Check<unknown> {
  if ('containers' in json) return podShape;
  return ['apps', 'pods', 'groups'].some((name) => name in json) ? groupShape : app;
}

/** Finds the members of an app, a pod or a group that Marathon ignores, since it doesn't know them. */
export function findUnknownMembers(json: object, onUnknown: OnUnknown): void {
  shapeOf(json)(json, '', createErrorCollector(onUnknown));
}

/** Lists the accepted values for each path at which an app, a pod or a group has an invalid literal. */
export function findAcceptedValues(json: object): Map<string, readonly string[]> {
  const acceptedByPath = new Map<string, readonly string[]>();
  const recordAcceptedValues = (path: string, accepted: readonly string[]) => acceptedByPath.set(path, accepted);
  shapeOf(json)(json, '', createErrorCollector(undefined, recordAcceptedValues));
  return acceptedByPath;
}

/**
 * Lists the expected type for each path at which an app, a pod or a group has a value of the wrong type. The paths have
 * the form of those in Marathon's errors: `/apps(0)/env/PORT`.
 */
export function findExpectedTypes(json: object): Map<string, 'string' | 'number' | 'boolean'> {
  const errors = createErrorCollector();
  shapeOf(json)(json, '', errors);
  const typesByPath = new Map<string, 'string' | 'number' | 'boolean'>();
  for (const { path, errors: messages } of errors.list())
    for (const message of messages) {
      const type = /^error\.expected\.js(string|number|boolean)$/.exec(message)?.[1];
      if (type !== undefined) typesByPath.set(path, type as 'string');
      // Marathon expects an object because a variable may also be a secret reference, but the user meant a string.
      else if (message === 'error.expected.jsobject' && /\/env(ironment)?\/./.test(path))
        typesByPath.set(path, 'string');
    }
  return typesByPath;
}

/** Checks the type of a group's `dependencies`, without looking at its members. */
export function findDependenciesErrors({ dependencies }: Readonly<Record<string, unknown>>): FieldErrors[] {
  const errors = createErrorCollector();
  groupShape({ dependencies }, '', errors);
  return errors.list();
}

/** Checks a complete app definition. */
export function checkApp(json: unknown): Result<RawApp> {
  return checkBody(app, json);
}

/** Checks the body of PUT or PATCH on an app: every field may be absent. */
export function checkAppUpdate(json: unknown): Result<RawAppUpdate> {
  return checkBody(appUpdate, json);
}

/** Checks the body of PUT or PATCH on `/v2/apps`: a list of updates, each with an id. */
export function checkAppUpdates(json: unknown): Result<readonly (RawAppUpdate & { readonly id: string })[]> {
  const updates = checkBody(list(appUpdate), json);
  if (!updates.ok) return updates;
  if (updates.value.every((update): update is RawAppUpdate & { readonly id: string } => update.id !== undefined))
    return okResult(updates.value);
  return { ok: false, problem: problems.illegal('requirement failed: App Update must have app id set') };
}

/** Checks a list of complete app definitions. */
export function checkApps(json: unknown): Result<readonly RawApp[]> {
  return checkBody(list(app), json);
}

/**
 * Checks the body of POST or PUT on a group. It yields after each app, so that a large group doesn't block the server.
 */
export function* checkGroupUpdate(json: unknown): Interruptible<Result<RawGroupUpdate>> {
  const update = yield* parseGroupInParts(json);
  // After an error, the whole body is checked again at once, so that all errors are reported in their order.
  return update ? okResult(update) : checkBody(groupUpdate, json);
}

/**
 * Checks a group one app at a time, without collecting errors.
 * @returns undefined if there is an error
 */
function* parseGroupInParts(json: unknown): Interruptible<RawGroupUpdate | undefined> {
  if (!isObject(json)) return undefined;
  const { apps, groups, ...rest } = json;
  const update = groupShape(rest, '', createErrorCollector());
  if (!update) return undefined;
  const result: { apps?: RawApp[]; groups?: RawGroupUpdate[] } = {};
  if (apps !== undefined && apps !== null) {
    if (!Array.isArray(apps)) return undefined;
    result.apps = [];
    for (const each of apps) {
      const definition = app(each, '', createErrorCollector());
      if (!definition) return undefined;
      result.apps.push(definition);
      yield;
    }
  }
  if (groups !== undefined && groups !== null) {
    if (!Array.isArray(groups)) return undefined;
    result.groups = [];
    for (const each of groups) {
      const child = yield* parseGroupInParts(each);
      if (!child) return undefined;
      result.groups.push(child);
    }
  }
  return { ...update, ...result };
}

/** Checks `{"enforceRole": boolean}`. */
export function checkGroupPatch(json: unknown): Result<{ readonly enforceRole?: boolean }> {
  return checkBody(object({ enforceRole: optional(flag) }), json);
}

/** Checks `{"ids": [string]}`. */
export function checkTaskIds(json: unknown): Result<{ readonly ids: readonly string[] }> {
  const ids = checkBody(object({ ids: list(text()) }), json);
  if (ids.ok || !Array.isArray(ids.problem.body.details)) return ids;
  return { ok: false, problem: problems.wrongTypes(ids.problem.body.details.map((each) => ({ ...each, path: '' }))) };
}
