import type { ServerAddress } from '#support/net/server-address';
import type { ServingTask } from '../proxies/request-log.ts';

export type AppInstance = ServerAddress & ServingTask;

export interface UsableInstances {
  app: string;
  instances: readonly AppInstance[];
  /** The explanation for the user in case `instances` is empty. */
  emptyReason: string;
}
