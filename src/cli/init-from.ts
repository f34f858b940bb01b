import { writeFile } from 'node:fs/promises';
import { relative, resolve } from 'node:path';
import { findingToJson, formatFindings, formatInline } from '../apps/preflight/findings.ts';
import { applyDefaults } from '../config/defaults.ts';
import { loadConfig } from '../config/load.ts';
import { settings } from '../config/settings.ts';
import { proposeConfigForFiles } from '../operations/definitions/propose-config.ts';
import { adaptCommands } from '../support/command-lines.ts';
import { DevclusterError } from '../support/errors.ts';
import { isOpenPipe } from '../support/files/text-file.ts';
import type { InitSettings } from './init-file.ts';
import { formatProposal } from './proposal-file.ts';
import type { CommandContext } from './spec.ts';

/** `init --from`: writes a configuration with which these definitions run unchanged, and warns of what is unsolved. */
export async function writeConfigFor(
  context: CommandContext,
  file: string,
  paths: readonly string[],
  { name, nodes, runtime, engine }: InitSettings,
): Promise<void> {
  const apps = toConfigPaths(context, paths);
  const proposal = await proposeConfigForFiles(context, apps, applyDefaults({ nodes, runtime, engine }, name));
  const options = Object.entries({ runtime, engine, ...(!proposal.nodes && { nodes }) })
    .filter(([key, value]) => value !== settings[key as 'runtime' | 'engine' | 'nodes'].default)
    .map(([key, value]) => `${key}: ${value}`);
  const lines = [
    '# The cluster on which these definitions run unchanged. Its patches never apply to `--target`.',
    'version: 1',
    `name: ${formatInline(name)}`,
    `apps: ${formatInline(apps)}`,
    'samples: false',
    ...options,
    ...formatProposal(proposal),
  ];
  await writeFile(file, `${lines.join('\n')}\n`);
  const removedFiles = proposal.solved.filter(({ kind }) => kind === 'uri').map(({ field }) => field);
  for (const field of new Set(removedFiles))
    context.progress.note(`A patch removes ${field}, which nodes can't fetch.`);
  for (const paragraph of formatFindings(proposal.unsolved)) context.progress.warn(paragraph);
  if (proposal.unsolved.some(({ isExample }) => isExample))
    context.progress.note('devcluster.yml has commented examples of these additions. Uncomment and complete them.');
  const variables = proposal.solved.flatMap(({ kind, fix }) =>
    kind === 'secret' && fix?.type === 'setting' ? Object.values(fix.value as object) : [],
  );
  const nextStepText =
    variables.length > 0 ? `Set ${[...new Set(variables)].join(', ')} for the secrets, then run` : 'Next';
  context.output.result(
    { file, name, nodes, runtime, engine, samples: false, apps, findings: proposal.unsolved.map(findingToJson) },
    adaptCommands`Wrote devcluster.yml for ${proposal.appCount} ${proposal.appCount === 1 ? 'app' : 'apps'}. ${nextStepText}: devcluster up`,
  );
}

/** Prints what an existing configuration lacks for these definitions. */
export async function printAdditions(context: CommandContext, file: string, paths: readonly string[]): Promise<void> {
  const apps = toConfigPaths(context, paths);
  const { config } = await loadConfig({ cwd: context.cwd, env: {}, file });
  const proposal = await proposeConfigForFiles(context, apps, config);
  const unlistedApps = apps.filter((path) => !config.apps.includes(resolve(context.cwd, path)));
  const lines = [
    ...(unlistedApps.length > 0 ? [`apps: ${formatInline(unlistedApps)}`] : []),
    ...formatProposal(proposal),
  ];
  for (const paragraph of formatFindings(proposal.unsolved)) context.progress.warn(paragraph);
  const additions = `Add this to devcluster.yml, under the keys that it has already:\n\n${lines.join('\n').trim()}\n`;
  context.progress.note(lines.length > 0 ? additions : 'devcluster.yml has all that these definitions need.');
}

/** Paths relative to the folder of devcluster.yml, so that the file can be committed. */
function toConfigPaths({ cwd }: CommandContext, paths: readonly string[]): string[] {
  if (paths.some((path) => path === '-' || isOpenPipe(path)))
    throw new DevclusterError(
      'usage',
      'USAGE',
      "--from can't read a pipe, since devcluster.yml names the definitions",
      {
        hint: 'Save them in a file, and name that.',
      },
    );
  return [...new Set(paths.map((path) => relative(cwd, resolve(cwd, path)) || '.'))];
}
