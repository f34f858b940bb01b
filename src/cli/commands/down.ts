import { dirname } from 'node:path';
import { adaptCommands } from '#support/command-lines';
import { DevclusterError, exitCodes, messageOf, valueOr, withOutcome } from '#support/errors';
import { fallBackTo } from '#support/ignored-errors';
import { isTerminated } from '#support/processes/aborting-signal';
import { listOtherProjects } from '../../cluster/state/checkouts.ts';
import { isPlanned } from '../../cluster/state/record.ts';
import type { Scope } from '../../config/scope.ts';
import { awaitOnInterrupt } from '../../features/context.ts';
import { type DownRequest, type Removal, runDown } from '../../features/down/down.ts';
import { listHandovers, openHandover } from '../../features/down/handover.ts';
import type { SecretSources } from '../../features/secrets/configured.ts';
import { openSnapshotStore } from '../../features/snapshots/store.ts';
import { readConfiguration, withScope } from '../cluster/configuration.ts';
import { createUnsavedError, describeRemoval, describeWayBack, findFirstSnapshot } from '../cluster/down-text.ts';
import { readRecordIfIntact, resolveProjectName, toClusterContext } from '../cluster/open-cluster.ts';
import { findNameConflict, warnOfOtherProject } from '../cluster/wrong-cluster.ts';
import type { Context } from '../commands.ts';
import { toErrorReport } from '../failures/errors.ts';

type DownContext = Context<'down'>;

/** `down`: removes the cluster, or all clusters with --all. */
export async function run(context: DownContext): Promise<number> {
  if (context.options.all === true) return awaitOnInterrupt(context, removeAll(context));
  return removeOne(await withScope(context));
}

async function removeOne(context: DownContext & { scope: Scope }): Promise<number> {
  const { scope, output } = context;
  const keepsData = context.options.keepData === true;
  const { cluster: name, isClusterNamed: isNamed } = scope;
  const [project, record] = await Promise.all([resolveProjectName(context), readRecordIfIntact(context, name)]);
  // A variable that hides the file's name is worth a warning here even if the cluster is no other project's.
  const hiddenName = (await warnOfOtherProject(context, scope, record)) ? undefined : findNameConflict(scope, record);
  if (hiddenName) context.progress.warn(hiddenName.warning);
  const checkouts = isPlanned(record) ? record : openHandover(context.env, name).read();
  const otherProjects = isNamed ? [] : listOtherProjects(checkouts, scope, context.cwd);
  const isShared = !keepsData && otherProjects.length > 0;
  const readSecretSources = isNamed ? undefined : () => readConfiguredSources(context);
  const removal = await remove(context, { name, isShared, isNamed, readSecretSources });
  const { removed, saved, isDataKept } = removal;
  const document = {
    name,
    removed,
    ...(saved && { snapshot: saved.snapshot, trashSnapshots: saved.trashSnapshots }),
    undoSnapshot: saved && findFirstSnapshot(saved),
    ...(isDataKept && !keepsData && { dataKept: true }),
  };
  if (removal.failure) {
    const error = createUnsavedError(removal, { isShared });
    if (!output.json) throw error;
    // The cluster is removed all the same, so the JSON has that result beside the error.
    const report = toErrorReport(error);
    output.result({ ...document, ...report.document }, '');
    return report.exitCode;
  }
  output.result(document, describeRemoval(removal, { isShared }));
  if (!saved) noteSnapshots(context, [project]);
  return exitCodes.ok;
}

/** A failure for one cluster doesn't keep the others from being removed. */
async function removeAll(context: DownContext): Promise<number> {
  const { globals, options, output, progress } = context;
  if (globals.cluster !== undefined)
    throw new DevclusterError('usage', 'USAGE', "--all and -c can't be used together", { hint: 'Leave one out.' });
  const clusters = await toClusterContext(context).records.names();
  const names = [...new Set([...clusters, ...(globals.yes && !options.keepData ? listHandovers(context.env) : [])])];
  const removals: Removal[] = [];
  const failures: unknown[] = [];
  for (const name of names)
    try {
      const option = ` -c ${name}`;
      const removal = await remove(context, { name, isShared: false, isNamed: true }, option);
      if (removal.failure) throw createUnsavedError(removal, { option });
      removals.push(removal);
    } catch (error) {
      failures.push(error);
      if (failures.length > 1) progress.warn(`'${name}': ${messageOf(error)}`);
    }
  const described = removals.filter((each) => clusters.includes(each.name) || each.deletesKeptSecrets);
  const texts = described.map((removal) => describeRemoval(removal, { option: ` -c ${removal.name}` }));
  if (failures.length > 0) {
    for (const text of texts) progress.note(text);
    throw failures[0];
  }
  const removed = removals.flatMap((removal) => (removal.removed ? removal.name : []));
  const snapshots = removals.flatMap(({ name, saved }) => (saved ? [[name, findFirstSnapshot(saved)]] : []));
  const undoSnapshot = snapshots.length > 0 ? Object.fromEntries(snapshots) : undefined;
  output.result({ removed, undoSnapshot }, texts.join('\n') || 'There was no cluster.');
  noteSnapshots(
    context,
    clusters.filter((name) => !undoSnapshot?.[name]),
  );
  return exitCodes.ok;
}

/**
 * A removal is finished despite a signal, but the command still exits as interrupted.
 * @param option selects the cluster in advised commands, if the command line doesn't
 */
async function remove(
  context: DownContext,
  request: Pick<DownRequest, 'name' | 'isShared' | 'isNamed' | 'readSecretSources'>,
  option = '',
): Promise<Removal> {
  const { options, globals, signal } = context;
  const keepsData = options.keepData === true;
  const begun = `The removal of '${request.name}' had already begun.`;
  // After SIGTERM, `down --all` must still lock and end its remaining clusters.
  const clusters = toClusterContext(
    isTerminated(signal) ? { ...context, signal: new AbortController().signal } : context,
  );
  const removal = await runDown(context, clusters, {
    ...request,
    keepsData,
    isConfirmed: globals.yes === true,
    isNamedAlone: globals.cluster !== undefined,
    wait: options.wait === true,
    describeWayBack: (saved) => [begun, ...describeWayBack(saved, option)].join('\n'),
  });
  if (signal.aborted && !keepsData) throw withOutcome(signal.reason, describeRemoval(removal, { ...request, option }));
  return removal;
}

async function readConfiguredSources(context: DownContext): Promise<SecretSources | undefined> {
  const current = await readConfiguration(context).catch(fallBackTo(undefined));
  return current?.file ? { sources: current.config.secrets, folder: dirname(current.file) } : undefined;
}

/** Says that snapshots outlive their cluster. */
function noteSnapshots({ env, progress }: DownContext, projects: readonly string[]): void {
  for (const project of projects.filter((each) => valueOr(openSnapshotStore(env, each).listNames, []).length > 0))
    progress.note(
      adaptCommands`Earlier snapshots of '${project}' are kept; \`devcluster snapshot list -c ${project}\` shows them.`,
    );
}
