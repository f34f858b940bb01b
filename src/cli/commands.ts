/**
 * The table of all commands. Each row declares a command's arguments, options and help; its code is in
 * commands/<name>.ts, and is only loaded when the command runs. The parser, the shell completion, docs/commands.md and the
 * types of `context.options` are all derived from the rows.
 *
 * The rows for apps are in app-commands.ts, and those for the first steps in setup-commands.ts. `settingOptions` adds the
 * options that override settings of devcluster.yml.
 */

import { appCommands, targetOption, waitOption } from './table/app-commands.ts';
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
} from './table/spec.ts';

const partArgument = {
  name: 'part',
  label: 'app|node|service',
  summary:
    'an app, pod or group (/shop/web), a node (node-2), a service (node-2/marathon) or a component (marathon); default: the cluster',
  names: 'parts',
} as const;

const table = [
  {
    name: 'up',
    group: 'everyday',
    summary: 'create or repair the cluster, and wait until it is ready',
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
    details: `\`up\` starts the nodes, adds the \`catalog\` entries of devcluster.yml, and deploys the \`apps\` of that file. A new cluster
also receives the sample apps. Without a devcluster.yml, the cluster has three nodes.

Run it again to apply changed settings, or to start the nodes that have stopped.

With ids, it deploys those apps, their \`dependencies\`, and the apps whose addresses they name. The other apps stay as they
are, and a later \`up\` starts them.`,
    examples: {
      'Start the cluster, and deploy the apps of devcluster.yml': 'devcluster up',
      'Start one app, and what it needs': 'devcluster up /shop/web',
      'Start one node as local processes, without the sample apps':
        'devcluster up --nodes 1 --runtime process --no-samples',
      'Start a second cluster': 'devcluster up -c scratch',
    },
    cleansUp: true,
  },
  {
    name: 'intercept',
    group: 'apps',
    summary: 'run an app on this machine, in place of its tasks',
    arguments: [
      { name: 'app', summary: 'app id, for instance /shop/web', required: true, names: 'apps' },
      { name: 'command', summary: 'the command and its arguments, after --', variadic: true },
    ],
    options: [{ ...targetOption, summary: 'only `local`, the cluster, is possible' }],
    details: `The command gets the app's variables and secrets, and the connections to all of the app's addresses. It must listen on
$PORT0, $PORT1 and so on. The app's tasks return when it ends, and the exit code is its own.

Without a command, the variables are written to a file for your IDE, until Ctrl-C.`,
    examples: {
      'Run an app under a debugger': 'devcluster intercept /shop/api -- node --inspect --watch server.js',
      'Start the app from your IDE instead': 'devcluster intercept /shop/api',
    },
    cleansUp: true,
  },
  ...appCommands,
  {
    name: 'logs',
    group: 'everyday',
    summary: 'show logs of apps, tasks, nodes and services',
    arguments: [
      {
        name: 'parts',
        label: 'app|node|service',
        summary: 'apps such as /shop/web, or one of task:ID, node-2, node-2/marathon, marathon; default: all services',
        variadic: true,
        names: 'logs',
      },
    ],
    options: [
      { flags: '-f, --follow', summary: 'stream new lines' },
      { flags: '--tail <n>', summary: 'only the last lines of each', type: 'integer' },
      { flags: '--since <time>', summary: 'only newer lines: 30s, 5m, 2h, or a date and time' },
      { flags: '--stderr', summary: 'tasks: only stderr' },
      { flags: '--finished', summary: 'apps: finished tasks too' },
      targetOption,
    ],
    details: `Name apps, pods or groups to see their output. Without an argument, this prints the logs of the cluster's own servers, such as Marathon.

If no task of an app is running, the last task that ended is shown.
In a terminal, a line begins with its app's name, and a number if the app has several instances. In a pipe, it begins with
a part of its task's id, or with the app's whole id if you name several, and lines from stderr are marked with !.
--since uses the timestamps that a task prints. Without timestamps, all of its output is shown.
An app's first slash may be left out, unless a node or a component has the same name.`,
    examples: {
      'Follow the output of an app': 'devcluster logs /shop/web -f --tail 20',
      'Follow two apps': 'devcluster logs /shop/web /shop/api -f',
      'Show the stack trace of a task that has crashed': 'devcluster logs /shop/web --finished --stderr',
      'Show what one server has logged in the last five minutes': 'devcluster logs node-2/marathon --since 5m',
    },
  },
  {
    name: 'status',
    group: 'everyday',
    summary: 'show the state of the cluster, or of one app',
    arguments: [{ name: 'app', summary: 'an app or pod; default: the cluster', names: 'deployed' }],
    options: [{ flags: '--watch', summary: 'the cluster: update on every change' }],
    details: `Without an argument, this shows the nodes, the leaders, and what is unhealthy.

For an app or pod, it shows the state, URL, version, commit, tasks and volumes, and the diagnosis or recent incidents.
What doesn't fit on one screen is counted, and --json has everything. For an app on a target, use \`devcluster apps --tasks\`.`,
    examples: {
      'Check the cluster': 'devcluster status',
      'Check one app': 'devcluster status /shop/web',
      'Watch the nodes during a failover': 'devcluster status --watch',
    },
  },
  {
    name: 'open',
    group: 'everyday',
    summary: 'open the console, or an app, in the browser',
    arguments: [{ name: 'page', summary: 'an app, marathon or mesos; default: the console', names: 'pages' }],
    options: [targetOption],
    details: `An app is at \`http://web.shop.<cluster>.localhost:<port>\`, whichever of its instances run. An app with a virtual host
opens at the load balancer instead, if the cluster has one. The console of a target is served from this machine, until
Ctrl-C.

In a pipe, the command prints the address instead of opening it. If this machine can't resolve names that end in
.localhost, it prints the address of an instance. \`--json\` always contains the .localhost addresses, as \`named\` and
\`balancerUrl\`, and curl resolves them.`,
    examples: {
      'Open the console': 'devcluster open',
      'Open an app': 'devcluster open /shop/web',
    },
  },
  {
    name: 'down',
    group: 'everyday',
    summary: 'remove the cluster',
    options: [
      { flags: '--all', summary: 'all clusters' },
      { flags: '--keep-data', summary: "keep the services' data" },
      waitOption,
    ],
    details: `In a terminal's foreground, it names the persistent volumes and the trash that it deletes, waits 5 seconds for
Ctrl-C, and saves them as snapshots. It neither waits nor saves with --yes, --json or --quiet, and doesn't save if its
output is redirected.

If the cluster was also set up from another checkout, it always saves first. If a save fails, it keeps the data.

With -c or --all, it never saves. Snapshots outlive the cluster; those of \`down\` are kept for three runs.`,
    examples: {
      'Remove the cluster and its data': 'devcluster down',
      'Remove a cluster, but keep its data for its next start': 'devcluster down -c scratch --keep-data',
    },
  },
  {
    name: 'stop',
    group: 'cluster',
    summary: 'stop the cluster, an app, a node or a service',
    arguments: [partArgument],
    options: [waitOption],
    details:
      'Definitions and data are kept for `start`. An app with a persistent volume gets time to write its data, and a group stops in the reverse order of its dependencies.',
    examples: {
      'Stop the whole cluster': 'devcluster stop',
      'Stop one app': 'devcluster stop /shop/web',
      'Stop Marathon on one node': 'devcluster stop node-2/marathon',
    },
    cleansUp: true,
  },
  {
    name: 'start',
    group: 'cluster',
    summary: 'start what was stopped, and wait until it is ready',
    arguments: [partArgument],
    options: [...settingOptions('start'), waitOption],
    details:
      'An app returns to the number of instances from before its `stop`, and a group starts in the order of its dependencies. Without an id, stopped apps stay stopped.',
    examples: {
      'Start all stopped nodes and services': 'devcluster start',
      'Start the stopped apps of a group': 'devcluster start /shop',
      'Start one node': 'devcluster start node-2',
    },
    cleansUp: true,
  },
  {
    name: 'restart',
    group: 'cluster',
    summary: 'restart the cluster, an app, a node or a service',
    arguments: [partArgument],
    options: [...settingOptions('restart'), waitOption],
    details:
      'An app gets new tasks, or is started if it is stopped. A group restarts in the order of its dependencies.',
    examples: {
      'Replace all tasks of an app': 'devcluster restart /shop/web',
      'Restart one node': 'devcluster restart node-2',
      'Restart Marathon on all nodes': 'devcluster restart marathon',
    },
    cleansUp: true,
  },
  {
    name: 'node',
    group: 'cluster',
    summary: 'kill, pause or partition a node',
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
    details: `\`partition\` cuts the node off from the others until \`heal\`, \`pause\` freezes it until \`resume\`; \`up\` or \`start\` brings
a killed node back.`,
    examples: {
      'Crash a node': 'devcluster node kill node-2',
      'Cut a node off from the other nodes': 'devcluster node partition node-3',
      'Reconnect that node': 'devcluster node heal node-3',
    },
    cleansUp: true,
  },
  {
    name: 'list',
    group: 'cluster',
    summary: 'list your clusters and their folders',
    examples: {
      'List all clusters': 'devcluster list',
    },
  },
  {
    name: 'env',
    group: 'cluster',
    summary: "print the cluster's addresses as environment variables",
    options: [
      {
        flags: '--shell <shell>',
        summary: 'syntax; default: fish if that is your shell, else sh',
        choices: ['sh', 'bash', 'zsh', 'fish', 'dotenv'],
      },
    ],
    examples: {
      'Set MARATHON_URL and the other variables in your shell': 'eval "$(devcluster env)"',
      'Write the variables to a file': 'devcluster env --shell dotenv > cluster.env',
    },
  },
  {
    name: 'dns',
    group: 'cluster',
    summary: 'look up a name in Mesos-DNS',
    arguments: [
      { name: 'name', summary: 'for instance web.shop.marathon.mesos', required: true },
      { name: 'type', summary: 'A, AAAA, SRV, …; default: SRV for names that begin with _, otherwise A' },
    ],
    examples: {
      'Look up the addresses of /shop/web': 'devcluster dns web.shop.marathon.mesos',
      'Look up its ports': 'devcluster dns _web.shop._tcp.marathon.mesos',
    },
  },
  {
    name: 'resolver',
    group: 'cluster',
    summary: "let this machine resolve the cluster's DNS names",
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
    details: `It tells systemd-resolved, dnsmasq or macOS to ask the cluster's Mesos-DNS for names in its domain, and for no others.
\`down\` undoes it.`,
    examples: {
      'Show what would be run as root': 'devcluster resolver install --for dnsmasq --print',
      'Resolve names such as web.shop.marathon.mesos on this machine': 'devcluster resolver install',
    },
  },
  {
    name: 'run',
    group: 'cluster',
    summary: 'run a command against a temporary cluster',
    arguments: [
      {
        name: 'command',
        summary: 'the command and its arguments, after --; without one, until Ctrl-C',
        variadic: true,
      },
    ],
    options: [
      ...settingOptions('run', {
        runtime: 'where services run; default: process',
        engine: 'server implementation; default: embedded',
      }),
      {
        flags: '--artifacts <folder>',
        summary: 'where logs and state go if the command fails; default: test-results/devcluster',
      },
    ],
    details: `The cluster has the apps and settings of devcluster.yml. The command receives the variables that \`devcluster env\` prints,
and DEVCLUSTER_URL_<APP> for each of your apps that has a port. Its exit code is passed on.`,
    examples: {
      'Run your tests against a new cluster': 'devcluster run -- npm test',
      'Use one node, and choose the folder for the logs of a failure':
        'devcluster run --nodes 1 --artifacts logs -- pytest',
    },
    cleansUp: true,
  },
  {
    name: 'prune',
    group: 'cluster',
    summary: 'remove leftovers of dead clusters and ended tasks',
    details: `Leftovers are clusters that never got ready, whose test has ended, or whose record is damaged or lost. Other
clusters only lose the sandboxes of ended tasks, with their output; running tasks and persistent volumes stay.
All is listed first, and removed when you agree; --test and --yes don't ask. Without a terminal, sandboxes stay unless
you pass --yes. Clusters of removed git worktrees are only named.`,
    options: [
      { flags: '--test', summary: 'only clusters of tests that have ended' },
      {
        flags: '--owner <id>',
        summary: 'with --test: only of this owner, alive or not, and the commands it started',
      },
    ],
    examples: {
      'List the leftovers, and ask before removing them': 'devcluster prune',
      'Remove the clusters of tests that have ended': 'devcluster prune --test',
    },
  },
  ...setupCommands,
  {
    name: 'generate',
    group: 'setup',
    summary: 'write the cluster as a config, inventory or compose file, or apps for Kubernetes',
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
      { flags: '-o, --output <file>', summary: 'write to a file instead of stdout; for kubernetes, a folder' },
      {
        flags: '--app <id>',
        summary: 'for kubernetes: an app or pod that runs; repeatable',
        type: 'list',
        names: 'apps',
      },
      targetOption,
      { flags: '--in-nodes', summary: "for inventory: run tasks in the nodes' containers, not on this machine" },
    ],
    examples: {
      'Print the configuration with all defaults': 'devcluster generate config',
      'Convert a definition to Kubernetes manifests': 'devcluster generate kubernetes marathon.json -o manifests',
    },
  },
  {
    name: 'images',
    group: 'setup',
    summary: 'list, pull or prune images',
    arguments: [{ name: 'action', summary: 'default: list', choices: ['list', 'pull', 'prune'] }],
    options: [
      ...settingOptions('images'),
      { flags: '--platform <platform>', summary: 'pull for this platform, such as linux/amd64' },
      { flags: '--update', summary: 'pull the current images of the tags, and pin them' },
      {
        flags: '--keep <n>',
        summary: "prune: how many of each to keep; default: 2 of an app's, 1 of the nodes'",
        type: 'integer',
      },
    ],
    details: `list and pull concern the images of the upstream programs, whose digests are pinned in devcluster.lock beside the
configuration, so that everybody gets the same. prune removes old images of nodes, and of apps that were built here.`,
    examples: {
      'Pull the images of the upstream programs': 'devcluster images pull',
      'Remove old images': 'devcluster images prune',
    },
  },
  {
    name: 'completion',
    group: 'setup',
    summary: 'print the completion script of a shell',
    arguments: [{ name: 'shell', summary: 'default: bash', choices: ['bash', 'zsh', 'fish'] }],
    options: [
      {
        flags: '--names <kind>',
        summary: 'what the script asks for while you type',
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
    examples: {
      'In ~/.bashrc': 'eval "$(devcluster completion bash)"',
      'In ~/.zshrc': 'eval "$(devcluster completion zsh)"',
      'In ~/.config/fish/config.fish': 'devcluster completion fish | source',
    },
  },
  {
    name: 'version',
    group: 'setup',
    summary: 'print the version',
    examples: {
      'Print the installed version': 'devcluster version',
    },
  },
] as const satisfies readonly CommandSpec[];

/** The literal type of one command's row. */
type Row<Name> = Extract<(typeof table)[number], { name: Name }>;

/** The parameter of a command's `run`. In `Context<'logs'>`, for example, `options.tail` is a number, as its row says. */
export type Context<Name extends (typeof table)[number]['name']> = CommandContext<
  Row<Name> extends { options: readonly (infer Option extends OptionSpec)[] } ? OptionsOf<Option> : object,
  Row<Name> extends { arguments: readonly (infer Argument extends ArgumentSpec)[] } ? ArgumentsOf<Argument> : object
>;

/** All commands of `devcluster`, in the order of its help. */
export const commands: readonly CommandSpec[] = (Object.keys(commandGroups) as CommandGroup[]).flatMap((group) =>
  table.filter((command) => command.group === group),
);
