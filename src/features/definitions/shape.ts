// The types of definitions that `checkShape` has accepted. They promise only the lists that hold other definitions or a
// pod's containers. All other values are left to the validation, since a target's Marathon may have other rules.
import { isObject } from '../../support/values/is-object.ts';

/** A field that should be an object. Any other value lacks all of these members, as it does for Marathon. */
type Members<T> = Readonly<Partial<T>> | null;

type DockerShape = Members<{ image: unknown; forcePullImage: unknown; parameters: unknown; portMappings: unknown }>;

export type PodContainerShape = {
  readonly name?: unknown;
  readonly image?: Members<{ id: unknown; forcePull: unknown }>;
  readonly user?: unknown;
  readonly exec?: unknown;
  readonly environment?: unknown;
  readonly volumeMounts?: unknown;
};

/** The fields of an app or a pod. Marathon's responses have this shape too. */
export type AppFields = {
  readonly container?: Members<{ type: unknown; docker: DockerShape; volumes: unknown }>;
  readonly containers?: readonly PodContainerShape[];
  readonly labels?: Members<Record<string, unknown>>;
  readonly scaling?: Members<{ kind: unknown; instances: unknown }>;
  readonly scheduling?: Members<{ placement: Members<{ acceptedResourceRoles: unknown }> }>;
  readonly [field: string]: unknown;
};

export type AppShape = AppFields & { id: string };

export type GroupShape = {
  id: string;
  readonly apps?: readonly AppShape[] | null;
  readonly pods?: readonly AppShape[] | null;
  readonly groups?: readonly GroupShape[] | null;
  readonly [field: string]: unknown;
};

/** Returns the objects in a field that should be a list of objects, and that hasn't been validated. */
export function listObjects(field: unknown): Record<string, unknown>[] {
  return [field].flat().filter(isObject);
}

/** The images of an app, or of a pod's containers. `init --from` also asks about definitions with a wrong shape. */
export function imagesOf({ container, containers }: AppFields): string[] {
  const ofPod = listObjects(containers).map(({ image }: PodContainerShape) => image?.id);
  return [container?.docker?.image, ...ofPod].filter((image) => typeof image === 'string');
}

/** Whether a health check leaves its port to Marathon's default. */
export function namesNoPort(check: unknown): check is object {
  return isObject(check) && check.protocol !== 'COMMAND' && (check.port ?? check.portIndex) === undefined;
}
