import { expect, it } from 'vitest';
import { listActionButtons } from '../../../../src/console/model/app-actions.ts';

it.each([
  ['a running app', { instances: 1, isPod: false }, ['Scale', 'Restart', 'Suspend', 'Roll back', 'Remove']],
  ['a suspended app', { instances: 0, isPod: false }, ['Resume', 'Scale', 'Roll back', 'Remove']],
  ['a running pod', { instances: 2, isPod: true }, ['Scale', 'Restart', 'Suspend', 'Remove']],
])('offers the buttons of %s', (_, workload, labels) => {
  expect(listActionButtons(workload).map(({ label }) => label)).toEqual(labels);
});
