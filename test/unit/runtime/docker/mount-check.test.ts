import { expect, it, vi } from 'vitest';
import { applyDefaults } from '../../../../src/config/defaults.ts';
import { canMountFolder } from '../../../../src/runtime/docker/mount-check.ts';
import { makePlan } from '../../../../src/topology/plan.ts';
import { makeAllocation } from '../../cluster/fakes.ts';

const config = applyDefaults({ nodes: 1 }, 'test');
const plan = makePlan({ config, allocation: makeAllocation(config), runtime: 'docker', engine: 'embedded' });

it.each([
  { exitCode: 0, isVisible: true },
  { exitCode: 2, isVisible: false },
])('believes a started container if Docker shows no file: $isVisible', async ({ exitCode, isVisible }) => {
  const container = {
    inspect: async () => ({ Image: 'node' }),
    infoArchive: () => Promise.reject(Object.assign(new Error('not found'), { statusCode: 404 })),
    start: async () => {},
    wait: async () => ({ StatusCode: exitCode }),
    remove: vi.fn(),
  };
  const docker = { getContainer: () => container, createContainer: async () => container };
  expect(await canMountFolder(docker as never, plan, import.meta.dirname)).toBe(isVisible);
  expect(container.remove).toHaveBeenCalled();
});
