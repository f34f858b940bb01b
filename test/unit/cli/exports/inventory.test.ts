import { describe, expect, it } from 'vitest';
import { buildInventory } from '../../../../src/cli/exports/inventory.ts';
import { applyDefaults } from '../../../../src/config/defaults.ts';
import type { RuntimeKind } from '../../../../src/config/types.ts';
import { makePlan } from '../../../../src/topology/plan.ts';
import { makeAllocation } from '../../cluster/fakes.ts';

interface Inventory {
  all: { vars: object; hosts: Record<string, Record<string, unknown>> };
}

function inventoryOf(runtime: RuntimeKind, inNodes: boolean) {
  const config = applyDefaults({}, 'shop');
  const plan = makePlan({ config, allocation: makeAllocation(config), runtime, engine: 'embedded' });
  const { vars, hosts } = (buildInventory(plan, { inNodes }) as Inventory).all;
  return { vars, host: hosts['node-1']! };
}

describe('an inventory', () => {
  it.each(['process', 'docker'] as const)('runs tasks on this machine, as each host says: %s', (runtime) => {
    const { vars, host } = inventoryOf(runtime, false);
    expect([vars, host]).toMatchObject([{ ansible_connection: 'local' }, { ansible_connection: 'local' }]);
  });

  it('with --in-nodes is that of the first two releases', () => {
    const { vars, host } = inventoryOf('docker', true);
    expect(host).toMatchObject({
      ansible_connection: 'community.docker.docker',
      ansible_host: inventoryOf('docker', false).host.node_container,
    });
    expect(host).not.toHaveProperty('node_container');
    expect(Object.keys(vars).filter((name) => name.startsWith('ansible_'))).toEqual([]);
    const local = inventoryOf('process', true).host;
    expect(local).toMatchObject({ ansible_connection: 'local', ansible_host: local.node_address });
  });
});
