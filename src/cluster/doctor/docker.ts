import { readFile, statfs } from 'node:fs/promises';
import {
  cgroupsOf,
  type EngineTraits,
  type ImageSet,
  imageSets,
  imagesOf,
  referencesOf,
  suitableSet,
  unsuitable,
} from '../../components/image-sets.ts';
import type { ClusterConfig } from '../../config/types.ts';
import type { EngineFacts } from '../../runtime/docker/engine/client.ts';
import { describeEndpoint } from '../../runtime/docker/engine/endpoint.ts';
import { type Engine, openEngine } from '../../runtime/docker/engine/engine.ts';
import { engineMessage, statusOf } from '../../runtime/docker/engine/errors.ts';
import { statePaths } from '../../runtime/paths.ts';
import { adaptCommands } from '../../support/command-lines.ts';
import { DevclusterError, messageOf } from '../../support/errors.ts';
import { isObject } from '../../support/is-object.ts';
import { attempt, type Check, type Finding } from './check.ts';
import { checkNodeImage } from './node-image.ts';

export interface DockerDoctorInput {
  env: Readonly<Record<string, string | undefined>>;
  /** Whether registries may be contacted. */
  network: boolean;
  /** The configured images; undefined: the defaults. */
  config: Pick<ClusterConfig, 'components' | 'images'>;
}

/** The parts of the engine's `GET /info` that matter; old engines leave some out. */
export interface EngineInfo {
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

const kinds: Readonly<Record<keyof EngineInfo, (value: unknown) => boolean>> = (() => {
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
function readInfo(answer: unknown): EngineInfo {
  if (!isObject(answer)) throw new Error('its description of itself is invalid');
  const validFields = Object.entries(kinds).filter(([name, isValid]) => isValid(answer[name]));
  return Object.fromEntries(validFields.map(([name]) => [name, answer[name]]));
}

const gigabyte = 1e9;
/** What three nodes with upstream programs need; each runs ZooKeeper and Marathon as JVMs. */
const realNeeds = { memory: 4 * gigabyte, disk: 5 * gigabyte };

/**
 * Checks whether this user's Docker engine suits clusters in general, and each set of images. It never throws: a check
 * that fails to run is reported as a warning. Registries are only contacted if `network` is set.
 */
export async function checkDocker(input: DockerDoctorInput): Promise<Check[]> {
  let engine: Engine;
  let facts: Awaited<ReturnType<Engine['facts']>>;
  try {
    engine = openEngine(input.env);
    facts = await engine.facts();
  } catch (error) {
    const hint = error instanceof DevclusterError ? error.hint : undefined;
    return [
      {
        name: 'docker',
        state: 'note',
        title: `${messageOf(error)}; clusters run as local processes without it`,
        ...(hint ? { hint } : {}),
      },
    ];
  }
  const checks: Check[] = [{ name: 'docker', ...whoAnswers(facts, describeEndpoint(engine.endpoint)) }];
  let info: EngineInfo = {};
  const unreadable = await attempt('docker-machine', async () => {
    info = await engine.with(async (docker) => readInfo(await docker.info()));
    return undefined;
  });
  if (unreadable) return [...checks, unreadable];
  const traits: EngineTraits = { arch: facts.arch, cgroups: cgroupsOf(info) };
  const made = await Promise.all([
    attempt('docker-machine', async () => machine(info, traits)),
    attempt('docker-ports', async () => ports((await engine.machine()).sharesNetwork)),
    attempt('docker-image', () => checkNodeImage(engine, facts, statePaths(input.env))),
    attempt('docker-memory', async () => memory(info)),
    attempt('docker-disk', () => disk(engine, info)),
    attempt('docker-proxy', async () => proxies(info)),
    attempt('limits', () => limits()),
    ...Object.entries(imageSets).map(([name, set]) =>
      attempt(`images-${name}`, () => suitability(engine, name as keyof typeof imageSets, set, traits)),
    ),
    ...(input.network ? [attempt('registry', () => registry(engine, input, traits))] : []),
  ]);
  return [...checks, ...made.flatMap((check) => check ?? [])];
}

export function whoAnswers({ version, apiVersion, os, arch, podman }: EngineFacts, where: string): Finding {
  const title = `${podman ? 'Podman' : 'Docker'} ${version} (API ${apiVersion}, ${os}/${arch}) answers at ${where}`;
  if (!podman) return { state: 'ok', title };
  return {
    state: 'warning',
    title: `${title}; devcluster supports only Docker engines`,
    hint: "Clusters of embedded services work through its Docker-compatible API, but differences from Docker aren't handled, and upstream agents are untested. Use Docker, or --runtime process, which needs neither.",
  };
}

export function machine(info: EngineInfo, { cgroups }: EngineTraits): Finding {
  const rootless = (info.SecurityOptions ?? []).some((option) => option.includes('name=rootless'));
  const desktop = /docker desktop/i.test(info.OperatingSystem ?? '');
  const title = `The Docker host: ${info.OperatingSystem ?? 'unknown'}, ${cgroups === 'none' ? 'no cgroups' : `cgroup ${cgroups}`}, storage ${info.Driver ?? 'unknown'}${rootless ? ', rootless' : ''}`;
  const hints: string[] = [];
  if (info.Driver === 'vfs')
    hints.push('The storage driver vfs copies whole images for each container: slow and large.');
  if (info.Driver === 'devicemapper') hints.push('The storage driver devicemapper is no longer part of newer engines.');
  if (rootless) hints.push('Rootless Docker publishes on 127.0.0.1 only, so each node has a block of ports there.');
  if (cgroups === 'none')
    hints.push(
      "Without cgroups it can't limit resources or end all processes of upstream agents, so these are refused.",
    );
  else if (info.MemoryLimit === false) hints.push("It can't limit the memory of tasks.");
  if (desktop) hints.push("Nodes' own addresses can't be reached from this machine; published ports can.");
  if (hints.length === 0) return { state: 'ok', title };
  return { state: info.Driver === 'vfs' || cgroups === 'none' ? 'warning' : 'note', title, hint: hints.join(' ') };
}

function ports(sharesNetwork: boolean): Finding {
  if (sharesNetwork)
    return {
      state: 'ok',
      title: "A cluster's ports are opened by its port forwarder, a container in this machine's own network",
    };
  return {
    state: 'note',
    title: "Docker publishes a cluster's ports, by default 10 per node for tasks (see `ports`)",
    hint: "Docker's containers can't join this machine's own network, so everybody who is logged in here can use clusters.",
  };
}

export function memory({ MemTotal: total, NCPU: cpus }: EngineInfo): Finding | undefined {
  if (total === undefined) return undefined;
  const title = `The Docker host has ${(total / gigabyte).toFixed(1)} GB of memory and ${cpus ?? '?'} CPUs`;
  if (total >= realNeeds.memory) return { state: 'ok', title };
  return {
    state: total >= gigabyte ? 'note' : 'warning',
    title,
    hint: `Three nodes of upstream programs need some ${realNeeds.memory / gigabyte} GB (Marathon's JVMs most of it); the embedded servers need 0.3 GB. Docker Desktop sets it under Resources.`,
  };
}

async function disk(engine: Engine, info: EngineInfo): Promise<Finding | undefined> {
  if (info.DockerRootDir === undefined || !(await engine.machine()).isThisMachine) return undefined;
  const volume = await statfs(info.DockerRootDir).catch(() => undefined);
  // This user has no access to Docker's folder.
  if (!volume) return undefined;
  const free = volume.bavail * volume.bsize;
  const title = `${(free / gigabyte).toFixed(1)} GB free for images and containers (${info.DockerRootDir})`;
  if (free >= realNeeds.disk) return { state: 'ok', title };
  return {
    state: free >= gigabyte / 2 ? 'note' : 'warning',
    title,
    hint: adaptCommands`Images of upstream programs take some ${realNeeds.disk / gigabyte} GB, the embedded one 0.14 GB. \`devcluster images prune\` removes old ones of ours, \`docker system df\` shows the rest.`,
  };
}

export function proxies({ HttpProxy: http, HttpsProxy: https, NoProxy: no }: EngineInfo): Finding | undefined {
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
async function limits(): Promise<Finding | undefined> {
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

export function judgeLimits(instances: number | undefined, files: number | undefined): Finding {
  const title = `Limits: ${files ?? '?'} open files, ${instances ?? '?'} inotify instances per user`;
  const hints = [
    ...(files !== undefined && files < 1024 ? ['Raise the number of open files (ulimit -n 4096).'] : []),
    ...(instances !== undefined && instances < 128
      ? ['Raise inotify instances (sysctl fs.inotify.max_user_instances=512), or logs may not be followed.']
      : []),
  ];
  return hints.length === 0 ? { state: 'ok', title } : { state: 'warning', title, hint: hints.join(' ') };
}

async function suitability(
  engine: Engine,
  name: keyof typeof imageSets,
  set: ImageSet,
  traits: EngineTraits,
): Promise<Finding> {
  const wanted = referencesOf(set);
  const here = await engine.with(async (docker) => {
    const all: unknown = await docker.listImages();
    if (!Array.isArray(all)) throw new Error('its list of images is invalid');
    return new Set(all.flatMap((image: { RepoTags?: string[] | null } | null) => image?.RepoTags ?? []));
  });
  const there = wanted.filter((reference) => here.has(reference)).length;
  return judgeSet(name, set, traits, `${there} of ${wanted.length} images are pulled`);
}

export function judgeSet(name: keyof typeof imageSets, set: ImageSet, traits: EngineTraits, here: string): Finding {
  const problems = unsuitable(name, traits);
  const chosen = suitableSet(traits) === name ? ', chosen by default' : '';
  if (problems.length > 0)
    return {
      state: 'note',
      title: `Image set '${name}' does not suit this Docker host: ${problems.join('; ')}`,
      hint: set.limits.join(' '),
    };
  return { state: 'ok', title: `Image set '${name}' suits this Docker host${chosen}; ${here}` };
}

/** Registries are queried through the engine, which has its own network settings for them. */
async function registry(engine: Engine, { config }: DockerDoctorInput, traits: EngineTraits): Promise<Finding> {
  const references = imagesOf(config, 'mesos', suitableSet(traits)).map(({ reference }) => reference);
  const asked = await engine.with((docker) =>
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
  const failures = asked.flatMap((failure) => failure ?? []);
  if (failures.length === 0) return { state: 'ok', title: `The registries have all ${asked.length} images` };
  return {
    state: 'warning',
    title: `${failures.length} of ${asked.length} images can't be pulled`,
    hint: `${failures.join('; ')}. You can set a mirror by images.registry; the embedded servers need no images from registries.`,
  };
}
