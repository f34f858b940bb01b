/**
 * The table of all commands. Each row declares a command's arguments and options. Its code is in commands/<name>.ts,
 * and its explanation in help/topics/; both are only loaded when they are needed. The parser, the shell completion, the
 * help and the types of `context.options` are all derived from the rows.
 *
 * The rows for apps are in app-commands.ts, and those for the first steps in setup-commands.ts. `settingOptions` adds the
 * options that override settings of devcluster.yml.
 */

import { appCommands, localTargetOption, targetOption, waitOption } from './table/app-commands.ts';
import { settingOptions } from './table/setting-options.ts';
import { setupCommands } from './table/setup-commands.ts';
import {
  type ArgumentSpec,
  type ArgumentsOf,
  type CommandContext,
  type CommandGroup,
  type CommandSpec,
  commandGroups,
  type OptionSpec,
  type OptionsOf,
  type TargetAccess,
} from './table/spec.ts';

const partArgument = {
  name: 'parts',
  label: 'app|node|service',
  summary:
    'apps, pods or groups (/web), or one node (node-2), service (node-2/marathon) or component (marathon); default: the cluster',
  names: 'parts',
  variadic: true,
} as const;

const table = [
  {
    name: 'up',
    group: 'everyday',
    summary: 'create or repair the cluster, and wait until it is ready',
    actsOnCluster: true,
    defersOwnerCheck: true,
    arguments: [
      {
        name: 'app',
        summary: 'deploy only these apps, pods or groups, and what they need',
        variadic: true,
        names: 'project',
      },
    ],
    options: [
      ...settingOptions('up'),
      {
        flags: '--pull <when>',
        summary: 'pull images of the upstream programs; default: missing',
        choices: ['missing', 'always', 'never'],
      },
      { flags: '--keep-failed', summary: 'on failure, keep what was started' },
      waitOption,
    ],
    cleansUp: true,
  },
  {
    name: 'intercept',
    group: 'apps',
    summary: 'run an app on this machine, in place of its tasks',
    actsOnCluster: true,
    startsTasks: true,
    arguments: [
      { name: 'app', summary: 'app id, for instance /web', required: true, names: 'apps' },
      { name: 'command', summary: 'the command and its arguments, after --', variadic: true },
    ],
    options: [localTargetOption],
    cleansUp: true,
  },
  ...appCommands,
  {
    name: 'logs',
    group: 'everyday',
    summary: 'show logs of apps, tasks, nodes and services',
    actsOnCluster: false,
    arguments: [
      {
        name: 'parts',
        label: 'app|node|service',
        summary: 'apps such as /web, or one of task:ID, node-2, node-2/marathon, marathon; default: all services',
        variadic: true,
        names: 'logs',
      },
    ],
    options: [
      { flags: '-f, --follow', summary: 'stream new lines' },
      { flags: '--tail <n>', summary: 'only the last lines of each log', type: 'integer' },
      { flags: '--since <time>', summary: 'only newer lines: 30s, 5m, 2h, or a date and time' },
      { flags: '--stderr', summary: "only the tasks' stderr" },
      { flags: '--finished', summary: 'include the tasks that have ended' },
      targetOption,
    ],
  },
  {
    name: 'status',
    group: 'everyday',
    summary: 'show the state of the cluster, or of one app',
    actsOnCluster: false,
    arguments: [{ name: 'app', summary: 'an app or pod; default: the cluster', names: 'deployed' }],
    options: [
      { flags: '--watch', summary: "update the cluster's status on every change" },
      { flags: '--check', summary: 'exit with 0 only if the cluster and its apps, or the named app, are healthy' },
    ],
  },
  {
    name: 'open',
    group: 'everyday',
    summary: 'open the console, or an app, in the browser',
    actsOnCluster: false,
    arguments: [{ name: 'page', summary: 'an app, marathon or mesos; default: the console', names: 'pages' }],
    options: [targetOption],
  },
  {
    name: 'down',
    group: 'everyday',
    summary: 'remove the cluster, and keep its data',
    actsOnCluster: true,
    options: [
      { flags: '--all', summary: 'remove all clusters' },
      { flags: '--keep-data', summary: 'keep the cluster for the next `up`, even without data' },
      { flags: '--delete-data', summary: 'also delete its volumes, trash and secrets' },
      waitOption,
    ],
  },
  {
    name: 'stop',
    group: 'cluster',
    summary: 'stop the cluster, an app, a node or a service',
    actsOnCluster: true,
    arguments: [partArgument],
    options: [waitOption],
    cleansUp: true,
  },
  {
    name: 'start',
    group: 'cluster',
    summary: 'start what was stopped, and wait until it is ready',
    actsOnCluster: true,
    startsTasks: true,
    arguments: [partArgument],
    options: [...settingOptions('start'), waitOption],
    cleansUp: true,
  },
  {
    name: 'restart',
    group: 'cluster',
    summary: 'restart the cluster, an app, a node or a service',
    actsOnCluster: true,
    startsTasks: true,
    arguments: [partArgument],
    options: [...settingOptions('restart'), waitOption],
    cleansUp: true,
  },
  {
    name: 'node',
    group: 'cluster',
    summary: 'kill, pause or partition a node',
    actsOnCluster: true,
    arguments: [
      {
        name: 'action',
        summary: 'what to do to it',
        required: true,
        choices: ['kill', 'pause', 'resume', 'partition', 'heal'],
      },
      { name: 'node', summary: 'the node', required: true, names: 'nodes' },
    ],
    options: [waitOption],
    cleansUp: true,
  },
  {
    name: 'list',
    group: 'cluster',
    summary: 'list your clusters and their folders',
    actsOnCluster: false,
  },
  {
    name: 'env',
    group: 'cluster',
    summary: "print the cluster's addresses as environment variables",
    actsOnCluster: false,
    options: [
      {
        flags: '--shell <shell>',
        summary: 'syntax; default: fish if that is your shell, else sh',
        choices: ['sh', 'bash', 'zsh', 'fish', 'dotenv'],
      },
    ],
  },
  {
    name: 'dns',
    group: 'cluster',
    summary: 'look up a name in Mesos-DNS',
    actsOnCluster: false,
    arguments: [
      { name: 'name', summary: 'for instance web.marathon.mesos', required: true },
      { name: 'type', summary: 'A, AAAA, SRV, …; default: SRV for names that begin with _, otherwise A' },
    ],
  },
  {
    name: 'resolver',
    group: 'cluster',
    summary: "let this machine resolve the cluster's DNS names",
    actsOnCluster: ['install', 'remove'],
    arguments: [
      {
        name: 'action',
        summary: 'default: status',
        choices: ['status', 'install', 'remove'],
      },
    ],
    options: [
      { flags: '--print', summary: 'only show what would be run as root' },
      {
        flags: '--for <resolver>',
        summary: 'which resolver; default: the one that runs',
        choices: ['systemd-resolved', 'networkmanager', 'dnsmasq', 'macos'],
      },
    ],
  },
  {
    name: 'run',
    group: 'cluster',
    summary: 'run a command against a temporary cluster, or your own',
    actsOnCluster: false,
    arguments: [
      {
        name: 'command',
        summary: 'the command and its arguments, after --; without one, until Ctrl-C',
        variadic: true,
      },
    ],
    options: [
      { flags: '--attach', summary: 'use your running cluster; tests then change your own data' },
      {
        flags: '--app <id>',
        summary: 'deploy only this app, pod or group, and what it needs; repeatable',
        type: 'list',
        names: 'project',
      },
      ...settingOptions('run', {
        engine: 'the re-implemented servers (embedded) or the upstream programs (mesos); default: embedded',
      }),
      {
        flags: '--artifacts <folder>',
        summary: 'where logs and state go if the command fails; default: test-results/devcluster',
      },
    ],
    cleansUp: true,
  },
  {
    name: 'prune',
    group: 'cluster',
    summary: 'free disk space: leftovers, old images and snapshots',
    actsOnCluster: false,
    options: [
      { flags: '--test', summary: 'only clusters of tests that have ended' },
      {
        flags: '--owner <id>',
        summary:
          'with --test: only the clusters of this owner, even if it still runs, and the commands that it started',
      },
    ],
  },
  ...setupCommands,
  {
    name: 'generate',
    group: 'setup',
    summary: 'write the cluster as a config, inventory or compose file, or apps for Kubernetes',
    actsOnCluster: false,
    arguments: [
      {
        name: 'what',
        summary: 'what to write',
        required: true,
        choices: ['config', 'inventory', 'compose', 'kubernetes'],
      },
      { name: 'file', summary: 'for kubernetes: definitions, as for `deploy`', variadic: true },
    ],
    options: [
      { flags: '-o, --output <file>', summary: 'write to this file instead of stdout; for `kubernetes`, a folder' },
      {
        flags: '--app <id>',
        summary: 'convert an app or pod that runs; repeatable',
        type: 'list',
        names: 'apps',
      },
      targetOption,
      { flags: '--in-nodes', summary: "run Ansible's tasks in the nodes' containers, not on this machine" },
    ],
  },
  {
    name: 'images',
    group: 'setup',
    summary: 'list, pull or prune images',
    actsOnCluster: false,
    arguments: [{ name: 'action', summary: 'default: list', choices: ['list', 'pull', 'prune'] }],
    options: [
      ...settingOptions('images'),
      { flags: '--platform <platform>', summary: 'pull for this platform, such as linux/amd64' },
      { flags: '--update', summary: 'pull the current images of the tags, and pin them' },
      {
        flags: '--keep <n>',
        summary: 'how many images to keep; default: 2 for each app, 1 for the nodes',
        type: 'integer',
      },
    ],
  },
  {
    name: 'completion',
    group: 'setup',
    summary: 'print the completion script of a shell',
    actsOnCluster: false,
    arguments: [{ name: 'shell', summary: 'default: bash', choices: ['bash', 'zsh', 'fish'] }],
    options: [
      {
        flags: '--names <kind>',
        summary: 'print the names that the script offers while you type',
        choices: [
          'clusters',
          'targets',
          'secrets',
          'snapshots',
          'entries',
          'nodes',
          'services',
          'apps',
          'logs',
          'exec',
          'pages',
          'project',
          'deployed',
          'parts',
        ],
      },
    ],
  },
  {
    name: 'version',
    group: 'setup',
    summary: 'print the version',
    actsOnCluster: false,
  },
] as const satisfies readonly CommandSpec[];

export type CommandName = (typeof table)[number]['name'];

/** The literal type of one command's row. */
type Row<Name> = Extract<(typeof table)[number], { name: Name }>;

/** The parameter of a command's `run`. In `Context<'logs'>`, for example, `options.tail` is a number, as its row says. */
export type Context<Name extends CommandName> = CommandContext<
  Row<Name> extends { options: readonly (infer Option extends OptionSpec)[] } ? OptionsOf<Option> : object,
  Row<Name> extends { arguments: readonly (infer Argument extends ArgumentSpec)[] } ? ArgumentsOf<Argument> : object
> &
  TargetAccessOf<Row<Name>>;

type TargetAccessOf<Command> = Command extends { options: readonly (infer Option)[] }
  ? typeof targetOption extends Option
    ? TargetAccess
    : unknown
  : unknown;

/** All commands of `devcluster`, in the order of its help. */
export const commands: readonly CommandSpec[] = (Object.keys(commandGroups) as CommandGroup[]).flatMap((group) =>
  table.filter((command) => command.group === group),
);
