import { expect, it } from 'vitest';
import type { AgentState } from '../../../../../src/cluster/data/agent-requests.ts';
import { forceNewTasks } from '../../../../../src/features/planner/plan.ts';
import { type ChangeRequest, toChange } from '../../../../../src/features/rollout/change.ts';
import { type Edit, planEdit } from '../../../../../src/features/rollout/edit.ts';
import { planRequest } from '../../../../../src/features/rollout/internal/request-actions.ts';
import { createTimeToStop, selectStops } from '../../../../../src/features/rollout/internal/time-to-stop.ts';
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
    await (await timeToStop.beforeSend(change, { apps: before, deployments: [] }))?.();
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
  const stops = selectStops(await planRequest(destination.marathon, change, before));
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

it('warns once of an upstream agent', async () => {
  expect((await prepareChanges([restart, restart], 'upstream')).warnings).toEqual([
    expect.stringContaining('an upstream '),
  ]);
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

const version = '2026-01-01T00:00:00.000Z';
const changed = { ...definition, cmd: 'other' };
const pod = {
  id,
  containers: [],
  scaling: { kind: 'fixed', instances: 2 },
  volumes: [{ name: 'data', persistent: { size: 10 } }],
};
const edit = (current: object, change: Edit) => planEdit(current as AppInfo, change, new Date()).request!;
const putGroup = (lists: object): ChangeRequest => ({
  kind: 'putGroup',
  group: { id: '/shop', groups: [{ id: 'data', ...lists }] },
});
const stopsOf = {
  'no instance': [],
  'one instance': [{ id, keptInstances: 1, isRolling: false }],
  'all at once': [{ id, keptInstances: 0, isRolling: false }],
  'each in turn': [{ id, keptInstances: 0, isRolling: true }],
};

it.each<[string, keyof typeof stopsOf, ChangeRequest, object?]>([
  ['deploy of an app', 'each in turn', toChange({ apps: [changed], groups: [] })],
  ['deploy of a list', 'each in turn', toChange({ apps: [{ id: '/new' }, changed], groups: [] })],
  ['deploy of a group', 'each in turn', putGroup({ apps: [{ ...changed, id: 'db' }] })],
  ['deploy of an unchanged group', 'no instance', putGroup({ apps: [definition] })],
  ['a group that drops the app', 'all at once', putGroup({ apps: [] })],
  ['a group that only lists pods', 'no instance', putGroup({ pods: [] })],
  ['update', 'each in turn', edit(definition, { fields: { mem: 1 } })],
  ['scale', 'one instance', edit(definition, { instances: 1 })],
  ['stop', 'all at once', edit(definition, { instances: 0 })],
  ['restart', 'each in turn', edit(definition, 'restart')],
  ['rollback', 'each in turn', { kind: 'restoreVersion', id, version }],
  ['--rollback of a change', 'each in turn', { kind: 'putApps', apps: [changed] }],
  ['--rollback of a creation', 'all at once', { kind: 'cancelDeployment', id: 'failed', apps: [id] }],
  ['remove', 'all at once', { kind: 'removeApp', id }],
  ['remove of a group', 'all at once', { kind: 'removeGroup', id: '/shop' }],
  ["a source's save", 'each in turn', { kind: 'putApp', app: forceNewTasks(definition, new Date()) }],
  ['deploy of a pod', 'each in turn', toChange({ apps: [{ ...pod, labels: { a: 'b' } }], groups: [] }), pod],
  ['deploy of an unchanged pod', 'no instance', toChange({ apps: [pod], groups: [] }), pod],
  ['a pod that is put unchanged', 'each in turn', { kind: 'putPod', pod }, pod],
  ['scale of a pod', 'one instance', edit(pod, { instances: 1 }), pod],
  ['restart of a pod', 'each in turn', edit(pod, 'restart'), pod],
  ['remove of a pod', 'all at once', { kind: 'removePod', id }, pod],
  ['a group that drops the pod', 'all at once', putGroup({ pods: [] }), pod],
  ['a group that only lists apps', 'no instance', putGroup({ apps: [] }), pod],
])('%s gives the time to stop to %s', async (_, expected, request, current = definition) => {
  const running = new Map(
    [current, { ...definition, id: '/other' }].map((each) => [(each as AppInfo).id, each as AppInfo]),
  );
  const actions = await planRequest({ version: async () => changed } as never, request, running);
  expect(selectStops(actions)).toEqual(stopsOf[expected]);
});
