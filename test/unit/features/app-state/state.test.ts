import { expect, it } from 'vitest';
import type { PodStatus } from '#protocols/marathon/pods';
import type { AppInfo } from '#protocols/marathon/types';
import { keepLastQuote } from '../../../../src/console/model/reasons.ts';
import { judgeWorkload } from '../../../../src/features/app-state/judge.ts';
import { toListedApp } from '../../../../src/features/app-state/listing.ts';
import { findAppCause } from '../../../../src/features/diagnosis/cause.ts';
import type { Diagnosis } from '../../../../src/features/diagnosis/diagnose.ts';
import type { Incident } from '../../../../src/features/incidents/types.ts';

const startedAt = Date.parse('2026-01-02T12:00:00.000Z');
const toTime = (secondsAfterStart: number) => new Date(startedAt + 1000 * secondsAfterStart).toISOString();
const version = toTime(-20_000);
const taskId = (start: number) => `web.instance-11111111-1111-1111-1111-111111111111._app.${start}`;
const app = {
  id: '/web',
  version,
  versionInfo: { lastConfigChangeAt: version, lastScalingAt: version },
  instances: 1,
  tasksRunning: 1,
  tasks: [{ id: taskId(8), state: 'TASK_RUNNING', version, startedAt: toTime(0), healthCheckResults: [] }],
  lastTaskFailure: { taskId: taskId(7), state: 'TASK_FAILED', version, message: '' },
} as unknown as AppInfo;
const createIncident = (fields: object) => ({ app: '/web', count: 1, lastAt: toTime(-8), ...fields }) as Incident;
const judge = (incidents: Incident[], upSeconds = 0) => judgeWorkload(app, { incidents }, startedAt + 1000 * upSeconds);

it.each([
  ['has not outlived the crashed one', 20, 15, false],
  ['has outlived the crashed one', 20, 24, true],
  ['has run for a minute, after one that ran for hours', 10_000, 61, true],
])('applies one rule to the diagnosis and the incidents of a task that %s', (_, ranSeconds, upSeconds, isBack) => {
  const responses = { queue: [], deployments: [], at: startedAt + 1000 * upSeconds };
  const cause = findAppCause(app, responses, () => ({ state: 'TASK_FAILED', ranMs: 1000 * ranSeconds }));
  const crashes = createIncident({ kind: 'ended', taskId: taskId(7), count: 2, firstAt: toTime(-8 - ranSeconds) });
  expect([cause?.kind, judge([crashes], upSeconds).state]).toEqual(
    isBack ? [undefined, 'running'] : ['ended', 'degraded'],
  );
});

it("isn't degraded again by old crashes when a task is relaunched for another reason", () => {
  const crashes = { kind: 'ended', taskId: taskId(6), count: 2, firstAt: toTime(-320), lastAt: toTime(-300) };
  expect(judge([createIncident(crashes)], 1).state).toBe('running');
});

it("isn't degraded by a refused connection, or by an incident of another app or an earlier version", () => {
  const failure = createIncident({ kind: 'requests', sentence: 'GET / returned 500' });
  const others = [
    createIncident({ kind: 'refused' }),
    { ...failure, app: '/db' },
    { ...failure, lastAt: toTime(-30_000) },
  ];
  expect(judge(others).state).toBe('running');
  expect(judge([failure, ...others])).toMatchObject({ state: 'degraded', detail: failure.sentence });
});

it('keeps the last quote only for a task that has ended in the same way', () => {
  const crash = { kind: 'ended', taskId: taskId(7), end: 'exited with 1', lines: ['Error: no database'] } as Diagnosis;
  expect(keepLastQuote({ ...crash, lines: [] }, crash)).toMatchObject({ lines: ['Error: no database'] });
  expect(keepLastQuote({ ...crash, lines: [], end: 'exited with 2' }, crash)).toMatchObject({ lines: [] });
});

it("doesn't take the next task of a failing version for an ordinary start", () => {
  const kills = createIncident({ kind: 'ended', wasUnhealthy: true, count: 3, firstAt: toTime(-20) });
  const starting = { ...app, tasks: app.tasks?.map((task) => ({ ...task, state: 'TASK_STAGING' })) } as AppInfo;
  const judgeAfter = (seconds: number) => judgeWorkload(starting, { incidents: [kills] }, startedAt + 1000 * seconds);
  expect([judgeAfter(1).state, judgeAfter(60).state]).toEqual(['unhealthy', 'starting']);
});

it("is unknown during a deployment if a task can't report", () => {
  const findNode = () => ({ name: 'node-1', address: '', down: false, isSilent: true });
  expect(judgeWorkload({ ...app, deployments: [{ id: 'd1' }] }, { findNode }).state).toBe('unknown');
});

const container = { name: 'web', containerId: 'pod.1.web', status: 'TASK_RUNNING', endpoints: [], conditions: [] };
const pod = {
  id: '/pod',
  spec: { id: '/pod', version, containers: [{ name: 'web' }], scaling: { instances: 1 } },
  instances: [
    { id: 'pod.1', agentHostname: 'a', specReference: `/v2/pods/pod::versions/${version}`, containers: [container] },
  ],
} as unknown as PodStatus;

it.each([
  ['an app', app],
  ['a pod', pod],
])('lists %s with its state, and without the running tasks of a dead node', (_, workload) => {
  const list = (down: boolean) => {
    const state = judgeWorkload(workload, { findNode: () => ({ name: 'a', address: 'a', down }) });
    return toListedApp(state, (host) => ({ host }));
  };
  expect([list(false), list(true)]).toMatchObject([
    { state: 'running', tasksRunning: 1 },
    { state: 'starting', tasksRunning: 0 },
  ]);
});
