// The engine's time for a list grows with its length, and deployments ask for the nodes' state after each event.
import type Docker from 'dockerode';
import { expect, it } from 'vitest';
import { inspectUnits } from '../../../../src/runtime/docker/inspect.ts';
import { findMissingParts } from '../../../../src/runtime/docker/missing-parts.ts';
import { inspectPorts } from '../../../../src/runtime/docker/network/port-forwarder.ts';
import type { ClusterPlan } from '../../../../src/topology/types.ts';

const node = { name: 'node-1', units: [{ id: 'node-1', node: 'node-1', services: [{ component: 'zookeeper' }] }] };
const plan = { name: 'demo', nodes: [node], portForwarder: {}, router: {} } as unknown as ClusterPlan;

/** As in Docker, a container has to match every label, and any of the names, which are regular expressions. */
function createEngine() {
  const containers = ['node-1', 'port-forwarder', 'router', 'task-1'].map((name) => ({
    Id: name,
    Names: [`/devcluster-demo-${name}`],
    Command: 'sh',
    Labels: { 'devcluster.cluster': 'demo' },
    State: 'paused',
    Status: 'Up',
  }));
  const listedIds: string[] = [];
  const docker = {
    async listContainers({ filters: { label, name = [''] } }: { filters: { label: string[]; name?: string[] } }) {
      const found = containers.filter(
        ({ Names, Labels }) =>
          label.every((wanted) => Object.entries(Labels).some((pair) => pair.join('=') === wanted)) &&
          name.some((pattern) => new RegExp(pattern).test(Names[0]!)),
      );
      listedIds.push(...found.map(({ Id }) => Id));
      return found;
    },
    listNetworks: async () => [{ Name: 'devcluster-demo' }],
    listVolumes: async () => ({ Volumes: containers.slice(0, 2).map(({ Id }) => ({ Name: `devcluster-demo-${Id}` })) }),
  } as unknown as Docker;
  return { docker, listedIds };
}

it.each<[string, (docker: Docker, plan: ClusterPlan) => Promise<unknown>, object]>([
  ['the state of the nodes', inspectUnits, [{ id: 'node-1', state: 'paused' }]],
  ['the state of the port forwarder', inspectPorts, { state: 'paused' }],
  ['the missing parts', findMissingParts, { parts: [], nodesWithoutData: [] }],
])("finds %s without listing the tasks' containers", async (_, find, expected) => {
  const { docker, listedIds } = createEngine();
  expect(await find(docker, plan)).toMatchObject(expected);
  expect(listedIds).not.toContain('task-1');
});
