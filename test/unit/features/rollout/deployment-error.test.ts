import { expect, it } from 'vitest';
import { createDeploymentError } from '../../../../src/features/rollout/deployment-error.ts';
import type { DeploymentState } from '../../../../src/features/rollout/internal/deployment-state.ts';
import { createApp, diagnose, endedWith, write } from '../failing-apps.ts';

const refused = 'Error: connection refused';

it.each([
  [[refused, refused, refused], []],
  [
    ['connecting', refused, refused, refused, 'bye'],
    ['  connecting', '  …', '  bye'],
  ],
])('quotes the decisive line of %j once, and marks its place at most once', async (lines, rest) => {
  const diagnosis = await diagnose(createApp(endedWith('Command exited with status 1')), write(...lines));
  const state = {
    result: { deploymentId: 'id', version: '1' },
    affected: ['/web'],
    progress: {},
    options: {},
    lastCheck: { diagnoses: [diagnosis] },
  } as unknown as DeploymentState;
  const [, sentence, ...output] = createDeploymentError('DEPLOYMENT_FAILED', state).message.split('\n');
  expect(sentence).toContain(refused);
  expect(output).toEqual(rest);
});

const starting = { app: '/web', kind: 'starting', reason: { type: 'start' }, sentence: 'starts' };
const observed = (rule: string) => ({ ...starting, observations: [{ rule, fact: 'A fact.', remedy: 'An edit.' }] });

it.each([
  ['a check that never passes', observed('check-address'), /^\/web: A fact\. An edit\.(\n|$)/, false],
  ['a port that may still open', observed('other-port'), /^\/web: A fact\. An edit\.\n/, true],
  ['a blocked host', { ...starting, blocked: [{ name: 'db', pattern: 'db' }] }, /^\/web: db is blocked/, true],
  ['a crash', { ...starting, kind: 'ended', lines: [] }, /^\/web: Its task has failed/, true],
  ['a full cluster', { ...starting, kind: 'unplaced', sentence: 'no cpus' }, /^\/web: no cpus/, true],
])('the hint of a timeout begins with %s', (_, diagnosis, start, suggestsWaiting) => {
  for (const isClusterRemoved of [false, true]) {
    const lastCheck = { diagnoses: [{ ...starting, app: '/slow' }, diagnosis] };
    const options = { isClusterRemoved };
    const state = { result: {}, affected: ['/web'], progress: {}, options, hasResponded: true, lastCheck };
    const { hint } = createDeploymentError('DEPLOYMENT_TIMEOUT', state as never);
    expect(hint).toMatch(start);
    expect(hint?.includes('To wait longer')).toBe(suggestsWaiting);
  }
});
