// Replays what a cluster of three nodes has answered while it had an app and a pod in each state.
import { readFileSync } from 'node:fs';
import { vi } from 'vitest';
import type { MesosClient } from '../../../../src/clients/mesos.ts';
import type { MarathonResponses } from '../../../../src/features/diagnosis/cause.ts';
import type { ClusterPlan } from '../../../../src/plan/types.ts';
import type { PodJson } from '../../../../src/protocols/marathon/pods.ts';

interface Recording extends Required<MarathonResponses> {
  /** The earlier versions of which instances run. */
  podVersions: PodJson[];
  /** The completed tasks in the master's state. */
  endedTasks: object[];
  addresses: string[];
}

/** The workloads called `on-killed-node` run on node-3. Marathon goes on reporting them so for a while after its death. */
export const recorded: Recording = JSON.parse(
  readFileSync(new URL('../../../fixtures/marathon/app-states.json', import.meta.url), 'utf8'),
);

export function replayCluster(changes: Partial<Recording> = {}, activityEntries: object[] = []) {
  const { apps, pods, queue, deployments, podVersions, endedTasks, addresses } = { ...recorded, ...changes };
  const marathon = {
    appsWithTasks: async () => [...apps],
    pods: async () => [...pods],
    queue: async () => [...queue],
    deployments: async () => [...deployments],
    podVersion: vi.fn(
      async (id: string, version: string) =>
        podVersions.find((pod) => pod.id === id && pod.version === version) ?? Promise.reject(new Error('Not found')),
    ),
    activity: vi.fn(async () => ({ entries: activityEntries }) as never),
  };
  const state = { slaves: [], frameworks: [{ completed_tasks: endedTasks }], completed_frameworks: [] };
  const failToRead = () => Promise.reject(new Error("The sandboxes weren't recorded"));
  const mesos = { state: async () => state, sandbox: failToRead } as unknown as MesosClient;
  // The nodes have no services, so that nothing is requested from their addresses.
  const nodes = addresses.map((address, i) => ({ name: `node-${i + 1}`, allocation: { address }, units: [] }));
  return { marathon, mesos, plan: { runtime: 'process', nodes } as unknown as ClusterPlan };
}
