/**
 * The route at which the router of an isolated cluster lists its {@link RefusedConnection}s since its start. Only the
 * cluster's containers reach the router, so the console and the embedded Mesos-DNS relay the list at the same route.
 */
export const refusedConnectionsPath = '/devcluster/refused';

export const unresolvedPort = 0;

/** The connections to one host and port that the router has refused, and that the same tasks may have opened. */
export interface RefusedConnection {
  /** The name that the task has looked up, in lowercase, or else the address. */
  host: string;
  /** Is `unresolvedPort` if the name didn't resolve, so that the task couldn't even try to connect. */
  port: number;
  protocol: 'tcp' | 'udp';
  /** Is set if the host is listed or has an alias, so the task must have kept an address from an earlier look-up. */
  isAddressOutdated?: true;
  /** The name of the node from whose network the connections came, or else the address of a container. */
  source: string;
  /** The tasks that may have had the source's address at the time. */
  tasks: SuspectTask[];
  /** The times are in milliseconds since 1970. */
  firstAt: number;
  lastAt: number;
}

export interface SuspectTask {
  id: string;
  /** The id of the task's app or pod, or of the app whose `prepare` it runs. */
  app?: string | undefined;
  isJob: boolean;
  /** The time of the task's first status, in milliseconds since 1970. */
  startedAt: number;
}
