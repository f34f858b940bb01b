// Records the connections that the router has refused.
import type { RouterSpec } from '#protocols/devcluster/router';
import type { Scope } from '#support/async/scope';
import type { Logger } from '#support/logging/logger';

export interface Refusal {
  /** The address of the task's container, or of the node whose network the task shares. */
  client: string;
  /** The name that the task has looked up, or else the address. */
  host: string;
  port: number;
  protocol: 'tcp' | 'udp';
}

export interface RefusalLog {
  /** Is called at most once a second for each client, host and port. */
  record(refusal: Refusal): void;
}

export async function startRefusalLog(_spec: RouterSpec, { log }: { scope: Scope; log: Logger }): Promise<RefusalLog> {
  return { record: (refusal) => log.info('a connection was refused', { ...refusal }) };
}
