import { expect, it } from 'vitest';
import { readDeployedInputs, withRecordedInputs } from '../../../../src/features/deploy/deployed-inputs.ts';
import type { BatchRun } from '../../../../src/features/deploy/types.ts';
import { createRepository } from '../../cli/init-repository.ts';

it.each([
  ['has succeeded', async () => ({ state: 'done' }), 'second'],
  ['was cancelled', async () => ({ state: 'failed' }), undefined],
  ['has failed', () => Promise.reject(new Error('crashed')), undefined],
])("keeps an app's inputs only after a success: %s", async (_, deploy, expected) => {
  const context = { env: { XDG_STATE_HOME: await createRepository({}) } } as unknown as BatchRun['context'];
  const toRun = (inputs: string) =>
    ({
      context,
      destination: { name: 't', cluster: {} },
      roots: ['/web'],
      steps: [{ id: '/web', inputs }],
    }) as BatchRun;
  await withRecordedInputs(toRun('first'), async () => ({ state: 'done' }) as never);
  await withRecordedInputs(toRun('second'), deploy as never).catch(() => {});
  expect((await readDeployedInputs(context, 't', ['/web'])).get('/web')).toBe(expected);
});
