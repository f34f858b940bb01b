import type { Topic } from '../topic.ts';

/** The help of the commands that set up a machine or a project, and that export from it. */
export const setupTopics = {
  onboard: {
    description:
      "Checks this machine, starts the project's cluster, and deploys its apps, step by step. You can run it " +
      'again, since it keeps your configuration and your cluster.',
    examples: {
      'Set up the project in this folder': 'devcluster onboard',
      'Set it up from a script': 'devcluster onboard --yes --json',
    },
    notes: ['--yes answers all questions, except those that ask for a missing secret.'],
    page: 'start/own-project.md',
  },
  init: {
    description:
      'Writes a commented devcluster.yml. In a terminal, it asks for the settings that no option sets. With ' +
      '--from, it derives the settings and patches from your definitions instead, and prints the problems that ' +
      "it can't solve.",
    examples: {
      'Answer a few questions': 'devcluster init',
      'Choose the settings with options': 'devcluster init -c notes --nodes 1 --no-samples',
      'Fit the cluster to the definitions in a folder': 'devcluster init --from marathon/',
      'Also set up builds from the Dockerfiles of this repository': 'devcluster init --from . --build',
    },
    notes: [
      '--yes replaces an existing file. If you keep the file, `init --from` prints what to add to it.',
      'For Docker, --from writes `network.allowed`, with the hosts of `fetch`.',
      '--build also finds templates and their variables. It builds nothing yet, since images are built when the ' +
        'apps are deployed. It proposes build steps and catalog entries as comments, which --accept-proposals ' +
        "activates and --yes doesn't.",
    ],
    page: 'cluster/init.md',
  },
  doctor: {
    description:
      'Checks whether this machine has what a cluster needs. It shows every problem, and the checks that ' +
      'concern your cluster. --verbose and --json list all checks.',
    examples: {
      'Check this machine': 'devcluster doctor',
      'List every check, including those of the registries': 'devcluster doctor --network --verbose',
    },
    page: 'debugging/troubleshooting.md',
  },
  'support-bundle': {
    description:
      "Collects the cluster's logs and state in an archive for a bug report, with secrets removed. The " +
      "archive's CONTENTS.txt lists its files.",
    examples: {
      'Write an archive that includes the output of the apps':
        'devcluster support-bundle --app-output -o report.tar.gz',
    },
    page: 'cluster/access.md',
  },
  generate: {
    description: 'Writes the cluster or its apps in a format that other tools read.',
    page: 'cluster/configuration.md',
    actions: {
      config: {
        summary: 'print the configuration with all defaults',
        description: 'Prints the configuration as `up` would use it, with all defaults.',
        examples: { 'Print the whole configuration': 'devcluster generate config' },
        options: ['--output'],
      },
      inventory: {
        summary: 'print an inventory for Ansible',
        description: "Prints the cluster's nodes as an inventory for Ansible.",
        examples: { 'Write an inventory': 'devcluster generate inventory -o inventory.yml' },
        options: ['--output', '--in-nodes'],
        page: 'production/generate.md',
      },
      compose: {
        summary: 'write the cluster as a Compose file',
        description: 'Writes a Compose file that runs the cluster without devcluster.',
        examples: { 'Write a Compose file': 'devcluster generate compose -o compose.yml' },
        options: ['--output'],
        page: 'production/generate.md',
      },
      kubernetes: {
        summary: 'convert apps to Kubernetes manifests',
        description: 'Converts definitions, or apps that run, to Kubernetes manifests.',
        examples: {
          'Convert a definition': 'devcluster generate kubernetes marathon.json -o manifests',
          'Convert an app that runs': 'devcluster generate kubernetes --app /web',
        },
        arguments: { '[file...]': 'definitions, as for `deploy`' },
        options: ['--output', '--app', '--target'],
        page: 'production/generate.md',
      },
    },
  },
  images: {
    description: 'Manages the Docker images of the upstream programs, of the nodes, and of your apps.',
    page: 'servers/upstream.md',
    actions: {
      list: {
        summary: "list the upstream programs' images (default)",
        description: 'Lists the images of the upstream programs, and shows which ones this machine has.',
        examples: { 'List the images': 'devcluster images list' },
        options: ['--set', '--registry'],
      },
      pull: {
        summary: "pull and pin the upstream programs' images",
        description:
          'Pulls the images of the upstream programs. It pins their digests in devcluster.lock beside the ' +
          'configuration, so that everybody gets the same images.',
        examples: { 'Pull the images': 'devcluster images pull' },
        notes: [
          'A new cluster only runs the upstream programs with `engine: mesos` in devcluster.yml, or with --engine mesos.',
        ],
        options: ['--set', '--registry', '--platform', '--update'],
      },
      prune: {
        summary: 'remove old images of nodes and apps',
        description: 'Removes old images of nodes, and of the apps that were built here.',
        examples: { 'Remove old images': 'devcluster images prune' },
        options: ['--keep'],
        page: 'apps/building.md',
      },
    },
  },
  completion: {
    description: 'Prints a script with which your shell completes commands, options and names when you press Tab.',
    examples: {
      'In ~/.bashrc': 'eval "$(devcluster completion bash)"',
      'In ~/.zshrc': 'eval "$(devcluster completion zsh)"',
      'In ~/.config/fish/config.fish': 'devcluster completion fish | source',
    },
    page: 'start/installing.md',
  },
  version: {
    description: 'Prints the version of devcluster.',
    examples: { 'Print the installed version': 'devcluster version' },
    page: 'reference/upgrading.md',
  },
} satisfies Record<string, Topic>;
