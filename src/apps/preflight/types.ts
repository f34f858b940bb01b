import type { ClusterConfig, Patch } from '../../config/types.ts';
import type { ClusterPlan } from '../../plan/types.ts';
import type { PodDefinition } from '../../protocols/marathon/pods.ts';
import type { AppDefinition } from '../../protocols/marathon/types.ts';

/** An app or a pod, as its file defines it. */
export interface Workload {
  id: string;
  file: string;
  /** Findings name the fields of this form, and patches change it. */
  written: Readonly<Record<string, unknown>>;
  /** The same with Marathon's defaults, and without legacy fields. */
  spec: AppDefinition | PodDefinition;
}

/** The cluster that the definitions are checked against. */
export interface LocalCluster {
  config: ClusterConfig;
  /** `init` has no plan, since the cluster doesn't exist yet. */
  plan?: ClusterPlan | undefined;
  /** Whether root owns it. */
  isRoot?: boolean;
}

/** What the definitions need from this machine, or which of that is missing. */
export interface Prerequisites {
  dockerNetworks: ReadonlySet<string>;
  files: ReadonlySet<string>;
  secrets: ReadonlySet<string>;
}

export type PatchEdits = Omit<Patch, 'app'>;

/** A change of devcluster.yml that solves a finding. */
export type Fix =
  /** The items of a list are added to those that the setting has. */
  | { type: 'setting'; path: readonly string[]; value: unknown }
  | { type: 'patch'; edits: PatchEdits }
  /** Any of the values satisfies the constraint. Without values, it only needs nodes that differ. */
  | { type: 'attribute'; name: string; values: readonly string[] }
  | { type: 'size' };

/** Something in a definition that won't work on the local cluster as it does in production. */
export interface Finding {
  kind:
    | 'syntax'
    | 'role'
    | 'port'
    | 'resources'
    | 'constraint'
    | 'network'
    | 'parameter'
    | 'uri'
    | 'secret'
    | 'variable'
    | 'address'
    | 'balancer'
    | 'host-access';
  file: string;
  app: string;
  /** A path as patches write it. */
  field: string;
  problem: string;
  remedy: string;
  fix?: Fix | undefined;
  /** The fix has a placeholder for a value that only the user knows. */
  isExample?: boolean;
  /** Which step can never succeed: finding nodes for all instances, or starting a task. */
  blocks?: 'placement' | 'launch';
}
