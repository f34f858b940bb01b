// Warns before a change that may cost an app its healthy tasks, where wiping the failed ones doesn't help. Every request
// passes here just before it is sent, and a command that asks a question passes here before that too. Each app is named
// once, and a failed check stops no change.

import { countDesiredInstances, type Workload } from '#protocols/marathon/workload';
import { fallBackTo, publishIgnoredError } from '#support/ignored-errors';
import type { Progress } from '#support/logging/progress';
import { type DeployedDefinitions, fetchWorkloads } from '../../clients/workloads.ts';
import { runsUpstream } from '../../topology/services.ts';
import type { Action } from '../planner/types.ts';
import type { Destination } from '../targets/destination.ts';
import type { ChangeRequest, MarathonChange } from './change.ts';
import {
  decideHealthyTaskRisk,
  decideScalingRisk,
  describeHealthyTaskRisk,
  type HealthyTaskRisk,
  type RiskOccasion,
} from './healthy-task-risk.ts';
import { readAffectedApps } from './internal/change-state.ts';
import { listRunningInstances, predictUpgrade, readUpgrade } from './read-upgrade.ts';
import { recallScheduledIds } from './scheduled-instances.ts';

/** What the warning needs to know about a command or a call of the library. */
export interface RiskCheck {
  progress: Pick<Progress, 'warn'>;
  destination: Pick<Destination, 'marathon' | 'cluster' | 'appsAtRisk' | 'scheduledIds' | 'ownDeployments'>;
  /** Whether a failure of the change will be rolled back. */
  rollsBack?: boolean | undefined;
  signal?: AbortSignal;
}

interface PlannedAction extends Replacement {
  action: Pick<Action, 'kind' | 'instances'>;
}

/** An app or a pod that gets a new deployment, with the definition that it is upgraded to, if that is known. */
interface Replacement {
  id: string;
  definition?: object | undefined;
  /** The number of instances after a change that may only scale the app. */
  instances?: number;
  isScaling?: boolean;
}

interface AppAtRisk {
  id: string;
  risk: HealthyTaskRisk;
  occasion: RiskOccasion;
  marathonVersion: string;
}

/** A lenient embedded Marathon knows which tasks work, and keeps those. */
export function mayStopHealthyTasks({ cluster }: RiskCheck['destination']): boolean {
  return !cluster || cluster.record.config.strict === true || runsUpstream(cluster.plan, 'marathon');
}

/** Warns of the actions of a plan. */
export function warnOfRiskyActions(check: RiskCheck, actions: readonly PlannedAction[]): Promise<void> {
  return warnOfReplacements(check, async () => selectReplacements(actions));
}

/**
 * Warns of a change. The requests of a function are unknown until they are sent, and are checked then.
 * @param before the caller's recent reading of the affected apps, which saves a request
 */
export async function warnOfRiskyChange(
  check: RiskCheck,
  change: MarathonChange,
  before?: DeployedDefinitions,
): Promise<void> {
  if (typeof change === 'function') return;
  for (const request of [change].flat())
    await warnOfReplacements(check, () => findReplacements(check, request, before));
}

/** Warns of reverting a deployment of these apps and pods. */
export function warnOfRiskyCancellation(check: RiskCheck, ids: readonly string[]): Promise<void> {
  return warnOfReplacements(check, async () => ids.map((id) => ({ id })));
}

/** Scaling also replaces an unfinished upgrade and stops its surplus, but begins no upgrade that could be rolled back. */
function selectReplacements(actions: readonly PlannedAction[]): Replacement[] {
  return actions
    .filter(({ action }) => (action.kind === 'replace' || action.kind === 'scale') && action.instances.after > 0)
    .map(({ id, action, definition }) =>
      action.kind === 'replace' ? { id, definition } : { id, instances: action.instances.after, isScaling: true },
    );
}

async function findReplacements(
  { destination: { marathon } }: RiskCheck,
  request: ChangeRequest,
  before: DeployedDefinitions | undefined,
): Promise<Replacement[]> {
  if (request.kind.startsWith('remove') || request.kind === 'cancelDeployment') return [];
  const { planRequest } = await import('./internal/request-actions.ts');
  const actions = await planRequest(marathon, request, before ?? (await readAffectedApps(marathon, request)));
  return selectReplacements(actions.map(({ id, definition, ...action }) => ({ id, definition, action })));
}

async function warnOfReplacements(check: RiskCheck, find: () => Promise<Replacement[]>): Promise<void> {
  const { progress, destination } = check;
  if (!mayStopHealthyTasks(destination)) return;
  const { appsAtRisk = new Set() } = destination;
  const isNew = ({ id }: { id: string }) => !appsAtRisk.has(id);
  const replacements = await find().catch(fallBackTo([]));
  const found = await findAppsAtRisk(check, replacements.filter(isNew)).catch(fallBackTo([]));
  // `--watch` hides the messages of a replaced save, so the warning is left to the next one.
  if (check.signal?.aborted) return;
  // Another deployment of the same command may have warned meanwhile.
  for (const apps of Map.groupBy(found.filter(isNew), ({ risk, occasion }) => `${risk} ${occasion}`).values()) {
    const ids = apps.map(({ id }) => id);
    const { risk, occasion, marathonVersion } = apps[0]!;
    for (const id of ids) appsAtRisk.add(id);
    progress.warn(describeHealthyTaskRisk(ids, risk, occasion, marathonVersion).join('\n  '));
  }
}

async function findAppsAtRisk(check: RiskCheck, replacements: readonly Replacement[]): Promise<AppAtRisk[]> {
  if (replacements.length === 0) return [];
  const { marathon } = check.destination;
  const [all, deployments, { version }] = await Promise.all([
    fetchWorkloads(marathon),
    marathon.deployments(),
    marathon.info(),
  ]);
  recallScheduledIds(check.destination, deployments);
  const workloads = new Map(all.map((each) => [each.id, each]));
  const results = await Promise.all(
    replacements.map((replacement) => {
      const workload = workloads.get(replacement.id);
      return workload && assessReplacement(check, workload, replacement, version).catch(publishIgnoredError);
    }),
  );
  return results.flatMap((each) => each ?? []);
}

async function assessReplacement(
  { destination, rollsBack }: RiskCheck,
  workload: Workload,
  { definition, instances, isScaling = false }: Replacement,
  marathonVersion: string,
): Promise<AppAtRisk | undefined> {
  const { id } = workload;
  const upgrade = await readUpgrade(destination.marathon, workload, destination.scheduledIds?.get(id));
  const risk = decideHealthyTaskRisk(upgrade, marathonVersion);
  if (risk) return { id, risk, occasion: 'change', marathonVersion };
  const before = countDesiredInstances(workload);
  const scalingRisk = decideScalingRisk({
    instances: { before, after: instances ?? before, running: listRunningInstances(workload).length },
    isDuringUpgrade: isScaling && upgrade.oldVersions.length > 0,
  });
  if (scalingRisk) return { id, risk: scalingRisk, occasion: 'scaling', marathonVersion };
  // Nobody can intervene between a failure and its rollback, so that risk is named before the upgrade begins.
  const laterRisk =
    rollsBack && definition && decideHealthyTaskRisk(predictUpgrade(workload, upgrade, definition), marathonVersion);
  return laterRisk ? { id, risk: laterRisk, occasion: 'rollback', marathonVersion } : undefined;
}
