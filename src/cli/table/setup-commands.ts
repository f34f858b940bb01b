import { settingOptions } from './setting-options.ts';
import type { CommandSpec } from './spec.ts';

/** The commands for the first steps and for troubleshooting. */
export const setupCommands = [
  {
    name: 'onboard',
    group: 'setup',
    summary: 'set up everything, step by step',
    options: [{ flags: '--images', summary: 'pull the images of the upstream programs too' }],
    details:
      'It keeps what is there, so it can be run again. --yes answers all questions but those for missing secrets.',
    examples: {
      'Set up the project in this folder': 'devcluster onboard',
      'Set it up from a script': 'devcluster onboard --yes --json',
    },
  },
  {
    name: 'init',
    group: 'setup',
    summary: 'write a commented devcluster.yml',
    options: [
      { flags: '--from <path...>', summary: 'fit the cluster to these Marathon definitions', type: 'list' },
      { flags: '--build', summary: 'with --from: search subfolders, and build the images from their Dockerfiles' },
      { flags: '--accept-proposals', summary: 'with --from: activate the proposed build steps and catalog entries' },
      ...settingOptions('init'),
    ],
    details: `In a terminal, it asks for the settings that no option sets. --yes replaces an existing file.

With --from, it doesn't ask for settings, and writes the settings and patches that the definitions need. It prints the
problems that it can't solve. If you keep an existing file, it prints what to add.

With --build, it also finds templates and their variables. It runs nothing: the images are built when the apps are
deployed. Build steps and catalog entries are proposed as comments. --accept-proposals activates them; --yes doesn't.`,
    examples: {
      'Answer a few questions': 'devcluster init',
      'Fit the cluster to the definitions in a folder': 'devcluster init --from marathon/',
      'Also set up builds from the Dockerfiles of this repository': 'devcluster init --from . --build',
      'Also activate the proposed build steps and catalog entries':
        'devcluster init --from . --build --accept-proposals',
      'Choose the settings with options': 'devcluster init -c shop --nodes 3 --runtime process --no-samples',
    },
  },
  {
    name: 'doctor',
    group: 'setup',
    summary: 'check this machine for what clusters need',
    options: [{ flags: '--network', summary: 'check the registries too' }],
    details: 'It shows the checks that concern your cluster, and every problem. --verbose and --json list all checks.',
    examples: {
      'Check this machine': 'devcluster doctor',
      'List every check, including those of the registries': 'devcluster doctor --network --verbose',
    },
  },
  {
    name: 'support-bundle',
    group: 'setup',
    summary: 'collect logs and state for a bug report',
    options: [
      { flags: '-o, --output <file>', summary: 'default: devcluster-<cluster>-<time>.tar.gz' },
      { flags: '--app-output', summary: "add the last lines of the apps' output, as tasks.log" },
    ],
    details: 'Secrets are removed; CONTENTS.txt in it lists what it holds.',
    examples: {
      'Write an archive that includes the output of the apps':
        'devcluster support-bundle --app-output -o report.tar.gz',
    },
  },
] as const satisfies readonly CommandSpec[];
