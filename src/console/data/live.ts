// Keeps the page up to date. It subscribes to the server's event stream, refetches what the events make stale, tracks
// which connections are lost, and moves the page to another node's console if its own is gone or cut off.
import { computed, signal } from '@preact/signals';
import { type Component, componentTable } from '../../protocols/components.ts';
import type { ConsoleCluster } from '../../protocols/console.ts';
import type { MarathonEvent } from '../../protocols/marathon/types.ts';
import { happeningsBetween, isAlone, leaderOf, outageOf } from '../model/cluster.ts';
import { joinStale, nothingStale, type Stale, staleBy } from '../model/staleness.ts';
import { mesosChanges } from './agents.ts';
import { drafts } from './drafts.ts';
import { noteEvent } from './event-log.ts';
import { reloadIfOutdated } from './other-build.ts';
import { messageOf } from './requests.ts';
import { brought } from './router.ts';
import { cluster, happenings, note, refresh, watched } from './store.ts';

/** Which connections are lost; meanwhile the page shows the last known state. */
export interface Connection {
  /** The page's connection to the console's server. */
  console: 'connecting' | 'connected' | 'lost';
  marathon: 'connected' | 'lost' | undefined;
  mesos: 'connected' | 'lost' | undefined;
  /** Why the apps can't be read. */
  apps?: string;
  /** While this page's console is lost: whether the console of another node responds. */
  others?: boolean;
  /** Whether the node that serves this page is cut off from the others, although the browser still reaches them. */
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

const everything: Stale = { ids: 'all', deployments: true };
/** Events come in bursts; the changed data is requested once for each. */
const burstMs = 40;
const retryMs = 1000;
const watchMs = 2000;

let stale = nothingStale;
let timer: ReturnType<typeof setTimeout> | undefined;
let dueAt = 0;
let working = false;
let watching: ReadonlySet<string> | undefined;

export function markStale(more: Stale): void {
  stale = joinStale(stale, more);
  schedule(burstMs);
}

/** Schedules a refresh in `ms`, unless one is running or is due earlier. */
function schedule(ms: number): void {
  const at = performance.now() + ms;
  if (working || (timer !== undefined && dueAt <= at)) return;
  clearTimeout(timer);
  dueAt = at;
  timer = setTimeout(work, ms);
}

async function work(): Promise<void> {
  timer = undefined;
  working = true;
  const asked = stale;
  stale = nothingStale;
  const begun = performance.now();
  let whole = true;
  try {
    if (asked.ids === 'all' || asked.ids.size > 0 || asked.deployments) whole = await refresh(asked);
    else if (document.visibilityState === 'visible') whole = await refresh({ ids: watching ?? new Set() });
    regain();
  } catch (error) {
    whole = false;
    lose('apps', messageOf(error));
  }
  // In a busy cluster, leave time for handling the user's input.
  const pause = whole ? Math.max(burstMs, performance.now() - begun) : retryMs;
  if (!whole) stale = joinStale(stale, asked);
  working = false;
  if (stale.ids === 'all' || stale.ids.size > 0 || stale.deployments) schedule(pause);
  else {
    watching = watched();
    if (watching) schedule(watchMs);
  }
}

/** The server sends something every 5 s, at least a heartbeat. */
const silentMs = 12_000;
let heardAt = 0;
let failures = 0;

/**
 * Browsers open at most six connections to a server, and each stream takes one. So a tab announces on this channel that
 * it opens its stream, and hidden tabs then close theirs.
 */
const tabs = new BroadcastChannel('streams');
/** How often a hidden tab without a stream refreshes, to keep its title up to date. */
const hiddenMs = 10_000;

/**
 * Subscribes to the cluster's events, and reconnects after failures. A hidden tab gives up its stream for another tab.
 */
export function listen(): void {
  tabs.postMessage('opened');
  const events = new EventSource('api/events');
  heardAt = Date.now();
  const watch = setInterval(() => {
    if (Date.now() - heardAt <= silentMs) return;
    // A silent server isn't merely restarting, so this counts as two failures, which lets the page move at once.
    failures += 1;
    fail();
  }, retryMs);
  const end = () => {
    clearInterval(watch);
    events.close();
    tabs.onmessage = null;
  };
  tabs.onmessage = () => {
    if (document.visibilityState === 'visible') return;
    end();
    const looking = setInterval(markStale, hiddenMs, everything);
    const resume = () => {
      clearInterval(looking);
      listen();
    };
    document.addEventListener('visibilitychange', resume, { once: true });
  };
  const fail = () => {
    end();
    failures += 1;
    lose('console');
    setTimeout(listen, retryMs);
    void moveOn();
  };
  events.onopen = () => {
    if (connection.peek().console !== 'connecting') void reloadIfOutdated();
    failures = 0;
    connect({ console: 'connected' });
    markStale(everything);
  };
  events.onerror = fail;
  events.addEventListener('beat', hear);
  events.addEventListener('cluster', ({ data }) => takeCluster(JSON.parse(data) as ConsoleCluster));
  events.addEventListener('connection', ({ data }) => {
    const { source: from, state } = JSON.parse(data) as { source: 'marathon' | 'mesos'; state: 'connected' | 'lost' };
    if (state === 'lost') return lose(from);
    connect({ [from]: 'connected' });
    if (from === 'mesos') mesosChanges.value++;
    else markStale(everything);
  });
  events.addEventListener('marathon', ({ data }) => {
    hear();
    const event = JSON.parse(data) as MarathonEvent;
    noteEvent('marathon', event.eventType, event);
    const more = staleBy(event);
    if (more !== nothingStale) markStale(more);
  });
  events.addEventListener('mesos', ({ data }) => {
    // The first event is the whole state, which isn't needed here.
    if (data.startsWith('{"type":"SUBSCRIBED"') || data.startsWith('{"type":"HEARTBEAT"')) return;
    const event = JSON.parse(data) as { type: string };
    noteEvent('mesos', event.type, event);
    mesosChanges.value++;
  });
}

function hear(): void {
  heardAt = Date.now();
}

function lose(what: 'console' | 'marathon' | 'mesos' | 'apps' | 'cutOff', how: string | true = 'lost'): void {
  const now = connection.peek();
  connection.value = { ...now, [what]: how, lostAt: now.lostAt ?? Date.now() };
}

/** Clears the error about the apps, after they were read successfully. */
function regain(): void {
  const { apps, ...now } = connection.peek();
  if (apps === undefined) return;
  connection.value = now;
  settle();
}

function connect(changes: Partial<Connection>): void {
  connection.value = { ...connection.peek(), ...changes };
  settle();
}

function settle(): void {
  const { lostAt: _, ...now } = connection.peek();
  if (now.console === 'connected' && now.marathon !== 'lost' && now.mesos !== 'lost' && !now.apps && !now.cutOff)
    connection.value = now;
}

/** The page waits for this many attempts before it moves, so that the user can read why. */
const readableAttempts = 3;
/** The cluster as this page's console reports it while it reaches no other node; otherwise undefined. */
let lonely: ConsoleCluster | undefined;

function takeCluster(now: ConsoleCluster): void {
  const wasAlone = lonely !== undefined;
  lonely = isAlone(now, location.origin) ? now : undefined;
  // Until it is known who is cut off, the last known state is better.
  if (!lonely || !cluster.peek()) show(now);
  if (lonely && !wasAlone) void whileAlone();
}

/** Finds out whether the other nodes are down or this page's is cut off, and then moves to one of them. */
async function whileAlone(): Promise<void> {
  for (let attempt = 1; lonely; attempt++) {
    const answers = await askOthers();
    if (!lonely || connection.peek().console === 'lost') break;
    const cutOff = answers.length > 0;
    if (cutOff) lose('cutOff', true);
    else {
      connect({ cutOff });
      show(lonely);
    }
    const next = answers.find(({ ok }) => ok);
    if (next && attempt > readableAttempts && connection.peek().marathon === 'lost') moveTo(next.origin);
    await new Promise((resolve) => setTimeout(resolve, retryMs));
  }
  lonely = undefined;
  connect({ cutOff: false });
}

function show(now: ConsoleCluster): void {
  const before = cluster.peek();
  cluster.value = now;
  if (before) for (const each of happeningsBetween(before, now, titleOf)) note(each);
}

export function titleOf(component: string): string {
  return componentTable[component as Component]?.label ?? component;
}

/** After this many failures, the page moves to another console even if no Marathon leads there. */
const patientFailures = 20;

/** Probes the consoles of the other nodes. Returns those that respond; `ok` says whether they have apps to show. */
async function askOthers(): Promise<{ origin: string; ok: boolean }[]> {
  const origins = (cluster.peek()?.consoles ?? []).map((url) => new URL(url).origin);
  const ask = async (origin: string) => {
    const { ok } = await fetch(`${origin}/ready`, { signal: AbortSignal.timeout(2000) });
    return [{ origin, ok }];
  };
  const others = origins.filter((origin) => origin !== location.origin);
  return (await Promise.all(others.map((each) => ask(each).catch(() => [])))).flat();
}

/** Moves to another node's console when this page's is gone. */
async function moveOn(): Promise<void> {
  const answers = await askOthers();
  if (connection.peek().console !== 'lost') return;
  connection.value = { ...connection.peek(), others: answers.length > 0 };
  // Keep showing the last known state until another console has apps to show.
  const next = answers.find(({ ok }) => ok) ?? (failures > patientFailures ? answers[0] : undefined);
  // One failure isn't enough, since a console that is only restarting responds to the next attempt.
  if (next && failures >= 2) moveTo(next.origin);
}

/**
 * Opens the same page of another node's console, unless a draft would be lost. The address doesn't carry the apps: it
 * stays in the browser's history, and definitions hold passwords.
 */
function moveTo(origin: string): void {
  if (drafts.size > 0) return;
  const seen = JSON.stringify([cluster.peek(), happenings.peek()]);
  location.replace(`${origin}/${location.hash || '#'}#${encodeURIComponent(seen)}`);
}

/**
 * Restores the state that the page brought in its URL from another node's console. Browsers share no storage between
 * origins.
 */
export function arrive(): void {
  if (brought !== undefined) [cluster.value, happenings.value] = JSON.parse(brought);
}
