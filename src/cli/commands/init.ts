import { existsSync } from 'node:fs';
import { writeFile } from 'node:fs/promises';
import { basename, join } from 'node:path';
import { clusterNamePattern, clusterNameRule } from '../../config/names.ts';
import { maxNodes, settings } from '../../config/settings.ts';
import { adaptCommands } from '../../support/command-lines.ts';
import { DevclusterError } from '../../support/errors.ts';
import type { Context } from '../commands.ts';
import { formatInitFile, type InitSettings, toClusterName } from '../init-file.ts';
import { settingValues } from '../setting-options.ts';
import { canPrompt, confirm, runPrompts } from '../terminal/user-input.ts';

/** `init`: writes a commented devcluster.yml. On a terminal, it asks for what the options leave open. */
export async function run(context: Context<'init'>): Promise<void> {
  const file = join(context.cwd, 'devcluster.yml');
  const { from } = context.options;
  try {
    await confirmReplacement(context, file);
  } catch (error) {
    if (from && error instanceof DevclusterError && error.code !== 'INTERRUPTED')
      await (await import('../init-from.ts')).printAdditions(context, file, from);
    throw error;
  }
  const chosen = await chooseSettings(context);
  if (!clusterNamePattern.test(chosen.name))
    throw new DevclusterError('usage', 'USAGE', `'${chosen.name}' is not a valid cluster name`, {
      hint: `Use ${clusterNameRule}.`,
    });
  if (chosen.nodes < 1 || chosen.nodes > maxNodes)
    throw new DevclusterError('usage', 'USAGE', `A cluster has 1 to ${maxNodes} nodes, not ${chosen.nodes}`);
  if (from) return (await import('../init-from.ts')).writeConfigFor(context, file, from, chosen);
  await writeFile(file, formatInitFile(chosen));
  context.output.result({ file, ...chosen }, adaptCommands('Wrote devcluster.yml. Next: devcluster up'));
}

async function confirmReplacement(context: Context<'init'>, file: string): Promise<void> {
  if (!existsSync(file) || context.globals.yes) return;
  if (!canPrompt(context))
    throw new DevclusterError('conflict', 'FILE_EXISTS', 'This folder already has a devcluster.yml', {
      hint: 'Edit it, or replace it with --yes.',
    });
  await confirm(context, 'This folder already has a devcluster.yml. Replace it?');
}

async function chooseSettings(context: Context<'init'>): Promise<InitSettings> {
  const { options } = context;
  const chosen: InitSettings = {
    name: context.globals.cluster ?? toClusterName(basename(context.cwd)),
    nodes: options.nodes ?? settings.nodes.default,
    runtime: options.runtime ?? settings.runtime.default,
    engine: options.engine ?? settings.engine.default,
    samples: options.samples ?? settings.samples.default,
  };
  const hasSettingOptions = options.from !== undefined || Object.keys(settingValues('init', options)).length > 0;
  if (hasSettingOptions || context.globals.yes || !canPrompt(context)) return chosen;
  return runPrompts(async (prompts, on) => ({
    name: await prompts.input(
      {
        message: 'Name of the cluster:',
        default: chosen.name,
        validate: (text) => clusterNamePattern.test(text) || `Use ${clusterNameRule}.`,
      },
      on,
    ),
    nodes: await prompts.select<number>(
      {
        message: 'How many nodes?',
        default: chosen.nodes,
        choices: [
          { value: 3, name: '3: survives the loss of one' },
          { value: 1, name: '1: smallest and fastest' },
          { value: 5, name: '5: survives the loss of two' },
        ],
      },
      on,
    ),
    runtime: await prompts.select<InitSettings['runtime']>(
      {
        message: 'Where should it run?',
        default: chosen.runtime,
        choices: [
          { value: 'auto', name: 'auto: in Docker if there is one, else as processes' },
          { value: 'process', name: 'process: local processes, no Docker needed' },
          { value: 'docker', name: 'docker: containers' },
        ],
      },
      on,
    ),
    engine: await prompts.select<InitSettings['engine']>(
      {
        message: 'Which programs?',
        default: chosen.engine,
        choices: [
          { value: 'auto', name: 'auto: upstream if its images are pulled, else embedded' },
          { value: 'embedded', name: "embedded: devcluster's own implementations" },
          { value: 'mesos', name: 'mesos: the upstream programs' },
        ],
      },
      on,
    ),
    samples: await prompts.confirm({ message: 'Deploy the sample apps?', default: chosen.samples }, on),
  }));
}
