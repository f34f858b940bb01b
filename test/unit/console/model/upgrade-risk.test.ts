import { expect, it } from 'vitest';
import type { ConsoleCluster } from '#protocols/devcluster/console';
import type { AppInfo } from '#protocols/marathon/types';
import { describeTaskRisk, mayStopHealthyTasks, toEffect } from '../../../../src/console/model/upgrade-risk.ts';

const running = (engine: string) => ({ nodes: [{ services: [{ component: 'marathon', engine }] }] });

it.each([
  ['a target', { target: 'http://marathon.test' }, true],
  ['an upstream Marathon', running('mesos'), true],
  ['a strict cluster', { ...running('embedded'), isStrict: true }, true],
  ['an ordinary cluster', running('embedded'), false],
])('knows whether %s may stop healthy tasks', (_, cluster, expected) => {
  expect(mayStopHealthyTasks(cluster as ConsoleCluster)).toBe(expected);
});

const checked = { id: '/web', cmd: 'old', healthChecks: [{ protocol: 'MESOS_HTTP' }] } as AppInfo;
const app = { ...checked, cmd: 'new', instances: 3, tasks: [{ id: 'old', state: 'TASK_RUNNING' }] } as AppInfo;
const upgrades = {
  finished: { oldVersions: [], newVersion: checked },
  crashing: { oldVersions: [checked], newVersion: checked },
  waiting: { oldVersions: [checked], newVersion: checked, hasUnknownInstances: true },
  unchecked: { oldVersions: [checked], newVersion: {} },
};

it.each([
  [{ kind: 'cancel' }, 'waiting', true],
  [{ kind: 'cancel' }, 'crashing', false],
  [{ kind: 'replace' }, 'waiting', false],
  [{ kind: 'replace' }, 'unchecked', true],
  [{ kind: 'scale', instances: 4 }, 'crashing', true],
  [{ kind: 'scale', instances: 4 }, 'finished', false],
  [{ kind: 'scale', instances: 2 }, 'finished', true],
  [{ kind: 'scale', instances: 0 }, 'unchecked', false],
] as const)('knows whether %j needs a warning if the upgrade is %s', (effect, upgrade, expected) => {
  expect(describeTaskRisk({ id: '/web', ...effect }, app, upgrades[upgrade], '1.11.24') !== undefined).toBe(expected);
});

it.each([
  ['TASK_FAILED', true],
  ['TASK_STAGING', false],
])('knows whether cancelling a restart with a new task in %s needs a warning', (state, expected) => {
  const restarting = { ...app, ...checked, tasks: [...app.tasks!, { id: 'new', state }] } as AppInfo;
  const warning = describeTaskRisk({ id: '/web', kind: 'cancel' }, restarting, upgrades.crashing, '1.11.24');
  expect(warning !== undefined).toBe(expected);
});

it('takes a definition that only differs in its instances for a scaling', () => {
  expect(toEffect(app, { ...app, instances: 2 })).toEqual({ kind: 'scale', id: '/web', instances: 2 });
  expect(toEffect(app, { ...app, instances: 2, mem: 64 })).toEqual({ kind: 'replace', id: '/web', instances: 2 });
});
