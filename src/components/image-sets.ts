// The Docker images of the upstream programs, in sets that work together, and the choice of a set and an image for each
// component.

import { type Component, components, componentTable } from '#protocols/devcluster/components';
import { repositoryOf } from '#support/text/image-name';
import { listEnabledComponents } from '../config/enabled-components.ts';
import type { ClusterConfig, Engine, ImageSetName } from '../config/types.ts';

/** An image of an upstream program and how it is run. */
interface ComponentImage {
  /** In the form for `docker pull`, with a tag. */
  reference: string;
  /** Platforms it is published for, as far as known. */
  platforms: readonly string[];
  /** Replaces the image's entrypoint. If undefined, the image starts its program and passes the arguments on. */
  entrypoint?: readonly [string, ...string[]] | undefined;
  /** If undefined, the image's default user is used. */
  user?: string | undefined;
  /** Other references that will probably work if this one no longer exists. */
  fallbacks: readonly string[];
}

/** Images that work together. */
export interface ImageSet {
  summary: string;
  /** What the engine's machine must mount for the agent's Docker containerizer. */
  cgroups: readonly ('v1' | 'v2')[];
  /** Whether its Mesos lacks a docker command that current engines accept, so that agents need another one. */
  needsDockerCli: boolean;
  /** Components without an image run as the embedded server. */
  images: Readonly<Partial<Record<Component, ComponentImage>>>;
  /** Limits that the user should know, a sentence each. */
  limits: readonly string[];
  /** What was tested; undefined: nothing. */
  tried?: string;
}

const amd64 = ['linux/amd64'] as const;
const amd64AndArm64 = ['linux/amd64', 'linux/arm64'] as const;

const zookeeper: ComponentImage = {
  reference: 'zookeeper:3.9',
  platforms: amd64AndArm64,
  fallbacks: ['zookeeper:3.8'],
};

/**
 * The tags of clusterd's image, in the order of preference. The Dockerfile of the first installs the tested clusterd
 * 0.7.1. Source: the Makefile of github.com/AVENTER-UG/mesos-mini at its tag v1.11.0-0.8.0.
 */
export const clusterdTags = ['v1.11.0-0.8.0', 'latest'] as const;
const clusterdRepository = 'avhost/mesos-mini';

/** This image's Dockerfile has no entrypoint, only a command that starts all of Mesos. */
const clusterd = (program: 'mesos-master' | 'mesos-agent'): ComponentImage => ({
  reference: `${clusterdRepository}:${clusterdTags[0]}`,
  platforms: amd64AndArm64,
  entrypoint: [program],
  user: 'root',
  fallbacks: clusterdTags.map((tag) => `${clusterdRepository}:${tag}`),
});

const apache = (program: 'mesos-master' | 'mesos-agent'): ComponentImage => ({
  reference: 'mesosphere/mesos:1.7.1',
  platforms: amd64,
  entrypoint: [program],
  user: 'root',
  fallbacks: [],
});

/** This image's Dockerfile has the entrypoint `/marathon/bin/marathon` and the user `nobody`. */
const marathon: ComponentImage = {
  reference: 'mesosphere/marathon:v1.11.24',
  platforms: amd64,
  fallbacks: [],
};

const mesosDns: ComponentImage = {
  reference: 'mesosphere/mesos-dns:v0.6.0',
  platforms: amd64,
  entrypoint: ['/usr/bin/mesos-dns'],
  fallbacks: ['avhost/mesos-dns:latest'],
};

/** The fork's program is in its working folder. `mesosphere/mesos-dns` can't read masters since Mesos 1.8. */
const mesosDnsFork: ComponentImage = {
  reference: 'avhost/mesos-dns:latest',
  platforms: amd64AndArm64,
  entrypoint: ['/app/main'],
  fallbacks: [],
};

const triedFork = 'with clusterd 0.7.1 and Mesos-DNS 0.10.1 in locally built images';

const forkOnV1 =
  'clusterd is made for cgroup v2; on v1, the tested 0.7.1 runs Docker tasks but reports no usage of them.';

const oldJvm =
  "Marathon's image has a JVM of 2021 for amd64 only; it does not know the memory limits of cgroup v2, and under emulation it crashes often.";

/** This image's docker command is statically linked, so it runs in every other image. */
const dockerCli: ComponentImage = {
  reference: 'docker:28-cli',
  platforms: amd64AndArm64,
  fallbacks: ['docker:27-cli', 'docker:cli'],
};

/** The path of the docker command in the images that provide it for agents. */
export const dockerCliPath = '/usr/local/bin/docker';

/** The image sets by name. docs/development/tests.md says what was tested. */
export const imageSets: Readonly<Record<ImageSetName, ImageSet>> = {
  clusterd: {
    summary: 'ZooKeeper, clusterd (the maintained fork of Mesos), Marathon and the fork of Mesos-DNS; for cgroup v2',
    cgroups: ['v2'],
    needsDockerCli: false,
    images: {
      zookeeper,
      'mesos-master': clusterd('mesos-master'),
      'mesos-agent': clusterd('mesos-agent'),
      marathon,
      'mesos-dns': mesosDnsFork,
    },
    limits: [forkOnV1, oldJvm],
    tried: triedFork,
  },
  apache: {
    summary: 'ZooKeeper, Apache Mesos 1.7, Marathon and Mesos-DNS as Mesosphere published them; for cgroup v1',
    cgroups: ['v1'],
    needsDockerCli: true,
    images: {
      zookeeper,
      'mesos-master': apache('mesos-master'),
      'mesos-agent': apache('mesos-agent'),
      marathon,
      'mesos-dns': mesosDns,
    },
    limits: [
      "Apache Mesos can't start its Docker containerizer where only cgroup v2 is mounted.",
      'Its Mesos has no docker command that Docker 29.0 and newer accept; agents are given that of another image.',
      'Its Marathon only starts apps of its own role, so volumes and the catalog need the embedded Marathon.',
      oldJvm,
    ],
    tried: 'with these versions in locally built images',
  },
  'native-arm64': {
    summary:
      'ZooKeeper, clusterd and the fork of Mesos-DNS, with the embedded Marathon; all without emulation on arm64',
    cgroups: ['v2'],
    needsDockerCli: false,
    images: {
      zookeeper,
      'mesos-master': clusterd('mesos-master'),
      'mesos-agent': clusterd('mesos-agent'),
      'mesos-dns': mesosDnsFork,
    },
    limits: [forkOnV1, "Marathon is devcluster's own."],
    tried: `${triedFork}, but only on amd64`,
  },
};

/** The properties of an engine that decide which set suits it. */
export interface EngineTraits {
  /** As Go names it: `amd64`, `arm64`. */
  arch: string;
  /** `none`: the engine can't use any, such as a rootless one without delegation of cgroup v2. */
  cgroups: 'v1' | 'v2' | 'none';
}

/** Reads the cgroup version from the Docker engine's response to `GET /info`. */
export function readCgroupVersion(
  info: { CgroupVersion?: string; CgroupDriver?: string } | undefined,
): EngineTraits['cgroups'] {
  if (info?.CgroupDriver === 'none') return 'none';
  return info?.CgroupVersion === '2' ? 'v2' : 'v1';
}

/** The set that suits the engine best. */
export function chooseSuitableImageSet({ arch, cgroups }: EngineTraits): ImageSetName {
  if (cgroups === 'v1') return 'apache';
  return arch === 'arm64' ? 'native-arm64' : 'clusterd';
}

/** Reasons why the set won't work well on the engine, a sentence each. */
export function findImageSetProblems(name: ImageSetName, { arch, cgroups }: EngineTraits): string[] {
  const set = imageSets[name];
  const emulated = components.filter((component) => {
    const image = set.images[component];
    return image !== undefined && !image.platforms.includes(`linux/${arch}`);
  });
  return [
    ...findCgroupProblems(set, cgroups),
    ...(emulated.length > 0 ? [`${emulated.join(', ')} would be emulated: there is no image for linux/${arch}`] : []),
  ];
}

function findCgroupProblems(set: ImageSet, cgroups: EngineTraits['cgroups']): string[] {
  if (cgroups === 'none') return ['its agents need cgroups, and Docker may use none'];
  if (set.cgroups.includes(cgroups)) return [];
  return [`its agents need cgroup ${set.cgroups.join(' or ')}, and the Docker host has ${cgroups}`];
}

export type ImageSettings = Pick<ClusterConfig, 'components' | 'images'>;

/** @param suitable the set to use if the configuration doesn't name one */
export function imageSetOf({ images }: ImageSettings, suitable: ImageSetName): ImageSetName {
  return images.set === 'auto' ? suitable : images.set;
}

/**
 * Chooses whether a component runs the upstream program or the embedded server.
 * @param engine applies unless the component's configuration or the set says otherwise
 */
export function chooseComponentEngine(
  config: ImageSettings,
  engine: Engine,
  component: Component,
  suitable?: ImageSetName,
): Engine {
  // Only devcluster implements this component, so it has no upstream program.
  if (componentTable[component].own) return 'embedded';
  const { engine: configuredEngine, image } = config.components[component];
  if (configuredEngine) return configuredEngine;
  if (engine === 'embedded' || image !== undefined) return engine;
  // A component for which the set has no image stays embedded. With `set: auto` and no daemon yet, the set isn't known.
  const name = suitable ?? (config.images.set === 'auto' ? undefined : config.images.set);
  return name && imageSets[imageSetOf(config, name)].images[component] === undefined ? 'embedded' : engine;
}

/** Lists the components that run as upstream programs instead of embedded servers. */
export function listUpstreamComponents(config: ImageSettings, engine: Engine, imageSet?: ImageSetName): Component[] {
  return listEnabledComponents(config).filter(
    (component) => chooseComponentEngine(config, engine, component, imageSet) === 'mesos',
  );
}

/** An image, as a component of a cluster uses it. */
export interface ChosenImage extends ComponentImage {
  component: Component;
  /** Whether the user chose it, so that our notes on images don't apply. */
  own: boolean;
  /** Where pull-through mirrors have it if it is one of Docker's official images. */
  mirrored?: string;
}

/** Chooses the image of an upstream component: the user's image, or the set's with the user's tag and registry. */
export function chooseImage(
  config: ImageSettings,
  component: Component,
  suitable: ImageSetName,
  clusterdTag?: string,
): ChosenImage {
  const { image, version } = config.components[component];
  const set = imageSets[imageSetOf(config, suitable)].images[component] ?? imageSets.clusterd.images[component]!;
  if (image !== undefined) {
    const reference = withTag(image, version);
    // The fork of Mesos-DNS is recognised by its name.
    const entrypoint = component === 'mesos-dns' ? dnsEntrypoint(reference) : set.entrypoint;
    return {
      component,
      reference,
      own: true,
      platforms: [],
      fallbacks: [],
      entrypoint,
      user: set.user,
    };
  }
  const repository = repositoryOf(set.reference);
  const tag = version ?? (repository === clusterdRepository ? clusterdTag : undefined);
  const reference = tag === undefined ? set.reference : withTag(repository, tag);
  return {
    ...set,
    component,
    own: false,
    ...applyRegistry(
      config,
      reference,
      version === undefined ? set.fallbacks.filter((each) => each !== reference) : [],
    ),
  };
}

/** A set's image, in the user's registry if there is one. */
function applyRegistry({ images: { registry } }: ImageSettings, reference: string, fallbacks: readonly string[]) {
  if (registry === undefined) return { reference, fallbacks };
  return {
    reference: `${registry}/${reference}`,
    fallbacks: fallbacks.map((each) => `${registry}/${each}`),
    ...(reference.includes('/') ? {} : { mirrored: `${registry}/library/${reference}` }),
  };
}

function dnsEntrypoint(reference: string): readonly [string, ...string[]] {
  return /(^|\/)avhost\/mesos-dns\b/.test(reference) ? ['/app/main'] : ['/usr/bin/mesos-dns'];
}

/** The image with the docker command for upstream agents; undefined: they use the one in their own image. */
export function chooseDockerCliImage(
  config: ImageSettings,
  suitable: ImageSetName,
): Omit<ChosenImage, 'component'> | undefined {
  const { dockerCli: chosen = 'auto' } = config.images;
  if (chosen === 'none') return undefined;
  if (chosen !== 'auto') return { reference: withTag(chosen, undefined), own: true, platforms: [], fallbacks: [] };
  // The content of a user's own image is unknown; if it has no docker command, the agent says so when it starts.
  const isKnown = config.components['mesos-agent'].image === undefined;
  if (!isKnown || !imageSets[imageSetOf(config, suitable)].needsDockerCli) return undefined;
  return { ...dockerCli, own: false, ...applyRegistry(config, dockerCli.reference, dockerCli.fallbacks) };
}

/** All images of a set, including the one with its agents' docker command. */
export function listImageReferences(
  { images, needsDockerCli }: ImageSet,
  clusterdTag: string = clusterdTags[0],
): string[] {
  const all = [...Object.values(images), ...(needsDockerCli ? [dockerCli] : [])];
  return [...new Set(all.map(({ reference }) => reference.replace(clusterdTags[0], clusterdTag)))];
}

/** An image that a cluster needs, and its purpose. */
export interface NeededImage extends Omit<ChosenImage, 'component'> {
  component: Component | 'docker-cli';
}

/** The images of all components that run as upstream programs, and the one with the agents' docker command. */
export function listNeededImages(
  config: ImageSettings,
  engine: Engine,
  suitable: ImageSetName,
  clusterdTag?: string,
): NeededImage[] {
  const upstreamComponents = listUpstreamComponents(config, engine, suitable);
  const cli = upstreamComponents.includes('mesos-agent') ? chooseDockerCliImage(config, suitable) : undefined;
  return [
    ...upstreamComponents.map((component) => chooseImage(config, component, suitable, clusterdTag)),
    ...(cli ? [{ ...cli, component: 'docker-cli' as const }] : []),
  ];
}

/** The reference of clusterd's image with this tag; undefined if no component leaves its tag to devcluster. */
export function findClusterdReference(config: ImageSettings, suitable: ImageSetName, tag: string): string | undefined {
  const { reference } = applyRegistry(config, `${clusterdRepository}:${tag}`, []);
  const isChosen = (image: NeededImage) =>
    image.reference === reference &&
    !image.own &&
    config.components[image.component as Component].version === undefined;
  return listNeededImages(config, 'mesos', suitable, tag).some(isChosen) ? reference : undefined;
}

/** `name:tag`; a reference that already has a tag or digest is left unchanged. */
function withTag(reference: string, tag: string | undefined): string {
  if (repositoryOf(reference) !== reference) return reference;
  return `${reference}:${tag ?? 'latest'}`;
}
