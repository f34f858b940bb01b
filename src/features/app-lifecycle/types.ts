import type { OperationContext } from '../context.ts';
import type { Deployed, DeployOptions } from '../rollout/run-deployment.ts';
import type { ClusterDestination } from '../targets/destination.ts';

/** A request to stop, start or restart apps of the user's own cluster. */
export interface AppsRequest {
  context: OperationContext;
  destination: ClusterDestination;
  /** The absolute ids of apps, pods and groups. */
  ids: readonly string[];
  options: Pick<DeployOptions, 'timeoutSeconds' | 'timeoutSetting' | 'logsInstanceChanges'>;
  /** Whether to wait for another command that is changing the cluster. */
  waitsForLock: boolean;
}

/** What has become of one app or pod. */
export interface AppOutcome {
  id: string;
  change: 'stopped' | 'started' | 'restarted' | 'none';
  /** How many instances it has now. */
  instances: number;
  /** It is undefined if nothing was sent to Marathon. */
  deployment?: Deployed;
}
