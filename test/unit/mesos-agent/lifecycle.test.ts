import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { beforeEach, expect, test } from 'vitest';
import type { Agent } from '../../../src/embedded/mesos-agent/agent.ts';
import type { Journal } from '../../../src/embedded/mesos-agent/journal.ts';
import type { RunningCommand } from '../../../src/embedded/mesos-agent/processes/commands.ts';
import { applyEntry, emptyRecords, findAgentTask } from '../../../src/embedded/mesos-agent/records.ts';
import { superviseTask, type TaskUpdate } from '../../../src/embedded/mesos-agent/tasks/lifecycle.ts';
import type { TaskSpec } from '../../../src/embedded/mesos-agent/tasks/task-spec.ts';
import { startTask } from '../../../src/embedded/mesos-agent/tasks/tasks.ts';
import { defaultBudgets } from '../../../src/protocols/budgets.ts';
import type { CommandEnd } from '../../../src/protocols/mesos/task-record.ts';
import { withResolvers } from '../../../src/support/async/promises.ts';
import { noLogger } from '../../../src/support/logging/logger.ts';
import { eventually } from '../../support/eventually.ts';
import { createManualClock } from '../../support/manual-clock.ts';

let workDir: string;

beforeEach(async () => {
  workDir = await mkdtemp(`${tmpdir()}/devcluster-life-`);
  return () => rm(workDir, { recursive: true, force: true });
});

/** A task whose process starts and ends when the test says so. */
function launch(flags = { httpCommandExecutor: true }) {
  const records = emptyRecords();
  const journal = { records, record: (entry) => applyEntry(records, entry) } as Journal;
  const info = { name: 'task', task_id: { value: 'task' }, agent_id: { value: 'agent' }, command: { value: 'run' } };
  const fid = 'framework';
  journal.record({
    k: 'framework',
    id: fid,
    info: { user: '', name: '', checkpoint: true, capabilities: [{ type: 'TASK_KILLING_STATE' }] },
  });
  const executor = { executor_id: info.task_id };
  const directory = `${workDir}/sandbox`;
  journal.record({ k: 'executor', kind: 'command', info: executor, fid, container: 'container', directory });
  journal.record({ k: 'task', info, fid, eid: 'task', container: 'container' });

  const asked = withResolvers();
  const started = withResolvers<RunningCommand>();
  const exited = withResolvers<CommandEnd | undefined>();
  const did: string[] = [];
  const container: RunningCommand = {
    pid: 4711,
    exited: exited.promise,
    kill: (graceMs) => did.push(`kill ${graceMs}`),
    release: () => did.push('release'),
  };
  const clock = createManualClock();
  const agent = {
    context: { appClock: clock, log: noLogger, env: {} },
    flags: { workDir, advertiseIp: '127.0.0.1', runsProcesses: true, budgets: defaultBudgets, ...flags },
    journal,
    tools: {
      clock,
      workDir,
      commands: {
        launch() {
          asked.resolve();
          return started.promise;
        },
      },
      userIds: async () => undefined,
    },
    updates: { added: () => {} },
    outputBudget: { watch() {}, finish() {} },
    gc: { add: () => did.push('ended') },
    runs: new Map(),
    endListeners: new Map(),
    terminatingFrameworks: new Set(),
    counters: {},
  } as unknown as Agent;
  const task = findAgentTask(records, fid, 'task')!;
  startTask(agent, task, records.frameworks.get(fid)!.executors.get('task')!);
  return {
    task,
    run: agent.runs.get(task)!,
    did,
    /** Resolves when everything is prepared, and the process is about to start. */
    prepared: asked.promise,
    start: () => started.resolve(container),
    end: exited.resolve,
    states: () => task.pending.map(({ state }) => state),
  };
}

const policy = { grace_period: { nanoseconds: 60e9 } };

test('a process that is killed while it starts gets its grace period, and every state is reported', async () => {
  const { run, did, prepared, start, end, states } = launch();
  await prepared;
  run.kill(policy);
  start();
  await eventually(() => expect(did).toHaveLength(1));
  expect(did).toEqual(['kill 60000']);
  end({ status: 0 });
  await eventually(() => expect(did).toContain('ended'));
  expect(states()).toEqual(['TASK_STARTING', 'TASK_RUNNING', 'TASK_KILLING', 'TASK_KILLED']);
});

test('a process that starts while the agent ends is left to the next agent', async () => {
  const { run, did, prepared, start, states } = launch();
  await prepared;
  run.release();
  start();
  await eventually(() => expect(did).toEqual(['release']));
  expect(states()).toEqual([]);
});

test('a second kill can only shorten the grace period', async () => {
  const { run, task, did, prepared, start, states } = launch();
  const grace = (seconds: number) => ({ grace_period: { nanoseconds: seconds * 1e9 } });
  await prepared;
  start();
  await eventually(() => expect(states()).toContain('TASK_RUNNING'));
  for (const seconds of [10, 60, 2]) {
    run.kill(grace(seconds));
    // What the next agent would go on with.
    expect(task.killed).toEqual({ cause: 'asked', graceMs: Math.min(seconds, 10) * 1000 });
  }
  run.kill();
  expect(did).toEqual(['kill 10000', 'kill 2000']);
});

test('the default command executor ignores the policy of a kill, as in Mesos', async () => {
  const { run, did, prepared, start, states } = launch({ httpCommandExecutor: false });
  await prepared;
  start();
  await eventually(() => expect(states()).toContain('TASK_RUNNING'));
  run.kill(policy);
  run.kill({ grace_period: { nanoseconds: 0 } });
  expect(did).toEqual(['kill 3000']);
});

test("a task that an earlier agent started keeps its check's last result, also at its end", async () => {
  const check_status = { type: 'COMMAND' as const, command: { exit_code: 3 } };
  const info = {
    name: 'task',
    task_id: { value: 'task' },
    agent_id: { value: 'agent' },
    check: { type: 'COMMAND' as const, command: { command: { value: 'check' } } },
  };
  const running = { task_id: info.task_id, state: 'TASK_RUNNING' as const, check_status };
  const updates: TaskUpdate[] = [];
  const over = withResolvers();
  superviseTask({
    task: { info, frameworkId: 'f', executorId: 'e', containerId: 'c', statuses: [running], pending: [] },
    spec: { task: info, containerStatus: {}, secretsFolder: `${workDir}/secrets` } as unknown as TaskSpec,
    runner: {
      start: () => Promise.reject(new Error('it runs already')),
      resume: async () => ({}),
      ended: Promise.resolve({ how: { status: 0 } }),
      kill() {},
      release() {},
    },
    clock: createManualClock(),
    sendUpdate: (update) => void updates.push(update),
    noteKill() {},
    onOver: over.resolve,
    resumed: { downtime: { rebooted: false, stopped: false }, gone: { state: 'TASK_LOST', source: 'SOURCE_AGENT' } },
  });
  await over.promise;
  expect(updates).toMatchObject([{ state: 'TASK_FINISHED', check_status }]);
});
