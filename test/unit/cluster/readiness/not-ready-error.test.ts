import { expect, it } from 'vitest';
import { createNotReadyError } from '../../../../src/cluster/readiness/not-ready-error.ts';

it("has the last 15 lines of an upstream program's log in its details, without the stack trace", async () => {
  const lines = Array.from({ length: 20 }, (_, i) => `line ${i}`);
  const runtime = {
    inspect: async () => [],
    logs: () => [...lines, '    @     0x7f3a google::LogMessage::Fail()'].map((text) => ({ text })),
  };
  const plan = { nodes: [{ name: 'node-1', units: [{ services: [{ component: 'mesos-agent', engine: 'mesos' }] }] }] };
  const failure = { node: 'node-1', component: 'mesos-agent', reason: 'it exited with 1', pending: [] };
  const { details } = await createNotReadyError({ runtime, plan } as never, failure as never);
  expect(details).toMatchObject({ log: lines.slice(5) });
});
