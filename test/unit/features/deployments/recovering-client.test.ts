import { expect, it } from 'vitest';
import { decideChangeOutcome } from '../../../../src/features/deployments/internal/change-outcome.ts';
import { withChangeRecovery } from '../../../../src/features/deployments/recovering-client.ts';

it('sends each definition as it was at its call, also while the leader is unknown', async () => {
  const sent: string[] = [];
  const client = withChangeRecovery({
    leader: () => new Promise(() => {}),
    app: async () => undefined,
    deployments: async () => [],
    putApp: async ({ id }: { id: string }) => ({ deploymentId: `${sent.push(id)}`, version: '' }),
  } as never);
  const app = { id: '' };
  await Promise.all(['/a', '/b'].map((id) => client.putApp(Object.assign(app, { id }))));
  expect(sent.sort()).toEqual(['/a', '/b']);
});

it('recognises a stored change of the legacy field `ports`', () => {
  const stateWith = (...ports: number[]) => {
    const portDefinitions = ports.map((port) => ({ port, protocol: 'tcp' }));
    const app = { id: '/a', cmd: 'a', version: new Date(ports.length).toISOString(), portDefinitions };
    return { apps: new Map([['/a', app as never]]), deployments: [], leader: undefined };
  };
  const change = { kind: 'patchApp', id: '/a', fields: { ports: [0, 0] } } as const;
  expect(decideChangeOutcome(change, stateWith(10_000), stateWith(10_000, 10_001)).kind).toBe('finished');
});
