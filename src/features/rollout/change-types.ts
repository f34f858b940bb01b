// Describes changes, and the state that shows whether they were stored. The console's page uses these types, too.

import type { DeploymentInfo, GroupInput } from '#protocols/marathon/types';
import type { DeployedDefinitions } from '../../clients/workloads.ts';
import type { WorkloadDefinition } from '../definitions/shape.ts';

/** A change that starts one deployment. `kind` is the client's method. */
export type ChangeContent =
  | { kind: 'putApp'; app: WorkloadDefinition }
  | { kind: 'putApps'; apps: readonly WorkloadDefinition[]; onlyIfChanged?: boolean }
  | { kind: 'putPod'; pod: WorkloadDefinition; onlyIfChanged?: boolean }
  | { kind: 'putGroup'; group: GroupInput }
  // A raw patch is sent as it is, without the fields that Marathon would reset.
  | { kind: 'patchApp'; id: string; fields: Record<string, unknown>; isRaw?: boolean }
  | { kind: 'restoreVersion'; id: string; version: string }
  | { kind: 'restartApp'; id: string }
  // The deployment has only added these apps and pods, which its cancellation removes.
  | { kind: 'cancelDeployment'; id: string; apps: readonly string[] }
  | { kind: 'removeApp' | 'removePod' | 'removeGroup'; id: string; mayBeGone?: boolean };

export interface ChangeState {
  /** The apps and pods that the change can affect. */
  apps: DeployedDefinitions;
  deployments: readonly DeploymentInfo[];
}
