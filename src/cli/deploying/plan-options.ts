import { existsSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { adaptCommands } from '#support/command-lines';
import { DevclusterError } from '#support/errors';
import { fallBackTo } from '#support/ignored-errors';
import { findFile } from '../../config/load.ts';
import { projectNames } from '../../features/definitions/files.ts';
import type { PlanOptions } from '../../features/deploy/types.ts';
import type { Destination } from '../../features/targets/destination.ts';
import { configSources } from '../cluster/configuration.ts';
import { resolveClusterName } from '../cluster/open-cluster.ts';
import type { Context } from '../commands.ts';
import type { CommandContext } from '../table/spec.ts';
import { readConfiguredApps, readDeclaredVariables } from './configured-settings.ts';
import { listProjectDefinitions, toRelativePaths } from './named-ids.ts';

/** @param builds whether to build the images, or only to name them */
export async function readPlanOptions(
  context: Context<'deploy'>,
  { cluster, name }: Destination,
  builds: boolean,
  selection?: PlanOptions['selection'],
): Promise<PlanOptions> {
  const { image, plainSecrets, rollback, force = false } = context.options;
  const listPaths = selection ? listProjectDefinitions : listDefinitions;
  return {
    paths: cluster ? await listPaths(context) : definitionPaths(context, name),
    selection,
    listProjectPaths: () => listProjectPaths(context, cluster?.record.config.apps ?? []),
    forbiddenVariables: cluster ? undefined : await readDeclaredVariables(context),
    image: { build: builds ? chooseBuildPolicy(context) : 'never', repository: image },
    plainSecretsOf: plainSecrets ? await resolveClusterName(context) : undefined,
    force,
    rollback,
    diffArguments: context.arguments.file,
  };
}

/** @param recordedApps the `apps` of the last `up`, which count too, since devcluster.yml may be unreadable or elsewhere */
async function listProjectPaths(context: Context<'deploy'>, recordedApps: PlanOptions['paths']): Promise<string[]> {
  const configuredApps = await listProjectDefinitions(context).catch(fallBackTo([]));
  return [...recordedApps, ...configuredApps, ...projectNames].filter((path) => typeof path === 'string');
}

function chooseBuildPolicy({ options }: Context<'deploy'>): PlanOptions['image']['build'] {
  if (options.pull) return 'pull';
  return options.build ? 'always' : 'missing';
}

/**
 * Without arguments, the `apps` of devcluster.yml are deployed, as by `up`. The current folder's marathon.json is deployed
 * if there are none, or if devcluster.yml lies elsewhere, since a user who has changed to an app's folder means that app.
 */
export async function listDefinitions(
  context: CommandContext<object, { file: string[] }>,
): Promise<PlanOptions['paths']> {
  if (context.arguments.file.length > 0) return context.arguments.file;
  const sources = configSources(context);
  const hasOwnDefinition = projectNames.some((name) => existsSync(join(context.cwd, name)));
  // With a marathon.json, `readLocalSettings` reports a file that is missing or unreadable.
  const file = await findFile(sources).catch((error: unknown) =>
    hasOwnDefinition ? undefined : Promise.reject(error),
  );
  if (!file || (hasOwnDefinition && dirname(file.path) !== context.cwd)) return definitionPaths(context);
  const apps = await readConfiguredApps(sources, file);
  if (apps.length === 0) return definitionPaths(context);
  return toRelativePaths(context.cwd, apps);
}

/** The files and folders that a command names; by default, the definition of the project in the current folder. */
function definitionPaths(context: CommandContext<object, { file: string[] }>, target?: string): string[] {
  const paths = context.arguments.file;
  if (paths.length > 0) return paths;
  for (const name of projectNames) if (existsSync(join(context.cwd, name))) return [name];
  throw new DevclusterError('usage', 'NO_DEFINITIONS', 'There is no marathon.json (.yml, .yaml) in this folder', {
    hint: target
      ? `This command goes to the target ${target}, which never gets the \`apps\` of devcluster.yml. For your own cluster, pass --target local. For the target, name a file or a folder.`
      : adaptCommands(
          'Write one, or name a file or a folder, as in `devcluster deploy marathon/`. You can also list them under `apps` in devcluster.yml.',
        ),
  });
}
