import { expect, it } from 'vitest';
import { createSchedule } from '../../../../src/features/watch/internal/schedule.ts';
import { step } from '../../../../src/features/watch/internal/step.ts';

function scheduleWeb(fields: object, inputs?: string) {
  const batch = { index: 0, definitions: { apps: [], groups: [] }, roots: [], earlierRoots: [], removedIds: [] };
  const plan = { kind: 'app', key: '/web', id: '/web', inputs, batch, changes: [], needs: [], jobs: [] };
  const attempts = new Map([['/web', { plan, goal: 'deploy', save: 0, ...fields } as never]]);
  return { ...createSchedule(), attempts };
}

it.each([
  [
    'forgets them once a save has other inputs, which another command may deploy',
    'edited',
    { phase: 'outdated' },
    false,
  ],
  ['keeps them if only a job has failed', 'deployed', { phase: 'failed', culprits: ['/web'] }, true],
  ['forgets them if the tasks have failed', 'deployed', { phase: 'failed', culprits: ['/web'], sent: {} }, false],
])("the record of an app's deployed inputs %s", (_, inputs, fields, isKept) => {
  const before = { ...scheduleWeb(fields, inputs), deployedInputs: new Map([['/web', 'deployed']]) };
  expect(step(before, { kind: 'appsFound', ids: [] }).state.deployedInputs.has('/web')).toBe(isKept);
});

it.each([
  [
    'stops when a failed app has recovered',
    { kind: 'recovered', key: '/web', now: new Date() },
    [{ kind: 'stop', work: '/web' }],
  ],
  ['goes on while the app stays failed', { kind: 'appsFound', ids: [] }, []],
] as const)('the wait for a recovery %s', (_, event, effects) => {
  expect(step(scheduleWeb({ phase: 'failed', culprits: ['/web'] }), event).effects).toEqual(effects);
});
