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
  /** While this page's console is lost: whether another node's answers. */
  others?: boolean;
  /** Whether the node of this page's console is cut off from the others, which answer the page. */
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

/** Works after that time, unless it will do so earlier anyway. */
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
 * Browsers open six connections to a server, and each stream takes one. So a tab says when it opens its own, and hidden
 * ones then close theirs.
 */
const tabs = new BroadcastChannel('streams');
/** How often a hidden tab without a stream looks for what its title reports. */
const hiddenMs = 10_000;

/** Subscribes to the cluster's events, for as long as the page is open and seen. */
export function listen(): void {
  tabs.postMessage('opened');
  const events = new EventSource('api/events');
  heardAt = Date.now();
  const watch = setInterval(() => {
    if (Date.now() - heardAt <= silentMs) return;
    // That is no restart.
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

/** The apps were read. */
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

/** So many attempts long, the reason for moving away is there to be read. */
const readableAttempts = 3;
/** What the page's console reports while it reaches no other node. */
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

/** After so many failures, the page moves even if no Marathon leads. */
const patientFailures = 20;

/** The answers of other nodes' consoles, and whether these have apps to show. */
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
  // What is shown stays until the other console has something to show.
  const next = answers.find(({ ok }) => ok) ?? (failures > patientFailures ? answers[0] : undefined);
  // A console that is only restarting answers the next attempt.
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

/** Goes on with what happened before the page moved: browsers keep nothing for another site. */
export function arrive(): void {
  if (brought !== undefined) [cluster.value, happenings.value] = JSON.parse(brought);
}
