import { transitiveSpecs } from '../model/group.ts';
import { isTerminalCondition } from '../model/instance.ts';
import type { LoadedState } from '../store/state.ts';
import { addDeployment, beginDeployment, cancelDeployments } from './deployments.ts';
import { scheduleReconciliation } from './framework.ts';
import { indexInstance, reschedule } from './instances.ts';
import { killInstance } from './kills.ts';
import { overdueInitialMs } from './maintenance.ts';
import { addOldSpecs } from './specs.ts';
import type { MarathonState } from './state.ts';
import { scheduleTimer } from './timers.ts';

/**
 * Builds a new leader's state from what the previous leader stored. It resumes unfinished kills and deployments, and
 * starts the periodic tasks.
 */
export function recoverLeaderState(
  given: Pick<MarathonState, 'options' | 'effects' | 'sources'>,
  loaded: LoadedState,
): MarathonState {
  const marathon = createMarathonState(given, loaded);
  addOldSpecs(marathon, loaded.definitions);
  for (const instance of loaded.instances) indexInstance(marathon, instance);
  for (const instance of loaded.instances) {
    const { id, goal, condition } = instance;
    if (goal === 'Decommissioned' || (goal === 'Stopped' && !isTerminalCondition(condition)))
      killInstance(marathon, id);
    else if (goal === 'Running' && isTerminalCondition(condition)) reschedule(marathon, instance);
  }
  for (const plan of loaded.deployments) {
    // The previous leader may have died before it removed the deployments that this plan superseded.
    cancelDeployments(marathon, addDeployment(marathon, plan), `superseded by deployment ${plan.id}`);
    beginDeployment(marathon, plan.id);
  }
  const { options } = marathon;
  scheduleTimer(marathon, options.scaleAppsInitialMs, { do: 'scale' });
  scheduleTimer(marathon, overdueInitialMs, { do: 'kill overdue' });
  scheduleTimer(marathon, options.taskLostExpungeInitialMs, { do: 'expunge' });
  scheduleReconciliation(marathon, options.reconciliationInitialMs);
  return marathon;
}

function createMarathonState(
  { options, effects, sources }: Pick<MarathonState, 'options' | 'effects' | 'sources'>,
  { root, failures, framework, trashed = {} }: LoadedState,
): MarathonState {
  return {
    options,
    effects,
    sources,
    electedAt: sources.now(),
    cancellationVersion: new Date(Math.max(sources.now() - 1, Date.parse(root.version) + 1)).toISOString(),
    root,
    specs: new Map(transitiveSpecs(root).map((spec) => [spec.id, spec])),
    oldSpecs: new Map(),
    instances: new Map(),
    instancesByApp: new Map(),
    failures: new Map(failures.map((failure) => [failure.appId, failure])),
    deployments: new Map(),
    locks: new Map(),
    queue: new Map(),
    delays: new Map(),
    tokens: { left: options.launchTokens, refilling: false },
    backlog: new Map(),
    releasable: new Set(),
    trashed: new Map(Object.entries(trashed)),
    offers: [],
    unsent: new Set(),
    acceptsInFlight: new Map(),
    demand: {
      neededRoles: new Set(),
      suppressed: new Set(),
      toRevive: new Set(),
      lastRevive: Number.NEGATIVE_INFINITY,
      reviving: false,
    },
    kills: new Map(),
    toKill: new Set(),
    health: new Map(),
    readiness: new Map(),
    ready: new Set(),
    interceptions: new Map(),
    framework: { id: framework?.id, masterId: framework?.master, subscribedAt: undefined, roles: [], reconcileAt: 0 },
    timers: [],
    afterStore: [],
    pending: { changes: [], decisions: new Set(), scales: new Set(), demand: 'other' },
    counters: { launched: 0, deploymentsEnded: 0, deploymentsDismissed: 0 },
  };
}
