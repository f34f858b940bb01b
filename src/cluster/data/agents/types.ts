// The interface to an agent's data. choose.ts picks its implementation, so no other code on data asks for the engine.

import type { CloneRequest, TrashEntry } from '#protocols/devcluster/trash';
import type { ListedVolume } from '#protocols/devcluster/volumes';
import type { Progress } from '#support/logging/progress';
import type { Runtime } from '../../../runtime/types.ts';
import type { ClusterPlan, NodePlan } from '../../../topology/types.ts';
import type { Listing } from '../listing.ts';

/** A persistent volume on a node. */
export interface StoredVolume extends Omit<ListedVolume, 'isEmpty'> {
  /** A volume counts as having files unless somebody has looked. */
  isEmpty?: boolean;
}

export interface AgentContent {
  volumes: Listing<StoredVolume>;
  trash: Listing<TrashEntry>;
}

export interface ListOptions {
  /** Whether a disk in Docker is also searched for volumes that its agent doesn't know, which is slow. */
  searchesFolders?: boolean;
}

/** An agent's data, as an embedded agent, an upstream agent or the node's disk provides it. */
interface AgentData {
  readonly node: NodePlan;
  /** A failure gives unknown listings instead of an error. */
  list(options?: ListOptions): Promise<AgentContent>;
}

/** The disk needs no server, so it also serves a node that is stopped, killed or paused. */
export interface AgentDisk extends AgentData {
  close(): Promise<void>;
}

/** Unlike its disk, an agent has tasks, and destroys volumes. */
export interface Agent extends AgentData {
  /**
   * Yields a volume that no task uses as a tar archive. Each chunk is only valid until the next one is requested.
   * @throws if the archive is incomplete
   */
  packVolume(id: string): AsyncIterable<Buffer>;
  /** Whether a destroyed volume reaches the trash without a clone. */
  readonly keepsDestroyedVolumes: boolean;
  /** Whether `drain` also gives their time to tasks that have no container. */
  readonly drainsAllTasks: boolean;
  /** The pause between the requests of a command that waits for the agent's volumes. */
  readonly pollIntervalMs: number;
  /**
   * Makes sure that a volume's data reaches the trash if the volume is destroyed before its next use.
   * @param timeoutMs how long a task may still use the volume
   */
  cloneVolume(request: CloneRequest, timeoutMs: number): Promise<void>;
  /**
   * Whether a task may be using a volume. If that can't be found out, the result is true.
   * @param options.orMayHang also selects a running container whose agent doesn't respond
   */
  needsDrain(options?: { orMayHang: boolean }): Promise<boolean>;
  /**
   * Stops the agent, and gives its tasks their time. The tasks without a volume get SIGTERM at the same moment, since a
   * database may wait for its clients.
   * @returns `isHung` if the tasks have ended, and the node host still hasn't responded
   */
  drain(options: DrainOptions): Promise<{ isHung: boolean }>;
  /** The caller closes the disk. */
  openDisk(): AgentDisk;
}

export interface DrainOptions {
  progress: Progress;
  /** Whether tasks with containers of their own keep running, because their node's network stays. */
  keepsContainers?: boolean;
}

/** What the implementations need to reach one agent. */
export interface AgentNode {
  runtime: Runtime;
  plan: ClusterPlan;
  node: NodePlan;
  /** Ends listing and packing. It never ends a drain, since that would cut a task's last writes short. */
  signal: AbortSignal;
}
