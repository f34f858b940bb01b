import { expect, it, vi } from 'vitest';
import type { Diagnosis } from '../../../../../src/features/diagnosis/diagnose.ts';
import type { Finding } from '../../../../../src/features/preflight/types.ts';
import { selectBlockingFindings } from '../../../../../src/features/rollout/internal/dead-end.ts';
import type { DeploymentState } from '../../../../../src/features/rollout/internal/deployment-state.ts';
import { findFatalErrorCode } from '../../../../../src/features/rollout/internal/verdict.ts';

const diagnosis = (kind: Diagnosis['kind'], app = '/web', hopeless = false) =>
  ({ kind, app, hopeless, ...(kind === 'starting' && { reason: { type: 'start' } }) }) as Diagnosis;
const placement = { app: '/db', blocks: 'placement' } as Finding;
const launch = { app: '/web', blocks: 'launch' } as Finding;

const explain = (diagnoses: Diagnosis[], findProblems = async () => [placement, launch]) =>
  selectBlockingFindings({ options: { verification: { findProblems } } } as unknown as DeploymentState, diagnoses);

it.each([
  [
    "explains a waiting app with any app's placement",
    [diagnosis('starting', '/db'), diagnosis('unplaced')],
    [placement],
  ],
  ["explains a crash with the app's own findings", [diagnosis('ended')], [launch]],
  ["doesn't explain a crash with another app's findings", [diagnosis('ended', '/api')], []],
  ['explains nothing while an app is starting', [diagnosis('starting')], []],
])('%s', async (_, diagnoses, findings) => {
  expect(await explain(diagnoses)).toEqual(findings);
});

it('explains nothing if the preflight check fails', async () => {
  expect(await explain([diagnosis('unplaced')], () => Promise.reject(new Error('unreachable')))).toEqual([]);
});

const hopelessCrash = diagnosis('ended', '/web', true);

it.each([
  ['fails after hopeless crashes', [diagnosis('unplaced', '/db'), hopelessCrash], [], false, 'DEPLOYMENT_FAILED'],
  ["fails if an app can't launch", [diagnosis('ended')], [placement, launch], false, 'DEPLOYMENT_FAILED'],
  ["times out if an app can't be placed", [diagnosis('unplaced')], [placement], false, 'DEPLOYMENT_TIMEOUT'],
  ['goes on after a crash without a known cause', [diagnosis('ended')], [], false, undefined],
  ['goes on while another app starts', [hopelessCrash, diagnosis('starting', '/db')], [launch], false, undefined],
  ['goes on if apps may exit', [hopelessCrash], [launch], true, undefined],
])('a deployment %s', (_, diagnoses, blockingFindings, mayEnd, code) => {
  expect(findFatalErrorCode(diagnoses, blockingFindings, mayEnd)).toBe(code);
});

it("doesn't run the preflight check while apps only start", async () => {
  const findProblems = vi.fn(async () => []);
  await explain([diagnosis('starting')], findProblems);
  expect(findProblems).not.toHaveBeenCalled();
});
