import type { Budgets } from '#protocols/devcluster/budgets';
import type { Component, PortName } from '#protocols/devcluster/components';

/** Where services run. */
export type RuntimeKind = 'docker' | 'process';
/** Which servers run: the upstream programs (`mesos`) or devcluster's own (`embedded`). */
export type Engine = 'mesos' | 'embedded';

/** Sets of images that work together; src/components/image-sets.ts says what is in them. */
export const imageSetNames = ['clusterd', 'apache', 'native-arm64'] as const;
export type ImageSetName = (typeof imageSetNames)[number];

export interface NodeConfig {
  name: string;
  /** Whether it runs ZooKeeper, a master and Marathon. */
  control: boolean;
  /** What its agent offers: declared, not measured. mem and disk in MB. */
  cpus: number;
  mem: number;
  disk: number;
  gpus: number;
  attributes: Readonly<Record<string, string>>;
  /** The number of task ports it offers; undefined: the usual number for the runtime. */
  taskPorts?: number;
}

export interface ComponentConfig {
  /**
   * Whether the cluster runs without this component. `newer`: it is missing only until the next `up`, since the cluster
   * was created before the component existed.
   */
  leftOut?: true | 'newer' | undefined;
  engine?: Engine | undefined;
  image?: string | undefined;
  version?: string | undefined;
  /** Variables for the program, which override the plan's. */
  env: Readonly<Record<string, string>>;
  /** Flags of the program (its own names, with `_` or `-`), which override the plan's; null removes one. */
  flags: Readonly<Record<string, string | null>>;
}

interface ImagesConfig {
  /** `auto`: the set that suits the Docker engine. */
  set: ImageSetName | 'auto';
  /** A registry (and folder) with the same images, which is put before every reference of the set. */
  registry?: string | undefined;
  /**
   * The image with the docker command for upstream agents. `auto`: the set's, if its Mesos has none that current
   * engines accept; `none`: the agents use the one in their own image.
   */
  dockerCli: string;
}

interface NetworkConfig {
  /** Separate loopback addresses, blocks of ports on one address, or whichever the system allows. */
  addresses: 'auto' | 'per-node' | 'port-blocks';
  subnet?: string | undefined;
  /** The domain of Mesos-DNS. */
  domain: string;
  /** The address to listen on instead of loopback ones. */
  publish?: string | undefined;
  /** Whether anyone who can reach its ports may use the cluster, instead of only its owner. */
  share: boolean;
  /** Whether clients need a user and a password. */
  credentials: boolean;
  /** Origins of web pages that may read Mesos by JSONP, besides its own. */
  pages: readonly string[];
  /** Where Mesos-DNS forwards other names; empty: to the system's resolvers. */
  resolvers: readonly string[];
  /** Host ports that nodes offer to tasks besides their own ranges. */
  fixedPorts?: readonly number[] | undefined;
  /** Docker networks that apps name; `up` creates those that are missing. */
  dockerNetworks?: readonly string[] | undefined;
  /** Further DNS names, each for an app's id or the name of a catalog entry. */
  aliases?: Readonly<Record<string, string>> | undefined;
  /** Host names that don't resolve for tasks. `*` stands for any characters, including dots. */
  blocked?: readonly string[] | undefined;
  /** The only outside hosts that tasks may reach, each with an optional port. `all` ends a cluster's isolation. */
  allowed?: readonly string[] | 'all' | undefined;
}

/** Seconds. */
interface TimeoutConfig {
  /** For the whole `up`, without image pulls. */
  up: number;
  /** For one component to get ready after it was started. */
  service: number;
  deployment: number;
  /** For a command of `apps`, `build` or `prepare`. */
  command?: number | undefined;
}

/** The user's settings, with all defaults filled in. */
export interface ClusterConfig {
  name: string;
  /** Unless it is `shared`, each linked git worktree has its own cluster. Temporary clusters ignore it. */
  worktrees?: 'shared' | 'separate' | undefined;
  runtime: RuntimeKind | 'auto';
  engine: Engine | 'auto';
  timing: 'development' | 'production';
  /** `dcos` adds the roles and DNS names of DC/OS. The default is `mesos`. */
  platform?: 'mesos' | 'dcos' | undefined;
  /** Whether a load balancer serves the apps that have marathon-lb's labels. */
  loadBalancer?: boolean | undefined;
  nodes: readonly NodeConfig[];
  components: Readonly<Record<Component, ComponentConfig>>;
  images: ImagesConfig;
  network: NetworkConfig;
  ports: Readonly<Partial<Record<PortName, number>>>;
  /** Absolute paths of files or folders with app definitions, and commands that print definitions. */
  apps: readonly (string | AppsCommand)[];
  /** The apps that run an image from this checkout; a target never gets these images. */
  build?: readonly Build[] | undefined;
  /** Jobs, such as migrations, that run before their apps are created or changed; never for a target. */
  prepare?: readonly Preparation[] | undefined;
  /** Whether definitions that would fail on Marathon 1.11 are errors. */
  /** A record of 0.13.0 or earlier may lack it. That cluster's Marathon is lenient until the next `up`. */
  strict?: boolean | undefined;
  /** With `false`, each file waits for the one before it. By default, apps start together. */
  parallel?: boolean | undefined;
  /** The values of the placeholders in templates, by name; they never reach a target. */
  variables?: Readonly<Record<string, VariableValue>> | undefined;
  /** Local changes to the definitions of apps; they never reach a target. */
  patches?: readonly Patch[] | undefined;
  /** Entries of the catalog that the apps need, such as `postgres`: names, folders or git URLs. */
  catalog: readonly (string | CatalogItem)[];
  samples: boolean;
  secrets: Readonly<Record<string, ConfiguredSecret>>;
  /** Makes the random choices of embedded services repeatable. */
  seed?: string | undefined;
  timeouts: TimeoutConfig;
  budgets: Budgets;
}

/** A shell command that prints definitions in JSON or YAML. It runs in the folder of devcluster.yml. */
export interface AppsCommand {
  command: string;
}

/** An entry of the catalog, with options. */
export interface CatalogItem {
  /** A name such as `postgres`, a folder or a git URL. */
  entry: string;
  /** The options that `catalog show` lists, such as `{ version: 16, database: 'shop' }`. */
  options?: Readonly<Record<string, string | number | boolean>> | undefined;
}

/** A command that runs with an app's new image and its environment. */
export interface Preparation {
  /** The app's id. */
  app: string;
  /** A shell command, or a program with its arguments. */
  run: string | readonly string[];
  /** Outside hosts that this command may reach. The name of a secret's variable or file stands for the hosts in it. */
  allow?: readonly string[] | undefined;
  /** Whether a save under `deploy --watch` runs it too. That suits a compiler, but no migration. */
  onSave?: boolean | undefined;
}

/** An image that is built from this checkout, and replaces the image that these apps name. */
export interface Build {
  /** An id, in which `*` stands for any characters, or a list of them. */
  app: string | readonly string[];
  /** The name of the container, for a pod with several images. */
  container?: string | undefined;
  /** The folder that the Dockerfile can copy from. The default is the folder of devcluster.yml. */
  context?: string | undefined;
  /** The path of the Dockerfile, relative to `context`. The default is `Dockerfile`. */
  dockerfile?: string | undefined;
  /** The values for the Dockerfile's `ARG` instructions. */
  args?: Readonly<Record<string, string | number | boolean>> | undefined;
  /** The stage of the Dockerfile to build. The default is the last one. */
  target?: string | undefined;
  /** The platform to build for, such as `linux/amd64`. */
  platform?: string | undefined;
  /** The secrets for `RUN --mount=type=secret`, by their ids. */
  secrets?: Readonly<Record<string, SecretSource>> | undefined;
  /** The agents or keys for `RUN --mount=type=ssh`: `default`, or `ID=PATH`. */
  ssh?: readonly string[] | undefined;
  /** A shell command that runs first, such as `mvn package`, in the folder of devcluster.yml. */
  before?: string | undefined;
  /** The files, folders and patterns that `before` reads. With them, it is skipped while they stay the same. */
  inputs?: readonly string[] | undefined;
  /** The files, folders and patterns that `before` creates. It runs if one is missing. */
  outputs?: readonly string[] | undefined;
  /** The folders that `deploy --watch` mounts, so that a save there needs no build. */
  live?: Live | undefined;
}

/** The folders of a build's context that `deploy --watch` mounts into the app's containers. */
export interface Live {
  /** For each folder of the context, its absolute path in the container. */
  folders: Readonly<Record<string, string>>;
  /** A shell command, such as a reloader, that replaces the app's `cmd`, `args` and entrypoint. */
  cmd?: string | undefined;
  /** Whether a save replaces the app's tasks. The default is true without `cmd`, and false with it. */
  restart?: boolean | undefined;
}

/** A text, a number, a boolean, a list or a map. The map `{ env: NAME }` stands for a variable of the shell. */
export type VariableValue = string | number | boolean | null | readonly unknown[] | Readonly<Record<string, unknown>>;

/** Changes fields of apps and pods before they are deployed on the cluster. Paths are those of `update --set`. */
export interface Patch {
  /** An id, in which `*` stands for any characters, or a list of them. */
  app: string | readonly string[];
  /** New values by path, such as `{ 'env.LOG_LEVEL': 'debug' }`. */
  set?: Readonly<Record<string, unknown>> | undefined;
  /** The paths of fields and items to remove, such as `constraints[hostname:UNIQUE]`. */
  remove?: readonly string[] | undefined;
}

/** Where to read a secret's value when an app needs it. */
type SecretSource = { file: string } | { env: string; fallbackEnv?: string | undefined };

/** A secret of the cluster. Its `default` applies if neither its source nor `secret set` gives a value. */
export type ConfiguredSecret = (SecretSource & { default?: string | undefined }) | { default: string };

type Optional<T> = { -readonly [K in keyof T]?: T[K] | undefined };

/** The settings that have another form before the defaults are filled in. */
type Structured = 'nodes' | 'components' | 'images' | 'network' | 'ports' | 'timeouts' | 'budgets';

/** Settings from a file, variables or flags; all are optional. */
export interface RawConfig extends Optional<Omit<ClusterConfig, Structured>> {
  version?: 1 | undefined;
  nodes?: number | readonly RawNode[] | undefined;
  /** `false`: the cluster runs without it. */
  components?: Partial<Record<Component, RawComponent | false | undefined>> | undefined;
  /** The components that the cluster has; default: all but those that `components` leaves out. */
  only?: readonly Component[] | undefined;
  images?: Optional<ImagesConfig> | undefined;
  network?: Optional<NetworkConfig> | undefined;
  ports?: Optional<Record<PortName, number>> | undefined;
  timeouts?: Optional<TimeoutConfig> | undefined;
  budgets?: Optional<Budgets> | undefined;
}

export interface RawNode {
  name?: string | undefined;
  control?: boolean | undefined;
  cpus?: number | undefined;
  mem?: number | undefined;
  disk?: number | undefined;
  gpus?: number | undefined;
  attributes?: Readonly<Record<string, string | number>> | undefined;
  ports?: number | undefined;
}

interface RawComponent {
  engine?: Engine | undefined;
  image?: string | undefined;
  version?: string | undefined;
  env?: Readonly<Record<string, string | number | boolean>> | undefined;
  flags?: Readonly<Record<string, string | number | boolean | null>> | undefined;
}
