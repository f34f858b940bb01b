import { expect, it } from 'vitest';
import type { GroupInput } from '../../../../src/clients/marathon.ts';
import { addPortIndexes, keepStoredPortIndexes } from '../../../../src/features/rollout/port-indexes.ts';
import { buildMarathonClient } from '../../../support/builders.ts';

const check = { protocol: 'HTTP' };
const stored = [
  { id: '/shop/alone', healthChecks: [{ ...check, portIndex: 0 }] },
  { id: '/shop/member', healthChecks: [check] },
];
const marathon = buildMarathonClient({ apps: async () => stored });

it('repeats the index only where Marathon has stored one', async () => {
  const apps = ['alone', 'member', 'new'].map((id) => ({ id, healthChecks: [check] }));
  expect(await keepStoredPortIndexes(marathon, { id: '/shop', apps })).toEqual({
    id: '/shop',
    apps: [{ id: 'alone', healthChecks: [{ ...check, portIndex: 0 }] }, apps[1], apps[2]],
  });
});

it.each([{ apps: [{ cmd: 'x' }] }, { apps: {} }, { apps: [null] }, { groups: [{ id: 1 }] }])(
  'leaves the invalid group %j for Marathon to reject',
  async (fields) => {
    const group = { id: '/shop', ...fields } as GroupInput;
    expect(await keepStoredPortIndexes(marathon, group)).toEqual(group);
  },
);

it('gives the index to the starting members that have the default port', () => {
  const members = { new: {}, kept: {}, portless: { portDefinitions: [] } };
  const apps = Object.entries(members).map(([id, fields]) => ({ id, healthChecks: [check], ...fields }));
  expect(addPortIndexes({ id: '/shop', apps }, ['/shop/new', '/shop/portless']).apps).toEqual([
    { id: 'new', healthChecks: [{ ...check, portIndex: 0 }] },
    apps[1],
    apps[2],
  ]);
});
