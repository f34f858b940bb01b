import { expect, it } from 'vitest';
import { describeNodeFailure } from '../../../../src/cluster/nodes/node-failure.ts';
import { inspectFailures } from '../../../../src/runtime/docker/failures.ts';

it.each([
  ['under a memory limit', 2 ** 30, true, '(SIGKILL, perhaps out of memory) and is being restarted'],
  ['without a limit', 0, true, '(SIGKILL) and is being restarted'],
  ['on request', 2 ** 30, false, '(SIGKILL)'],
])('explains the kill of an upstream server %s', async (_, Memory, Restarting, end) => {
  const inspect = async () => ({ State: { ExitCode: 137, Restarting }, HostConfig: { Memory } });
  const plan = { name: 'demo', nodes: [{ units: [{ id: 'marathon', services: [{ engine: 'mesos' }] }] }] };
  const [failure] = await inspectFailures({ getContainer: () => ({ inspect }) } as never, plan as never);
  expect(describeNodeFailure('node-1', failure!).message).toBe(`marathon ended with exit code 137 ${end}`);
});
