// Compares the images that definitions name with what the cluster's Docker engine has under those names.
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import type Docker from 'dockerode';
import { taskLabels } from '#protocols/devcluster/docker-labels';
import { busyEngineMs, openEngine } from '../../../runtime/docker/engine/engine.ts';
import { ignoreStatuses } from '../../../runtime/docker/engine/errors.ts';
import { inspectImages } from '../../../runtime/docker/images/inspect.ts';
import { listForcePulledImages } from '../../builds/configured-builds.ts';
import { recordImageContents } from '../../builds/image-contents.ts';
import { hashImageContent } from '../../builds/inspect-image.ts';
import type { OperationContext } from '../../context.ts';
import type { allApps } from '../../definitions/definition.ts';
import { folderOf } from '../../definitions/local-settings.ts';
import { imagesOf } from '../../definitions/shape.ts';
import { formatInline } from '../../preflight/findings.ts';
import type { Destination } from '../../targets/destination.ts';
import { liveTasks } from '../../tasks/app-tasks.ts';
import type { ImageSettings } from './unmounted-volumes.ts';

type Apps = ReturnType<typeof allApps>;

/** What the engine has of some apps. */
interface EngineState {
  /** The images that have the definitions' names now, by those names. */
  images: ReadonlyMap<string, Docker.ImageInspectInfo>;
  /** The running containers of the apps' tasks. */
  containers: { id: string; imageId: string; app: Apps[number] }[];
}

/**
 * Records the contents of the apps' images, and reports the images that have changed or that a pull will replace.
 * @returns the ids of the apps whose tasks run an image that has lost its name to another one, as after `docker build`
 */
export async function checkLocalImages(
  { env, progress, cwd, scope }: OperationContext,
  { name: cluster, marathon }: Destination,
  apps: Apps,
): Promise<string[]> {
  const appIdsByTask = new Map((await liveTasks(marathon)).map(({ id, appId }) => [id, appId]));
  const engine = openEngine(env, busyEngineMs);
  const check = async (docker: Docker) => {
    const state = await fetchEngineState(docker, apps, appIdsByTask);
    const contents = await recordImageContents(env, cluster, state.images.values());
    const hasDockerfile = existsSync(join(folderOf({ cwd }, { file: scope?.file }), 'Dockerfile'));
    for (const warning of describeForcePulls(apps, state, hasDockerfile)) progress.warn(warning);
    const replaced = await findMovedNames(docker, state, contents);
    for (const [app, name] of replaced) progress.note(`${app}: the image ${name} has changed since its tasks started`);
    return [...replaced.keys()];
  };
  return engine.query(check).finally(() => engine.close());
}

async function fetchEngineState(
  docker: Docker,
  apps: Apps,
  appIdsByTask: ReadonlyMap<string, string>,
): Promise<EngineState> {
  const containers = (await docker.listContainers()).flatMap(({ Id, ImageID, Labels }) => {
    // Marathon adds the second label, which the containers of upstream agents have too.
    const appId = appIdsByTask.get(Labels[taskLabels.task] ?? Labels.MESOS_TASK_ID ?? '');
    const app = apps.findLast(({ id }) => id === appId);
    return app ? [{ id: Id, imageId: ImageID, app }] : [];
  });
  const names = apps.flatMap(({ definition }) => imagesOf(definition));
  return { containers, images: await inspectImages(docker, names) };
}

/** @returns the name that now has other content than a task runs, by the id of the task's app */
async function findMovedNames(
  docker: Docker,
  { images, containers }: EngineState,
  recordedContents: ReadonlyMap<string, string>,
): Promise<Map<string, string>> {
  const replaced = new Map<string, string>();
  for (const { id, imageId, app } of containers) {
    const namesOfOtherImages = imagesOf(app.definition).filter((name) => images.get(name)?.Id !== imageId);
    if (namesOfOtherImages.length === 0 || replaced.has(app.id)) continue;
    const name = (await ignoreStatuses(docker.getContainer(id).inspect(), 404))?.Config.Image ?? '';
    const current = images.get(namesOfOtherImages.find((each) => name === each || name === `${each}:latest`) ?? '');
    if (current && !(await hasSameContent(docker, imageId, current, recordedContents))) replaced.set(app.id, name);
  }
  return replaced;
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
  const running = (await inspectImages(docker, [runningId])).get(runningId);
  return (running ? hashImageContent(running) : recordedContents.get(runningId)) === hashImageContent(current);
}

/** @param hasDockerfile whether the project's folder has one, which an item of `build` needs by default */
function describeForcePulls(apps: Apps, { images, containers }: EngineState, hasDockerfile: boolean): string[] {
  return apps.flatMap(({ id, definition }) =>
    listForcePulledImages(definition).flatMap((name) => {
      const image = images.get(name);
      if (!image) return [];
      const isRunning = containers.some(({ app, imageId }) => app.id === id && imageId === image.Id);
      const problem = describeForcePull(id, name, image, isRunning);
      return problem ? `${problem}, ${adviseLocalImage({ id, definition }, name, hasDockerfile)}.` : [];
    }),
  );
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
  return `${app} sets forcePullImage, so the registry's ${name} will replace ${outcome}`;
}

/** A Dockerfile can't be matched with one of a pod's several images, so such a pod only gets the patch. */
function adviseLocalImage({ id, definition }: Apps[number], image: string, hasDockerfile: boolean): string {
  const fields = definition.containers
    ?.filter((each) => each.image?.id === image)
    .map(({ name }) => `containers[name=${name}].image.forcePull`) ?? ['container.docker.forcePullImage'];
  const set = Object.fromEntries(fields.map((field) => [field, false]));
  const patch = `add \`${formatInline({ app: id, set })}\` to \`patches\``;
  return hasDockerfile && new Set(imagesOf(definition)).size === 1
    ? `add \`build: [{ app: ${id} }]\` to devcluster.yml, or ${patch}`
    : `${patch} in devcluster.yml`;
}
