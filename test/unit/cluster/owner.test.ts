import { describe, expect, it, vi } from 'vitest';
import { advanceTime, refuseSeed } from '../../../src/cluster/app-time.ts';
import { isOwnerAlive, ownThisProcess, refuseOtherOwner } from '../../../src/cluster/owner.ts';
import { applyDefaults } from '../../../src/config/defaults.ts';
import type { ClusterPlan } from '../../../src/plan/types.ts';
import { fakeRuntime } from './fakes.ts';

describe('an owner', () => {
  it('is alive as long as this process runs', () => {
    const owner = ownThisProcess();
    expect(isOwnerAlive(owner)).toBe(true);
    expect(isOwnerAlive({ ...owner, startTime: `${owner.startTime}1` })).toBe(false);
  });

  it('is still found after the clock was set', () => {
    const owner = ownThisProcess();
    vi.useFakeTimers({ now: Date.now() + 24 * 3600_000 });
    expect(isOwnerAlive(owner)).toBe(true);
    vi.useRealTimers();
  });

  it('is gone after a reboot, even if another process has its pid', () => {
    expect(isOwnerAlive({ ...ownThisProcess(), boot: 'another' })).toBe(false);
  });

  it("doesn't take over clusters of others", () => {
    const owner = ownThisProcess();
    const taken = expect.objectContaining({ code: 'CLUSTER_EXISTS', kind: 'conflict' });
    expect(() => refuseOtherOwner({ name: 'dev' }, owner)).toThrow(taken);
    expect(() => refuseOtherOwner({ name: 'dev', owner: ownThisProcess() }, owner)).toThrow(taken);
    expect(() => refuseOtherOwner({ name: 'dev', owner }, owner)).not.toThrow();
    expect(() => refuseOtherOwner({ name: 'dev', owner }, undefined)).not.toThrow();
  });
});

describe('upstream programs', () => {
  it('refuse a seed', () => {
    const config = applyDefaults({ seed: 'x', components: { zookeeper: { engine: 'mesos' } } }, 'dev');
    expect(() => refuseSeed(config, 'embedded')).toThrow(
      expect.objectContaining({ code: 'SEED_NOT_POSSIBLE', kind: 'missing' }),
    );
    expect(() => refuseSeed(applyDefaults({ seed: 'x' }, 'dev'), 'embedded')).not.toThrow();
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
