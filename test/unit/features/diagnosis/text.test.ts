import { expect, it } from 'vitest';
import { type Demand, describePortShortage } from '../../../../src/features/diagnosis/capacity.ts';
import { describeCause } from '../../../../src/features/diagnosis/text.ts';

it('names the constraints that no node satisfies', () => {
  const app: Demand = {
    cpus: 1,
    mem: 32,
    disk: 0,
    gpus: 0,
    role: '*',
    constraints: [
      ['rack', 'LIKE', 'b|c'],
      ['node', 'UNIQUE'],
    ],
  };
  const reasons = [{ reason: 'UnfulfilledConstraint', declined: 3, processed: 3 } as const];
  expect(describeCause(app, { kind: 'unplaced', reasons })).toBe(
    'waiting: no node satisfies its constraints: `rack LIKE b|c`, `node UNIQUE`',
  );
});

it('names fixed ports, and the ranges that nodes have', () => {
  const portDefinitions = [{ port: 8080, protocol: 'tcp' }] as const;
  const app: Demand = { cpus: 1, mem: 32, disk: 0, gpus: 0, role: '*', portDefinitions, requirePorts: true };
  const reasons = [{ reason: 'InsufficientPorts', declined: 3, processed: 3 } as const];
  expect(describeCause(app, { kind: 'unplaced', reasons })).toBe('waiting: no node has port 8080 free');
  const node = { total: {}, free: {}, ports: '31000-31099,31200-31299' };
  expect(describePortShortage([8080], [node])).toBe(
    'needs port 8080, nodes have only 31000-31099,31200-31299 for tasks',
  );
  expect(describePortShortage([31250], [node])).toBeUndefined();
  expect(describePortShortage([8080], [{ total: {}, free: {} }])).toBeUndefined();
});
