import { existsSync } from 'node:fs';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setImmediate } from 'node:timers/promises';
import { expect, onTestFinished, test } from 'vitest';
import type { AgentTask } from '#protocols/mesos/agent-records';
import type { TaskInfo } from '#protocols/mesos/types';
import { eventually } from '#test/support/eventually';
import { createManualClock } from '#test/support/manual-clock';
import { superviseTask, type TaskEnd } from '../../../../src/agent/tasks/lifecycle.ts';
import type { TaskSpec } from '../../../../src/agent/tasks/task-spec.ts';

/**
 * Supervises a running task that ends when the test says so.
 * @param runningForMs is given for a task that the agent's previous run started
 */
async function supervise(fields: Partial<TaskInfo> = {}, runningForMs?: number, inDocker = false) {
  const secretsFolder = await mkdtemp(join(tmpdir(), 'devcluster-secrets-'));
  onTestFinished(() => rm(secretsFolder, { recursive: true, force: true }));
  const info = { name: 'task', task_id: { value: 'task' }, agent_id: { value: 'agent' }, ...fields };
  const task: AgentTask = { info, frameworkId: 'f', executorId: 'e', containerId: 'c', statuses: [], pending: [] };
  const clock = createManualClock();
  const ended = Promise.withResolvers<TaskEnd>();
  const gracePeriods: number[] = [];
  const forcedKills: number[] = [];
  const prober = { probe: async () => ({ kind: 'tcp' as const, connected: true }) };
  const checks = { prober, environment: {}, directory: '/sandbox' };
  const downtime = { rebooted: false, stopped: false };
  const run = superviseTask({
    task,
    spec: { task: info, containerStatus: {}, secretsFolder, reportsKilling: true, inDocker } as unknown as TaskSpec,
    runner: {
      start: async () => ({ checks }),
      resume: async () => ({ checks, runningForMs: runningForMs ?? 0 }),
      ended: ended.promise,
      kill: (graceMs) => void gracePeriods.push(graceMs),
      release() {},
    },
    clock,
    sendUpdate: ({ state }) => void task.statuses.push({ task_id: info.task_id, state }),
    noteKill() {},
    findRequestedGraceMs: () => undefined,
    onForcedKill: (graceMs) => void forcedKills.push(graceMs),
    onOver() {},
    resumed: runningForMs ? { downtime, gone: { state: 'TASK_LOST', source: 'SOURCE_AGENT' } } : undefined,
  });
  await run.launched;
  return {
    run,
    clock,
    secretsFolder,
    gracePeriods,
    forcedKills,
    end: ended.resolve,
    state: () => task.statuses.at(-1)?.state,
  };
}

test("a task's secret files are removed when it ends", async () => {
  const { secretsFolder, end } = await supervise();
  await writeFile(join(secretsFolder, '0'), 'password');
  end({ commandEnd: { status: 0 } });
  await eventually(() => expect(existsSync(secretsFolder)).toBe(false));
});

test("a task's end is reported only when all of its output is in the sandbox", async () => {
  const { end, state } = await supervise();
  const output = Promise.withResolvers<void>();
  end({ commandEnd: { status: 0 }, settled: output.promise });
  await setImmediate();
  expect(state()).toBe('TASK_RUNNING');
  output.resolve();
  await setImmediate();
  expect(state()).toBe('TASK_FINISHED');
});

test("a health check doesn't report a task as running again while it is being killed", async () => {
  const { run, clock, state } = await supervise({ health_check: { type: 'TCP', tcp: { port: 1 }, delay_seconds: 1 } });
  run.kill();
  clock.advance(1000);
  await setImmediate();
  expect(state()).toBe('TASK_KILLING');
});

test("a restart of the agent doesn't extend a task's max_completion_time", async () => {
  const { clock, gracePeriods } = await supervise({ max_completion_time: { nanoseconds: 60e9 } }, 45_000);
  clock.advance(14_999);
  expect(gracePeriods).toEqual([]);
  clock.advance(1);
  expect(gracePeriods).toEqual([0]);
});

test.each([
  ['a container that has exited by itself', false, true, { status: 0 }],
  ['a container that SIGTERM has ended', false, true, { signal: 'SIGTERM' }],
  ['a container with the status 137', true, true, { status: 137 }],
  ['a container that SIGKILL has ended', true, true, { signal: 'SIGKILL' }],
  ['a container without a status', true, true, undefined],
  ['a command whose children may have outlived it', true, false, { status: 0 }],
] as const)('after the grace period, %s counts as killed: %s', async (_, isKilled, inDocker, commandEnd) => {
  const { run, clock, end, forcedKills } = await supervise({}, undefined, inDocker);
  run.kill();
  clock.advance(60_000);
  end({ commandEnd });
  await setImmediate();
  expect(forcedKills).toHaveLength(isKilled ? 1 : 0);
});
