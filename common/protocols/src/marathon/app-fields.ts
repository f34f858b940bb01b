import type { AppDefinition } from './types.ts';

/** What servers and clients need to know about a field of an app definition. */
export interface AppField {
  /** The default that Marathon adds if the field is absent. */
  readonly default?: unknown;
  /** The default in earlier versions of Marathon. */
  readonly olderDefault?: unknown;
  /** Whether the order of its elements has no meaning. */
  readonly unordered?: true;
  /** Whether running tasks needn't be replaced when it changes. */
  readonly keepsTasks?: true;
}

/**
 * The fields of an app, in the order of the API's JSON. The defaults inside of a field, such as a health check's, are
 * in definition/schema.ts. Source: app.raml and state/AppDefinition.scala of Marathon.
 */
export const appFields = {
  acceptedResourceRoles: { default: ['*'], unordered: true },
  args: {},
  backoffFactor: { default: 1.15 },
  backoffSeconds: { default: 1 },
  check: {},
  cmd: {},
  constraints: { unordered: true },
  container: {},
  cpus: { default: 1 },
  dependencies: { unordered: true },
  disk: { default: 0 },
  env: {},
  executor: { default: '' },
  executorResources: { keepsTasks: true },
  fetch: {},
  gpus: { default: 0 },
  healthChecks: { unordered: true },
  instances: { default: 1, keepsTasks: true },
  killSelection: { default: 'YOUNGEST_FIRST' },
  labels: {},
  maxLaunchDelaySeconds: { default: 300, olderDefault: 3600 },
  mem: { default: 128 },
  networks: { default: [{ mode: 'host' }] },
  portDefinitions: {},
  readinessChecks: {},
  requirePorts: { default: false },
  residency: { keepsTasks: true },
  resourceLimits: {},
  role: { default: '*' },
  secrets: {},
  taskKillGracePeriodSeconds: {},
  tty: {},
  unreachableStrategy: { default: { inactiveAfterSeconds: 0, expungeAfterSeconds: 0 } },
  upgradeStrategy: { default: { minimumHealthCapacity: 1, maximumOverCapacity: 1 } },
  user: {},
} as const satisfies Record<Exclude<keyof AppDefinition, 'id' | 'version' | 'versionInfo'>, AppField>;

/** Fields of earlier versions of Marathon, which are accepted and converted to the current ones. */
export const legacyAppFields = ['ipAddress', 'ports', 'storeUrls', 'uris'] as const;

/** The fields of an app in Marathon's responses that aren't a part of its definition. */
export const responseOnlyFields: ReadonlySet<string> = new Set([
  'version',
  'versionInfo',
  'tasks',
  'tasksStaged',
  'tasksRunning',
  'tasksHealthy',
  'tasksUnhealthy',
  'tasksStats',
  'deployments',
  'lastTaskFailure',
  'readinessCheckResults',
  'intercepted',
]);

/** Fields of responses that Marathon rejects in requests, including legacy fields that duplicate newer ones. */
const fieldsOnlyInResponses = [...responseOnlyFields, 'ports', 'uris'];

export function omitResponseFields(app: object): Record<string, unknown> {
  return Object.fromEntries(Object.entries(app).filter(([key]) => !fieldsOnlyInResponses.includes(key)));
}
