import type Docker from 'dockerode';
import { expect, it } from 'vitest';
import { labels } from '../../../src/components/docker-names.ts';
import type { ClusterPlan, NodePlan } from '../../../src/plan/types.ts';
import { findClustersInDocker } from '../../../src/runtime/docker/clusters.ts';
import { stopOrphanedTasks } from '../../../src/runtime/docker/lifecycle.ts';

const Labels = { [labels.cluster]: 'test', [labels.folder]: '/state/test', [labels.node]: 'node-1' };

const container = (Id: string, State: string, component?: string) => ({
  Id,
  Names: [`/${Id}`],
  State,
  Status: '',
  Command: '',
  Labels: { ...Labels, ...(component && { [labels.kind]: 'service', [labels.component]: component }) },
});

it.each([
  ['exited', ['task']],
  ['running', []],
])('if the container of an upstream agent is %s, the stopped containers are %j', async (state, expected) => {
  const stopped: string[] = [];
  const docker = {
    listContainers: async () => [
      container('agent', state, 'mesos-agent'),
      container('marathon', 'running', 'marathon'),
      container('task', 'running'),
    ],
    getContainer: (id: string) => ({ stop: async () => stopped.push(id) }),
  } as unknown as Docker;
  await stopOrphanedTasks(docker, { name: 'test' } as ClusterPlan, { name: 'node-1' } as NodePlan);
  expect(stopped).toEqual(expected);
});

it('counts the parts that an engine has of a cluster', async () => {
  const docker = {
    listContainers: async () => [container('a', 'running'), container('b', 'running')],
    listNetworks: async () => [{ Labels }],
    listVolumes: async () => ({}),
  } as unknown as Docker;
  expect(await findClustersInDocker(docker, '/state')).toEqual([
    { name: 'test', parts: '2 running containers, 1 network', hasVolumes: false },
  ]);
});
