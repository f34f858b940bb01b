import type { Topic } from '../topic.ts';

/** The help of the commands that look at a cluster and reach its apps. */
export const inspectionTopics = {
  apps: {
    description:
      'Lists the apps and pods with their health. Below the table, it says why an app fails or waits, and lists ' +
      'the incidents of the last ten minutes.',
    examples: {
      'List the apps': 'devcluster apps',
      'Show where each task runs': 'devcluster apps --tasks',
    },
    notes: ['In a pipe, the incidents go to stderr.'],
    page: 'apps/deploying.md',
  },
  status: {
    description:
      "Shows the cluster's nodes, its leaders, and what is unhealthy. For an app or a pod, it shows the state, " +
      'URL, version, tasks and volumes, and the diagnosis or recent incidents.',
    examples: {
      'Check the cluster': 'devcluster status',
      'Check one app': 'devcluster status /web',
      'Fail a script unless an app is healthy': 'devcluster status /web --check',
      'Watch the nodes during a failover': 'devcluster status --watch',
    },
    notes: [
      'The text fits one screen, and --json has everything. For an app on a target, use `devcluster apps --tasks`.',
    ],
    page: 'apps/deploying.md',
  },
  logs: {
    description:
      'Prints the output of apps, pods or groups. If no task of an app is running, it shows the last task that ' +
      "ended. Without an argument, it prints the logs of the cluster's own servers, such as Marathon.",
    examples: {
      'Follow the output of an app': 'devcluster logs /web -f --tail 20',
      'Follow two apps': 'devcluster logs /web /catalog/postgres -f',
      'Show the stack trace of a task that has crashed': 'devcluster logs /web --finished --stderr',
      'Show what one server has logged in the last five minutes': 'devcluster logs node-2/marathon --since 5m',
    },
    notes: [
      "In a terminal, each line begins with its app's name, and with a number if the app has several instances. " +
        "In a pipe, it begins with a part of its task's id, or with the app's id if you name several apps, and " +
        '`!` marks the lines from stderr.',
      '--since relies on the timestamps that a task prints. If a task prints none, all of its output is shown.',
      'A short name such as `api` is enough if it is unique. An exact id, a node or a service wins.',
    ],
    page: 'debugging/logs.md',
  },
  events: {
    description:
      "Streams Marathon's events until Ctrl-C. With --since, it lists what has happened instead, such as " +
      'deployments, crashes and lost nodes.',
    examples: {
      'Show what happened in the last hour': 'devcluster events --since 1h',
      'Follow the events of an app': 'devcluster events --app /web',
      'Process the events in a script': 'devcluster events --json | jq .eventType',
    },
    page: 'debugging/logs.md',
  },
  exec: {
    description:
      'Runs a command with the environment of a running task or of a node. In Docker, the command runs inside ' +
      'the container; otherwise it runs on this machine.',
    examples: {
      'List the files of a task': 'devcluster exec /web -- ls -l',
      'Print the environment of a node': 'devcluster exec node-1 -- env',
    },
    notes: ["The command starts in the task's sandbox or, in a DOCKER app, in the image's working directory."],
    page: 'apps/deploying.md',
  },
  open: {
    description: 'Opens the console or an app in the browser. In a pipe, it prints the address instead.',
    examples: {
      'Open the console': 'devcluster open',
      'Open an app': 'devcluster open /web',
    },
    notes: [
      'The app /web opens at `http://web.<cluster>.localhost:<port>`, whichever of its instances run. An app ' +
        "with a virtual host opens at the load balancer, if the cluster has one. A target's console is served " +
        'from this machine until Ctrl-C.',
      "If this machine can't resolve names that end in .localhost, `open` prints the address of an instance. " +
        '--json always contains the .localhost addresses, as `named` and `balancerUrl`, and curl can resolve ' +
        'them.',
      "Under WSL, the console opens in Windows' browser, at an address with a secret token. --json leaves that address out.",
    ],
    page: 'apps/networking.md',
  },
  env: {
    description: "Prints the cluster's addresses as environment variables, so that your scripts and tools can find it.",
    examples: {
      'Set MARATHON_URL and the other variables in your shell': 'eval "$(devcluster env)"',
      'Write the variables to a file': 'devcluster env --shell dotenv > cluster.env',
    },
    page: 'cluster/configuration.md',
  },
  dns: {
    description: "Looks up a name in the cluster's Mesos-DNS, and prints its records.",
    examples: {
      'Look up the addresses of /web': 'devcluster dns web.marathon.mesos',
      'Look up its ports': 'devcluster dns _web._tcp.marathon.mesos',
    },
    page: 'apps/networking.md',
  },
  resolver: {
    description: "Lets the programs on this machine resolve the cluster's DNS names, such as web.marathon.mesos.",
    page: 'apps/networking.md',
    actions: {
      status: {
        summary: 'check whether the names resolve (default)',
        description: "Checks whether this machine resolves the cluster's names.",
        examples: { 'Check the resolver': 'devcluster resolver status' },
      },
      install: {
        summary: "send the cluster's names to Mesos-DNS",
        description:
          "Configures this machine's resolver to send the names in the cluster's domain, and no others, to " +
          'Mesos-DNS. It shows what it will run as root, and asks first.',
        examples: {
          "Resolve the cluster's names on this machine": 'devcluster resolver install',
          'Only show what would run as root': 'devcluster resolver install --for dnsmasq --print',
        },
        options: ['--print', '--for'],
      },
      remove: {
        summary: 'undo `install`',
        description: 'Undoes `resolver install`, as `down` also does.',
        examples: { 'Restore the resolver': 'devcluster resolver remove' },
        options: ['--print', '--for'],
      },
    },
  },
} satisfies Record<string, Topic>;
