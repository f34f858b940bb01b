import { settingOptions } from '../parsing/setting-options.ts';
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
    examples: ['devcluster onboard', 'devcluster onboard --yes --json'],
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
    details:
      "On a terminal it asks for whatever no option sets; --yes replaces an existing file.\nWith --from it asks nothing else, and writes the settings and patches that the definitions need.\nWith --build it also finds templates and their variables. It runs nothing: the images are built with the apps.\nBuild steps and catalog entries are proposed as comments. Only --accept-proposals activates them; --yes doesn't.\nIt prints what it can't solve. If an existing file stays, it prints what to add.",
    examples: [
      'devcluster init',
      'devcluster init --from . --build',
      'devcluster init --from . --build --accept-proposals',
      'devcluster init --from marathon/',
      'devcluster init -c shop --nodes 3 --runtime process --no-samples',
    ],
  },
  {
    name: 'doctor',
    group: 'setup',
    summary: 'check this machine for what clusters need',
    options: [{ flags: '--network', summary: 'check the registries too' }],
    details: 'It shows the checks that concern your cluster, and every problem. --verbose and --json list all checks.',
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
  },
] as const satisfies readonly CommandSpec[];
