import { graceMs, withDeadline } from '#support/async/deadline';
import { exitCodes } from '#support/errors';
import { trace } from '#support/logging/trace';
import { warnOfLostResolver } from '../../cluster/dns/system-resolver.ts';
import { inspectCluster } from '../../cluster/status.ts';
import type { UpResult } from '../../cluster/up.ts';
import type { LoadedConfig, ScopedConfig } from '../../config/load.ts';
import { createDiagnoser, readDiagnoses } from '../../features/app-state/observe.ts';
import type { Diagnosis } from '../../features/diagnosis/diagnose.ts';
import { readOwnership } from '../../features/project/owner.ts';
import { type BringUpOptions, type BringUpResult, bringUp } from '../../features/project/up.ts';
import { createClusterDestination } from '../../features/targets/destination.ts';
import { configSources } from '../cluster/configuration.ts';
import { findFormerClusters, warnOfFormerClusters } from '../cluster/former-clusters.ts';
import { readRecordIfIntact, toClusterContext } from '../cluster/open-cluster.ts';
import { warnOfOutdatedApps } from '../cluster/outdated-apps.ts';
import { assertOwnCluster, claimCluster } from '../cluster/owner.ts';
import { loadConfigOrRecorded } from '../cluster/recorded-configuration.ts';
import type { Context } from '../commands.ts';
import { settingValues } from '../table/setting-options.ts';

/** What differs when `up` runs as a step of `onboard`. */
interface StepOptions extends Pick<BringUpOptions, 'firstAttempt'> {
  /** `onboard` deploys more apps afterwards, and warns at its own end. */
  warnsOfOutdatedApps?: boolean;
  /** `onboard` suggests commands itself, after its last step. */
  suggestsCommands?: boolean;
  /** When the user began to wait, on the clock of `performance.now()`. By default, at the start of the process. */
  startedAt?: number;
}

/** `up [ID…]`: creates or repairs the cluster, deploys the apps of its configuration, and prints how to reach it. */
export function run(context: Context<'up'>): Promise<number> {
  // The suggested commands, and those in an error's hint, would go to a default target.
  return startAndReport(context, {}).finally(context.targetChoice.noteDefault);
}

export async function startAndReport(command: Context<'up'>, stepOptions: StepOptions): Promise<number> {
  const { firstAttempt, warnsOfOutdatedApps = true } = stepOptions;
  trace('up begins');
  const loaded = await loadConfiguration(command);
  const selection =
    command.arguments.app.length > 0
      ? await (await import('../deploying/up-ids.ts')).readUpSelection(command, loaded)
      : undefined;
  const { scope } = loaded;
  const context = { ...command, scope };
  const record = await readRecordIfIntact(context, scope.cluster);
  await assertOwnCluster(context, scope, record, { takesOver: true });
  const formerClusters = await findFormerClusters(context, record);
  const result = await bringUp(context, {
    ...toBringUpOptions(context, loaded),
    selection,
    firstAttempt,
    async claim(latest) {
      await assertOwnCluster(context, scope, latest, { takesOver: true });
      return claimCluster(context, scope, latest ?? (await readOwnership(context.env, scope.cluster)));
    },
  }).catch(async (error: unknown) => {
    await warnOfFormerClusters(context, formerClusters, error);
    throw error;
  });
  await warnOfLostResolver(toClusterContext(context), result.record.name);
  await printResult(context, result, stepOptions);
  await warnOfFormerClusters(context, formerClusters);
  if (warnsOfOutdatedApps) await warnOfOutdatedApps(context, result, (id) => !result.plannedIds.includes(id));
  trace('done');
  return hasFailedDeployment(result) ? exitCodes.deployment : exitCodes.ok;
}

/** Merges devcluster.yml, the variables and the command's options. */
async function loadConfiguration(context: Context<'up'>): Promise<ScopedConfig> {
  const loaded = await loadConfigOrRecorded(context, configSources(context, settingValues('up', context.options)));
  if (loaded.warning) context.progress.warn(loaded.warning);
  trace('configuration read');
  return loaded;
}

function toBringUpOptions({ options }: Context<'up'>, loaded: LoadedConfig): BringUpOptions {
  const { pull = 'missing', keepFailed = false, wait = false } = options;
  // A terminal shows the instance counts in a step that is redrawn, whereas a log needs a line for each change.
  return { loaded, pull, keepFailed, wait, logsInstanceChanges: !process.stderr.isTTY };
}

/** Prints the full status with --json, and otherwise a summary, which saves a request to every service. */
async function printResult(
  context: Context<'up'>,
  result: BringUpResult,
  { suggestsCommands = true, startedAt = 0 }: StepOptions,
): Promise<void> {
  const { output } = context;
  const { fetchAppUrls, withAppUrls } = await import('../status/app-urls.ts');
  if (output.json) {
    // `troubles` is the JSON field with the apps' diagnoses. `ready` allows slow responses, since all services just
    // worked.
    const status = await inspectCluster(result.record, result.runtime, {
      ready: true,
      troubles: createDiagnoser(context),
    });
    output.result(await withAppUrls(status, result.record.plan), '');
  } else {
    const { formatUpSummary } = await import('../status/up-summary.ts');
    const [diagnoses, urls] = await Promise.all([
      diagnoseExistingApps(context, result),
      fetchAppUrls(result.record.plan),
    ]);
    const seconds = (performance.now() - startedAt) / 1000;
    output.result(undefined, formatUpSummary({ ...result, seconds }, { diagnoses, urls, suggestsCommands }, output));
  }
}

/** Finds out why apps that the cluster already had aren't running. It takes one request if the launch queue is empty. */
async function diagnoseExistingApps(context: Context<'up'>, result: UpResult): Promise<Diagnosis[]> {
  const {
    record: { plan, config },
    outcome,
    seconds,
    stopSeconds,
  } = result;
  if (outcome === 'created' || plan.endpoints.marathon.length === 0) return [];
  const destination = createClusterDestination(context, result);
  const query = { inspectsTasks: true, detail: context.progress.detail };
  const diagnosesPromise = destination.marathon
    .queue()
    .then((queue) => (queue.length > 0 ? readDiagnoses(destination, query) : []));
  const deadline = performance.now() + Math.max(graceMs, (config.timeouts.up - seconds + stopSeconds) * 1000);
  // The cluster is ready either way, so a failure here is ignored.
  const diagnoses = await withDeadline(diagnosesPromise, deadline, () => new Error('no answer')).catch(() => []);
  // On nodes that have just started, every app is still starting, which isn't worth reporting.
  return diagnoses.filter(({ kind }) => kind !== 'starting' || outcome === 'unchanged');
}

function hasFailedDeployment({ deployed }: BringUpResult): boolean {
  return deployed.some((each) => 'state' in each && each.state === 'failed');
}
