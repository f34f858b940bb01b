// Compares the images that definitions name with what the cluster's Docker engine has under those names.
import type Docker from 'dockerode';
import { taskLabels } from '../../../protocols/docker-labels.ts';
import { busyEngineMs, openEngine } from '../../../runtime/docker/engine/engine.ts';
import { ignoreStatuses } from '../../../runtime/docker/engine/errors.ts';
import { inspectImages } from '../../../runtime/docker/images/inspect.ts';
import { listForcePulledImages } from '../../builds/configured-builds.ts';
import { recordImageContents } from '../../builds/image-contents.ts';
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
  { name: cluster, marathon }: Destination,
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
    const named = await inspectImages(docker, [...imagesByApp.values()].flat());
    const contents = await recordImageContents(context.env, cluster, named.values());
    for (const { id, name } of pulled) {
      const image = named.get(name);
      const isRunning = containers.some(({ app, ImageID }) => app === id && ImageID === image?.Id);
      const warning = image && describeForcePull(id, name, image, isRunning);
      if (warning) context.progress.warn(warning);
    }
    const replaced = new Set<string>();
    for (const { Id, ImageID, app } of containers) {
      const names = imagesByApp.get(app) ?? [];
      if (names.length === 0 || replaced.has(app)) continue;
      const name = (await ignoreStatuses(docker.getContainer(Id).inspect(), 404))?.Config.Image;
      const current = named.get(names.find((each) => name === each || name === `${each}:latest`) ?? '');
      if (!current || (await hasSameContent(docker, ImageID, current, contents))) continue;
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
  const images = await engine.query((docker) => inspectImages(docker, names)).finally(() => engine.close());
  const settings = new Map<string, ImageSettings>();
  for (const [name, { Config: config }] of images)
    if (config)
      settings.set(name, {
        volumes: Object.keys(config.Volumes ?? {}),
        user: config.User ?? '',
        env: config.Env ?? [],
      });
  return settings;
}

/** With containerd's store, each build gets a new id and deletes the earlier image. An unknown content counts as different. */
async function hasSameContent(
  docker: Docker,
  runningId: string,
  current: Docker.ImageInspectInfo,
  recordedContents: ReadonlyMap<string, string>,
): Promise<boolean> {
  if (current.Id === runningId) return true;
  const running = (await inspectImages(docker, [runningId])).get(runningId);
  return (running ? hashImageContent(running) : recordedContents.get(runningId)) === hashImageContent(current);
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
