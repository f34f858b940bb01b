/**
 * Converts a valid body without legacy fields (see modernize.ts) to a definition with all defaults, and back to the
 * API's JSON. Source: raml/AppConversion.scala and the defaults in app.raml of Marathon.
 */
import { omitUndefined } from '#support/values/omit-undefined';
import { type AppField, appFields } from '../app-fields.ts';
import type { PodVolume } from '../pods.ts';
import type {
  AppContainer,
  AppDefinition,
  AppHealthCheck,
  AppJson,
  AppNetwork,
  AppVolume,
  Constraint,
  PathId,
  PortDefinition,
  Timestamp,
  UnreachableStrategy,
  UpgradeStrategy,
} from '../types.ts';
import type { ModelConfig } from './config.ts';
import { toAbsoluteId } from './path-id.ts';
import type { RawApp, RawContainer } from './raw.ts';
import * as schema from './schema.ts';

/** The values that a definition gets from its position in the tree of groups, and from the request. */
export interface AppContext {
  /** The group to which relative paths refer. */
  readonly base: PathId;
  /** The default role. */
  readonly role: string;
  readonly now: Timestamp;
}

/** The items without duplicates, in order; items are equal if their JSON is. */
export function distinct<T>(items: readonly T[]): readonly T[] {
  if (items.length < 2) return items;
  const seen = new Map<string, T>();
  for (const item of items) {
    const key = JSON.stringify(item);
    if (!seen.has(key)) seen.set(key, item);
  }
  return seen.size === items.length ? items : [...seen.values()];
}

const isEmpty = (value: object | undefined) => value === undefined || Object.keys(value).length === 0;
export const unlessEmpty = <T extends object>(value: T | undefined) => (isEmpty(value) ? undefined : value);

function isPersistent(volume: AppVolume): boolean {
  return 'persistent' in volume;
}

/** Whether the app keeps data on an agent, which binds its instances to their reservations. */
export function isResident(app: Pick<AppDefinition, 'container'>): boolean {
  return app.container?.volumes.some(isPersistent) ?? false;
}

/** Whether instances share the agent's network. */
export function usesHostNetwork(app: { readonly networks: readonly { readonly mode?: string }[] }): boolean {
  return !app.networks.some((network) => network.mode !== 'host');
}

/** One port named `default`, for an app that declares no ports. */
export const defaultPortDefinitions: readonly PortDefinition[] = [schema.portDefinition.of({ name: 'default' })];

export function normalizeNetwork({ mode, name, labels }: AppNetwork, config: ModelConfig): AppNetwork {
  return omitUndefined<AppNetwork>({
    mode,
    name: mode === 'container' ? (name ?? config.defaultNetworkName) : undefined,
    labels: mode === 'host' ? undefined : unlessEmpty(labels),
  });
}

export function normalizeVolume<T extends AppVolume | PodVolume>(raw: T): T {
  if (!('persistent' in raw)) return raw;
  const { persistent } = raw;
  return {
    ...raw,
    persistent: {
      ...persistent,
      type: persistent.type ?? (persistent.profileName === undefined ? 'root' : 'mount'),
      constraints: persistent.constraints ?? [],
    },
  };
}

function normalizeContainer(raw: RawContainer, networks: readonly AppNetwork[]): AppContainer {
  const isOnBridge = networks.some(({ mode }) => mode === 'container/bridge');
  const mappings = usesHostNetwork({ networks }) ? undefined : (raw.portMappings ?? []);
  return schema.container.of({
    ...raw,
    volumes: raw.volumes.map(normalizeVolume),
    portMappings: mappings?.map(({ hostPort = isOnBridge ? 0 : undefined, labels = {}, networkNames, ...rest }) =>
      schema.portMapping.of({ ...rest, hostPort, labels, networkNames: unlessEmpty(networkNames) }),
    ),
  });
}

/** Keeps only the members that the check's protocol uses. The others are removed, or reset if they have a default. */
function normalizeHealthCheck(raw: AppHealthCheck): AppHealthCheck {
  const { protocol } = raw;
  const isMarathonHttpCheck = protocol === 'HTTP' || protocol === 'HTTPS';
  const isMesosCheck = protocol.startsWith('MESOS_');
  return schema.healthCheck.of({
    ...raw,
    ...(protocol === 'COMMAND' ? { port: undefined, portIndex: undefined } : { command: undefined }),
    path: isMarathonHttpCheck || protocol === 'MESOS_HTTP' || protocol === 'MESOS_HTTPS' ? raw.path : undefined,
    delaySeconds: isMesosCheck || protocol === 'COMMAND' ? raw.delaySeconds : undefined,
    ignoreHttp1xx: isMarathonHttpCheck ? (raw.ignoreHttp1xx ?? false) : undefined,
    ipProtocol: isMesosCheck ? raw.ipProtocol : undefined,
  });
}

function normalizeConstraint(raw: Constraint): Constraint {
  const [field, operator, value] = raw;
  return value === undefined ? [field, operator.toUpperCase()] : [field, operator.toUpperCase(), value];
}

export function defaultUpgrade(keepsData: boolean): UpgradeStrategy {
  return keepsData ? { minimumHealthCapacity: 0.5, maximumOverCapacity: 0 } : appFields.upgradeStrategy.default;
}

export function defaultUnreachable(hasPersistentVolume: boolean): UnreachableStrategy {
  return hasPersistentVolume ? 'disabled' : appFields.unreachableStrategy.default;
}

/** One port mapping named `default`, for a container that needs one and declares none. */
export const defaultPortMappings = [schema.portMapping.of({ name: 'default' })];

/** The container of an app that leaves the host network without naming one. */
export const defaultContainer = schema.container.of({ type: 'MESOS', portMappings: defaultPortMappings });

type Fields = typeof appFields;
type WithDefaults = {
  [Name in keyof Fields]: Fields[Name] extends { default: infer Default }
    ? NonNullable<RawApp[Name]> | Default
    : RawApp[Name] | undefined;
};

/** Returns every field of `appFields` in that table's order, with its given value or else its default. */
export function withDefaults(raw: RawApp): WithDefaults {
  const fields: Record<string, unknown> = {};
  for (const [name, field] of Object.entries<AppField>(appFields))
    fields[name] = raw[name as keyof Fields] ?? field.default;
  return fields as WithDefaults;
}

/** Builds the complete definition, with defaults and absolute paths, from a body without legacy fields. */
export function normalizeApp(raw: RawApp, config: ModelConfig, context: AppContext): AppDefinition {
  const version = raw.version ?? context.now;
  return omitUndefined<AppDefinition>({
    id: toAbsoluteId(raw.id, context.base),
    // The defaults come first, because they also fix the order of the fields in the JSON.
    ...withDefaults(raw),
    ...normalizeCollections(raw, context.base),
    ...normalizeNetworking(raw, config),
    ...normalizeStrategies(raw),
    role: raw.role ?? context.role,
    version,
    versionInfo: raw.versionInfo ?? { lastScalingAt: version, lastConfigChangeAt: version },
  });
}

/** Replaces absent lists and maps by empty ones, and removes duplicates from the lists that are sets. */
function normalizeCollections(raw: RawApp, base: PathId) {
  return {
    acceptedResourceRoles: unlessEmpty(raw.acceptedResourceRoles && distinct(raw.acceptedResourceRoles)),
    args: raw.args ?? [],
    constraints: distinct((raw.constraints ?? []).map(normalizeConstraint)),
    dependencies: distinct((raw.dependencies ?? []).map((id) => toAbsoluteId(id, base))),
    env: raw.env ?? {},
    fetch: raw.fetch ?? [],
    healthChecks: distinct((raw.healthChecks ?? []).map(normalizeHealthCheck)),
    labels: raw.labels ?? {},
    readinessChecks: raw.readinessChecks ?? [],
    secrets: raw.secrets ?? {},
  };
}

/** An app on the host network has port definitions. On any other network it has a container with port mappings. */
function normalizeNetworking(raw: RawApp, config: ModelConfig) {
  const declaredNetworks = (raw.networks ?? []).map((item) => normalizeNetwork(item, config));
  const networks: readonly AppNetwork[] = declaredNetworks.length > 0 ? declaredNetworks : appFields.networks.default;
  const onHost = usesHostNetwork({ networks });
  const rawContainer = raw.container ?? (onHost ? undefined : defaultContainer);
  const ports = raw.portDefinitions?.map((port) =>
    schema.portDefinition.of({ ...port, labels: unlessEmpty(port.labels) }),
  );
  return {
    container: rawContainer && normalizeContainer(rawContainer, networks),
    networks,
    portDefinitions: onHost ? (ports ?? defaultPortDefinitions) : undefined,
    requirePorts: onHost && raw.requirePorts === true,
  };
}

/** The default strategies depend on whether the app keeps data in persistent or external volumes. */
function normalizeStrategies(raw: RawApp) {
  const volumes = raw.container?.volumes ?? [];
  const hasPersistentVolume = volumes.some(isPersistent);
  const keepsData = hasPersistentVolume || volumes.some((one) => 'external' in one);
  const residency = { relaunchEscalationTimeoutSeconds: 3600, taskLostBehavior: 'WAIT_FOREVER' } as const;
  return {
    residency: hasPersistentVolume ? residency : undefined,
    unreachableStrategy: raw.unreachableStrategy ?? defaultUnreachable(hasPersistentVolume),
    upgradeStrategy: raw.upgradeStrategy ?? defaultUpgrade(keepsData),
  };
}

/** The definition in the API's format, which omits some empty collections. */
export function serializeApp(app: AppDefinition): AppJson {
  const { args, constraints, dependencies, env, fetch, healthChecks, readinessChecks, secrets, ...rest } = app;
  return {
    ...rest,
    ...(args.length > 0 && { args }),
    ...(constraints.length > 0 && { constraints }),
    ...(dependencies.length > 0 && { dependencies }),
    ...(!isEmpty(env) && { env }),
    ...(fetch.length > 0 && { fetch }),
    ...(healthChecks.length > 0 && { healthChecks }),
    ...(readinessChecks.length > 0 && { readinessChecks }),
    ...(!isEmpty(secrets) && { secrets }),
  };
}
