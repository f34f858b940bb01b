import { dirname } from 'node:path';
import { adaptCommands } from '#support/command-lines';
import { DevclusterError, exitCodes, messageOf, valueOr, withOutcome } from '#support/errors';
import { fallBackTo } from '#support/ignored-errors';
import { isTerminated } from '#support/processes/aborting-signal';
import { awaitOnInterrupt } from '../../features/context.ts';
import { type DownRequest, type Removal, runDown } from '../../features/down/down.ts';
import { listHandovers } from '../../features/down/handover.ts';
import type { SecretSources } from '../../features/secrets/configured.ts';
import { openSnapshotStore } from '../../features/snapshots/store.ts';
import { readConfiguration, withScope } from '../cluster/configuration.ts';
import { createDataKeptError, describeRemoval } from '../cluster/down-text.ts';
import { resolveProjectName, toClusterContext } from '../cluster/open-cluster.ts';
import type { Context } from '../commands.ts';
import { toErrorReport } from '../failures/errors.ts';

type DownContext = Context<'down'>;

/** `down`: removes the cluster, or all clusters with --all. */
export async function run(context: DownContext): Promise<number> {
  const { all, keepData, deleteData } = context.options;
  if (keepData && deleteData) throw createConflictError('--keep-data and --delete-data');
  if (all && context.globals.cluster !== undefined) throw createConflictError('--all and -c');
  return all ? awaitOnInterrupt(context, removeAll(context)) : removeOne(context);
}

function createConflictError(options: string): DevclusterError {
  return new DevclusterError('usage', 'USAGE', `${options} can't be used together`, { hint: 'Leave one out.' });
}

async function removeOne(command: DownContext): Promise<number> {
  const context = await withScope(command);
  const { cluster: name, isClusterNamed, hiddenName } = context.scope;
  if (hiddenName)
    context.progress.warn(`DEVCLUSTER_NAME selects '${name}', not '${hiddenName}' of the configuration file`);
  const project = await resolveProjectName(context);
  const readSecretSources = isClusterNamed ? undefined : () => readConfiguredSources(context);
  const removal = await remove(context, { name, readSecretSources });
  const document = { name, removed: removal.removed, ...(hasKeptData(removal) && { dataKept: true }) };
  const exitCode = report(context, [removal], document, describe(context, removal));
  if (context.options.deleteData) noteSnapshots(context, [project]);
  return exitCode;
}

/** A failure for one cluster doesn't keep the others from being removed. */
async function removeAll(context: DownContext): Promise<number> {
  const { progress } = context;
  const clusters = await toClusterContext(context).records.names();
  const removals: Removal[] = [];
  const failures: unknown[] = [];
  for (const name of new Set([...clusters, ...listHandovers(context.env)]))
    try {
      removals.push(await remove(context, { name }));
    } catch (error) {
      failures.push(error);
      if (failures.length > 1) progress.warn(`'${name}': ${messageOf(error)}`);
    }
  const texts = removals
    .filter((each) => clusters.includes(each.name) || each.deletesWaitingSecrets || each.keptData)
    .map((removal) => describe(context, removal));
  if (failures.length > 0) {
    for (const text of texts) progress.note(text);
    throw failures[0];
  }
  const removed = removals.flatMap((removal) => (removal.removed ? removal.name : []));
  const exitCode = report(context, removals, { removed }, texts.join('\n') || 'There was no cluster.');
  if (context.options.deleteData) noteSnapshots(context, clusters);
  return exitCode;
}

/** A removal is finished despite a signal, but the command still exits as interrupted. */
async function remove(
  context: DownContext,
  request: Pick<DownRequest, 'name' | 'readSecretSources'>,
): Promise<Removal> {
  const { options, globals, signal } = context;
  // After SIGTERM, `down --all` must still lock and end its remaining clusters.
  const clusters = toClusterContext(
    isTerminated(signal) ? { ...context, signal: new AbortController().signal } : context,
  );
  const removal = await runDown(context, clusters, {
    ...request,
    data: (options.keepData && 'keep') || (options.deleteData && 'delete') || undefined,
    isNamed: globals.cluster !== undefined,
    wait: options.wait === true,
  });
  if (signal.aborted && !options.keepData) throw withOutcome(signal.reason, describe(context, removal));
  return removal;
}

const describe = ({ options }: DownContext, removal: Removal): string =>
  describeRemoval(removal, options.deleteData === true);

const hasKeptData = ({ keptData, isKept, removed, wasKept }: Removal): boolean =>
  keptData !== undefined || (isKept && (removed || wasKept === true));

/**
 * Prints the result. A script with --yes may expect an empty cluster next, so it fails if data is kept unasked.
 * @returns the exit code
 */
function report(context: DownContext, removals: readonly Removal[], document: object, text: string): number {
  const { options, globals, output } = context;
  const isUnasked = globals.yes && !options.keepData && !options.deleteData;
  const kept = removals.filter((each) => each.keptData || (each.isLeftToOtherOwner && globals.cluster !== undefined));
  if (!isUnasked || kept.length === 0) {
    output.result(document, text);
    return exitCodes.ok;
  }
  const error = createDataKeptError(
    kept.map(({ name }) => name),
    options.all ? ' --all' : '',
  );
  if (!output.json) {
    output.result(document, text);
    throw error;
  }
  // The cluster is removed all the same, so the JSON has that result beside the error.
  const failure = toErrorReport(error);
  output.result({ ...document, ...failure.document }, '');
  return failure.exitCode;
}

async function readConfiguredSources(context: DownContext): Promise<SecretSources | undefined> {
  const current = await readConfiguration(context).catch(fallBackTo(undefined));
  return current?.file ? { sources: current.config.secrets, folder: dirname(current.file) } : undefined;
}

/** Says that snapshots outlive the deletion of their cluster's data. */
function noteSnapshots({ env, progress }: DownContext, projects: readonly string[]): void {
  for (const project of projects.filter((each) => valueOr(openSnapshotStore(env, each).listNames, []).length > 0))
    progress.note(
      adaptCommands`Earlier snapshots of '${project}' are kept; \`devcluster snapshot list -c ${project}\` shows them.`,
    );
}
