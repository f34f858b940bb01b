import { expect, it } from 'vitest';
import { findTestedLocalPorts } from '../../../../src/runtime/allocation/task-ports.ts';
import { allocationRequest } from '../allocations.ts';

it("avoids a taken task port where the system doesn't list its listeners", async () => {
  const takenPorts = new Set<number>();
  const system = {
    hasListenerTable: () => false,
    findBindError: async (_address: string, port: number) => (takenPorts.has(port) ? 'EADDRINUSE' : undefined),
  };
  const taken = { claims: [], listeners: [] };
  const search = { taken, servicePorts: new Set<number>(), ephemeral: { begin: 49_152, end: 65_535 }, key: 'test' };
  const findRange = async () =>
    (await findTestedLocalPorts(allocationRequest('test'), undefined, search, system))[0]!.taskPorts;
  const port = (await findRange()).begin + 1;
  takenPorts.add(port);
  const { begin, end } = await findRange();
  expect(port < begin || port > end).toBe(true);
});
