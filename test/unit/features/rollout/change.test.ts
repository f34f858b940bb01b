import { expect, it, vi } from 'vitest';
import { sendChange, toChange } from '../../../../src/features/rollout/change.ts';

it.each([
  ['devcluster.restarted', 0],
  ['team', 1],
])('puts a pod that only lacks its label %s %d times', async (label, count) => {
  const containers = [{ name: 'a', resources: { cpus: 1, mem: 32 }, exec: { command: { shell: 'serve' } } }];
  const pod = { id: '/pod', containers };
  const spec = { ...pod, labels: { [label]: 'value' } };
  const marathon = { pods: async () => [{ id: '/pod', spec }], putPod: vi.fn(), putApps: vi.fn() };
  await sendChange(marathon as never, toChange({ apps: [pod], groups: [] }), {});
  expect(marathon.putPod).toHaveBeenCalledTimes(count);
});
