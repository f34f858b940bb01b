import { expect, it } from 'vitest';
import { describeBlockedLookups } from '../../../../src/features/diagnosis/blocked.ts';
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
  ['a check that never passes', observed('check-address'), /^\/web: A fact\. Apply the fix above/, false],
  ['a port that may still open', observed('other-port'), /^\/web: A fact\. Apply the fix above/, true],
  ['a blocked host', { ...starting, blocked: [{ name: 'db', pattern: 'db' }] }, /^\/web: db is blocked/, true],
  ['a crash', { ...starting, kind: 'ended', lines: [] }, /^\/web: Its task has failed/, true],
  ['a full cluster', { ...starting, kind: 'unplaced', sentence: 'no cpus' }, /^\/web: No node can run it/, true],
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

function formatError(diagnoses: unknown[]): string {
  const state = { result: {}, affected: ['/web'], progress: {}, options: {}, hasResponded: true };
  const { message, hint } = createDeploymentError('DEPLOYMENT_TIMEOUT', {
    ...state,
    lastCheck: { diagnoses },
  } as never);
  return `${message}\n${hint}`;
}

it('gives the fix that several apps share once', () => {
  const text = formatError([observed('refused'), { ...observed('refused'), app: '/api' }]);
  expect(text.match(/An edit/g)).toHaveLength(1);
  expect(text).toContain('/api: starts\n  A fact.\n  Fix: As for /web.');
});

it('gives the advice for blocked names once', () => {
  const blocked = ['a.test', 'b.test'].map((name) => ({ name, pattern: '*.test' }));
  const web = { ...starting, blocked, sentence: `starts; ${describeBlockedLookups(blocked)}` };
  const text = formatError([web, { ...web, app: '/api' }]);
  expect(text.match(/network\.aliases/g)).toHaveLength(1);
  expect(text).toContain('add `a.test: /APP`, `b.test: /APP` to');
  expect(text).toContain('/api: starts; a.test and b.test are blocked\n');
});

it('cuts each long line, and shows no part of a secret at any position', async () => {
  const secret = 'Zq8-open-sesame';
  for (let start = 480; start <= 500; start++) {
    const line = `${'x'.repeat(start)}${secret} ${'item, '.repeat(1000)}`;
    const app = createApp(endedWith('Command exited with status 1'));
    const text = formatError([await diagnose(app, write(`y${line}`, line), { secrets: async () => [secret] })]);
    expect(text).not.toContain('Z');
    expect(Math.max(...text.split('\n').map(({ length }) => length))).toBeLessThan(550);
  }
});
