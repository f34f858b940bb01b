import { settingOptions } from './setting-options.ts';
import type { CommandSpec } from './spec.ts';

/** The commands for the first steps and for troubleshooting. */
export const setupCommands = [
  {
    name: 'onboard',
    group: 'setup',
    summary: 'set up everything, step by step',
    actsOnCluster: true,
    defersOwnerCheck: true,
    options: [
      {
        flags: '--images',
        summary: 'pull the images of the upstream programs too',
      },
    ],
  },
  {
    name: 'init',
    group: 'setup',
    summary: 'write a commented devcluster.yml',
    actsOnCluster: false,
    options: [
      { flags: '--from <path...>', summary: 'fit the cluster to these Marathon definitions', type: 'list' },
      { flags: '--build', summary: 'with --from: search subfolders, and build the images from their Dockerfiles' },
      { flags: '--isolate', summary: 'with --from: write `network.allowed`, which is the default in Docker' },
      { flags: '--no-isolate', summary: 'with --from: let apps reach everything, including production' },
      { flags: '--accept-proposals', summary: 'with --from: activate the proposed build steps and catalog entries' },
      ...settingOptions('init'),
    ],
  },
  {
    name: 'doctor',
    group: 'setup',
    summary: 'check this machine for what clusters need',
    actsOnCluster: false,
    options: [{ flags: '--network', summary: 'check the registries too' }],
  },
  {
    name: 'support-bundle',
    group: 'setup',
    summary: 'collect logs and state for a bug report',
    actsOnCluster: false,
    options: [
      { flags: '-o, --output <file>', summary: 'the archive to write; default: devcluster-<cluster>-<time>.tar.gz' },
      { flags: '--app-output', summary: "add the last lines of the apps' output, as tasks.log" },
    ],
  },
] as const satisfies readonly CommandSpec[];
