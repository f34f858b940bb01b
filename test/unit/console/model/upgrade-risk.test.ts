import { expect, it } from 'vitest';
import type { ConsoleCluster } from '#protocols/devcluster/console';
import { mayStopHealthyTasks } from '../../../../src/console/model/upgrade-risk.ts';

const running = (engine: string) => ({ nodes: [{ services: [{ component: 'marathon', engine }] }] });

it.each([
  ['a target', { target: 'http://marathon.test' }, true],
  ['an upstream Marathon', running('mesos'), true],
  ['a strict cluster', { ...running('embedded'), isStrict: true }, true],
  ['an ordinary cluster', running('embedded'), false],
])('knows whether %s may stop healthy tasks', (_, cluster, expected) => {
  expect(mayStopHealthyTasks(cluster as ConsoleCluster)).toBe(expected);
});
