import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { projectNames } from '../../apps/definitions/files.ts';
import type { PlanOptions } from '../../operations/deploy/plan.ts';
import { adaptCommands } from '../../support/command-lines.ts';
import { DevclusterError } from '../../support/errors.ts';
import type { Context } from '../commands.ts';
import { resolveClusterName } from '../open-cluster.ts';
import type { CommandContext } from '../spec.ts';

/** @param builds whether to build `{{image}}`, or only to name it */
export async function readPlanOptions(context: Context<'deploy'>, builds: boolean): Promise<PlanOptions> {
  const { image, plainSecrets, force = false } = context.options;
  return {
    paths: definitionPaths(context),
    image: { build: builds ? chooseBuildPolicy(context) : 'never', repository: image },
    plainSecretsOf: plainSecrets ? await resolveClusterName(context) : undefined,
    force,
  };
}

function chooseBuildPolicy({ options }: Context<'deploy'>): PlanOptions['image']['build'] {
  if (options.pull) return 'pull';
  return options.build ? 'always' : 'missing';
}

/** The files and folders that a command names; by default, the definition of the project in the current folder. */
export function definitionPaths(context: CommandContext<object, { file: string[] }>): string[] {
  const paths = context.arguments.file;
  if (paths.length > 0) return paths;
  for (const name of projectNames) if (existsSync(join(context.cwd, name))) return [name];
  throw new DevclusterError('usage', 'NO_DEFINITIONS', 'There is no marathon.json (.yml, .yaml) in this folder', {
    hint: adaptCommands(
      'Write one, or name a file or a folder, as in `devcluster deploy marathon/`. `devcluster up` deploys the `apps` of devcluster.yml.',
    ),
  });
}
