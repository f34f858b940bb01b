import type Docker from 'dockerode';
import { expect, it } from 'vitest';
import { labels } from '../../../../src/components/docker-names.ts';
import { applyDefaults } from '../../../../src/config/defaults.ts';
import { findClustersInDocker } from '../../../../src/runtime/docker/clusters.ts';
import type { DockerEngine } from '../../../../src/runtime/docker/engine/engine.ts';
import { stopOrphanedTasks } from '../../../../src/runtime/docker/lifecycle.ts';
import { createRuntimeState, startUnit } from '../../../../src/runtime/docker/units.ts';
import { statePaths } from '../../../../src/runtime/paths.ts';
import { makePlan } from '../../../../src/topology/plan.ts';
import type { ClusterPlan, NodePlan } from '../../../../src/topology/types.ts';
import { makeAllocation } from '../../cluster/fakes.ts';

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
  const engine = { with: (work: (docker: Docker) => unknown) => work(docker), machine: async () => ({}) };
  expect(await findClustersInDocker(engine as unknown as DockerEngine, '/state')).toEqual([
    { name: 'test', parts: '2 running containers, 1 network', hasVolumes: false },
  ]);
});

it('stops the tasks of an ended agent only before an upstream agent is started', async () => {
  const components = { 'mesos-agent': { engine: 'mesos' }, marathon: { engine: 'mesos' } } as const;
  const unitsThatStopTasks: string[] = [];
  for (const config of [{ components }, {}].map((raw) => applyDefaults({ nodes: 1, ...raw }, 'test'))) {
    const allocation = { ...makeAllocation(config), imageSet: 'clusterd' as const };
    const plan = makePlan({ config, allocation, runtime: 'docker', engine: 'embedded' });
    for (const unit of plan.nodes[0]!.units) {
      // The engine lacks everything that a start needs, so that each start fails after the tasks are stopped.
      const docker = {
        listContainers: async () => [container('task', 'running')],
        getContainer: () => ({ stop: async () => unitsThatStopTasks.push(unit.services[0]!.component) }),
      };
      const engine = {
        machine: async () => ({ socketPath: '/nowhere/docker.sock' }),
        with: (work: (docker: unknown) => Promise<unknown>) => work(docker).catch(() => {}),
      } as unknown as DockerEngine;
      const state = createRuntimeState(engine, statePaths({ XDG_STATE_HOME: '/nowhere' }));
      await startUnit({ ...state, image: Promise.resolve('devcluster/node:1') }, plan, unit);
    }
  }
  expect(unitsThatStopTasks).toEqual(['mesos-agent']);
});
