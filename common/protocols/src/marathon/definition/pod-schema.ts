/** The shape of pod bodies. Source: docs/docs/rest-api/public/api/v2/types/{pod,podContainer,volumes}.raml of Marathon. */
import { appFields } from '../app-fields.ts';
import { choices } from '../choices.ts';
import {
  byMember,
  type Checked,
  defaulted,
  flag,
  integer,
  list,
  literal,
  number,
  object,
  optional,
  text,
} from './json-check.ts';
import type { Result } from './problem.ts';
import {
  anyPort,
  artifact,
  capacity,
  checkBody,
  checkDefaults,
  execCommand,
  executorResources,
  httpScheme,
  labels,
  linuxInfo,
  name,
  network,
  nonNegativeInt,
  pathId,
  persistentInfo,
  podEnvironment,
  resourceLimits,
  secrets,
  shortText,
  timestamp,
  unreachableStrategy,
} from './schema-parts.ts';

export const endpoint = object({
  name,
  containerPort: optional(anyPort),
  hostPort: optional(anyPort),
  protocol: optional(list(text(), { min: 1 })),
  labels: optional(labels),
  networkNames: optional(list(text())),
});

const image = object({
  kind: literal(['DOCKER']),
  id: shortText,
  pullConfig: optional(object({ secret: text() })),
  forcePull: optional(flag),
  labels: optional(labels),
});

const healthCheck = object({
  http: optional(object({ endpoint: name, path: optional(shortText), scheme: defaulted(httpScheme, 'HTTP') })),
  tcp: optional(object({ endpoint: name })),
  exec: optional(object({ command: execCommand })),
  gracePeriodSeconds: defaulted(nonNegativeInt, checkDefaults.grace),
  intervalSeconds: defaulted(nonNegativeInt, checkDefaults.interval),
  maxConsecutiveFailures: defaulted(nonNegativeInt, checkDefaults.failures),
  timeoutSeconds: defaulted(nonNegativeInt, checkDefaults.timeout),
  delaySeconds: defaulted(nonNegativeInt, checkDefaults.delay),
});

const container = object({
  name,
  exec: optional(object({ command: execCommand, overrideEntrypoint: optional(flag) })),
  resources: object({
    cpus: defaulted(number({ min: 0 }), appFields.cpus.default),
    mem: defaulted(number({ min: 0.001 }), appFields.mem.default),
    disk: defaulted(number({ min: 0 }), appFields.disk.default),
    gpus: defaulted(nonNegativeInt, appFields.gpus.default),
  }),
  resourceLimits: optional(resourceLimits),
  endpoints: optional(list(endpoint)),
  linuxInfo: optional(linuxInfo),
  image: optional(image),
  environment: optional(podEnvironment),
  user: optional(text()),
  healthCheck: optional(healthCheck),
  volumeMounts: optional(list(object({ name, mountPath: shortText, readOnly: optional(flag) }))),
  artifacts: optional(list(artifact)),
  labels: optional(labels),
  lifecycle: optional(object({ killGracePeriodSeconds: optional(number({ min: 0 })) })),
  tty: optional(flag),
});

const volume = byMember(
  {
    persistent: object({ name: text({ min: 1 }), persistent: persistentInfo }),
    secret: object({ name: text({ min: 1 }), secret: text({ min: 1 }) }),
    host: object({ name, host: text() }),
  },
  object({ name }),
);

const placementConstraint = object({
  fieldName: text(),
  operator: literal(choices.constraintOperator),
  value: optional(text()),
});

const amount = number({ min: 0 });

const backoff = object({
  backoff: defaulted(amount, appFields.backoffSeconds.default),
  backoffFactor: defaulted(amount, appFields.backoffFactor.default),
  maxLaunchDelay: defaulted(amount, appFields.maxLaunchDelaySeconds.default),
});

const upgrade = object({
  minimumHealthCapacity: defaulted(capacity, appFields.upgradeStrategy.default.minimumHealthCapacity),
  maximumOverCapacity: defaulted(capacity, appFields.upgradeStrategy.default.maximumOverCapacity),
});

const scaling = object({
  kind: optional(literal(['fixed'])),
  instances: defaulted(integer(), appFields.instances.default),
});

const scheduling = object({
  backoff: defaulted(backoff, backoff.of({})),
  upgrade: optional(upgrade),
  placement: optional(
    object({ constraints: optional(list(placementConstraint)), acceptedResourceRoles: optional(list(text())) }),
  ),
  killSelection: defaulted(literal(choices.killSelection), appFields.killSelection.default),
  unreachableStrategy: optional(unreachableStrategy),
});

export const podShape = object({
  id: pathId,
  labels: optional(labels),
  version: optional(timestamp),
  user: optional(text()),
  environment: optional(podEnvironment),
  containers: list(container, { min: 1 }),
  secrets: optional(secrets),
  volumes: defaulted(list(volume), []),
  networks: defaulted(list(network), []),
  scaling: defaulted(scaling, scaling.of({})),
  scheduling: defaulted(scheduling, scheduling.of({})),
  executorResources: defaulted(executorResources, executorResources.of({})),
  role: optional(text({ min: 1 })),
  linuxInfo: optional(linuxInfo),
  legacySharedCgroups: optional(flag),
});

export type RawPod = Checked<typeof podShape>;

/** Checks a complete pod definition. */
export function checkPod(json: unknown): Result<RawPod> {
  return checkBody(podShape, json);
}

/** Checks the body of `DELETE /v2/pods/{id}::instances`: a list of instance ids. */
export function checkInstanceIds(json: unknown): Result<readonly string[]> {
  return checkBody(list(text()), json);
}
