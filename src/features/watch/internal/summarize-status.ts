// Decides what the status of `deploy --watch` says about each app. Everything in this file is pure.

import { messageOf } from '#support/errors';
import { summarizeFailure } from '#support/text/error-line';
import { compareText } from '#support/values/compare';
import { withIncidents } from '../../app-state/judge.ts';
import type { StateWithDetail } from '../../app-state/state.ts';
import type { Incident } from '../../incidents/types.ts';
import { isFailedDeployment } from '../../rollout/deployment-error.ts';
import type { AppSaveState, SaveState } from '../save-state.ts';
import type { AppStatus, StatusProblem, WatchStatus } from '../status.ts';
import type { ObservedApp } from './observe-apps.ts';
import type { ObservedNodes } from './observe-nodes.ts';
import { isTemporary } from './outages.ts';
import { mayBeReloading } from './reloads.ts';

export interface StatusInputs {
  /** The name of the cluster or target. */
  name: string;
  /** The followed apps at Marathon's latest response. */
  apps: readonly ObservedApp[];
  isMarathonResponding: boolean;
  /** Whether a node was lost after the apps had been asked for. */
  areAppsStale?: boolean;
  /** A target's nodes aren't known. */
  nodes?: ObservedNodes | undefined;
  saveState: Pick<SaveState, 'apps' | 'error'>;
  incidents: readonly Incident[];
  /** When each app has last taken a save from its live folders. */
  liveSavedAt?: ReadonlyMap<string, number> | undefined;
}

export function summarizeStatus(inputs: StatusInputs, now: number): WatchStatus {
  const observedById = new Map(inputs.apps.map((app) => [app.workload.id, app]));
  const ids = [...new Set([...observedById.keys(), ...inputs.saveState.apps.keys()])].sort(compareText);
  return { problems: listProblems(inputs), apps: ids.map((id) => summarizeApp(id, observedById.get(id), inputs, now)) };
}

function listProblems({ name, nodes, isMarathonResponding, saveState }: StatusInputs): StatusProblem[] {
  const isExplained = nodes?.isStopped || nodes?.isLeaderless;
  return [
    ...(nodes?.problem ? [nodes.problem] : []),
    ...(isMarathonResponding || isExplained ? [] : [{ message: `The Marathon of ${name} doesn't respond` }]),
    ...(saveState.error === undefined ? [] : [{ message: `Not deployed: ${describeError(saveState.error)}` }]),
  ];
}

function summarizeApp(id: string, app: ObservedApp | undefined, inputs: StatusInputs, now: number): AppStatus {
  if (inputs.nodes?.isStopped) return { id, state: 'stopped' };
  const isUnknown = !inputs.isMarathonResponding || inputs.areAppsStale || inputs.nodes?.isLeaderless;
  if (isUnknown) return { id, state: 'unknown', url: app?.url };
  const save = inputs.saveState.apps.get(id);
  if (!app) return { id, ...judgeUndeployed(save!) };
  const { url, counts } = app;
  // During an upgrade, old and new instances run side by side.
  const instances = app.isCertain
    ? { running: Math.min(counts.running, counts.desired), desired: counts.desired }
    : undefined;
  const isReloading = app.runtime === 'unhealthy' && mayBeReloading(inputs.liveSavedAt?.get(id), now);
  const { state, detail } = withIncidents(app, inputs.incidents, now);
  const verdict: StateWithDetail = isReloading ? { state: 'starting' } : { state, detail };
  return { id, url, instances, ...withSaveState(verdict, save, app) };
}

function judgeUndeployed(save: AppSaveState): StateWithDetail {
  if (save.phase === 'deploying') return { state: 'deploying' };
  return { state: save.phase === 'held' ? 'waiting' : 'failed', detail: describeSave(save) };
}

/** Adds to the verdict on Marathon's version that a newer save is on its way, or hasn't reached Marathon. */
function withSaveState(verdict: StateWithDetail, save: AppSaveState | undefined, app: ObservedApp): StateWithDetail {
  if (!save) return verdict;
  if (save.phase === 'deploying') return { ...verdict, state: 'deploying' };
  // Marathon goes on with a failed deployment that wasn't rolled back, so the app may have recovered since.
  if (save.phase === 'failed' && isFailedDeployment(save.error))
    return app.counts.servingOld > 0 ? { ...verdict, state: 'outdated' } : verdict;
  // Nothing is wrong with a save that only waits for its turn.
  if (save.phase === 'held' && app.runtime === 'running' && verdict.state !== 'intercepted')
    return { state: 'waiting', detail: describeSave(save) };
  const isServing = verdict.state === 'running' || verdict.state === 'degraded';
  return { state: isServing ? 'outdated' : verdict.state, detail: describeSave(save) };
}

function describeSave(save: Exclude<AppSaveState, { phase: 'deploying' }>): string {
  return save.phase === 'held' ? `its changes wait for ${save.waitsFor}` : describeError(save.error);
}

/** The whole error is in the output. A first line that ends with a colon only introduces a list or a log. */
function describeError(error: unknown): string {
  if (isTemporary(error)) return 'Marathon or Docker is unreachable; the save follows when it returns';
  const [first = '', ...others] = messageOf(error)
    .trim()
    .split('\n')
    .map((line) => line.trim());
  const cause = first.endsWith(':') && (summarizeFailure(others)?.error ?? others.at(-1));
  return cause ? `${first} ${cause}` : first;
}
