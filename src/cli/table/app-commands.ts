import type { CommandSpec, OptionsOf } from './spec.ts';

const appArgument = {
  name: 'app',
  summary: 'app id, for instance /web',
  required: true,
  names: 'apps',
} as const;

/** Only a command with this option can reach a target. */
export const targetOption = {
  flags: '--target <name>',
  summary: 'another Marathon, by target name or URL; `local` is the cluster',
  names: 'targets',
} as const;

/** Is for commands that accept --target, but refuse every target. */
export const localTargetOption = { ...targetOption, summary: 'only `local`, the cluster, is possible' } as const;

const timeoutOption = {
  flags: '--timeout <seconds>',
  summary: 'how long to wait for the deployment; default: timeouts.deployment, or 120',
  type: 'seconds',
} as const;

export const waitOption = {
  flags: '--wait',
  summary: 'if another command is changing the cluster, wait for it',
} as const;

const forceOption = { flags: '--force', summary: 'cancel running deployments of the same apps' } as const;

const waitOrForce = [{ flags: '--no-wait', summary: "don't wait for the deployment" }, forceOption] as const;

/** The options of all commands that start a deployment. */
export const deploymentOptions = [targetOption, timeoutOption, ...waitOrForce] as const;
export type WaitingOptions = OptionsOf<(typeof deploymentOptions)[number]>;

const definitionOptions = [
  { flags: '--image <repository>', summary: 'name for {{image}}, without tag; default: devcluster/<folder>' },
  { flags: '--plain-secrets', summary: 'write secrets into the definition, readable by others' },
  { flags: '--strict', summary: 'use strict mode despite `strict: false` or an older target' },
] as const;

/** The commands of the app life cycle. */
export const appCommands = [
  {
    name: 'deploy',
    group: 'everyday',
    summary: 'deploy apps from Marathon definitions',
    actsOnCluster: true,
    startsTasks: true,
    arguments: [
      {
        name: 'file',
        label: 'file|app',
        summary:
          "JSON or YAML files or folders, - for stdin, or ids of the project's apps, pods and groups; default: the configured apps, or marathon.json",
        variadic: true,
        names: 'project',
        takesFiles: true,
      },
    ],
    options: [
      { flags: '-w, --watch', summary: 'deploy again on every save, and stream the output' },
      { flags: '--dry-run', summary: 'only show what would change' },
      { flags: '--build', summary: 'build the images even if nothing has changed' },
      { flags: '--pull', summary: 'like --build, with the newest base images' },
      { flags: '--prepare', summary: "run the apps' jobs of `prepare` even if they aren't due" },
      { flags: '--rollback', summary: 'on failure, go back to what ran before' },
      ...definitionOptions,
      ...deploymentOptions,
    ],
  },
  {
    name: 'apps',
    group: 'everyday',
    summary: 'list apps and pods with their health',
    actsOnCluster: false,
    options: [{ flags: '--tasks', summary: 'list their tasks too' }, targetOption],
  },
  {
    name: 'diff',
    group: 'apps',
    summary: 'show what `deploy` would change',
    actsOnCluster: false,
    arguments: [
      {
        name: 'file',
        label: 'file|app',
        summary: 'as for `deploy`',
        variadic: true,
        names: 'project',
        takesFiles: true,
      },
    ],
    options: [...definitionOptions, targetOption],
  },
  {
    name: 'scale',
    group: 'apps',
    summary: 'set the number of instances',
    actsOnCluster: true,
    arguments: [appArgument, { name: 'instances', summary: 'how many', required: true }],
    options: deploymentOptions,
  },
  {
    name: 'update',
    group: 'apps',
    summary: 'change single fields of an app',
    actsOnCluster: true,
    startsTasks: true,
    arguments: [appArgument],
    options: [
      {
        flags: '--set <field=value>',
        summary: 'a field and its new value, such as cpus=0.5; repeatable',
        type: 'list',
      },
      ...deploymentOptions,
    ],
  },
  {
    name: 'restart-app',
    group: 'apps',
    summary: 'restart an app or a pod',
    actsOnCluster: true,
    startsTasks: true,
    arguments: [appArgument],
    options: deploymentOptions,
  },
  {
    name: 'rollback',
    group: 'apps',
    summary: 'go back to an earlier version of an app',
    actsOnCluster: true,
    startsTasks: true,
    arguments: [appArgument],
    options: [
      { flags: '--to <version>', summary: 'version or commit from `history`; default: the last that did not fail' },
      ...deploymentOptions,
    ],
  },
  {
    name: 'history',
    group: 'apps',
    summary: 'list the versions of an app',
    actsOnCluster: false,
    arguments: [appArgument],
    options: [
      { flags: '--limit <n>', summary: 'how many versions to list; default: 10', type: 'integer' },
      targetOption,
    ],
  },
  {
    name: 'remove',
    group: 'apps',
    summary: 'remove apps, pods or groups',
    actsOnCluster: true,
    arguments: [
      { ...appArgument, summary: 'one or more ids of apps, pods or groups, for instance /web', variadic: true },
    ],
    options: deploymentOptions,
  },
  {
    name: 'snapshot',
    group: 'apps',
    summary: "save and restore the data of the apps' volumes",
    actsOnCluster: ['save', 'restore', 'remove'],
    startsTasks: ['restore'],
    arguments: [
      { name: 'action', summary: 'default: list', choices: ['save', 'restore', 'list', 'remove'] },
      { name: 'name', summary: 'letters, digits, ., _ and -; default for save: the time', names: 'snapshots' },
    ],
    options: [
      { flags: '--file <file>', summary: 'use this file instead of a named snapshot' },
      { flags: '--force', summary: 'replace an existing snapshot or file' },
      timeoutOption,
      waitOption,
    ],
  },
  {
    name: 'trash',
    group: 'apps',
    summary: 'list, restore or delete the data of removed apps',
    actsOnCluster: ['restore', 'empty'],
    startsTasks: ['restore'],
    arguments: [
      { name: 'action', summary: 'default: list', choices: ['list', 'restore', 'empty'] },
      { name: 'app', summary: 'an app or a pod; list and empty: also a group, default: all' },
    ],
    options: [
      { flags: '--id <id>', summary: 'only this removal, by its id in `trash list`' },
      { flags: '--as <app>', summary: 'give the data to this app or pod instead, as after a rename' },
      timeoutOption,
      forceOption,
    ],
  },
  {
    name: 'exec',
    group: 'apps',
    summary: 'run a command in a task or on a node',
    actsOnCluster: true,
    arguments: [
      {
        name: 'part',
        label: 'app|task|node',
        summary: 'an app or pod (its first running task), task:ID or a node',
        required: true,
        names: 'exec',
      },
      { name: 'command', summary: 'the command and its arguments, after --', required: true, variadic: true },
    ],
  },
  {
    name: 'job',
    group: 'apps',
    summary: 'run a command once on the cluster, such as a migration',
    actsOnCluster: true,
    startsTasks: true,
    arguments: [
      { name: 'action', summary: 'what to do', required: true, choices: ['run'] },
      { name: 'command', summary: 'the command and its arguments, after --', variadic: true },
    ],
    options: [
      { flags: '--app <id>', summary: "run it with this app's image, variables, secrets, host mounts and network" },
      { flags: '--cpus <n>', summary: 'CPUs for the command; default: 0.5', type: 'number' },
      {
        flags: '--mem <MB>',
        summary: 'memory for the command; default: 512, or more if the app has more',
        type: 'number',
      },
      { flags: '--image <image>', summary: 'run it in a container; without a command, what the image runs' },
      {
        flags: '-e, --env <name=value>',
        summary: 'environment variable; NAME alone copies yours; repeatable',
        type: 'list',
      },
      { flags: '--stdin', summary: 'pass standard input to the command; default: it reads nothing' },
      {
        flags: '--timeout <seconds>',
        summary: 'how long to wait for a node with enough capacity; default: 120',
        type: 'seconds',
      },
      targetOption,
    ],
    cleansUp: true,
  },
  {
    name: 'events',
    group: 'apps',
    summary: "stream Marathon's events, or show what happened",
    actsOnCluster: false,
    options: [
      { flags: '--since <time>', summary: 'print the history instead, since 30s, 5m, 2h, or a date and time' },
      { flags: '-f, --follow', summary: 'with --since: also stream new events' },
      { flags: '--app <id>', summary: 'only the events of this app or group' },
      {
        flags: '--type <type>',
        summary: 'only events of this type, such as deployment_success; repeatable',
        type: 'list',
      },
      targetOption,
    ],
  },
  {
    name: 'secret',
    group: 'apps',
    summary: 'manage secrets, which apps use as {{secret.NAME}}',
    actsOnCluster: ['set', 'import', 'remove'],
    arguments: [
      { name: 'action', summary: 'default: list', choices: ['set', 'import', 'list', 'remove'] },
      { name: 'name', summary: 'its name; import: a .env file', names: 'secrets' },
    ],
  },
  {
    name: 'target',
    group: 'apps',
    summary: 'manage other Marathons to deploy to with --target',
    actsOnCluster: false,
    arguments: [
      { name: 'action', summary: 'default: list', choices: ['add', 'list', 'use', 'remove'] },
      { name: 'name', summary: 'name of the target', names: 'targets' },
      { name: 'url', summary: 'add: URL of its Marathon' },
    ],
    options: [
      { flags: '--user <name>', summary: 'log in as this user; the password is read from stdin or a prompt' },
      { flags: '--token', summary: 'use a token, read from stdin or a prompt' },
      { flags: '--ca <file>', summary: 'certificates to trust, PEM or DER' },
      { flags: '--proxy <url>', summary: 'HTTP proxy to reach it through; http_proxy is ignored' },
    ],
  },
  {
    name: 'catalog',
    group: 'everyday',
    summary: 'add what apps need: PostgreSQL, Redis and others',
    actsOnCluster: ['add', 'remove'],
    startsTasks: ['add'],
    arguments: [
      { name: 'action', summary: 'default: list', choices: ['list', 'show', 'add', 'remove'] },
      {
        name: 'entry',
        summary: 'its name; add and show: also the folder of an entry of your own, or a git URL',
        names: 'entries',
      },
    ],
    options: [
      { flags: '--set <option=value>', summary: 'set an option that `catalog show` lists; repeatable', type: 'list' },
      { flags: '--name <name>', summary: "the name in the cluster; default: the entry's name" },
      targetOption,
      { ...timeoutOption, summary: "how long to wait, including the image's download; default: 600" },
      ...waitOrForce,
    ],
  },
  {
    name: 'samples',
    group: 'apps',
    summary: 'list, deploy or remove the sample apps',
    actsOnCluster: ['deploy', 'remove'],
    startsTasks: ['deploy'],
    arguments: [{ name: 'action', summary: 'default: list', choices: ['list', 'deploy', 'remove'] }],
    options: [localTargetOption, timeoutOption, ...waitOrForce],
  },
] as const satisfies readonly CommandSpec[];
