import { existsSync } from 'node:fs';
import { writeFile } from 'node:fs/promises';
import { basename, join } from 'node:path';
import { adaptCommands } from '#support/command-lines';
import { DevclusterError } from '#support/errors';
import { clusterNamePattern, clusterNameRule } from '../../config/names.ts';
import { maxNodes, settings } from '../../config/settings.ts';
import { formatInitFile, type InitSettings, toClusterName } from '../../features/init/init-file.ts';
import type { Context } from '../commands.ts';
import { settingValues } from '../table/setting-options.ts';
import { canPrompt, confirm, runPrompts } from '../terminal/user-input.ts';

/** `init`: writes a commented devcluster.yml. On a terminal, it asks for what the options leave open. */
export async function run(context: Context<'init'>, confirmProposals?: () => Promise<boolean>): Promise<void> {
  // A new devcluster.yml would hide a devcluster.yaml.
  const paths = ['devcluster.yml', 'devcluster.yaml'].map((name) => join(context.cwd, name));
  const file = paths.find((path) => existsSync(path)) ?? paths[0]!;
  const { from } = context.options;
  assertOptionsFit(context.options);
  try {
    await confirmReplacement(context, file);
  } catch (error) {
    // The existing file stays, so --from prints what to add to it instead.
    if (from && error instanceof DevclusterError && error.code !== 'INTERRUPTED')
      await (await import('../init/init-from.ts')).printAdditions(context, file, from);
    throw error;
  }
  const chosenSettings = await chooseSettings(context);
  if (!clusterNamePattern.test(chosenSettings.name))
    throw new DevclusterError('usage', 'USAGE', `'${chosenSettings.name}' is not a valid cluster name`, {
      hint: `Use ${clusterNameRule}.`,
    });
  if (chosenSettings.nodes < 1 || chosenSettings.nodes > maxNodes)
    throw new DevclusterError('usage', 'USAGE', `A cluster has 1 to ${maxNodes} nodes, not ${chosenSettings.nodes}`);
  if (from)
    return (await import('../init/init-from.ts')).writeConfigFor(context, file, from, chosenSettings, confirmProposals);
  await writeFile(file, formatInitFile(chosenSettings));
  context.output.result({ file, ...chosenSettings }, adaptCommands`Wrote ${basename(file)}. Next: devcluster up`);
}

function assertOptionsFit({ from, build, acceptProposals, isolate, runtime }: Context<'init'>['options']): void {
  const given = {
    '--build': build,
    '--accept-proposals': acceptProposals,
    '--isolate': isolate,
    '--no-isolate': isolate === false,
  };
  const [option] = Object.entries(given).find(([, isGiven]) => isGiven) ?? [];
  if (option && !from)
    throw new DevclusterError('usage', 'USAGE', `${option} needs --from`, {
      hint: adaptCommands`Run \`devcluster init --from . --build${option === '--build' ? '' : ` ${option}`}\` at the top of your repository.`,
    });
  if (isolate && runtime === 'process')
    throw new DevclusterError(
      'usage',
      'USAGE',
      "--isolate needs Docker: local processes share this machine's network",
      {
        hint: 'Leave out --runtime process.',
      },
    );
}

async function confirmReplacement(context: Context<'init'>, file: string): Promise<void> {
  if (!existsSync(file) || context.globals.yes) return;
  if (!canPrompt(context))
    throw new DevclusterError('conflict', 'FILE_EXISTS', `This folder already has a ${basename(file)}`, {
      hint: 'Edit it, or replace it with --yes.',
    });
  await confirm(context, `This folder already has a ${basename(file)}. Replace it?`);
}

async function chooseSettings(context: Context<'init'>): Promise<InitSettings> {
  const { options } = context;
  const chosenSettings: InitSettings = {
    name: context.globals.cluster ?? toClusterName(basename(context.cwd)),
    nodes: options.nodes ?? settings.nodes.default,
    runtime: options.runtime ?? (context.env.DEVCLUSTER_RUNTIME === 'process' ? 'process' : 'docker'),
    engine: options.engine ?? settings.engine.default,
    samples: options.samples ?? settings.samples.default,
  };
  const hasSettingOptions = options.from !== undefined || Object.keys(settingValues('init', options)).length > 0;
  if (hasSettingOptions || context.globals.yes || !canPrompt(context)) return chosenSettings;
  return runPrompts(context, async (prompts) => ({
    name: await prompts.input({
      message: 'Name of the cluster:',
      default: chosenSettings.name,
      validate: (text) => clusterNamePattern.test(text) || `Use ${clusterNameRule}.`,
    }),
    nodes: await prompts.select<number>({
      message: 'How many nodes?',
      default: chosenSettings.nodes,
      choices: [
        { value: 3, name: '3: survives the loss of one' },
        { value: 1, name: '1: smallest and fastest' },
        { value: 5, name: '5: survives the loss of two' },
      ],
    }),
    runtime: await prompts.select<InitSettings['runtime']>({
      message: 'Where should it run?',
      default: chosenSettings.runtime,
      choices: [
        { value: 'docker', name: 'docker: containers, isolated from production' },
        { value: 'process', name: 'process: no Docker needed, but apps can reach production' },
      ],
    }),
    engine: await prompts.select<InitSettings['engine']>({
      message: 'Which programs?',
      default: chosenSettings.engine,
      choices: [
        { value: 'auto', name: 'auto: embedded, unless the cluster exists with the upstream programs' },
        { value: 'embedded', name: "embedded: devcluster's own implementations" },
        { value: 'mesos', name: 'mesos: the upstream programs' },
      ],
    }),
    samples: await prompts.confirm({ message: 'Deploy the sample apps?', default: chosenSettings.samples }),
  }));
}
