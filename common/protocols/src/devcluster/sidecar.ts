/**
 * The sidecar is devcluster's service beside an upstream Mesos agent. It runs in the node's host, and serves the routes
 * below `/devcluster` that an embedded agent serves itself: those of volumes.ts, trash.ts and graceful-stops.ts.
 *
 * Commands reach its unix socket through Docker's `exec`, so only those who control the engine can read the data.
 *
 * The sidecar isn't a component, which would add a setting, a port and a row of `status`. It can't keep a task from
 * starting, so apps are scaled to 0 first, and a volume is only free if no task and no running container uses it.
 */
import type { OwnVolumeSettings } from '../docker/own-volume-settings.ts';

export const sidecarSocket = '/run/devcluster/sidecar.sock';

/**
 * Consoles request graceful stops, clones and the list of volumes at this port of a node, which is never published. It is
 * below the ports of tasks, and no common server uses it.
 */
export const sidecarConsolePort = 1021;

/** The sidecar responds with this status if its agent requires credentials, and so won't list its volumes. */
export const unsupportedAgentStatus = 501;

export interface SidecarSpec {
  /** The agent's address within the cluster. */
  agentUrl: string;
  /** The agent's work folder, which has the same path for the agent, the sidecar and the Docker engine. */
  workDir: string;
  engineSocket: string;
  /** The cluster's store of secrets. */
  secretsDir: string | undefined;
  /** A private folder in the node's volume, with the tasks' secret files and the socket for the docker wrapper. */
  taskSecretsDir: string;
  /** Is set in a temporary cluster. */
  ownVolumes?: OwnVolumeSettings;
  budgets: { trash: number; trashDays: number };
}
