/** What the commands that change apps share: their options, the confirmation, and the printed outcome. */

import { isIdInGroup } from '#protocols/marathon/definition/path-id';
import { adaptCommands } from '#support/command-lines';
import { exitCodes } from '#support/errors';
import { withoutRepeatedWarnings } from '#support/logging/progress';
import { capitalize } from '#support/text/capitalize';
import { loadDeploymentTimeout } from '../../config/load.ts';
import { settings } from '../../config/settings.ts';
import type { OperationContext } from '../../features/context.ts';
import { watchVips } from '../../features/deploy/moved-vips.ts';
import { recordBaselines } from '../../features/outdated/find.ts';
import { warnOfRiskyChange } from '../../features/rollout/healthy-task-warning.ts';
import {
  type Deployed,
  type Deployment,
  type DeployOptions,
  runDeployment,
} from '../../features/rollout/run-deployment.ts';
import type { DeploymentOutcome } from '../../features/rollout/wait.ts';
import type { Destination } from '../../features/targets/destination.ts';
import { forgetRecoveredVersions } from '../../features/versions/seen-failures.ts';
import { configSources } from '../cluster/configuration.ts';
import { type AppUrls, formatAppUrls } from '../status/app-urls.ts';
import type { WaitingOptions } from '../table/app-commands.ts';
import type { CommandContext, Style } from '../table/spec.ts';
import { formatTable } from '../terminal/table.ts';
import { confirmOverwrite, confirmRemoval } from './confirm-plan.ts';
import { confirmChange, needsConfirmation } from './destination.ts';

/** Reads a deployment's options. The timeout comes from --timeout, else the configuration file, else the last `up`. */
export async function readDeployOptions(
  context: CommandContext<WaitingOptions & { rollback?: boolean }>,
  { cluster }: Destination,
): Promise<DeployOptions> {
  const { timeout, wait, force, rollback } = context.options;
  const timeoutSeconds =
    timeout ??
    (await loadDeploymentTimeout(configSources(context))) ??
    cluster?.record.config.timeouts.deployment ??
    settings['timeouts.deployment'].default;
  // A terminal shows the instance counts in a step that is redrawn, whereas a log needs a line for each change.
  return { timeoutSeconds, wait, force, rollback, logsInstanceChanges: !process.stderr.isTTY };
}

/**
 * Asks for confirmation if needed, makes the command's change, and prints the outcome.
 * @param change its title says what is done: `scale /shop/web to 3`
 * @returns the exit code
 */
export async function changeApps(
  context: CommandContext<WaitingOptions>,
  destination: Destination,
  change: Deployment,
  removedRoots?: readonly string[],
  runChange = (options: DeployOptions): Promise<Deployed | Deployed[]> =>
    runDeployment(context, destination, change, options),
): Promise<number> {
  const question = capitalize(change.title);
  await forgetRecoveredVersions(destination, change.apps);
  await warnBeforeQuestion(context, destination, change);
  await (removedRoots
    ? confirmRemoval(context, destination, question, removedRoots)
    : confirmOverwrite(context, destination, question, change.apps));
  return runAndReport(context, destination, runChange, removedRoots);
}

/**
 * Is like `changeApps`, for a change that is computed from the app as it runs. After a question, the change is computed
 * again, so that it keeps what others have changed meanwhile.
 * @param planDeployment gets a context that prints each warning only once
 */
export async function editApp(
  context: CommandContext<WaitingOptions>,
  destination: Destination,
  planDeployment: (planning: OperationContext) => Promise<Deployment>,
): Promise<number> {
  const planning = { ...context, progress: withoutRepeatedWarnings(context.progress) };
  const proposed = await planDeployment(planning);
  await forgetRecoveredVersions(destination, proposed.apps);
  await warnBeforeQuestion(context, destination, proposed);
  await confirmChange(context, destination, capitalize(proposed.title));
  const deployment = needsConfirmation(context, destination) ? await planDeployment(planning) : proposed;
  return runAndReport(context, destination, (options) => runDeployment(context, destination, deployment, options));
}

/** Without a question, the warning comes when the change is sent. */
async function warnBeforeQuestion(
  context: CommandContext,
  destination: Destination,
  { change }: Deployment,
): Promise<void> {
  if (needsConfirmation(context, destination))
    await warnOfRiskyChange({ progress: context.progress, destination }, change);
}

async function runAndReport(
  context: CommandContext<WaitingOptions>,
  destination: Destination,
  runChange: (options: DeployOptions) => Promise<Deployed | Deployed[]>,
  removedRoots?: readonly string[],
): Promise<number> {
  const options = await readDeployOptions(context, destination);
  const warnOfMovedVips = await watchVips(context, destination);
  const result = await runChange(options).finally(warnOfMovedVips);
  if (!removedRoots) await recordBaselines(context, destination.cluster);
  return reportDeployments(context, [result].flat(), { removedRoots });
}

interface ReportOptions {
  /** The apps and groups that were removed; other apps whose upgrade a removal completed aren't named. */
  removedRoots?: readonly string[] | undefined;
  /** The ids of all defined apps, so that unchanged ones can be listed after several deployments. */
  definedIds?: readonly string[];
  appUrls?: AppUrls;
  /** The apps whose jobs of `prepare` have run. */
  preparedIds?: readonly string[];
}

/**
 * Prints the outcomes of deployments.
 * @returns the exit code
 */
export function reportDeployments(
  { output, progress, renderer }: CommandContext,
  results: readonly Deployed[],
  { removedRoots, definedIds = [], appUrls, preparedIds = [] }: ReportOptions = {},
): number {
  // A result has no `state` if the command didn't wait for the deployment (--no-wait).
  const deployments = results.map((result) =>
    'state' in result ? result : { id: result.deploymentId, version: result.version, state: 'submitted' },
  );
  const failed = results.filter(
    (result): result is DeploymentOutcome => 'state' in result && result.state === 'failed',
  );
  const listsUnchangedApps =
    results.length > 1 && definedIds.length > 0 && results.every((result) => 'state' in result);
  const changedApps = new Set(results.flatMap((result) => ('state' in result ? result.apps : [])));
  const unchanged = listsUnchangedApps
    ? definedIds.filter((id) => !changedApps.has(id)).map((id) => `unchanged: ${id}`)
    : [];
  const reported = listsUnchangedApps
    ? results.filter(({ state, apps }) => state === 'failed' || apps.length > 0)
    : results;
  // Programs read the lines of a pipe, which stay `deployed:` and `unchanged:`.
  const hasOnlyPrepared =
    output.isTerminal &&
    preparedIds.length > 0 &&
    results.every((each) => 'state' in each && each.state === 'success' && each.apps.length === 0);
  const outcomes = hasOnlyPrepared
    ? [{ text: formatIds('prepared', preparedIds) }]
    : reported.flatMap((result) => describeResult(result, removedRoots));
  // In a pipe, each line of stdout is an outcome, so the URLs go to stderr.
  const urlTable = appUrls && formatAppUrls(appUrls, renderer.style);
  if (!output.isTerminal && urlTable) progress.note(urlTable);
  const lines = output.isTerminal
    ? [formatWithUrls(outcomes, appUrls ?? {}, output.style)]
    : [...outcomes.map(({ text }) => text), ...unchanged];
  output.result({ deployments, appUrls }, lines.join('\n'));
  return failed.length > 0 ? exitCodes.deployment : exitCodes.ok;
}

/** A line of the result. The line `deployed: …` also has the ids that it names. */
interface OutcomeLine {
  text: string;
  deployedIds?: readonly string[];
}

/** Gives each deployed app a row with its URL. If nothing has changed, the URLs of all apps follow. */
function formatWithUrls(lines: readonly OutcomeLine[], urls: AppUrls, style: Style): string {
  const toRow = (id: string) => [formatIds('deployed', [id]), style.cyan(urls[id] ?? '')];
  const rows = lines.flatMap(({ text, deployedIds }) => deployedIds?.map(toRow) ?? [[text]]);
  return rows.length > 0
    ? formatTable(rows, style)
    : `${formatIds('deployed', [])}\n${formatAppUrls(urls, style)}`.trimEnd();
}

const formatIds = (verb: string, ids: readonly string[]) => `${verb}: ${ids.join(', ') || 'nothing to change'}`;

function describeResult(result: Deployed, removedRoots: readonly string[] | undefined): OutcomeLine[] {
  if (!('state' in result))
    return [{ text: adaptCommands`deployment ${result.deploymentId} goes on; see \`devcluster apps\`` }];
  const { state, apps, removed = [], reason } = result;
  const namedApps = apps.filter((app) => removedRoots?.some((root) => isIdInGroup(app, root)) ?? true);
  if (state === 'failed') return [{ text: `${formatIds('failed', namedApps)}${reason ? ` (${reason})` : ''}` }];
  if (removedRoots) return [{ text: formatIds('removed', namedApps) }];
  const deployedIds = namedApps.filter((app) => !removed.includes(app));
  const deployedLine = { text: formatIds('deployed', deployedIds), deployedIds };
  if (removed.length === 0) return [deployedLine];
  return [...(deployedIds.length > 0 ? [deployedLine] : []), { text: formatIds('removed', removed) }];
}
