import { readFile, statfs } from 'node:fs/promises';
import { adaptCommands } from '#support/command-lines';
import { DevclusterError, messageOf } from '#support/errors';
import { isObject } from '#support/values/is-object';
import {
  chooseSuitableImageSet,
  clusterdTags,
  type EngineTraits,
  findImageSetProblems,
  type ImageSet,
  imageSets,
  listImageReferences,
  listNeededImages,
  readCgroupVersion,
} from '../../components/image-sets.ts';
import type { ClusterConfig } from '../../config/types.ts';
import { describeRemoteDaemon } from '../../runtime/docker/daemons.ts';
import type { EngineInfo } from '../../runtime/docker/engine/client.ts';
import { describeEndpoint } from '../../runtime/docker/engine/endpoint.ts';
import { type DockerEngine, openEngine } from '../../runtime/docker/engine/engine.ts';
import { DockerUnavailableError, engineMessage, statusOf } from '../../runtime/docker/engine/errors.ts';
import { findPulledImages } from '../../runtime/docker/engine/pulled-images.ts';
import { chooseClusterdTag } from '../../runtime/docker/images/clusterd-tag.ts';
import { hasImage, preferredImage } from '../../runtime/docker/images/embedded-image.ts';
import { probeMachine } from '../../runtime/docker/network/probe.ts';
import { statePaths } from '../../runtime/paths.ts';
import { type DoctorCheck, type DoctorFinding, runCheck } from './check.ts';
import { checkIsolation, isIsolationError } from './isolation.ts';
import { checkNodeImage } from './node-image.ts';
import { predictRoute } from './route.ts';

export interface DockerDoctorInput {
  env: Readonly<Record<string, string | undefined>>;
  /** Whether registries may be contacted. */
  network: boolean;
  config: Pick<ClusterConfig, 'components' | 'images' | 'network' | 'runtime'>;
  /** Names what in the project needs Docker. It is only called if Docker can't be used, or can't isolate. */
  findDockerNeed?: (() => Promise<string | undefined>) | undefined;
}

/** The parts of the engine's `GET /info` that matter; old engines leave some out. */
export interface DockerHostInfo {
  CgroupVersion?: string;
  CgroupDriver?: string;
  /** false: the kernel or its cgroups have no such controller. */
  MemoryLimit?: boolean;
  MemTotal?: number;
  NCPU?: number;
  Driver?: string;
  DockerRootDir?: string;
  OperatingSystem?: string;
  SecurityOptions?: string[] | null;
  HttpProxy?: string;
  HttpsProxy?: string;
  NoProxy?: string;
}

const fieldValidators: Readonly<Record<keyof DockerHostInfo, (value: unknown) => boolean>> = (() => {
  const [text, number] = [(value: unknown) => typeof value === 'string', (value: unknown) => typeof value === 'number'];
  return {
    CgroupVersion: text,
    CgroupDriver: text,
    MemoryLimit: (value) => typeof value === 'boolean',
    MemTotal: number,
    NCPU: number,
    Driver: text,
    DockerRootDir: text,
    OperatingSystem: text,
    SecurityOptions: (value) => Array.isArray(value) && value.every(text),
    HttpProxy: text,
    HttpsProxy: text,
    NoProxy: text,
  };
})();

/**
 * Picks the valid fields of the response, since any program may be listening at Docker's address.
 * @throws Error if the response isn't an object
 */
function readInfo(response: unknown): DockerHostInfo {
  if (!isObject(response)) throw new Error('its description of itself is invalid');
  const validFields = Object.entries(fieldValidators).filter(([name, isValid]) => isValid(response[name]));
  return Object.fromEntries(validFields.map(([name]) => [name, response[name]]));
}

const gigabyte = 1e9;
/** What three nodes with upstream programs need; each runs ZooKeeper and Marathon as JVMs. */
const upstreamNeeds = { memory: 4 * gigabyte, disk: 5 * gigabyte };

/**
 * Checks whether this user's Docker engine suits clusters in general, and each set of images. It never throws: a check
 * that fails to run is reported as a warning. Registries are only contacted if `network` is set.
 */
export async function checkDocker(input: DockerDoctorInput): Promise<DoctorCheck[]> {
  let engine: DockerEngine;
  let engineInfo: Awaited<ReturnType<DockerEngine['version']>>;
  try {
    engine = openEngine(input.env);
    engineInfo = await engine.version();
  } catch (error) {
    return [{ name: 'docker', ...judgeMissingDocker(error, await input.findDockerNeed?.()) }];
  }
  const checks: DoctorCheck[] = [
    { name: 'docker', ...checkEngineVersion(engineInfo, describeEndpoint(engine.endpoint)) },
  ];
  let info: DockerHostInfo = {};
  const unreadable = await runCheck('docker-machine', async () => {
    info = await engine.with(async (docker) => readInfo(await docker.info()));
    return undefined;
  });
  if (unreadable) return [...checks, unreadable];
  const traits: EngineTraits = { arch: engineInfo.arch, cgroups: readCgroupVersion(info) };
  const completed = await Promise.all([
    runCheck('docker-machine', async () => checkDockerHost(info, traits)),
    runCheck('docker-ports', async () =>
      checkPorts(engine, await findNodeImage(engine, engineInfo), input).catch(ignoreIsolationError),
    ),
    runCheck('docker-isolation', async () => checkIsolation(engine, await findNodeImage(engine, engineInfo), input)),
    runCheck('docker-image', () => checkNodeImage(engine, engineInfo, statePaths(input.env))),
    runCheck('docker-memory', async () => checkDockerMemory(info)),
    runCheck('docker-disk', () => checkDockerDisk(engine, info)),
    runCheck('docker-proxy', async () => checkProxies(info)),
    runCheck('limits', () => checkSystemLimits()),
    ...Object.entries(imageSets).map(([name, set]) =>
      runCheck(`images-${name}`, () => checkImageSet(engine, name as keyof typeof imageSets, set, traits)),
    ),
    ...(input.network ? [runCheck('registry', () => checkRegistries(engine, input, traits))] : []),
  ]);
  return [...checks, ...completed.flatMap((check) => check ?? [])];
}

function judgeMissingDocker(error: unknown, need: string | undefined): DoctorFinding {
  const hint = error instanceof DevclusterError ? error.hint : undefined;
  if (need === undefined)
    return {
      state: 'note',
      title: `${messageOf(error)}; clusters run as local processes without it`,
      ...(hint ? { hint } : {}),
    };
  const remedy = error instanceof DockerUnavailableError ? error.formatRemedy() : hint;
  return {
    state: 'warning',
    title: `This project needs Docker for ${need}. ${messageOf(error)}`,
    ...(remedy ? { hint: remedy } : {}),
  };
}

export function checkEngineVersion(
  { version, apiVersion, os, arch, podman }: EngineInfo,
  where: string,
): DoctorFinding {
  const title = `${podman ? 'Podman' : 'Docker'} ${version} (API ${apiVersion}, ${os}/${arch}) answers at ${where}`;
  if (!podman) return { state: 'ok', title };
  return {
    state: 'warning',
    title: `${title}; devcluster supports only Docker engines`,
    hint: "Clusters of embedded services work through its Docker-compatible API, but differences from Docker aren't handled, and upstream agents are untested. Use Docker, or --runtime process, which needs neither.",
  };
}

export function checkDockerHost(info: DockerHostInfo, { cgroups }: EngineTraits): DoctorFinding {
  const rootless = (info.SecurityOptions ?? []).some((option) => option.includes('name=rootless'));
  const desktop = /docker desktop/i.test(info.OperatingSystem ?? '');
  const title = `The Docker host: ${info.OperatingSystem ?? 'unknown'}, ${cgroups === 'none' ? 'no cgroups' : `cgroup ${cgroups}`}, storage ${info.Driver ?? 'unknown'}${rootless ? ', rootless' : ''}`;
  const hints: string[] = [];
  if (info.Driver === 'vfs')
    hints.push('The storage driver vfs copies whole images for each container: slow and large.');
  if (info.Driver === 'devicemapper') hints.push('The storage driver devicemapper is no longer part of newer engines.');
  if (rootless) hints.push('Rootless Docker opens ports only on 127.0.0.1, so each node has a block of ports there.');
  if (cgroups === 'none')
    hints.push("Without cgroups, Docker can't limit the CPU and memory of apps, and --engine mesos doesn't work.");
  else if (info.MemoryLimit === false) hints.push("It can't limit the memory of tasks.");
  if ((info.SecurityOptions ?? []).some((option) => option.includes('name=selinux')))
    hints.push(
      "SELinux doesn't confine the nodes that get Docker's socket. It confines your apps, which can only mount folders with the label container_file_t.",
    );
  if (desktop) hints.push("Nodes' own addresses can't be reached from this machine; published ports can.");
  if (hints.length === 0) return { state: 'ok', title };
  return { state: info.Driver === 'vfs' || cgroups === 'none' ? 'warning' : 'note', title, hint: hints.join(' ') };
}

/** Probes need the image of the nodes, which `doctor` doesn't build. */
async function findNodeImage(engine: DockerEngine, engineInfo: EngineInfo): Promise<string | undefined> {
  const { reference } = preferredImage(engineInfo);
  return (await engine.with((docker) => hasImage(docker, reference))) ? reference : undefined;
}

async function checkPorts(
  engine: DockerEngine,
  image: string | undefined,
  { config, env }: DockerDoctorInput,
): Promise<DoctorFinding> {
  const machine = image ? await probeMachine(engine, image) : await engine.machine();
  const route = predictRoute(machine, config);
  if (route === 'tunnel') {
    const title = "A new cluster in Docker is reached through Docker's API, by a tunnel that carries only TCP";
    const remote = describeRemoteDaemon(engine.endpoint, env);
    if (!remote || remote.isCiService) return { state: 'ok', title };
    const hint = `${remote.host} may be production's, so a cluster only starts there with --runtime docker on the command line, or if DOCKER_HOST names it and CI is set.`;
    return { state: 'note', title, hint };
  }
  if (route === 'forwarder' && !image)
    return {
      state: 'ok',
      title: "The first `up` in Docker finds out whether it needs a tunnel to reach the cluster's ports",
    };
  if (route === 'forwarder')
    return {
      state: 'ok',
      title: 'All ports of a cluster in Docker can be reached from this machine',
    };
  return {
    state: 'note',
    title: 'In Docker, each node has 10 ports for apps by default; `ports` in devcluster.yml changes that',
    hint: 'This Docker opens ports to all users of this machine, so any of them can run commands in your cluster.',
  };
}

/** The check of the isolation reports that error. */
function ignoreIsolationError(error: unknown): undefined {
  if (!isIsolationError(error)) throw error;
}

export function checkDockerMemory({ MemTotal: total, NCPU: cpus }: DockerHostInfo): DoctorFinding | undefined {
  if (total === undefined) return undefined;
  const title = `The Docker host has ${(total / gigabyte).toFixed(1)} GB of memory and ${cpus ?? '?'} CPUs`;
  if (total >= upstreamNeeds.memory) return { state: 'ok', title };
  return {
    state: total >= gigabyte ? 'note' : 'warning',
    title,
    hint: `Three nodes of upstream programs need some ${upstreamNeeds.memory / gigabyte} GB (Marathon's JVMs most of it); the embedded servers need 0.3 GB. Docker Desktop sets it under Resources.`,
  };
}

async function checkDockerDisk(engine: DockerEngine, info: DockerHostInfo): Promise<DoctorFinding | undefined> {
  if (info.DockerRootDir === undefined || !(await engine.machine()).isThisMachine) return undefined;
  const volume = await statfs(info.DockerRootDir).catch(() => undefined);
  // This user has no access to Docker's folder.
  if (!volume) return undefined;
  const free = volume.bavail * volume.bsize;
  const title = `${(free / gigabyte).toFixed(1)} GB free for images and containers (${info.DockerRootDir})`;
  if (free >= upstreamNeeds.disk) return { state: 'ok', title };
  return {
    state: free >= gigabyte / 2 ? 'note' : 'warning',
    title,
    hint: adaptCommands`Images of upstream programs take some ${upstreamNeeds.disk / gigabyte} GB, the embedded one 0.14 GB. \`devcluster images prune\` removes old ones of ours, \`docker system df\` shows the rest.`,
  };
}

export function checkProxies({
  HttpProxy: http,
  HttpsProxy: https,
  NoProxy: no,
}: DockerHostInfo): DoctorFinding | undefined {
  if (!http && !https) return undefined;
  return {
    state: 'note',
    title: `Docker pulls through a proxy (${withoutPassword(https || http || '')})`,
    hint: `Registries on this machine or in your own network must be among its exceptions: ${no || 'there are none'}.`,
  };
}

function withoutPassword(url: string): string {
  return url.replace(/\/\/[^@/]*@/, '//…@');
}

/** Reads the host machine's limits. An engine in a virtual machine has its own, which aren't checked. */
async function checkSystemLimits(): Promise<DoctorFinding | undefined> {
  const [instances, files] = await Promise.all([
    readFile('/proc/sys/fs/inotify/max_user_instances', 'utf8').then(Number, () => undefined),
    readFile('/proc/self/limits', 'utf8').then(
      (text) => Number(/^Max open files\s+(\d+)/m.exec(text)?.[1] ?? Number.NaN),
      () => undefined,
    ),
  ]);
  if (instances === undefined && files === undefined) return undefined;
  return judgeLimits(instances, files);
}

export function judgeLimits(instances: number | undefined, files: number | undefined): DoctorFinding {
  const title = `The system allows ${files ?? '?'} open files and ${instances ?? '?'} file watchers (inotify instances)`;
  const hints = [
    ...(files !== undefined && files < 1024 ? ['Raise the number of open files (ulimit -n 4096).'] : []),
    ...(instances !== undefined && instances < 128
      ? ['Raise inotify instances (sysctl fs.inotify.max_user_instances=512), or logs may not be followed.']
      : []),
  ];
  return hints.length === 0 ? { state: 'ok', title } : { state: 'warning', title, hint: hints.join(' ') };
}

async function checkImageSet(
  engine: DockerEngine,
  name: keyof typeof imageSets,
  set: ImageSet,
  traits: EngineTraits,
): Promise<DoctorFinding> {
  const references = clusterdTags.flatMap((tag) => listImageReferences(set, tag));
  const here = await findPulledImages(engine, references);
  const countPulled = (tag: string) => listImageReferences(set, tag).filter((reference) => here.has(reference)).length;
  const pulledCount = Math.max(...clusterdTags.map(countPulled));
  return judgeImageSet(name, set, traits, `${pulledCount} of ${listImageReferences(set).length} images are pulled`);
}

export function judgeImageSet(
  name: keyof typeof imageSets,
  set: ImageSet,
  traits: EngineTraits,
  here: string,
): DoctorFinding {
  const problems = findImageSetProblems(name, traits);
  const chosen = chooseSuitableImageSet(traits) === name ? ', chosen by default' : '';
  const tried = set.tried === undefined ? 'never run' : `tried ${set.tried}`;
  if (problems.length > 0)
    return {
      state: 'note',
      title: `Image set '${name}' does not suit this Docker host: ${problems.join('; ')}`,
      hint: set.limits.join(' '),
    };
  return { state: 'ok', title: `Image set '${name}' suits this Docker host${chosen}; ${here}; ${tried}` };
}

/** Registries are queried through the engine, which has its own network settings for them. */
async function checkRegistries(
  engine: DockerEngine,
  { config, env }: DockerDoctorInput,
  traits: EngineTraits,
): Promise<DoctorFinding> {
  const imageSet = chooseSuitableImageSet(traits);
  const { signal } = new AbortController();
  const request = { config, configFolder: undefined, imageSet, policy: 'missing', signal } as const;
  const clusterdTag = await engine.with((docker) => chooseClusterdTag(docker, env, request));
  const references = listNeededImages(config, 'mesos', imageSet, clusterdTag).map(({ reference }) => reference);
  const results = await engine.with((docker) =>
    Promise.all(
      [...new Set(references)].map(async (reference) => {
        try {
          await docker.getImage(reference).distribution();
          return undefined;
        } catch (error) {
          if (statusOf(error) === undefined) throw error;
          return `${reference}: ${engineMessage(error)}`;
        }
      }),
    ),
  );
  const failures = results.flatMap((failure) => failure ?? []);
  if (failures.length === 0) return { state: 'ok', title: `The registries have all ${results.length} images` };
  return {
    state: 'warning',
    title: `${failures.length} of ${results.length} images can't be pulled`,
    hint: `${failures.join('; ')}. You can set a mirror by images.registry; the embedded servers need no images from registries.`,
  };
}
