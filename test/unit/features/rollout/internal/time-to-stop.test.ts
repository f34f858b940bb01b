import { expect, it } from 'vitest';
import type { AgentState } from '../../../../../src/cluster/data/agent-requests.ts';
import type { ChangeRequest } from '../../../../../src/features/rollout/change.ts';
import { listPlannedStops } from '../../../../../src/features/rollout/internal/planned-stops.ts';
import { createTimeToStop } from '../../../../../src/features/rollout/internal/time-to-stop.ts';
import { fetchComparableChange } from '../../../../../src/features/rollout/submit-once.ts';
import { grantTimeToStop } from '../../../../../src/features/volumes/stop-grant.ts';
import { buildAppInfo } from '../../../../support/builders.ts';
import { createFakeCluster, volumeOf } from '../../fake-data-cluster.ts';

const id = '/shop/data/db';
const container = { type: 'MESOS', volumes: [{ containerPath: 'data', mode: 'RW', persistent: { size: 10 } }] };
const definition = { id, cmd: 'db', instances: 2, container };
const restart: ChangeRequest = { kind: 'restartApp', id };

async function prepareChanges(
  changes: ChangeRequest[],
  state: AgentState = 'ready',
  { grantsTimeToStop = true, hasSidecar = false, type = 'MESOS' } = {},
) {
  const tasks = ['a', 'b'].map((name) => ({
    id: name,
    state: 'TASK_RUNNING',
    host: 'node-1',
    localVolumes: [{ persistenceId: volumeOf(id, name) }],
  }));
  const app = buildAppInfo({
    ...definition,
    container: { ...container, type },
    version: '2026-01-01T00:00:00.000Z',
    tasks,
  });
  const { context, destination, warnings } = await createFakeCluster([app], { state, hasSidecar });
  const before = new Map([[id, app]]);
  for (const change of changes) {
    const timeToStop = createTimeToStop({ ...context, grantsTimeToStop }, destination);
    await (await timeToStop.beforeSend(change, before))?.();
  }
  return { context, destination, before, warnings };
}

it.each<[string, number, ChangeRequest]>([
  ['an unchanged app', 0, { kind: 'putApp', app: definition }],
  ['more instances', 0, { kind: 'patchApp', id, fields: { instances: 3 } }],
  ['fewer instances', 10, { kind: 'patchApp', id, fields: { instances: 1 } }],
  ['a restart of two instances', 20, restart],
  ['another command', 20, { kind: 'putApp', app: { ...definition, cmd: 'other' } }],
  ["a group's removal", 10, { kind: 'removeGroup', id: '/shop' }],
  ['a group that drops its subgroup', 10, { kind: 'putGroup', group: { id: '/shop', groups: [] } }],
  ['a group that keeps its subgroup', 0, { kind: 'putGroup', group: { id: '/shop', groups: [{ id: 'data' }] } }],
])('adds to the timeout of %s at most %i s', async (_, seconds, change) => {
  const { context, destination, before, warnings } = await prepareChanges([change]);
  const stops = listPlannedStops(await fetchComparableChange(destination.marathon, change), before);
  const { totalMs } = await grantTimeToStop(context, destination, stops);
  expect([totalMs / 1000, warnings]).toEqual([seconds, []]);
});

it('gives no time to a change of the library', async () => {
  expect((await prepareChanges([restart], 'unreachable', { grantsTimeToStop: false })).warnings).toEqual([]);
});

it('only warns of an unreachable agent', async () => {
  const { warnings } = await prepareChanges([restart], 'unreachable');
  expect(warnings).toEqual([expect.stringContaining('the agent of node-1 is unreachable')]);
});

it.each(['upstream', 'older'] as const)('warns once of an %s agent', async (state) => {
  expect((await prepareChanges([restart, restart], state)).warnings).toEqual([expect.stringContaining(`an ${state} `)]);
});

it.each<[string, AgentState, string[]]>([
  ['DOCKER', 'ready', []],
  ['DOCKER', 'unreachable', ['the sidecar of node-1 is unreachable']],
  ['MESOS', 'ready', ["gets only Mesos' default time"]],
  ['MESOS', 'unreachable', ["gets only Mesos' default time"]],
])('for a %s container whose sidecar is %s, warns %j', async (type, state, texts) => {
  const { warnings } = await prepareChanges([restart], state, { hasSidecar: true, type });
  expect(warnings).toEqual(texts.map((text) => expect.stringContaining(text)));
});

it.each([
  [{ pods: [] }, 1],
  [{ apps: [] }, 0],
])("counts a pod as stopped by its group's lists %j", (lists, count) => {
  const pod = { id: '/shop/pod', containers: [], volumes: [{ name: 'data', persistent: { size: 10 } }] };
  const change = { kind: 'putGroup', group: { id: '/shop', ...lists } } as const;
  expect(listPlannedStops(change, new Map([[pod.id, pod as never]]))).toHaveLength(count);
});
