// Keeps the page up to date. It subscribes to the server's event stream, refetches what the events make stale, tracks
// which connections are lost, and moves the page to another node's console if its own is gone or cut off.
//
// Querying the other console from the old page would be smoother than moving, but then each console would have to trust
// the others' origins.
import { computed, signal } from '@preact/signals';
import { type Component, componentTable } from '#protocols/devcluster/components';
import type { ConsoleCluster } from '#protocols/devcluster/console';
import type { MarathonEvent } from '#protocols/marathon/types';
import { messageOf } from '#support/errors';
import {
  findLeaders,
  hideUnseenServices,
  isIsolated,
  type Leaders,
  leaderOf,
  listLeaderChanges,
  listNodeChanges,
  nodeServing,
  outageOf,
} from '../model/cluster.ts';
import { findStaleData, joinStale, nothingStale, type Stale } from '../model/staleness.ts';
import { mesosChanges } from './agents.ts';
import { areNodesCurrent, recordMissedChanges } from './coverage.ts';
import { drafts } from './drafts.ts';
import { logEvent } from './event-log.ts';
import { reloadIfOutdated } from './other-build.ts';
import { getJson } from './requests.ts';
import { movedState } from './router.ts';
import { cluster, clusterChanges, pickAppsToPoll, recordClusterChange, refreshStore } from './store.ts';

/** Which connections are lost; meanwhile the page shows the last known state. */
export interface Connection {
  /** The page's connection to the console's server. */
  console: 'connecting' | 'connected' | 'lost';
  marathon: 'connected' | 'lost' | undefined;
  mesos: 'connected' | 'lost' | undefined;
  /** Why the apps can't be read. */
  apps?: string;
  /** While this page's console is lost: whether the console of another node responds. */
  otherConsoleResponds?: boolean;
  /** Whether the node that serves this page is cut off from the others, and one of them can take over. */
  cutOff?: boolean;
  /** When the first connection was lost, in ms since 1970. */
  lostAt?: number;
}

export const connection = signal<Connection>({ console: 'connecting', marathon: undefined, mesos: undefined });

/** During an outage, requests to Marathon may hang instead of failing. */
export const isMarathonUnavailable = computed(() => {
  const { console: server, marathon, apps } = connection.value;
  if (server === 'lost' || marathon === 'lost' || apps !== undefined) return true;
  return cluster.value !== undefined && outageOf(cluster.value) !== undefined && !leaderOf(cluster.value, 'marathon');
});

/** Whether what the page has read from the Mesos master still holds. */
export const isMesosCurrent = computed(
  () =>
    areNodesCurrent.value &&
    connection.value.mesos !== 'lost' &&
    !(cluster.value && outageOf(cluster.value)?.leaderless),
);

const everything: Stale = { ids: 'all', deployments: true };
/** Events come in bursts; the changed data is requested once for each. */
const burstMs = 40;
const retryMs = 1000;
const pollMs = 2000;

/** What the next refresh has to fetch. */
let stale = nothingStale;
/** The timer of the next refresh, which fires at `refreshDueAt` on the clock of `performance.now()`. */
let refreshTimer: ReturnType<typeof setTimeout> | undefined;
let refreshDueAt = 0;
let isRefreshing = false;
/** The apps to fetch if nothing has become stale by the next refresh. */
let polledIds: ReadonlySet<string> | undefined;

export function markStale(more: Stale): void {
  stale = joinStale(stale, more);
  scheduleRefresh(burstMs);
}

/** Schedules a refresh in `ms`, unless one is running or is due earlier. */
function scheduleRefresh(ms: number): void {
  const at = performance.now() + ms;
  if (isRefreshing || (refreshTimer !== undefined && refreshDueAt <= at)) return;
  clearTimeout(refreshTimer);
  refreshDueAt = at;
  refreshTimer = setTimeout(refreshStale, ms);
}

/** While a refresh takes longer than this, the apps may have changed unnoticed. */
const overdueMs = 8000;

async function refreshStale(): Promise<void> {
  refreshTimer = undefined;
  isRefreshing = true;
  const requested = stale;
  stale = nothingStale;
  const startedAt = performance.now();
  let isComplete = true;
  const overdueTimer = setTimeout(() => {
    recordMissedChanges();
    stale = everything;
  }, overdueMs);
  try {
    if (requested.ids === 'all' || requested.ids.size > 0 || requested.deployments)
      isComplete = await refreshStore(requested);
    else if (document.visibilityState === 'visible') isComplete = await refreshStore({ ids: polledIds ?? new Set() });
    markAppsReadable();
  } catch (error) {
    isComplete = false;
    markLost('apps', messageOf(error));
  }
  clearTimeout(overdueTimer);
  // In a busy cluster, leave time for handling the user's input.
  const pause = isComplete ? Math.max(burstMs, performance.now() - startedAt) : retryMs;
  if (!isComplete) {
    recordMissedChanges();
    stale = everything;
  }
  isRefreshing = false;
  if (stale.ids === 'all' || stale.ids.size > 0 || stale.deployments) scheduleRefresh(pause);
  else {
    polledIds = pickAppsToPoll();
    if (polledIds) scheduleRefresh(pollMs);
  }
}

/** The server sends something every 5 s, at least a heartbeat. */
const heartbeatTimeoutMs = 12_000;
/** When the server last sent a heartbeat or an event of Marathon, in ms since 1970. */
let lastSeenAt = 0;
/** How often the event stream has failed since it was last open. */
let streamFailures = 0;

/**
 * Browsers open at most six connections to a server, and each stream takes one. So a tab announces on this channel that
 * it opens its stream, and hidden tabs then close theirs.
 */
const tabChannel = new BroadcastChannel('streams');
/** How often a hidden tab without a stream refreshes, to keep its title up to date. */
const hiddenPollMs = 10_000;

/**
 * Subscribes to the cluster's events, and reconnects after failures. A hidden tab gives up its stream for another tab.
 */
export function subscribeToEvents(): void {
  tabChannel.postMessage('opened');
  const events = new EventSource('api/events');
  lastSeenAt = Date.now();
  const heartbeatTimer = setInterval(() => {
    if (Date.now() - lastSeenAt <= heartbeatTimeoutMs) return;
    // A silent server isn't merely restarting, so this counts as two failures, which lets the page move at once.
    streamFailures += 1;
    handleFailure();
  }, retryMs);
  const closeStream = () => {
    clearInterval(heartbeatTimer);
    events.close();
    tabChannel.onmessage = null;
  };
  tabChannel.onmessage = () => {
    if (document.visibilityState === 'visible') return;
    closeStream();
    const pollTimer = setInterval(pollWithoutStream, hiddenPollMs);
    const resume = () => {
      clearInterval(pollTimer);
      subscribeToEvents();
    };
    document.addEventListener('visibilitychange', resume, { once: true });
  };
  const handleFailure = () => {
    closeStream();
    streamFailures += 1;
    markLost('console');
    areNodesCurrent.value = false;
    setTimeout(subscribeToEvents, retryMs);
    void failOverToOtherConsole();
  };
  events.onopen = () => {
    if (connection.peek().console !== 'connecting') void reloadIfOutdated();
    streamFailures = 0;
    updateConnection({ console: 'connected' });
    markStale(everything);
  };
  events.onerror = handleFailure;
  events.addEventListener('beat', recordHeartbeat);
  events.addEventListener('cluster', ({ data }) => onClusterUpdate(JSON.parse(data) as ConsoleCluster));
  events.addEventListener('connection', ({ data }) => {
    const { source: from, state } = JSON.parse(data) as { source: 'marathon' | 'mesos'; state: 'connected' | 'lost' };
    if (state === 'lost') return markLost(from);
    updateConnection({ [from]: 'connected' });
    if (from === 'mesos') mesosChanges.value++;
    else markStale(everything);
  });
  events.addEventListener('marathon', ({ data }) => {
    recordHeartbeat();
    const event = JSON.parse(data) as MarathonEvent;
    logEvent('marathon', event.eventType, event);
    const more = findStaleData(event);
    if (more !== nothingStale) markStale(more);
  });
  events.addEventListener('mesos', ({ data }) => {
    // The first event is the whole state, which isn't needed here.
    if (data.startsWith('{"type":"SUBSCRIBED"') || data.startsWith('{"type":"HEARTBEAT"')) return;
    const event = JSON.parse(data) as { type: string };
    logEvent('mesos', event.type, event);
    mesosChanges.value++;
  });
}

function pollWithoutStream(): void {
  markStale(everything);
  getJson<ConsoleCluster>('cluster').then(onClusterUpdate, () => {
    areNodesCurrent.value = false;
  });
}

function recordHeartbeat(): void {
  lastSeenAt = Date.now();
}

function markLost(what: 'console' | 'marathon' | 'mesos' | 'apps' | 'cutOff', how: string | true = 'lost'): void {
  // The apps' changes come from Marathon, through this page's console.
  if (what !== 'mesos' && what !== 'cutOff') recordMissedChanges();
  const current = connection.peek();
  connection.value = { ...current, [what]: how, lostAt: current.lostAt ?? Date.now() };
}

/** Clears the error about the apps, after they were read successfully. */
function markAppsReadable(): void {
  const { apps, ...current } = connection.peek();
  if (apps === undefined) return;
  connection.value = current;
  clearLostAtIfRecovered();
}

function updateConnection(changes: Partial<Connection>): void {
  connection.value = { ...connection.peek(), ...changes };
  clearLostAtIfRecovered();
}

function clearLostAtIfRecovered(): void {
  const { lostAt: _, ...current } = connection.peek();
  if (
    current.console === 'connected' &&
    current.marathon !== 'lost' &&
    current.mesos !== 'lost' &&
    !current.apps &&
    !current.cutOff
  )
    connection.value = current;
}

/** The page waits for this many attempts before it moves, so that the user can read why. */
const attemptsBeforeMove = 3;
/** The cluster as this page's console reports it while it reaches no other node; otherwise undefined. */
let isolatedView: ConsoleCluster | undefined;

function onClusterUpdate(current: ConsoleCluster): void {
  const wasIsolated = isolatedView !== undefined;
  isolatedView = isIsolated(current, location.origin) ? current : undefined;
  // An isolated console reports all other nodes as down. Keep the last known state until it is clear who is cut off.
  const isClear = !isolatedView || nodeServing(current, location.origin)?.state === 'partitioned';
  if (isClear || !cluster.peek()) showCluster(current);
  else if (!wasIsolated) areNodesCurrent.value = false;
  if (isolatedView && !wasIsolated) void watchIsolation();
}

/** Moves to a console that has apps to show. While there is none, the page shows what its own console sees. */
async function watchIsolation(): Promise<void> {
  for (let attempt = 1; isolatedView; attempt++) {
    const responses = await probeOtherConsoles();
    if (!isolatedView || connection.peek().console === 'lost') break;
    const next = responses.find(({ ok }) => ok);
    if (next) markLost('cutOff', true);
    else {
      updateConnection({ cutOff: false });
      // Consoles that respond get some time, since their nodes may be electing a leader.
      if (responses.length === 0 || attempt > attemptsBeforeMove) showCluster(isolatedView);
    }
    if (next && attempt > attemptsBeforeMove && connection.peek().marathon === 'lost') moveTo(next.origin);
    await new Promise((resolve) => setTimeout(resolve, retryMs));
  }
  isolatedView = undefined;
  updateConnection({ cutOff: false });
}

/** The last known leader of each component. It stays while none is known, as when a server is slow to respond. */
let lastLeaders: Leaders = {};

function showCluster(reported: ConsoleCluster): void {
  const [before, current] = [cluster.peek(), hideUnseenServices(reported, location.origin)];
  cluster.value = current;
  areNodesCurrent.value = true;
  if (!before) return;
  lastLeaders = { ...lastLeaders, ...findLeaders(before) };
  const leaderChanges = listLeaderChanges(lastLeaders, findLeaders(current), componentTitle);
  for (const each of [...listNodeChanges(before, current), ...leaderChanges]) recordClusterChange(each);
}

export function componentTitle(component: string): string {
  return componentTable[component as Component]?.label ?? component;
}

/** After this many failures, the page moves to another console even if no Marathon leads there. */
const maxFailuresBeforeMove = 20;

/** Probes the consoles of the other nodes. Returns those that respond; `ok` says whether they have apps to show. */
async function probeOtherConsoles(): Promise<{ origin: string; ok: boolean }[]> {
  const origins = (cluster.peek()?.consoles ?? []).map((url) => new URL(url).origin);
  const probe = async (origin: string) => {
    const { ok } = await fetch(`${origin}/ready`, { signal: AbortSignal.timeout(2000) });
    return [{ origin, ok }];
  };
  const others = origins.filter((origin) => origin !== location.origin);
  return (await Promise.all(others.map((each) => probe(each).catch(() => [])))).flat();
}

/** Moves to another node's console when this page's is gone. */
async function failOverToOtherConsole(): Promise<void> {
  const responses = await probeOtherConsoles();
  if (connection.peek().console !== 'lost') return;
  connection.value = { ...connection.peek(), otherConsoleResponds: responses.length > 0 };
  // Keep showing the last known state until another console has apps to show.
  const next = responses.find(({ ok }) => ok) ?? (streamFailures > maxFailuresBeforeMove ? responses[0] : undefined);
  // One failure isn't enough, since a console that is only restarting responds to the next attempt.
  if (next && streamFailures >= 2) moveTo(next.origin);
}

/**
 * Opens the same page of another node's console, unless a draft would be lost. The address doesn't carry the apps: it
 * stays in the browser's history, and definitions hold passwords.
 */
function moveTo(origin: string): void {
  if (drafts.size > 0) return;
  const stateJson = JSON.stringify([cluster.peek(), clusterChanges.peek()]);
  location.replace(`${origin}/${location.hash || '#'}#${encodeURIComponent(stateJson)}`);
}

/**
 * Restores the state that the page brought in its URL from another node's console. Browsers share no storage between
 * origins.
 */
export function restoreMovedState(): void {
  if (movedState !== undefined) [cluster.value, clusterChanges.value] = JSON.parse(movedState);
}
