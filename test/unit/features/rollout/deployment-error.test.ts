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
