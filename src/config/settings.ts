import { hostPatternSyntax } from '#protocols/devcluster/blocked-names';
import { defaultBudgets } from '#protocols/devcluster/budgets';
import { components } from '#protocols/devcluster/components';
import { verbatim } from '#support/command-lines';
import { clusterNamePattern, clusterNameRule, registryPattern, registryRule } from './names.ts';
import { imageSetNames, type RawConfig } from './types.ts';

/** Kinds of values that can be given as one text, by a flag or a variable. `rule` completes "must be …". */
type SimpleKind =
  | { kind: 'choice' | 'choices'; choices: readonly string[] }
  | { kind: 'text'; pattern?: RegExp; rule?: string }
  | { kind: 'boolean' | 'seconds' | 'megabytes' | 'count' | 'nodes' };

/** Kinds that only a file can have. The schema of a `structure` is in schema.ts. */
type FileKind =
  { kind: 'texts'; pattern?: RegExp; rule?: string } | { kind: 'address' | 'addresses' | 'subnet' | 'structure' };

export type SettingKind = SimpleKind | FileKind;

export type FlagCommand = 'up' | 'run' | 'init' | 'start' | 'restart' | 'images';

/** An option of the command line that overrides a setting. */
interface Flag {
  /** In Commander's form. */
  flags: string;
  summary: string;
  /** The commands that have it. */
  commands: readonly FlagCommand[];
}

export type Setting<Value = unknown> = (
  | (SimpleKind & { flag?: Flag; variable?: `DEVCLUSTER_${string}` })
  | (FileKind & { flag?: never; variable?: never })
) & {
  /** The text that editors show for the key. */
  description: string;
  default?: Value;
  /**
   * Whether a value from a flag or a variable is remembered for later `up`s of the cluster, until another value
   * replaces it.
   */
  isKept?: true;
};

/** The keys that only group other settings, with their descriptions. */
export const sections = {
  images: 'Where the images of the upstream programs come from',
  network: 'Addresses and names',
  timeouts: 'How long commands wait',
  budgets:
    'Limits for the disk space that tasks use, apart from persistent volumes in use. Upstream agents limit only the trash',
} as const;

type Section = keyof typeof sections;
type Leaves = Omit<RawConfig, Section | 'version'>;
type In<S extends Section> = NonNullable<RawConfig[S]>;
type Rows<Values, Prefix extends string = ''> = {
  [K in keyof Values & string as `${Prefix}${K}`]-?: Setting<Values[K]>;
};

export const defaultCommandSeconds = 600;
export const maxNodes = 50;
export const nodeDefaults = { cpus: 4, mem: 4096, disk: 10000, gpus: 0, ports: 100 } as const;

/**
 * The settings of devcluster.yml by their paths. The schema, the defaults, the variables and the options of commands are
 * derived from these rows; the compiler asks for one for each member of `RawConfig`.
 */
export const settings = {
  name: {
    kind: 'text',
    pattern: clusterNamePattern,
    rule: clusterNameRule,
    description: 'Name of the cluster; DEVCLUSTER_NAME overrides it. Default: dev-<user>',
    variable: 'DEVCLUSTER_NAME',
  },
  worktrees: {
    kind: 'choice',
    choices: ['shared', 'separate'],
    description:
      'Whether each linked git worktree has its own cluster, named NAME-WORKTREE, or shares that of the main checkout. Default: separate',
  },
  runtime: {
    kind: 'choice',
    choices: ['auto', 'docker', 'process'],
    description:
      "Whether nodes are Docker containers or local processes. Default: `docker`, or `auto` without a devcluster.yml. `auto` takes local processes if Docker is stopped, can only be reached through a tunnel, or can't run or isolate the cluster",
    variable: 'DEVCLUSTER_RUNTIME',
    flag: {
      flags: '--runtime <runtime>',
      summary: 'where services run; default: docker, or auto without a devcluster.yml',
      commands: ['up', 'run', 'init'],
    },
    isKept: true,
  },
  engine: {
    kind: 'choice',
    choices: ['auto', 'mesos', 'embedded'],
    default: 'auto',
    description:
      "Whether the servers are devcluster's own (embedded) or the upstream programs (mesos). Default: embedded, unless the cluster exists with the other engine",
    variable: 'DEVCLUSTER_ENGINE',
    flag: {
      flags: '--engine <engine>',
      summary:
        'the re-implemented servers (embedded) or the upstream programs (mesos); default: auto, which is embedded ' +
        'for a new cluster',
      commands: ['up', 'run', 'init'],
    },
    isKept: true,
  },
  timing: {
    kind: 'choice',
    choices: ['development', 'production'],
    default: 'development',
    description: "Timeouts and intervals that suit development, or the programs' own defaults",
    variable: 'DEVCLUSTER_TIMING',
    isKept: true,
  },
  platform: {
    kind: 'choice',
    choices: ['mesos', 'dcos'],
    description: "What the definitions are written for; dcos adds DC/OS' roles and DNS names. Default: mesos",
  },
  loadBalancer: {
    kind: 'boolean',
    description: "Whether a load balancer serves the apps that have marathon-lb's labels. Default: false",
  },
  nodes: {
    kind: 'nodes',
    default: 3,
    description: 'How many nodes, or a list of them',
    variable: 'DEVCLUSTER_NODES',
    flag: { flags: '--nodes <n>', summary: 'number of nodes; default: 3', commands: ['up', 'run', 'init'] },
    isKept: true,
  },
  components: { kind: 'structure', description: 'Settings for a component on all nodes, such as its image or flags' },
  only: {
    kind: 'choices',
    choices: components,
    description: 'The components that the cluster has. Default: all that are not set to false under `components`',
    variable: 'DEVCLUSTER_ONLY',
    flag: {
      flags: '--only <component>',
      summary: 'only this component; repeatable, or a list with commas',
      commands: ['up', 'run'],
    },
    isKept: true,
  },
  'images.set': {
    kind: 'choice',
    choices: ['auto', ...imageSetNames],
    default: 'auto',
    description: 'Which set of images the upstream programs come from. Default: the one that suits the Docker daemon',
    variable: 'DEVCLUSTER_IMAGES',
    flag: { flags: '--set <set>', summary: 'set of images', commands: ['images'] },
    isKept: true,
  },
  'images.registry': {
    kind: 'text',
    pattern: registryPattern,
    rule: registryRule,
    description: "A registry that mirrors the set's images. Its name is put before each image's name",
    variable: 'DEVCLUSTER_REGISTRY',
    flag: { flags: '--registry <registry>', summary: 'a registry that mirrors them', commands: ['images'] },
    isKept: true,
  },
  'images.dockerCli': {
    kind: 'text',
    pattern: /^[^\s]+$/,
    rule: "an image, 'auto' or 'none'",
    default: 'auto',
    description:
      "The image from which upstream agents get their docker command, a static /usr/local/bin/docker. With 'none' they use their own. 'auto' chooses docker:28-cli if their own is too old for current Docker versions",
  },
  'network.addresses': {
    kind: 'choice',
    choices: ['auto', 'per-node', 'port-blocks'],
    default: 'auto',
    description: 'A loopback address for each node, or a block of ports for each on one address',
    variable: 'DEVCLUSTER_ADDRESSES',
    isKept: true,
  },
  'network.domain': {
    kind: 'text',
    pattern: /^[a-zA-Z0-9-]+(\.[a-zA-Z0-9-]+)*$/,
    rule: 'a domain name',
    default: 'mesos',
    description: 'Domain of Mesos-DNS',
    variable: 'DEVCLUSTER_DOMAIN',
    isKept: true,
  },
  'network.resolvers': {
    kind: 'addresses',
    default: [],
    description:
      "The IPv4 addresses of the DNS servers to which Mesos-DNS forwards other names. Default: the system's resolvers",
  },
  'network.fixedPorts': {
    kind: 'structure',
    description: 'Host ports that nodes offer besides their own ranges, for apps that require them',
  },
  'network.dockerNetworks': {
    kind: 'texts',
    pattern: /^[a-zA-Z0-9][a-zA-Z0-9_.-]{0,127}$/,
    rule: 'the name of a Docker network: at most 128 letters, digits, dots, hyphens and underscores',
    description: 'Docker networks that apps name; `up` creates those that are missing',
  },
  'network.aliases': {
    kind: 'structure',
    description:
      "Further DNS names, each for an app's id or the name of a catalog entry. `https://NAME` is served over TLS, and `*` stands for one label",
  },
  'network.blocked': {
    kind: 'texts',
    pattern: hostPatternSyntax,
    rule: 'a host name, or a pattern like *.prod.example.com, without a port; IP addresses are never looked up',
    description:
      "Host names that don't resolve for tasks, such as those of production. `*` stands for any characters, including dots",
  },
  'network.allowed': {
    kind: 'structure',
    description:
      "In Docker, tasks reach only the cluster, Docker's machine, and these names, patterns, addresses and subnets, each with an optional port. A missing key is an empty list, and `all` opens the cluster. A list refuses local processes",
  },
  'network.credentials': {
    kind: 'boolean',
    default: false,
    description: verbatim(
      'Whether clients need a user and a password, which `devcluster env` prints. This works only with local processes',
    ),
  },
  'network.pages': {
    kind: 'texts',
    pattern: /^https?:\/\/[^/\s]+$/,
    rule: 'an origin like https://dashboard.example.com, without a path',
    default: [],
    description: "The origins of further web pages that may read Mesos' state and its tasks' output by JSONP",
  },
  'network.share': {
    kind: 'boolean',
    description:
      "Whether everybody who reaches the cluster's ports may use it, and thereby run commands as you. If you leave it out, a cluster is open if `publish` is an address that others reach. On a Mac, or where Docker publishes the ports, even `false` can't refuse other users. Default: false",
  },
  'network.subnet': {
    kind: 'subnet',
    description: "The subnet of the cluster's network, such as 10.77.0.0/24. Default: a free one",
  },
  'network.publish': { kind: 'address', description: 'The IPv4 address to listen on. Default: loopback addresses' },
  ports: {
    kind: 'structure',
    description:
      'Port numbers for the services. A configured port that is taken is an error. Default: the standard ones, shifted when one is taken',
  },
  apps: {
    kind: 'structure',
    default: [],
    description: 'The app definitions that `up` deploys: files, folders, and commands that print definitions',
  },
  build: {
    kind: 'structure',
    description: 'The apps that run an image built from this checkout; never for --target or `generate kubernetes`',
  },
  prepare: {
    kind: 'structure',
    description:
      "Commands, such as migrations, that run with an app's new image and its environment before it is created or changed; never for --target",
  },
  strict: {
    kind: 'boolean',
    default: true,
    description:
      "Whether it is an error if Marathon 1.11 would refuse or ignore a part of a definition, or never finish its upgrade. The cluster's API then refuses what that Marathon refuses. For a target of another version, the default is false",
  },
  parallel: {
    kind: 'boolean',
    description:
      'Whether apps start together, unless one has a reason to wait for another. With false, and on a target, one file follows the other. Default: true',
  },
  variables: {
    kind: 'structure',
    description:
      'The values of placeholders in the definitions, by name. { env: NAME } takes one from your shell. With --target, a file that uses one is refused',
  },
  patches: {
    kind: 'structure',
    description: 'Changes to the definitions of apps on this cluster; never for --target or `generate kubernetes`',
  },
  catalog: {
    kind: 'structure',
    default: [],
    description:
      'Catalog entries that `up` adds before the apps, each by its name (such as postgres), folder or git URL, or as `entry` with `options`',
  },
  samples: {
    kind: 'boolean',
    default: true,
    description: 'Whether `up` deploys the sample apps',
    variable: 'DEVCLUSTER_SAMPLES',
    flag: { flags: '--no-samples', summary: "don't deploy the sample apps", commands: ['up', 'init'] },
  },
  secrets: {
    kind: 'structure',
    default: {},
    description: 'Secrets by name, each read from a file or a variable when an app needs it, or with a default',
  },
  seed: {
    kind: 'text',
    description: 'Makes the random choices of the embedded servers repeatable',
    variable: 'DEVCLUSTER_SEED',
    flag: { flags: '--seed <text>', summary: "seed for the servers' random choices", commands: ['up', 'run'] },
  },
  'timeouts.up': {
    kind: 'seconds',
    default: 120,
    description: 'How many seconds `up` may take until the cluster is ready',
    variable: 'DEVCLUSTER_TIMEOUT',
    flag: {
      flags: '--timeout <seconds>',
      summary: 'how long to wait until it is ready; default: 120, more for upstream programs',
      commands: ['up', 'run', 'start', 'restart'],
    },
  },
  'timeouts.service': {
    kind: 'seconds',
    default: 60,
    description: 'How many seconds a component may take to get ready',
  },
  'timeouts.deployment': { kind: 'seconds', default: 120, description: 'How many seconds a deployment may take' },
  'timeouts.command': {
    kind: 'seconds',
    description: `How many seconds a command of \`apps\`, \`build\` or \`prepare\` may take. Default: ${defaultCommandSeconds}`,
  },
  'budgets.output': {
    kind: 'megabytes',
    default: defaultBudgets.output,
    description:
      "MB for each of a task's stdout and stderr, and for Docker's copy of them; the oldest output is dropped",
  },
  'budgets.endedSandboxes': {
    kind: 'megabytes',
    default: defaultBudgets.endedSandboxes,
    description: 'MB for the sandboxes of ended tasks on each node; the oldest are removed',
  },
  'budgets.endedSandboxCount': {
    kind: 'count',
    default: defaultBudgets.endedSandboxCount,
    description: 'How many sandboxes of ended tasks each node keeps',
  },
  'budgets.trash': {
    kind: 'megabytes',
    default: defaultBudgets.trash,
    description:
      'MB for the volumes of removed apps on each node; the oldest are deleted, but never the newest removal',
  },
  'budgets.trashDays': {
    kind: 'count',
    default: defaultBudgets.trashDays,
    description: 'How many days the volumes of removed apps are kept',
  },
} as const satisfies Rows<Leaves> &
  Rows<In<'images'>, 'images.'> &
  Rows<In<'network'>, 'network.'> &
  Rows<In<'timeouts'>, 'timeouts.'> &
  Rows<In<'budgets'>, 'budgets.'>;

export type SettingPath = keyof typeof settings;

export const settingRows = Object.entries(settings) as [SettingPath, Setting][];

/** A copy of an object with a value at the path of a setting. */
export function withSetting<T extends object>(object: T, path: string, value: unknown): T {
  const [key = '', inner] = path.split('.');
  const section = (object as Record<string, object | undefined>)[key];
  return { ...object, [key]: inner === undefined ? value : { ...section, [inner]: value } };
}
