// The steps of `planDeployment` in deploy.ts.

import { resolve } from 'node:path';
import { isIdInGroup } from '#protocols/marathon/definition/path-id';
import { countDesiredInstances } from '#protocols/marathon/workload';
import { messageOf } from '#support/errors';
import { folderContains } from '#support/files/links';
import { fetchWorkloads } from '../../../clients/workloads.ts';
import { usesOwnMounts } from '../../../cluster/data/own-mounts.ts';
import { fillInLogins, readLogins } from '../../catalog/logins.ts';
import type { OperationContext } from '../../context.ts';
import { allApps } from '../../definitions/definition.ts';
import type { MustStay } from '../../definitions/keep-members.ts';
import { toLocalSettings } from '../../definitions/local-settings.ts';
import type { RenderedDefinitions } from '../../definitions/render.ts';
import { toAppDefinition } from '../../definitions/responses.ts';
import { warnOfForeignEntries } from '../../jobs/foreign-entry-warning.ts';
import { isWholeProject, warnOfUnknownApps } from '../../jobs/prepare-warnings.ts';
import { assertDeployable, checkDefinitions } from '../../loading/check.ts';
import { clusterValuesOf } from '../../loading/cluster-values.ts';
import { attemptFile } from '../../loading/failure-isolation.ts';
import { type DesiredFiles, loadDefinitions } from '../../loading/load.ts';
import { withMaskedOutput } from '../../loading/masked-output.ts';
import { listChangedIds, type Problems, warnOfProblems } from '../../loading/problems.ts';
import { type SelectionOptions, type SelectionRequest, UnknownIdError } from '../../loading/selection.ts';
import { recordPlannedApps } from '../../outdated/find.ts';
import { refreshPlainSecret } from '../../preflight/check-secrets.ts';
import { checkOrphanClashes } from '../../preflight/orphan-clashes.ts';
import type { Finding } from '../../preflight/types.ts';
import { createPlainSecretReader } from '../../secrets/cluster-secrets.ts';
import type { Destination } from '../../targets/destination.ts';
import type { DataLoss } from '../../trash/loss.ts';
import { findLosses } from '../../trash/notices.ts';
import { maskDifferences } from '../../versions/differences.ts';
import { forgetRecoveredVersions } from '../../versions/seen-failures.ts';
import { recordAliases } from '../../versions/stored-aliases.ts';
import { createTargetUseFinder } from '../../versions/target-tags.ts';
import { adviseRemovingOrphans, trackOrphans } from '../orphans.ts';
import { planBatches } from '../plan-batches.ts';
import { type PlannedFiles, planFiles } from '../plan-files.ts';
import type { PlannedChange, PlannedDeployment, PlanOptions } from '../types.ts';
import { warnOfUnmountedVolumes } from './image-volumes.ts';
import { isolateRejections, omitFailed } from './isolate-rejections.ts';
import { createKeepRule } from './keep-rule.ts';
import { useOwnFolders } from './own-folders.ts';
import { listSteps, readOrderFacts } from './plan-steps.ts';
import { checkBeforePush } from './push-images.ts';
import { describeReadings } from './read-running.ts';

export interface PlanRun {
  context: OperationContext;
  destination: Destination;
  options: PlanOptions;
  /** Whether the plan is only shown, so that nothing is built or stored. */
  isDryRun: boolean;
  /** Reads the values for --plain-secrets. */
  plainSecrets: ReturnType<typeof createPlainSecretReader> | undefined;
}

/** What stays although its group's definition lacks it. */
interface Protection {
  mustStay: MustStay;
  /** The project's catalog entries, which stay without a warning. */
  entryIds: string[];
}

type Planned = PlannedFiles & Pick<Protection, 'mustStay'>;

export function createPlanRun(context: OperationContext, destination: Destination, options: PlanOptions): PlanRun {
  const { plainSecretsOf, image } = options;
  const isForTarget = !destination.cluster;
  const plainSecrets =
    plainSecretsOf === undefined ? undefined : createPlainSecretReader(context, plainSecretsOf, { isForTarget });
  return { context, destination, options, isDryRun: image.build === 'never', plainSecrets };
}

/** Reads the definitions with their variables, patches and renders them, and builds their images. */
export async function loadAndBuild({ context, destination, options, plainSecrets }: PlanRun): Promise<DesiredFiles> {
  const target = destination.cluster ? undefined : { findUse: createTargetUseFinder(destination.marathon) };
  return loadDefinitions(context, {
    paths: options.paths,
    forbiddenVariables: options.forbiddenVariables,
    isolation: options.isolation,
    selection: options.selection && (await completeSelection(destination, options.selection)),
    image: { ...options.image, target },
    cluster: clusterValuesOf(destination),
    local: await destination.readLocalSettings?.(),
    isStrict: destination.cluster && (await destination.isStrict?.()),
    containers: destination.cluster?.plan.runtime !== 'process',
    isCheckedLater: true,
    withLabels: true,
    plainSecret:
      plainSecrets &&
      (async (name) => {
        await refreshPlainSecret(context, destination, name);
        return plainSecrets.read(name);
      }),
  });
}

/** Lets the checks and the plan share one reading of what runs. No build, job or question may come between them. */
export function withOneReading(run: PlanRun): PlanRun {
  const { marathon } = run.destination;
  const sendRequests = () => {
    const sent = { apps: marathon.appsWithTasks(), pods: marathon.pods(), deployments: marathon.deployments() };
    // Each step decides what a failed request means for it.
    void Promise.allSettled(Object.values(sent));
    return sent;
  };
  let requests: ReturnType<typeof sendRequests> | undefined;
  const read = () => (requests ??= sendRequests());
  const apps = () => read().apps;
  const reading = { apps, appsWithTasks: apps, pods: () => read().pods, deployments: () => read().deployments };
  return { ...run, destination: { ...run.destination, marathon: { ...marathon, ...reading } } };
}

/** Adds the logins of the entries that are installed, unless the caller knows those that will be. */
export async function withLogins(run: PlanRun): Promise<PlanRun> {
  const logins = run.options.logins ?? readLogins(await run.destination.marathon.apps());
  return { ...run, options: { ...run.options, logins } };
}

/** Fills in `{{catalog.NAME.url}}` and `{{catalog.NAME.password}}`. */
export async function fillInCatalog({ destination, options }: PlanRun, loaded: DesiredFiles): Promise<DesiredFiles> {
  const { isolation, logins = new Map() } = options;
  const target = destination.cluster ? undefined : destination.name;
  const definitions: RenderedDefinitions[] = [];
  for (const file of loaded.definitions) {
    const filled = await attemptFile(isolation, file.source, async () => fillInLogins(file, logins, target));
    if (filled) definitions.push(filled);
  }
  return { ...loaded, definitions };
}

/** Replaces the host folders that the project's apps could change from a test's or a worktree's cluster. */
export async function replaceHostFolders(run: PlanRun, loaded: DesiredFiles): Promise<DesiredFiles> {
  const { cluster } = run.destination;
  if (!cluster || !usesOwnMounts(cluster.record)) return loaded;
  const definitions = await withMaskedOutput(run.context, loaded.definitions, (context) =>
    useOwnFolders({ ...run, context, cluster }, loaded.definitions),
  );
  return { ...loaded, definitions };
}

/** Rejects an id that the project doesn't have, without building or printing anything. */
export async function assertIdsAreKnown({ context, destination, options }: PlanRun): Promise<void> {
  const quietContext = { ...context, progress: { ...context.progress, note() {}, warn() {} } };
  const selection = options.selection && { ...options.selection, report() {} };
  const dryOptions: PlanOptions = { paths: options.paths, selection, image: { build: 'never' } };
  await loadAndBuild(createPlanRun(quietContext, destination, dryOptions)).catch((error: unknown) => {
    if (error instanceof UnknownIdError) throw error;
  });
}

/** `deploy` leaves the needed apps alone that are deployed already. */
async function completeSelection(
  { marathon, cluster }: Destination,
  request: SelectionRequest,
): Promise<SelectionOptions> {
  const deployed = await fetchWorkloads(marathon);
  const deployedInstances = new Map(deployed.map((each) => [each.id, countDesiredInstances(each)]));
  return { ...request, network: cluster!.record.config.network, deployedInstances };
}

export async function decideProtection(run: PlanRun, loaded: DesiredFiles): Promise<Protection> {
  const entryIds = await listProtectedEntries(run, loaded);
  const isSave = run.options.isolation !== undefined;
  return { entryIds, mustStay: createKeepRule(run.destination, { protectedIds: entryIds, isSave }) };
}

/** Rejects what Marathon would reject, and returns the other problems, such as those of preflight/internal/checks.ts. */
export async function validateWithPreflight(
  run: PlanRun,
  loaded: DesiredFiles,
  { mustStay }: Protection,
): Promise<Problems> {
  const { context, destination, options } = run;
  const { isolation, force = false, mayLackSecrets, logins } = options;
  if (loaded.definitions.length === 0) return { findings: [], warnings: [] };
  const definitions = omitFailed(loaded.definitions, isolation);
  const project = findWholeProject(run, loaded);
  const check = () =>
    checkDefinitions(context, destination, definitions, { force, mayLackSecrets, project, logins, mustStay });
  if (!isolation) return check();
  const errors = new Map<string, unknown>();
  const problems = await isolation.attempt(errors, 'project', check);
  if (problems) return problems;
  const countFailures = () => isolation.files.size + isolation.apps.size;
  const countBefore = countFailures();
  await isolateRejections(isolation, definitions, (part) =>
    withMaskedOutput(context, definitions, (masked) =>
      assertDeployable(masked, destination, part, { force, logins, mustStay }),
    ),
  );
  if (countFailures() === countBefore) throw errors.get('project');
  return { findings: [], warnings: [] };
}

/** Warns of the apps that have left the project. @returns the problems, with remedies that take those apps into account */
export async function warnOfOrphans(
  { context, destination, options: { paths, isolation, isConfigured }, isDryRun }: PlanRun,
  { definitions, outlines, imageSet: { local } }: DesiredFiles,
  { plans, omittedIds, running }: Planned,
  problems: Problems,
): Promise<Problems> {
  const hasBrokenFiles = Boolean(isolation?.files.size);
  const reading = { paths, definitions, outlines, local, plans, omittedIds, hasBrokenFiles };
  const command = isConfigured ? 'up' : 'deploy';
  const orphans = await trackOrphans(context, destination, { ...reading, command: isDryRun ? 'preview' : command });
  const deployed = orphans.flatMap(({ id }) => running.apps.get(id) ?? []).map(toAppDefinition);
  const findings = [...problems.findings, ...checkOrphanClashes(omitFailed(definitions, isolation), deployed)];
  return adviseRemovingOrphans({ ...problems, findings }, orphans);
}

/** A preview shows all problems in full. */
export function reportProblems(
  { context, destination, options, isDryRun }: PlanRun,
  problems: Problems,
  { plans }: Planned,
): void {
  const { earlierChangedIds = [], diffArguments } = options;
  const outcome = { changedIds: [...earlierChangedIds, ...listChangedIds(plans)], diffArguments };
  warnOfProblems(context.progress, destination, problems, isDryRun ? undefined : outcome);
}

/** Returns the files of the cluster's project, if the command has read all of them. */
function findWholeProject(
  { context, destination: { cluster }, options }: PlanRun,
  { definitions, outlines }: DesiredFiles,
): RenderedDefinitions[] | undefined {
  if (!cluster || options.isolation?.files.size) return undefined;
  const settings = toLocalSettings(cluster.record.config, cluster.record.configFile);
  return (
    outlines ?? (options.isConfigured || isWholeProject(context, settings, options.paths) ? definitions : undefined)
  );
}

/** Warns of addresses that lead to another cluster's catalog entry, and of jobs of `prepare` that name no app. */
export async function warnOfProjectMistakes(
  { context, destination, options }: PlanRun,
  { definitions, outlines, imageSet: { local } }: DesiredFiles,
): Promise<void> {
  // The warning shows the addresses of this cluster's entries, so `up` gives it once it has added them.
  if (!options.isConfigured) await warnOfForeignEntries(context, destination, definitions);
  if (options.isolation?.files.size || definitions.length === 0) return;
  if (local && (options.isConfigured || isWholeProject(context, local, options.paths)))
    warnOfUnknownApps(context, local, outlines ?? definitions);
}

/** Decides what happens to each app and pod. */
export async function planActions(
  run: PlanRun,
  loaded: DesiredFiles,
  { mustStay, entryIds }: Protection,
): Promise<Planned> {
  const { context, destination } = run;
  const { isolation, save, deployedInputs } = run.options;
  const liveVersions = await run.options.findLiveVersions?.(loaded);
  const definitions = [...omitFailed(loaded.definitions, isolation)];
  const policy = { mustStay, deployedInputs, liveVersions };
  const planned = await planFiles(context, destination, { ...loaded, definitions }, policy, save);
  // A group seems to remove the members that were left out for their failures.
  const plans = planned.plans.filter(({ id }) => !isolation?.apps.has(id));
  const isEntry = (id: string) => entryIds.some((root) => isIdInGroup(id, root));
  const omittedIds = planned.omittedIds.filter((id) => !isolation?.apps.has(id) && !isEntry(id));
  // The first apps of a temporary cluster aren't compared with anything.
  if (!destination.cluster?.record.owner || planned.running.apps.size > 0)
    for (const [folder, error] of loaded.unreadFolders)
      context.progress.warn(
        `${messageOf(error)}\nFiles can't be compared, so apps that run from ${folder} count as changed.`,
      );
  return { ...planned, plans, omittedIds, mustStay };
}

/** The project's own files never remove its catalog entries. Any other file may remove those without data. */
async function listProtectedEntries(
  { context, destination: { cluster }, options }: PlanRun,
  { definitions }: DesiredFiles,
): Promise<string[]> {
  const groupFiles = definitions.filter(({ groups }) => groups.length > 0).map(({ source }) => source);
  if (!cluster?.record.config.catalog.length || groupFiles.length === 0) return [];
  const ownPaths = (await options.listProjectPaths?.()) ?? [];
  const isOwn = (file: string) =>
    ownPaths.some((path) => folderContains(resolve(context.cwd, path), resolve(context.cwd, file)));
  // Only the configuration can name a command that prints definitions.
  const isConfigured = options.isConfigured || options.paths.some((path) => typeof path !== 'string');
  if (!isConfigured && !groupFiles.some(isOwn)) return [];
  const { listEntryIds } = await import('../../catalog/configured-entries.ts');
  return listEntryIds(cluster.record.config.catalog, context.cwd);
}

/** Gives the warning that a real deployment gives at its end. */
export function warnInPreview({ context, destination }: PlanRun, { definitions }: DesiredFiles): Promise<void> {
  return warnOfUnmountedVolumes(context, destination, definitions.flatMap(allApps), 'preview');
}

/** Records what the labels won't say, and checks what a target's images would ship. */
export async function prepareToDeploy(
  { context, destination }: PlanRun,
  loaded: DesiredFiles,
  { plans }: Planned,
): Promise<void> {
  const { cluster } = destination;
  const startingApps = plans.flatMap(({ id, action, definition }) =>
    definition && action.kind !== 'keep' ? [[id, definition] as const] : [],
  );
  if (cluster) await recordPlannedApps(context, cluster, new Map(startingApps), describeReadings(context, loaded));
  else for (const image of loaded.images) await checkBeforePush(context, image);
  const keptCode = plans.flatMap((plan) => plan.keptCode ?? []);
  await recordAliases(context, destination, keptCode);
  await forgetRecoveredVersions(
    destination,
    plans.map(({ id }) => id),
  );
}

/** Masks the changes, marks the apps that a target loses with their data, and divides the definitions into batches. */
export async function summarizePlan(
  run: PlanRun,
  { loaded, planned, findings }: { loaded: DesiredFiles; planned: Planned; findings: readonly Finding[] },
): Promise<PlannedDeployment> {
  const { context, destination, plainSecrets, options } = run;
  const secrets = plainSecrets?.values ?? [];
  const { local } = loaded.imageSet;
  const changes = planned.plans.map(({ id, change, differences, action }) => ({
    id,
    change,
    differences: maskDifferences(differences, secrets),
    action,
  }));
  const removedIds = changes.filter(({ change }) => change === 'remove').map(({ id }) => id);
  const losses = await findLosses(context, destination, removedIds);
  const { definitions, steps } = listSteps(planned, { ...options, prepare: destination.cluster && local?.prepare });
  const isInTurn = local?.parallel === false || options.rollback;
  const orderFacts = isInTurn ? undefined : await readOrderFacts(destination, planned, options);
  return {
    definitions,
    batches: planBatches(definitions, steps, orderFacts),
    orderFacts,
    mustStay: planned.mustStay,
    changes: changes.map((change) => withDataOutcome(change, losses)),
    losses,
    images: loaded.images,
    findings,
    local,
  };
}

function withDataOutcome(change: PlannedChange, losses: readonly DataLoss[]): PlannedChange {
  return losses.some(({ app }) => app === change.id) ? { ...change, data: 'deleted' } : change;
}
