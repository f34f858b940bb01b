import { expect, it } from 'vitest';
import { toActionResponse } from '../../../src/console/node-actions.ts';

it('accepts a start after which apps still wait, and names them', () => {
  const error = { code: 'APPS_NOT_BACK', message: '/db is not back', details: { apps: ['/db'] } };
  expect(toActionResponse(7, JSON.stringify({ error }))).toMatchObject({ status: 202, body: { waitingApps: ['/db'] } });
});

it('passes on any other error of the command', () => {
  const output = JSON.stringify({ error: { code: 'LOCKED', message: 'Another command runs' } });
  expect(() => toActionResponse(6, output)).toThrow('Another command runs');
});
