import type { GatewayFailure } from '#protocols/devcluster/failed-requests';
import type { Observation } from '../diagnosis/observation.ts';
import type { TaskEnd } from '../diagnosis/task-end.ts';

/** Something that went wrong while the current version of an app or pod ran. JSON output has all of these fields. */
export type Incident = IncidentDetails & {
  /** It stays the same when the incident repeats. */
  id: string;
  /** A refused connection whose app is unknown has its node's name here, `job`, or a container's address. */
  app: string;
  /** The task or the pod's instance to which it happened last. It is empty if that isn't known. */
  taskId: string;
  count: number;
  firstAt: string;
  lastAt: string;
  /** The explanation for people, which is shown after the app's id and a colon. */
  sentence: string;
  /** Set if the app or devcluster intended this, so that it is no failure. */
  isExpected?: true;
  /** Set if the task's inspection didn't finish, so that observations may be missing. */
  isInspectionIncomplete?: true;
  /** What the cluster has seen of the task, and the edits that would fix it. */
  observations?: readonly Observation[];
};

type IncidentDetails =
  /** A task ended by itself, or was killed. `line` is the error that it wrote. */
  | { kind: 'ended'; reason: TaskEnd; wasUnhealthy?: true; line?: string }
  /** A task failed its health check. */
  | { kind: 'unhealthy'; recoveredAt?: string }
  /** Requests got a 5xx. `request` is the last one's method and path. */
  | {
      kind: 'requests';
      status: number;
      gatewayFailure?: GatewayFailure | undefined;
      portIndex: number;
      request: string;
      /** How long the last request took. */
      durationMs?: number;
      /** When such a request succeeded again. A new failure removes it. */
      recoveredAt?: string;
    }
  /** A name didn't resolve. The look-ups aren't counted, since a resolver sends several queries for each. */
  | { kind: 'lookup'; name: string }
  /** An isolated cluster has refused a connection. With port 0, an unlisted name didn't resolve. Neither is counted. */
  | { kind: 'refused'; host: string; port: number; protocol: 'tcp' | 'udp' }
  /** A task uses more megabytes than its `mem`. This is a measurement, so it has no history. */
  | { kind: 'memory'; usedMb: number; mem: number };

export type IncidentOf<Kind> = Extract<Incident, { kind: Kind }>;

/** What a command that follows apps has to say about an incident. */
export interface IncidentUpdate {
  /**
   * `repeated` only has a higher count, and `recovered` is only reported for health checks. `explained` follows at most
   * once, if the inspection wasn't complete when the incident began. It has only the observations that are new.
   */
  change: 'began' | 'repeated' | 'recovered' | 'explained';
  incident: Incident;
}
