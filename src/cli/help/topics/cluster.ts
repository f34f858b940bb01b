import type { Topic } from '../topic.ts';

/** The help of the commands that start, stop, disturb and remove clusters. */
export const clusterTopics = {
  up: {
    description:
      'Starts the cluster, adds the `catalog` entries of devcluster.yml, deploys its `apps`, and waits until ' +
      'they are ready. Run it again to apply changed settings, or to start the nodes that have stopped.',
    examples: {
      'Start the cluster with all of its apps': 'devcluster up',
      'Start one app, and what it needs': 'devcluster up /web',
      'Start one node as local processes, without the sample apps':
        'devcluster up --nodes 1 --runtime process --no-samples',
      'Start a second cluster': 'devcluster up -c scratch',
    },
    notes: [
      'Without a devcluster.yml, the cluster has three nodes. A new cluster also receives the sample apps.',
      'If you name apps, `up` deploys them, their `dependencies`, and the apps whose addresses they name. The ' +
        'other apps stay as they are, and a later `up` starts them.',
    ],
    page: 'start/concepts.md',
  },
  down: {
    description:
      'Removes what `up` can make again. If the cluster has data, the next `up` brings it back with its apps.',
    examples: {
      'Remove the cluster, and keep any data': 'devcluster down',
      'Delete everything, as at the end of a CI job': 'devcluster down --delete-data',
    },
    notes: [
      "Data is what persistent volumes and the trash hold, secrets without a source, and a worktree's own host folders " +
        'and Docker volumes. Snapshots stay in any case.',
    ],
    yesSummary: 'fail if data is kept without --keep-data',
    page: 'data/data.md',
  },
  stop: {
    description: 'Stops the cluster, an app, a node or a service. Definitions and data are kept for `start`.',
    examples: {
      'Stop the whole cluster': 'devcluster stop',
      'Stop two apps': 'devcluster stop /web /worker',
      'Stop Marathon on one node': 'devcluster stop node-2/marathon',
    },
    notes: [
      'An app with a persistent volume gets time to write its data. A group stops in the reverse order of its ' +
        'dependencies.',
    ],
    page: 'apps/deploying.md',
  },
  start: {
    description:
      'Starts what was stopped, and waits until it is ready. An app returns to the number of instances that it ' +
      'had before `stop`.',
    examples: {
      'Start all stopped nodes and services; stopped apps stay stopped': 'devcluster start',
      'Start a stopped app': 'devcluster start /web',
      'Start one node': 'devcluster start node-2',
    },
    notes: [
      'A group starts in the order of its dependencies.',
      "After starting nodes, the command exits with 7 if an app doesn't come back.",
    ],
    page: 'apps/deploying.md',
  },
  restart: {
    description:
      'Restarts the cluster, an app, a node or a service, and waits until it is ready. An app gets new tasks, ' +
      'or is started if it is stopped.',
    examples: {
      'Replace all tasks of an app': 'devcluster restart /web',
      'Restart one node': 'devcluster restart node-2',
      'Restart Marathon on all nodes': 'devcluster restart marathon',
    },
    notes: ['A group restarts in the order of its dependencies.'],
    page: 'apps/deploying.md',
  },
  node: {
    description: 'Makes a node fail, so that you can see how your apps cope.',
    page: 'testing/testing.md',
    actions: {
      kill: {
        summary: 'crash a node',
        description: 'Kills a node with its tasks, as a crash would. `start` or `up` brings the node back.',
        examples: { 'Crash a node': 'devcluster node kill node-2' },
        arguments: { '<node>': 'a node, such as node-2' },
        options: ['--wait'],
      },
      pause: {
        summary: 'freeze a node',
        description: 'Freezes a node with its tasks, until `node resume`.',
        examples: { 'Freeze a node': 'devcluster node pause node-2' },
        arguments: { '<node>': 'a node, such as node-2' },
        options: ['--wait'],
      },
      resume: {
        summary: 'let a paused node continue',
        description: 'Lets a node continue after `node pause`.',
        examples: { 'Unfreeze a node': 'devcluster node resume node-2' },
        arguments: { '<node>': 'a node, such as node-2' },
        options: ['--wait'],
      },
      partition: {
        summary: 'cut a node off from the others',
        description: 'Cuts a node off from the other nodes, until `node heal`.',
        examples: { 'Disconnect a node': 'devcluster node partition node-3' },
        arguments: { '<node>': 'a node, such as node-2' },
        options: ['--wait'],
      },
      heal: {
        summary: 'reconnect a partitioned node',
        description: 'Reconnects a node after `node partition`.',
        examples: { 'Reconnect a node': 'devcluster node heal node-3' },
        arguments: { '<node>': 'a node, such as node-2' },
        options: ['--wait'],
      },
    },
  },
  list: {
    description: 'Lists your clusters, with their states and folders.',
    examples: { 'List all clusters': 'devcluster list' },
    page: 'cluster/configuration.md',
  },
  run: {
    description:
      'Starts a temporary cluster with the apps and settings of devcluster.yml, runs a command, and removes the ' +
      "cluster. It exits with the command's exit code.",
    examples: {
      'Run your tests against a new cluster': 'devcluster run -- npm test',
      'Start only one app and what it needs': 'devcluster run --app /shop/api -- pytest tests/api',
      'Rerun one test against the cluster that is up': 'devcluster run --attach -- pytest -k checkout',
      'Choose the folder for the logs of a failure': 'devcluster run --artifacts logs -- pytest',
    },
    notes: [
      'The command receives the variables that `devcluster env` prints, and DEVCLUSTER_URL_<APP> for each of ' +
        'your apps that has a port.',
      'With --attach, your edits are first deployed to the running apps. Nothing is reset or removed, so whatever the tests write stays in your own data.',
    ],
    page: 'testing/testing.md',
  },
  prune: {
    description:
      'Frees disk space. It lists leftover clusters, the sandboxes of ended tasks, old images of apps and the ' +
      'snapshots that earlier releases of `down` have left, and removes what you confirm.',
    examples: {
      'Review and remove the leftovers': 'devcluster prune',
      'Remove the clusters of ended tests, without asking': 'devcluster prune --test',
    },
    notes: [
      'A cluster is a leftover if it never became ready, if its test has ended, or if its record is damaged or ' +
        'lost. `prune` keeps data that `up` could bring back, except that of ended tests.',
      "It names the clusters of removed git worktrees and those in Docker that may be somebody else's, but keeps them.",
      'Other clusters keep their running tasks and persistent volumes, but lose the output of ended tasks. ' +
        'Without a terminal, sandboxes and images are only removed with --yes.',
      'An image stays if a version uses it, or if it is one of the two newest of its app.',
      'You pick each snapshot from a list. With --yes or without a terminal, `prune` only prints the commands that remove them.',
    ],
    yesSummary: 'remove all that it lists, except snapshots',
    page: 'cluster/configuration.md',
  },
} satisfies Record<string, Topic>;
