// Finds the folders that an image declares as a VOLUME, and whose files an app or pod loses with its task.
import { posix } from 'node:path';
import { readDockerParameters } from '../../definitions/mounts.ts';
import { listObjects, type RawDefinition } from '../../definitions/shape.ts';

/** The settings of an image that matter for its volumes. */
export interface ImageSettings {
  volumes: readonly string[];
  /** The image's USER, or '' for root. */
  user: string;
  /** The image's variables, each as `NAME=value`. */
  env: readonly string[];
}

/** How a container is started. */
interface Launch {
  /** The paths of its mounts. */
  targets: readonly unknown[];
  env: Readonly<Record<string, unknown>>;
  command: string;
}

export interface UnmountedVolume {
  path: string;
  /** The name of the pod's container. It is undefined for an app. */
  container?: string;
  /** Whether Docker runs the app as another user than root, who alone can write to a new persistent volume. */
  needsRoot: boolean;
}

/** Files in these folders are meant to be lost. A name such as `kafka-logs` doesn't count, since that is data. */
const disposableFolder = /\/(\.?(te?mp|caches?|logs?)|[^/]+[-_.](te?mp|cache))(\/|$)|^\/(run|var\/run|dev|sys)(\/|$)/i;
/** MongoDB's image declares this folder, but only a config server writes there. */
const configServerFolder = '/data/configdb';
const sandbox = '/mnt/mesos/sandbox';

/** @param images the images that the engine has, by name */
export function findUnmountedVolumes(
  definition: RawDefinition,
  images: ReadonlyMap<string, ImageSettings>,
): UnmountedVolume[] {
  if (definition.containers)
    return definition.containers.flatMap((container) => {
      const targets = listObjects(container.volumeMounts).map(({ mountPath }) => mountPath);
      const env = { ...readObject(definition.environment), ...readObject(container.environment) };
      const launch = { targets, env, command: JSON.stringify(container.exec ?? '') };
      const paths = listLostPaths(images.get(String(container.image?.id)), launch);
      return paths.map((path) => ({ path, container: String(container.name), needsRoot: false }));
    });
  const image = images.get(String(definition.container?.docker?.image));
  const { HostConfig, User, Env = [] } = readDockerParameters(definition);
  // The other container's volumes may be at any path.
  if (HostConfig.VolumesFrom) return [];
  const targets = [
    ...listObjects(definition.container?.volumes).map(({ containerPath }) => containerPath),
    ...HostConfig.Binds.map((bind) => bind.split(':')[1]),
    ...HostConfig.Mounts.filter(({ Type, Source }) => Type !== 'volume' || Source).map(({ Target }) => Target),
    ...Object.keys(HostConfig.Tmpfs ?? {}),
  ];
  const isDocker = definition.container?.type !== 'MESOS';
  const needsRoot = isDocker && !/^(root|0)?(:|$)/.test(User ?? image?.user ?? '');
  const env = { ...readObject(definition.env), ...parseVariables(Env) };
  const command = JSON.stringify([definition.cmd, definition.args]);
  return listLostPaths(image, { targets, env, command }).map((path) => ({ path, needsRoot }));
}

/** Lists the VOLUMEs for which one of the folders that hold their data isn't on a mount. */
function listLostPaths(image: ImageSettings | undefined, launch: Launch): string[] {
  if (!image) return [];
  const mounted = launch.targets.flatMap((path) => (typeof path === 'string' ? posix.resolve(sandbox, path) : []));
  const declared = [...new Set(image.volumes.map(normalize))];
  // Below a mounted folder, Docker still creates an anonymous volume for a VOLUME, so the innermost of both decides.
  const isKept = (folder: string) =>
    mounted.some(
      (mount) =>
        isWithin(folder, mount) && !declared.some((volume) => isWithin(folder, volume) && !isWithin(mount, volume)),
    );
  return declared.filter((volume) => !isKept(volume) && !listDataFolders(volume, image, launch).every(isKept));
}

/**
 * A VOLUME's data is where its variables point, such as PGDATA, or else in the VOLUME itself. These are the image's
 * variables that point into it, and those of the app that do so and have DATA in their name.
 */
function listDataFolders(volume: string, image: ImageSettings, { env, command }: Launch): string[] {
  if (disposableFolder.test(volume) || (volume === configServerFolder && !command.includes('--configsvr'))) return [];
  const defaults = parseVariables(image.env);
  const values = { ...defaults, ...env };
  const pointsInside = (value: unknown) => isAbsolutePath(value) && isWithin(normalize(value), volume);
  const folders = Object.entries(values)
    .filter(([name, value]) => pointsInside(defaults[name]) || (/data/i.test(name) && pointsInside(value)))
    .map(([, value]) => (isAbsolutePath(value) ? normalize(value) : volume));
  return folders.length > 0 ? folders : [volume];
}

function parseVariables(assignments: readonly string[]): Record<string, string> {
  return Object.fromEntries(assignments.map((each) => each.split(/=(.*)/s, 2)));
}

function readObject(field: unknown): Record<string, unknown> {
  return listObjects(field)[0] ?? {};
}

function isAbsolutePath(value: unknown): value is string {
  return typeof value === 'string' && value.startsWith('/');
}

function isWithin(path: string, folder: string): boolean {
  return `${path}/`.startsWith(posix.join(folder, '/'));
}

function normalize(path: string): string {
  return posix.resolve('/', path);
}
