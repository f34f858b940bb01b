import type { ActivityQuery, DefaultActivity } from './activity.ts';
import type { PodJson, PodStatus } from './pods.ts';
import type { AppInfo, AppJson } from './types.ts';
import type { Workload } from './workload.ts';

/** The reads of Marathon's API that both the command's client and the console's page provide. */
export interface MarathonReader {
  app(id: string): Promise<AppInfo>;
  apps(): Promise<AppInfo[]>;
  pods(): Promise<PodStatus[]>;
  workloads(): Promise<Workload[]>;
  versions(id: string): Promise<string[]>;
  version(id: string, version: string): Promise<AppJson>;
  podVersions(id: string): Promise<string[]>;
  podVersion(id: string, version: string): Promise<PodJson>;
  /** @returns undefined if this Marathon keeps no activity log */
  activity(query: ActivityQuery): Promise<DefaultActivity | undefined>;
}
