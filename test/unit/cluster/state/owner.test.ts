import { describe, expect, it, vi } from 'vitest';
import { advanceTime, assertSeedIsSupported } from '../../../../src/cluster/nodes/determinism.ts';
import { assertSameOwner, createProcessOwner, isOwnerAlive } from '../../../../src/cluster/state/owner.ts';
import { applyDefaults } from '../../../../src/config/defaults.ts';
import type { ClusterPlan } from '../../../../src/topology/types.ts';
import { fakeRuntime } from '../fakes.ts';

describe('an owner', () => {
  it('is alive as long as this process runs', () => {
    const owner = createProcessOwner();
    expect(isOwnerAlive(owner)).toBe(true);
    expect(isOwnerAlive({ ...owner, startTime: '1', utc: '1' })).toBe(false);
  });

  it('is still found after the clock was set', () => {
    const owner = createProcessOwner();
    vi.useFakeTimers({ now: Date.now() + 24 * 3600_000 });
    expect(isOwnerAlive(owner)).toBe(true);
    vi.useRealTimers();
  });

  it('is gone after a reboot, even if another process has its pid', () => {
    expect(isOwnerAlive({ ...createProcessOwner(), boot: 'another' })).toBe(false);
  });

  it("doesn't take over clusters of others", () => {
    const owner = createProcessOwner();
    const taken = expect.objectContaining({ code: 'CLUSTER_EXISTS', kind: 'conflict' });
    expect(() => assertSameOwner({ name: 'dev' }, owner)).toThrow(taken);
    expect(() => assertSameOwner({ name: 'dev', owner: createProcessOwner() }, owner)).toThrow(taken);
    expect(() => assertSameOwner({ name: 'dev', owner }, owner)).not.toThrow();
    expect(() => assertSameOwner({ name: 'dev', owner }, undefined)).not.toThrow();
  });
});

describe('upstream programs', () => {
  it('refuse a seed', () => {
    const config = applyDefaults({ seed: 'x', components: { zookeeper: { engine: 'mesos' } } }, 'dev');
    expect(() => assertSeedIsSupported(config, 'embedded')).toThrow(
      expect.objectContaining({ code: 'SEED_NOT_POSSIBLE', kind: 'missing' }),
    );
    expect(() => assertSeedIsSupported(applyDefaults({ seed: 'x' }, 'dev'), 'embedded')).not.toThrow();
  });

  it('refuse to advance the clock', async () => {
    const service = { component: 'marathon', engine: 'mesos' };
    const plan = { nodes: [{ name: 'node-1', units: [{ services: [service] }] }] } as unknown as ClusterPlan;
    await expect(advanceTime(fakeRuntime(), plan, plan.nodes, 1)).rejects.toMatchObject({
      code: 'CLOCK_NOT_POSSIBLE',
      kind: 'missing',
    });
  });
});
