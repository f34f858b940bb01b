// Warns of apps whose files or secrets have changed, in `status APP` and in a command that deploys only other apps.
import { existsSync } from 'node:fs';
import { dirname, relative } from 'node:path';
import { topLevelOf } from '#protocols/marathon/definition/path-id';
import { adaptCommands } from '#support/command-lines';
import { folderContains } from '#support/files/links';
import { fallBackTo } from '#support/ignored-errors';
import { formatShellLine } from '#support/processes/shell-quoting';
import type { OpenCluster } from '../../cluster/context.ts';
import { joinWithAnd } from '../../components/outage.ts';
import { findOutdatedApps } from '../../features/outdated/find.ts';
import type { OutdatedApp } from '../../features/outdated/types.ts';
import type { CommandContext } from '../table/spec.ts';

/** @param cluster undefined for a target, whose tasks have neither this machine's files nor its secrets */
export async function warnOfOutdatedApps(
  context: CommandContext,
  cluster: OpenCluster | undefined,
  isSelected: (id: string) => boolean = () => true,
): Promise<OutdatedApp[]> {
  if (!cluster) return [];
  const outdated = await findOutdatedApps(context, cluster, { isSelected });
  if (outdated.length === 0) return [];
  const hasDefaultTarget = await context.targetChoice.hasDefault().catch(fallBackTo(true));
  const targetOption = hasDefaultTarget ? ' --target local' : '';
  const edited = outdated.filter(({ files }) => files.length > 0);
  const deployArguments = new Set(edited.map((app) => chooseDeployArgument(context.cwd, cluster, app)));
  const deployment = adaptCommands`devcluster deploy ${formatShellLine([...deployArguments])}${targetOption}`;
  const restarts = outdated
    .filter((each) => !edited.includes(each))
    .map(({ app }) => adaptCommands`devcluster restart-app ${app}${targetOption}`);
  const command = [...(edited.length > 0 ? [deployment] : []), ...restarts].join(' && ');
  const advice = `To update ${outdated.length > 1 ? 'them' : 'it'}, run \`${command}\`.`;
  context.progress.warn([...outdated.map(describeApp), advice].join('\n  '));
  return outdated;
}

function describeApp({ app, files: paths, secrets }: OutdatedApp): string {
  const names = [
    ...(paths.length > 3 ? [...paths.slice(0, 2), `${paths.length - 2} more files`] : paths),
    ...secrets.map((name) => `the secret ${name}`),
  ];
  return `${app}: ${joinWithAnd(names)} ${names.length > 1 ? 'have' : 'has'} changed since its task started.`;
}

/** An id leaves the file's other apps alone, but `deploy` only takes one of the project's apps, and only if it is no path. */
function chooseDeployArgument(cwd: string, { record }: OpenCluster, { app, definitionFile }: OutdatedApp): string {
  if (!definitionFile || !existsSync(definitionFile)) return app;
  const isInProject = record.configFile !== undefined && folderContains(dirname(record.configFile), cwd);
  const isListed = record.config.apps.some((path) => typeof path === 'string' && folderContains(path, definitionFile));
  return isInProject && isListed && !existsSync(topLevelOf(app)) ? app : relative(cwd, definitionFile);
}
