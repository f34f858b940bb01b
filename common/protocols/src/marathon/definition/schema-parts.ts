/** What bodies of apps, pods and groups have in common. Source: docs/docs/rest-api/public/api/v2/types of Marathon. */
import { isObject } from '#support/values/is-object';
import { choices } from '../choices.ts';
import type { Constraint, EnvValue, ResourceLimit } from '../types.ts';
import {
  type Check,
  createErrorCollector,
  defaulted,
  either,
  flag,
  integer,
  list,
  literal,
  map,
  number,
  object,
  optional,
  text,
} from './json-check.ts';
import { isValidSegment } from './path-id.ts';
import { okResult, problems, type Result } from './problem.ts';

export const name = text({ min: 1, max: 63, pattern: /^[a-z0-9]([-a-z0-9]*[a-z0-9])?$/ });
const networkName = text({ min: 1, max: 63, pattern: /^[a-z0-9]([-a-z0-9_]*[a-z0-9])?$/ });

export const pathId: Check<string> = (json, path, errors) => {
  const id = text({ min: 1 })(json, path, errors);
  if (id === undefined) return undefined;
  if (id.split('/').every((segment) => segment === '' || segment === '..' || isValidSegment(segment))) return id;
  errors.add(path, 'error.pattern');
  return undefined;
};
export const anyPort = integer({ min: 0, max: 65535 });
export const nonNegativeInt = integer({ min: 0 });
export const nonNegativeLong = integer({ min: 0, long: true });
export const labels = map(text());
export const httpScheme = literal(choices.httpScheme);
export const uri = text({ min: 1, max: 1024 });
export const shortText = text({ min: 1, max: 1024 });

export const timestamp: Check<string> = (json, path, errors) => {
  if (typeof json !== 'string') errors.add(path, 'error.expected.jsstring');
  else if (Number.isNaN(Date.parse(json)) || !/^\d{4}-\d\d-\d\d/.test(json))
    errors.add(path, 'error.expected.date.isoformat');
  else return new Date(json).toISOString();
  return undefined;
};

/** Accepts any list of strings. `validateConstraint` checks the number of fields, with its own message. */
export const constraint = list(text()) as unknown as Check<Constraint>;

export const network = object({
  mode: defaulted(literal(choices.networkMode), 'container'),
  name: optional(networkName),
  labels: optional(labels),
});

export const linuxInfo = object({
  seccomp: optional(object({ profileName: optional(text()), unconfined: defaulted(flag, false) })),
  ipcInfo: optional(object({ mode: literal(choices.ipcMode), shmSize: optional(integer()) })),
});

export const execCommand = either(object({ shell: text() }), object({ argv: list(text(), { min: 1 }) }));

export const artifact = object({
  uri,
  extract: defaulted(flag, true),
  executable: defaulted(flag, false),
  cache: defaulted(flag, false),
  destPath: optional(shortText),
});

const resourceLimit = either(number(), (json, path, errors) => {
  if (typeof json !== 'string') errors.add(path, 'error.expected.jsstring');
  // Words other than `unlimited` are accepted here, since `checkLimits` has its own message for them.
  return typeof json === 'string' ? (json as ResourceLimit) : undefined;
});
export const capacity = number({ min: 0, max: 1 });

export const persistentInfo = object({
  type: optional(literal(choices.diskType)),
  size: nonNegativeLong,
  maxSize: optional(nonNegativeLong),
  profileName: optional(text()),
  constraints: optional(list(constraint)),
});

export const secrets = map(object({ source: text({ min: 1 }) }));

const secretReference = object({ secret: text() });
const envValue: Check<EnvValue> = (json, path, errors) => {
  if (typeof json === 'string') return json;
  if (isObject(json)) return secretReference(json, path, errors);
  errors.add(path, 'error.expected.jsobject');
  return undefined;
};
export const environment = map(envValue);
/** Pods are stricter about names than apps. */
export const podEnvironment = map(envValue, /^[a-zA-Z_][a-zA-Z0-9_]{0,253}$/);

export const resourceLimits = object({ cpus: optional(resourceLimit), mem: optional(resourceLimit) });

export const unreachableStrategy = either(
  literal(['disabled']),
  object({ inactiveAfterSeconds: defaulted(nonNegativeLong, 0), expungeAfterSeconds: defaulted(nonNegativeLong, 0) }),
);

/** The defaults of the health checks of apps and pods, and of an app's `check`. */
export const checkDefaults = { grace: 300, interval: 60, timeout: 20, failures: 3, delay: 15 } as const;

export const executorResources = object({
  cpus: defaulted(number({ min: 0 }), 0.1),
  mem: defaulted(number({ min: 32 }), 32),
  disk: defaulted(number({ min: 10 }), 10),
});

/** Runs a check on a whole body, and returns its value or all its errors. */
export function checkBody<T>(check: Check<T>, json: unknown): Result<T> {
  const errors = createErrorCollector();
  const value = check(json, '', errors);
  return value === undefined ? { ok: false, problem: problems.wrongTypes(errors.list()) } : okResult(value);
}
