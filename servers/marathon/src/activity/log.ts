import {
  type ActivityContent,
  type ActivityEntry,
  appOfEntry,
  type CrashActivity,
  type HealthActivity,
} from '#protocols/marathon/activity';
import { isIdInGroup } from '#protocols/marathon/definition/path-id';
import { findCoveringStop, isInterimStop, listInterimStops } from '#protocols/marathon/interim-stops';
import type { PathId } from '#protocols/marathon/types';

/**
 * The activity log in memory: a bounded history of deployments, crashes, failed health checks, lost nodes and leader
 * changes. It is devcluster's own addition to Marathon. recorder.ts fills it, and store.ts saves it.
 */
export interface ActivityLog {
  /** The entries of each app, oldest first. Entries about the whole cluster are under `/`. */
  readonly entries: Map<PathId, ActivityEntry[]>;
  /** Milliseconds since 1970. */
  readonly now: () => number;
  /** Called with each app whose entries have changed. */
  readonly onChange: (app: PathId) => void;
  size: number;
  revision: number;
}

export const activityLimits = {
  /** This limit applies separately to an app's changes, to its crashes and failed checks, and to its interceptions. */
  perApp: 50,
  removedApps: 100,
  total: 2000,
};

/**
 * Repeats within this time share one entry. It exceeds the default maximum launch delay, so a crash loop is one entry.
 */
const foldWithinMs = 15 * 60_000;
/** A failure that also occurred this shortly before devcluster stopped an app has another cause. */
const ongoingWithinMs = 60_000;

export function createActivityLog(
  stored: readonly ActivityEntry[],
  given: Pick<ActivityLog, 'now' | 'onChange'>,
): ActivityLog {
  const log: ActivityLog = { ...given, entries: new Map(), size: stored.length, revision: 0 };
  for (const entry of stored) {
    log.entries.set(appOfEntry(entry), [...entriesOf(log, appOfEntry(entry)), entry]);
    log.revision = Math.max(log.revision, entry.revision);
  }
  return log;
}

export function entriesOf(log: ActivityLog, app: PathId): readonly ActivityEntry[] {
  return log.entries.get(app) ?? [];
}

export function addEntry<T extends ActivityContent>(
  log: ActivityLog,
  content: T,
  at = currentLogTime(log),
): T & ActivityEntry {
  const app = appOfEntry(content);
  const revision = nextRevision(log);
  const entry = { id: revision, revision, at, ...content } as T & ActivityEntry;
  const all = [...entriesOf(log, app), entry];
  const sameKind = all.filter((each) => kindOf(each) === kindOf(entry));
  setEntries(log, app, sameKind.length > activityLimits.perApp ? all.filter((each) => each !== sameKind[0]) : all);
  if (content.type === 'removal' || log.size > activityLimits.total) evictEntries(log);
  return entry;
}

/** Each kind of entry has its own limit. Only crashes and failed checks have a `count`. */
export function kindOf(entry: ActivityContent): 'change' | 'task' | 'interception' {
  if (entry.type === 'interception') return 'interception';
  return 'count' in entry ? 'task' : 'change';
}

/**
 * Adds a crash or a failed health check, or increases the count of a recent entry with the same message. Failures
 * during a snapshot get an entry of their own, so that they hide no others.
 */
export function addOrCountEntry(
  log: ActivityLog,
  content: SingleOccurrence<CrashActivity> | SingleOccurrence<HealthActivity>,
): void {
  const at = currentLogTime(log);
  const alike = entriesOf(log, content.app)
    .filter((each) => 'count' in each)
    .filter(
      (each) =>
        each.type === content.type &&
        each.version === content.version &&
        !('isExcused' in each) &&
        withoutIds(each.message) === withoutIds(content.message) &&
        log.now() - Date.parse(each.at) < foldWithinMs,
    );
  const whileStopped = findStoppedApp(log, content.app, alike);
  const occurrence = { ...content, ...(whileStopped && { whileStopped }) };
  const recentEntry = alike.findLast((each) => each.whileStopped === whileStopped);
  if (!recentEntry) return void addEntry(log, { ...occurrence, count: 1, firstAt: at }, at);
  const { id, count, firstAt } = recentEntry;
  const entry: ActivityEntry = { id, revision: nextRevision(log), at, ...occurrence, count: count + 1, firstAt };
  if (entry.type === 'crash' && recentEntry.type === 'crash') entry.upMs = Math.max(entry.upMs, recentEntry.upMs);
  setEntries(log, content.app, [...entriesOf(log, content.app).filter((each) => each !== recentEntry), entry]);
}

/**
 * Finds the app whose stop by devcluster explains that an app fails now.
 * @param alike the earlier entries of the same failure
 */
function findStoppedApp(
  log: ActivityLog,
  app: PathId,
  alike: readonly (ActivityEntry & (CrashActivity | HealthActivity))[],
): PathId | undefined {
  const stops = [...log.entries.values()].filter((entries) => entries.some(isInterimStop)).flatMap(listInterimStops);
  const stop = findCoveringStop(stops, app, { firstAt: log.now(), lastAt: log.now() });
  if (!stop) return undefined;
  const wasFailing = alike.some(
    ({ at, whileStopped }) => !whileStopped && stop.stoppedAt - Date.parse(at) < ongoingWithinMs,
  );
  return wasFailing ? undefined : stop.app;
}

type SingleOccurrence<T> = Omit<T, 'count' | 'firstAt'>;

/** Gives a modified entry a new revision, and has it saved. */
export function markEntryChanged(log: ActivityLog, entry: ActivityEntry): void {
  entry.revision = nextRevision(log);
  log.onChange(appOfEntry(entry));
}

/** A later crash gets an entry of its own, so that these don't hide it. */
export function excuseCrashEntries(log: ActivityLog, app: PathId, version: string): void {
  for (const entry of entriesOf(log, app)) {
    if (entry.type !== 'crash' || entry.version !== version) continue;
    entry.isExcused = true;
    markEntryChanged(log, entry);
  }
}

export function clearEntries(log: ActivityLog, group: PathId): void {
  for (const app of [...log.entries.keys()]) if (isIdInGroup(app, group)) setEntries(log, app, []);
}

/** Enforces the limits. Removed apps are evicted first, then the oldest entries of the apps that have the most. */
function evictEntries(log: ActivityLog): void {
  const lastOf = (entries: ActivityEntry[]) => entries.at(-1)!;
  const removedApps = [...log.entries].filter(([, entries]) => lastOf(entries).type === 'removal');
  removedApps.sort(([, a], [, b]) => lastOf(b).id - lastOf(a).id);
  while (removedApps.length > activityLimits.removedApps || (removedApps.length > 1 && log.size > activityLimits.total))
    setEntries(log, removedApps.pop()![0], []);
  while (log.size > activityLimits.total) {
    const [app, entries] = [...log.entries].reduce((a, b) => (b[1].length > a[1].length ? b : a));
    setEntries(log, app, entries.slice(1));
  }
}

function setEntries(log: ActivityLog, app: PathId, entries: ActivityEntry[]): void {
  log.size += entries.length - entriesOf(log, app).length;
  if (entries.length > 0) log.entries.set(app, entries);
  else log.entries.delete(app);
  log.onChange(app);
}

/**
 * Revisions follow the clock, so that they keep growing even if the previous leader's last entries were cleared or
 * never stored.
 */
function nextRevision(log: ActivityLog): number {
  log.revision = Math.max(log.revision + 1, Math.floor(log.now()));
  return log.revision;
}

export function currentLogTime(log: ActivityLog): string {
  return new Date(log.now()).toISOString();
}

/** Messages may name a container, which has a new id at each start. */
function withoutIds(message: string): string {
  return message.replace(/[0-9a-f][0-9a-f-]{11,}/g, '');
}
