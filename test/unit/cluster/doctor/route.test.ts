import { expect, it } from 'vitest';
import { predictRoute } from '../../../../src/cluster/doctor/route.ts';
import { applyDefaults } from '../../../../src/config/defaults.ts';
import type { RawConfig } from '../../../../src/config/types.ts';
import type { EngineMachine } from '../../../../src/runtime/docker/engine/machine.ts';

const predictForDesktop = (network: NonNullable<RawConfig['network']>) =>
  predictRoute({ sharesNetwork: false } as EngineMachine, applyDefaults({ network }, 'test'));

it('predicts a tunnel in place of published ports for an isolated cluster', () => {
  expect(predictForDesktop({ allowed: 'all' })).toBe('published');
  expect(predictForDesktop({ allowed: [] })).toBe('tunnel');
  expect(predictForDesktop({})).toBe('tunnel');
});

it('predicts that an isolated cluster with published ports is refused', () => {
  expect(() => predictForDesktop({ allowed: [], publish: '0.0.0.0' })).toThrow("The cluster can't be isolated");
});
