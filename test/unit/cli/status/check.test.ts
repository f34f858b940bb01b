import { expect, it } from 'vitest';
import type { AppRow } from '../../../../src/cli/status/app-rows.ts';
import { checkCluster } from '../../../../src/cli/status/check.ts';
import type { CommandContext } from '../../../../src/cli/table/spec.ts';
import { appStates } from '../../../../src/features/app-state/state.ts';

const context = { signal: new AbortController().signal, progress: { warn() {} } } as unknown as CommandContext;
const status = { state: 'running', marathon: { leader: 'node-1', apps: 1, deployments: 0 }, troubles: [] } as const;

it.each(appStates)('checks a sound cluster with an app that is %s', async (state) => {
  const row = { document: { id: '/web', state }, state: {} } as AppRow;
  const expected = ['running', 'stopped', 'intercepted'].includes(state) ? 0 : 7;
  expect(await checkCluster(context, status, async () => [row])).toBe(expected);
});

it("doesn't count apps that can't be read as healthy", async () => {
  expect(await checkCluster(context, status, () => Promise.reject(new Error('no response')))).toBe(4);
});
