import { expect, it } from 'vitest';
import { findUnrecoveredPodEnd } from '../../../../../src/features/diagnosis/internal/pod-cause.ts';
import { buildPodStatus } from '../../../../support/builders.ts';

const startedAt = '2026-01-01T00:00:00.000Z';
const toTaskId = (name: string, start: number) => `pair.instance-1.${name}.${start}`;

/** Both containers have just started for the second time, and `setup` had finished before. */
function findCauseAfter(webState: 'TASK_FAILED' | 'TASK_FINISHED') {
  const ends = [
    { containerId: toTaskId('setup', 1), lastKnownState: 'TASK_FINISHED' as const },
    { containerId: toTaskId('web', 1), lastKnownState: webState },
  ];
  const containers = ['setup', 'web'].map((name) => ({
    name,
    containerId: toTaskId(name, 2),
    status: 'TASK_RUNNING' as const,
  }));
  const pod = buildPodStatus({
    id: '/pair',
    spec: { version: startedAt, containers: [] },
    instances: [{ statusSince: startedAt, specReference: `/v2/pods/pair::versions/${startedAt}`, containers }],
    terminationHistory: [{ containers: ends, message: 'Command exited with status 3' }],
  });
  const endOf = (taskId: string) => {
    const end = ends.find(({ containerId }) => containerId === taskId);
    return end && { state: end.lastKnownState, ranMs: 1000 };
  };
  return findUnrecoveredPodEnd(pod, { endOf, at: Date.parse(startedAt) });
}

it('blames the crashed container of a pod whose other container had finished', () => {
  expect(findCauseAfter('TASK_FAILED')).toMatchObject({ end: 'web exited with 3' });
});

it('reports the status 0 of a pod whose containers had all finished', () => {
  expect(findCauseAfter('TASK_FINISHED')).toMatchObject({ end: expect.stringContaining('setup exited with 0') });
});
