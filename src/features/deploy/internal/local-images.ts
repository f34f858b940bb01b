// Compares the images that definitions name with what the cluster's Docker engine has under those names.
import type Docker from 'dockerode';
import { taskLabels } from '../../../protocols/docker-labels.ts';
import { busyEngineMs, openEngine } from '../../../runtime/docker/engine/engine.ts';
import { ignoreStatuses } from '../../../runtime/docker/engine/errors.ts';
import { listForcePulledImages } from '../../builds/configured-builds.ts';
import { hashImageContent } from '../../builds/inspect-image.ts';
import type { OperationContext } from '../../context.ts';
import type { allApps } from '../../definitions/definition.ts';
import { imagesOf } from '../../definitions/shape.ts';
import type { Destination } from '../../targets/destination.ts';
import { liveTasks } from '../../tasks/app-tasks.ts';
import type { ImageSettings } from './unmounted-volumes.ts';

/**
 * Finds the apps whose tasks run an image that has lost its name to another one, as after `docker build`. It also warns
 * of images that were built here, and that `forcePullImage` will replace.
 * @returns the ids of those apps
 */
export async function findAppsWithReplacedImages(
  context: OperationContext,
  { marathon }: Destination,
  apps: ReturnType<typeof allApps>,
): Promise<Set<string>> {
  const imagesByApp = new Map(apps.map(({ id, definition }) => [id, imagesOf(definition)]));
  const appsByTask = new Map((await liveTasks(marathon)).map(({ id, appId }) => [id, appId]));
  const engine = openEngine(context.env, busyEngineMs);
  const find = async (docker: Docker) => {
    const pulled = apps.flatMap(({ id, definition }) =>
      listForcePulledImages(definition).map((name) => ({ id, name })),
    );
    const containers = (await docker.listContainers()).map(({ Id, ImageID, Labels }) => {
      // Marathon adds the second label, which the containers of upstream agents have too.
      return { Id, ImageID, app: appsByTask.get(Labels[taskLabels.task] ?? Labels.MESOS_TASK_ID ?? '') ?? '' };
    });
    for (const { id, name } of pulled) {
      const image = await inspectImage(docker, name);
      const isRunning = containers.some(({ app, ImageID }) => app === id && ImageID === image?.Id);
      const warning = image && describeForcePull(id, name, image, isRunning);
      if (warning) context.progress.warn(warning);
    }
    const replaced = new Set<string>();
    for (const { Id, ImageID, app } of containers) {
      const names = imagesByApp.get(app) ?? [];
      if (names.length === 0 || replaced.has(app)) continue;
      const name = await findReplacedImage(docker, Id, ImageID, names);
      if (name === undefined) continue;
      context.progress.note(`${app}: the image ${name} has changed since its tasks started`);
      replaced.add(app);
    }
    return replaced;
  };
  return engine.query(find).finally(() => engine.close());
}

/** Reads the settings of those images that the engine has. */
export async function fetchImageSettings(
  env: OperationContext['env'],
  names: readonly string[],
): Promise<Map<string, ImageSettings>> {
  const engine = openEngine(env);
  const settings = new Map<string, ImageSettings>();
  const read = async (docker: Docker, name: string) => {
    const config = (await inspectImage(docker, name))?.Config;
    if (config)
      settings.set(name, {
        volumes: Object.keys(config.Volumes ?? {}),
        user: config.User ?? '',
        env: config.Env ?? [],
      });
  };
  await engine
    .query((docker) => Promise.all([...new Set(names)].map((name) => read(docker, name))))
    .finally(() => engine.close());
  return settings;
}

/** A name that Docker rejects is left for the agent to report. */
const inspectImage = (docker: Docker, name: string) => ignoreStatuses(docker.getImage(name).inspect(), 400, 404, 500);

/** Returns the name that a container was started with, if it is one of these and now belongs to another image. */
async function findReplacedImage(
  docker: Docker,
  container: string,
  imageId: string,
  names: readonly string[],
): Promise<string | undefined> {
  const name = (await ignoreStatuses(docker.getContainer(container).inspect(), 404))?.Config.Image;
  if (name === undefined || !names.some((each) => name === each || name === `${each}:latest`)) return undefined;
  const current = await inspectImage(docker, name);
  if (!current || current.Id === imageId) return undefined;
  // With containerd's store, each build gets a new id.
  const running = await inspectImage(docker, imageId);
  return running && hashImageContent(running) === hashImageContent(current) ? undefined : name;
}

/**
 * An image gets a digest when it is pulled or pushed. In containerd's store, every image has its id as a digest, so one
 * from BuildKit may have been built here, unless the app's tasks have pulled it.
 */
function describeForcePull(app: string, name: string, image: Docker.ImageInspectInfo, isRunning: boolean) {
  const { Id, Parent, Comment, RepoDigests } = image;
  const isBuiltHere = !RepoDigests?.length || Boolean(Parent);
  const isUncertain = !isRunning && /buildkit/.test(Comment) && RepoDigests?.some((digest) => digest.endsWith(Id));
  if (!isBuiltHere && !isUncertain) return undefined;
  const outcome = isBuiltHere
    ? 'the one that was built here. To run yours'
    : 'the one here. If you have built that one';
  return (
    `${app} sets forcePullImage, so the registry's ${name} will replace ${outcome}, ` +
    `add \`build: [{ app: ${app} }]\` to devcluster.yml, or patch forcePullImage to false.`
  );
}
