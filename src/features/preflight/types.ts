import type { PodDefinition } from '#protocols/marathon/pods';
import type { AppDefinition } from '#protocols/marathon/types';
import type { HostAccess } from '../../config/host-access.ts';
import type { ClusterConfig, Patch } from '../../config/types.ts';
import type { ClusterPlan } from '../../topology/types.ts';
import type { RawDefinition } from '../definitions/shape.ts';

/** An app or a pod, as its file defines it. */
export interface ParsedDefinition {
  id: string;
  file: string;
  /** The definition as written. Findings name its fields, and patches change it. */
  rawDefinition: RawDefinition;
  /** The definition with Marathon's defaults, and without legacy fields. */
  spec: AppDefinition | PodDefinition;
  /** This is the `enforceRole` of the top-level group, if it is known. */
  isRoleEnforced?: boolean | undefined;
  /** The paths that local patches have set or removed. */
  patchedFields?: readonly string[] | undefined;
}

/** The cluster that the definitions are checked against. */
export interface LocalCluster {
  config: ClusterConfig;
  /** `init` has no plan, since the cluster doesn't exist yet. Its `config` has the list that the cluster will get. */
  plan?: ClusterPlan | undefined;
  /** Whether the cluster runs as root. */
  isRoot?: boolean;
}

/** Things that definitions need on the host machine. The same type lists those that are missing. */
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

/** A warning that has no fix in devcluster.yml. `app` is the id of an app, a pod or a group. */
export interface AppWarning extends Pick<Finding, 'app' | 'failsUpstream' | 'mayBeNew'> {
  text: string;
}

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
    | 'command'
    | 'uri'
    | 'secret'
    | 'variable'
    | 'address'
    | 'balancer'
    | 'upgrade'
    | 'host-access';
  /** Whether the problem can be new although its app is unchanged, as after a change of the shell's PATH. */
  mayBeNew?: boolean;
  /** Whether devcluster.yml blocks or allows the host already, so that an unchanged app needs no warning. */
  isSettled?: boolean;
  /** Whether Marathon 1.11 is sure to have the problem, so that strict mode rejects the definition. */
  failsUpstream?: boolean;
  file: string;
  app: string;
  /** The field's path, in the syntax of patches. */
  field: string;
  problem: string;
  remedy: string;
  /** The host name that a finding of the kind `address` is about. */
  host?: string;
  /** What `network.allowed` means for an address that leads out of the cluster. A refused one gets no warning. */
  access?: HostAccess;
  /** The project's app that this app needs, and that isn't deployed. */
  undeployedApp?: string;
  /** The other app that has the same virtual host, VIP or port. */
  rivalApp?: string;
  fix?: Fix | undefined;
  /** The fix has a placeholder for a value that only the user knows. */
  isExample?: boolean;
  /** The fix is complete, but only applies with the user's consent. */
  isProposed?: boolean;
  /** What an optional setting is good for. It ends the comment beside that setting in devcluster.yml. */
  purpose?: string;
  /** Which step can never succeed: finding nodes for all instances, or starting a task. */
  blocks?: 'placement' | 'launch';
}
