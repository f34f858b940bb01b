/** The embedded Marathon's record of deployments, crashes and other events: its routes, entries and queries. */
import { parseProgramEnd } from '../mesos/program-end.ts';
import { isIdInGroup } from './definition/path-id.ts';
import type { PathId, Timestamp } from './types.ts';

/** The embedded Marathon's record of what happened: GET reads it by an {@link ActivityQuery}, DELETE clears `app`. */
export const activityPath = '/devcluster/activity';

/**
 * The embedded agent's route that responds with `{"line"}`: the most informative of a task's last lines, without
 * secrets.
 */
export const lastLinePath = '/devcluster/last-line';

/**
 * A query parameter for PUT of apps and pods, which upstream ignores. It says that the change restores an earlier
 * definition without its source files, so the restored source labels don't describe the files that run.
 */
export const definitionRollbackParameter = 'devclusterRollback';

/**
 * A query parameter for changes of apps, pods and deployments, which upstream ignores. A `rollback` keeps the tasks that
 * still run the restored definition, except those that a strict cluster stops. A `restore` is an intermediate step of
 * `trash restore` or `snapshot`. A `recreate` brings back a definition that was stored earlier. Strict mode refuses none
 * of these.
 */
export const purposeParameter = 'devclusterPurpose';

/** A change of an app or pod. */
export interface ChangeActivity {
  type: 'deployment' | 'rollback' | 'restart' | 'scaling' | 'removal';
  app: PathId;
  /** The app's `lastConfigChangeAt`. Versions that differ only in the number of instances have the same one. */
  version: Timestamp;
  instances?: number;
  commit?: string;
  /** Set if a rollback didn't restore the files; `commit` is that of the files that run. */
  isDefinitionOnly?: true;
  /** The app's new version, if it is only an intermediate step of `trash restore` or `snapshot`. */
  interimVersion?: Timestamp;
  deployment?: string;
  /** The deployment's state as Marathon reports it. It is absent if unknown. */
  state?: 'running' | 'succeeded' | 'cancelled';
  /** When the deployment ended. The entry's `at` is its start. */
  endedAt?: Timestamp;
  /** Why this version is known to have failed, whatever Marathon reported. */
  failure?: string;
  /** Set once a task of this version has ended after being up for long. */
  hasWorked?: true;
}

/** Something that happened to an app's tasks `count` times since `firstAt`. `taskId` names the last of these tasks. */
interface TaskActivity {
  app: PathId;
  /** As in {@link ChangeActivity}. */
  version: Timestamp;
  count: number;
  firstAt: Timestamp;
  message: string;
  taskId: string;
  agentId?: string;
  node?: string;
  /** The app that devcluster had stopped each time that this happened, to save or restore its data. */
  whileStopped?: PathId;
}

/** The `message` of a crash if the task was killed for failing its health check. Stored entries have it, so it never changes. */
export const killedByCheckMessage = 'killed after failed health checks';

/** A task ended by itself, or was killed for failing its health check. */
export interface CrashActivity extends TaskActivity {
  type: 'crash';
  exitCode?: number;
  /** Set if a SIGKILL that nobody has asked for or explained has ended a task with a memory limit. */
  mayBeOutOfMemory?: true;
  line?: string;
  /** Set if the app has run since, after other apps that were deployed with it had come up. */
  isExcused?: true;
  /** The longest time that one of the tasks was up. */
  upMs: number;
}

export interface HealthActivity extends TaskActivity {
  type: 'unhealthy';
  recoveredAt?: Timestamp;
}

/** Mesos has declared a node's agent unreachable, or it has registered again. */
interface NodeActivity {
  type: 'node-lost' | 'node-back';
  node: string;
}

interface LeaderActivity {
  type: 'leader';
  component: 'marathon' | 'mesos-master';
  /** `host:port` in the cluster. */
  address: string;
}

/** `devcluster intercept` has begun or ended. */
export interface InterceptionActivity {
  type: 'interception';
  app: PathId;
  state: 'began' | 'ended';
  /** The command's ports on the host machine, from `PORT0` on. Stored entries may lack them. */
  ports?: number[];
}

type AppActivity = ChangeActivity | CrashActivity | HealthActivity | InterceptionActivity;
export type ActivityContent = AppActivity | NodeActivity | LeaderActivity;

export type ActivityEntry = ActivityContent & {
  /** Stays the same when the entry is updated. */
  id: number;
  /** Greater than all earlier ones whenever an entry is added or updated. */
  revision: number;
  /** When it happened. For a repeated event, this is the last time. */
  at: Timestamp;
};

export interface Activity<Entry = ActivityEntry> {
  /** Oldest first. */
  entries: Entry[];
  /** Whether Marathon keeps no record, so that only each app's last change, scaling and failure are known. */
  partial: boolean;
}

/** The log without interceptions, which change nothing of an app's definition or state. */
export type DefaultActivity = Activity<Exclude<ActivityEntry, InterceptionActivity>>;

export interface ActivityQuery {
  /** An app or a group. Entries about nodes and leaders belong to `/`. */
  app?: PathId | undefined;
  /** Milliseconds since 1970. */
  since?: number | undefined;
  /** Only entries with a greater revision. */
  after?: number | undefined;
  type?: string | undefined;
}

export function appOfEntry(entry: ActivityContent): PathId {
  return 'app' in entry ? entry.app : '/';
}

export function matchesQuery(entry: ActivityEntry, query: ActivityQuery): boolean {
  const { app = '/', since = 0, after = 0, type } = query;
  const isOfType = type === undefined || entry.type === type;
  const lastAt = ('endedAt' in entry && entry.endedAt) || entry.at;
  return isOfType && entry.revision > after && isIdInGroup(appOfEntry(entry), app) && Date.parse(lastAt) >= since;
}

export function omitInterceptions(activity: Activity): DefaultActivity {
  return { ...activity, entries: activity.entries.filter((entry) => entry.type !== 'interception') };
}

export function compareActivityByTime(a: ActivityEntry, b: ActivityEntry): number {
  return Date.parse(a.at) - Date.parse(b.at) || a.id - b.id;
}

/** The path and query of a request. */
export function buildActivityPath(query: ActivityQuery): string {
  const parameters = Object.entries(query).filter(([, value]) => value !== undefined);
  return `${activityPath}?${new URLSearchParams(Object.fromEntries(parameters))}`;
}

/** The exit code in the message of a task's last status. */
export function parseExitCode(message: string): { exitCode?: number } {
  const { exitCode } = parseProgramEnd(message);
  return exitCode === undefined ? {} : { exitCode };
}
