// Keeps the status of `deploy --watch` current. Marathon's events say when to ask for the apps, so an idle status only
// asks the runtime for the nodes, whose loss Marathon notices late.

import { type AutoResetEvent, createAutoResetEvent } from '#support/async/promises';
import { fallBackTo } from '#support/ignored-errors';
import { followChanges } from '../../app-state/observe.ts';
import type { Incident } from '../../incidents/types.ts';
import type { WatchStatus } from '../status.ts';
import type { ObservedApp } from './observe-apps.ts';
import type { ObservedNodes } from './observe-nodes.ts';
import { type StatusInputs, summarizeStatus } from './summarize-status.ts';

export interface StatusSources extends Pick<StatusInputs, 'name' | 'saveState' | 'liveSavedAt'> {
  observeApps(nodes: ObservedNodes | undefined): Promise<ObservedApp[]>;
  /** Returns how many processes compete for each core. */
  readLoad(): number;
  /** A target has no sources besides its apps. Its events aren't read, since most of them are about other people's apps. */
  cluster?:
    | {
        observeNodes(findsServices: boolean): Promise<ObservedNodes>;
        events(signal: AbortSignal): AsyncIterable<unknown>;
      }
    | undefined;
}

export interface StatusFollower {
  onSaveStateChange(): void;
  onIncidents(incidents: readonly Incident[]): void;
}

interface Follower {
  sources: StatusSources;
  inputs: StatusInputs;
  signal: AbortSignal;
  appsDue: AutoResetEvent;
  nodesDue: AutoResetEvent;
  publish(): void;
}

/** A failing check and a declined offer cause no event, so apps that don't simply run are polled. */
const appsIntervalMs = { unsettled: 2000, settled: 30_000, target: 10_000 };
const nodesIntervalMs = 3000;
/** Events come in bursts, and the status must not slow the deployment that causes them. */
const eventDelayMs = 500;
/** After this time without a response on an idle machine, the apps' last state is no longer shown as their present one. */
const responseTimeoutMs = 4000;

/** Calls `show` with the status whenever it may have changed, until the signal aborts. */
export function followStatus(
  sources: StatusSources,
  show: (status: WatchStatus) => void,
  signal: AbortSignal,
): StatusFollower {
  const { name, saveState, liveSavedAt, cluster } = sources;
  const inputs: StatusInputs = { name, saveState, liveSavedAt, apps: [], isMarathonResponding: true, incidents: [] };
  const publish = () => {
    if (!signal.aborted) show(summarizeStatus(inputs, Date.now()));
  };
  const [appsDue, nodesDue] = [createAutoResetEvent(), createAutoResetEvent()];
  const follower: Follower = { sources, inputs, signal, appsDue, nodesDue, publish };
  for (const { set } of [appsDue, nodesDue]) signal.addEventListener('abort', set);
  void followApps(follower);
  if (cluster) void Promise.all([followNodes(follower, cluster), followEvents(follower, cluster)]);
  let deployingIds: string[] = [];
  return {
    onSaveStateChange() {
      const wereDeploying = deployingIds;
      deployingIds = [...saveState.apps].flatMap(([id, { phase }]) => (phase === 'deploying' ? id : []));
      // After a deployment, the last response is about the replaced version, so the status waits for the next one.
      if (wereDeploying.some((id) => !deployingIds.includes(id))) appsDue.set();
      else publish();
    },
    onIncidents(incidents) {
      if (incidents.length + inputs.incidents.length === 0) return;
      inputs.incidents = incidents;
      publish();
    },
  };
}

async function followApps(follower: Follower): Promise<void> {
  const { inputs, signal, appsDue, sources } = follower;
  while (!signal.aborted) {
    await refreshApps(follower);
    const isSettled = inputs.isMarathonResponding && inputs.apps.every(isAtRest);
    const intervalMs = isSettled ? appsIntervalMs.settled : appsIntervalMs.unsettled;
    await appsDue.wait(sources.cluster ? intervalMs : appsIntervalMs.target);
  }
}

async function refreshApps({ sources, inputs, nodesDue, publish }: Follower): Promise<void> {
  const reportNoResponse = () => {
    if (inputs.isMarathonResponding) nodesDue.set();
    inputs.isMarathonResponding = false;
    publish();
  };
  const timer = setTimeout(reportNoResponse, responseTimeoutMs * sources.readLoad()).unref();
  const { nodes } = inputs;
  const apps = await sources.observeApps(nodes).catch(fallBackTo(undefined));
  clearTimeout(timer);
  if (!apps) return reportNoResponse();
  const areAppsStale = inputs.areAppsStale && nodes?.problem?.message !== inputs.nodes?.problem?.message;
  Object.assign(inputs, { apps, isMarathonResponding: true, areAppsStale });
  // A failing check may be the first sign of a lost node.
  if (apps.some(({ diagnosis }) => diagnosis?.kind === 'unhealthy')) nodesDue.set();
  publish();
}

type ClusterSources = NonNullable<StatusSources['cluster']>;

async function followNodes(follower: Follower, cluster: ClusterSources): Promise<void> {
  const { inputs, signal, appsDue, nodesDue, publish } = follower;
  while (!signal.aborted) {
    const previous = inputs.nodes;
    // A stopped service that has been found must be looked for again, or it would seem to be back.
    const isTroubled = previous?.problem !== undefined || inputs.apps.some(isWaitingForNode);
    inputs.nodes = await cluster.observeNodes(isTroubled || !inputs.isMarathonResponding);
    if (!previous || previous.problem?.message !== inputs.nodes.problem?.message) {
      inputs.areAppsStale = inputs.nodes.problem !== undefined;
      publish();
      appsDue.set();
    }
    await nodesDue.wait(nodesIntervalMs);
  }
}

const isWaitingForNode = ({ runtime }: ObservedApp) => runtime === 'unplaced';
const isAtRest = ({ runtime, deploymentIds, isCertain }: ObservedApp) =>
  (runtime === 'running' || runtime === 'stopped') && deploymentIds.length === 0 && isCertain;

async function followEvents({ signal, appsDue, nodesDue }: Follower, cluster: ClusterSources): Promise<void> {
  let timer: NodeJS.Timeout | undefined;
  const markAppsDue = () => {
    timer = undefined;
    appsDue.set();
  };
  const onChange = (isBroken: boolean) => {
    if (isBroken) for (const { set } of [appsDue, nodesDue]) set();
    else timer ??= setTimeout(markAppsDue, eventDelayMs);
  };
  await followChanges(cluster, onChange, signal);
  clearTimeout(timer);
}
