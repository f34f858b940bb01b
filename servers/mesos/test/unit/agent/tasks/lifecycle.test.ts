import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { beforeEach, describe, expect, test } from 'vitest';
import { defaultBudgets } from '#protocols/devcluster/budgets';
import { applyEntry, emptyRecords, findAgentTask, getTaskState } from '#protocols/mesos/agent-records';
import type { CommandEnd } from '#protocols/mesos/task-record';
import { noLogger } from '#support/logging/logger';
import { eventually } from '#test/support/eventually';
import { createManualClock } from '#test/support/manual-clock';
import type { Agent } from '../../../../src/agent/agent.ts';
import type { Journal } from '../../../../src/agent/journal.ts';
import type { RunningCommand } from '../../../../src/agent/processes/commands.ts';
import { createGracefulStops } from '../../../../src/agent/tasks/graceful-stops.ts';
import { superviseTask, type TaskUpdate } from '../../../../src/agent/tasks/lifecycle.ts';
import { sendStatusUpdate } from '../../../../src/agent/tasks/statuses.ts';
import type { TaskSpec } from '../../../../src/agent/tasks/task-spec.ts';
import { startTask } from '../../../../src/agent/tasks/tasks.ts';

let workDir: string;

beforeEach(async () => {
  workDir = await mkdtemp(`${tmpdir()}/devcluster-life-`);
  return () => rm(workDir, { recursive: true, force: true });
});

const fid = 'framework';

/** An agent with one framework. It starts processes with `launchCommand`, and calls `onExecutorEnd` for each executor. */
function createAgent(launchCommand: () => Promise<RunningCommand>, onExecutorEnd = () => {}, flags = {}): Agent {
  const records = emptyRecords();
  const journal = { records, record: (entry) => applyEntry(records, entry) } as Journal;
  journal.record({
    k: 'framework',
    id: fid,
    info: { user: '', name: '', checkpoint: true, capabilities: [{ type: 'TASK_KILLING_STATE' }] },
  });
  const clock = createManualClock();
  return {
    context: { appClock: clock, log: noLogger, env: {} },
    flags: { workDir, advertiseIp: '127.0.0.1', runsProcesses: true, budgets: defaultBudgets, ...flags },
    journal,
    tools: {
      clock,
      workDir,
      commands: { launch: launchCommand },
      userIds: async () => undefined,
      waitForRouter: async () => {},
      prepareProcessTrust: async () => ({}),
    },
    updates: { added: () => {} },
    outputBudget: { watch() {}, finish() {} },
    outputRecorder: { start() {}, stop() {} },
    gc: { add: onExecutorEnd },
    gracefulStops: createGracefulStops(clock),
    runs: new Map(),
    endListeners: new Map(),
    terminatingFrameworks: new Set(),
    counters: {},
  } as unknown as Agent;
}

/** A task whose process starts and ends when the test says so. */
function launch(flags = { httpCommandExecutor: true }, journalFailure?: string) {
  const asked = Promise.withResolvers<void>();
  const started = Promise.withResolvers<RunningCommand>();
  const exited = Promise.withResolvers<CommandEnd | undefined>();
  const did: string[] = [];
  const container: RunningCommand = {
    pid: 4711,
    exited: exited.promise,
    kill: (graceMs) => did.push(`kill ${graceMs}`),
    release: () => did.push('release'),
  };
  const launchCommand = () => {
    asked.resolve();
    return started.promise;
  };
  const agent = createAgent(launchCommand, () => void did.push('ended'), flags);
  const journal = Object.assign(agent.journal, { failure: journalFailure });
  const { records } = journal;
  const info = { name: 'task', task_id: { value: 'task' }, agent_id: { value: 'agent' }, command: { value: 'run' } };
  const executor = { executor_id: info.task_id };
  const directory = `${workDir}/sandbox`;
  journal.record({ k: 'executor', kind: 'command', info: executor, fid, container: 'container', directory });
  journal.record({ k: 'task', info, fid, eid: 'task', container: 'container' });
  const task = findAgentTask(records, fid, 'task')!;
  startTask(agent, task, records.frameworks.get(fid)!.executors.get('task')!);
  return {
    agent,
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

test("a task fails without being started while the journal can't be written", () => {
  const { task, run } = launch(undefined, 'the disk is full');
  expect(task.pending).toMatchObject([
    { state: 'TASK_FAILED', message: 'Failed to launch container: the disk is full' },
  ]);
  expect(run).toBeUndefined();
});

test("a status that comes after a task's end is dropped", async () => {
  const { agent, task, did, start, end, states } = launch();
  start();
  end({ status: 0 });
  await eventually(() => expect(did).toContain('ended'));
  sendStatusUpdate(agent, task, { state: 'TASK_RUNNING', source: 'SOURCE_EXECUTOR' });
  expect(states()).toEqual(['TASK_STARTING', 'TASK_RUNNING', 'TASK_FINISHED']);
});

describe('the tasks of a default executor', () => {
  /**
   * Starts a task for each of these groups, and ends the first task with this exit status.
   * @returns the states of the tasks afterwards
   */
  async function endFirstTask(groups: readonly string[], status: number) {
    const exits: ((end: CommandEnd) => void)[] = [];
    const agent = createAgent(async () => {
      const exited = new Promise<CommandEnd>((resolve) => exits.push(resolve));
      return { pid: 4711, exited, kill() {}, release() {} };
    });
    const { journal } = agent;
    const executor = { executor_id: { value: 'pod' } };
    journal.record({
      k: 'executor',
      kind: 'default',
      info: executor,
      fid,
      container: 'pod',
      directory: `${workDir}/pod`,
    });
    const pod = journal.records.frameworks.get(fid)!.executors.get('pod')!;
    for (const [index, group] of groups.entries()) {
      const name = `task-${index}`;
      const info = { name, task_id: { value: name }, agent_id: { value: 'agent' }, command: { value: 'run' } };
      journal.record({ k: 'task', info, fid, eid: 'pod', container: name, group });
      const task = pod.tasks.get(name)!;
      startTask(agent, task, pod);
      await agent.runs.get(task)!.launched;
    }
    exits[0]!({ status });
    await eventually(() => expect(agent.runs.size).toBeLessThan(groups.length));
    return [...pod.tasks.values()].map(getTaskState);
  }

  test('keep running when a task of their group finishes', async () => {
    expect(await endFirstTask(['a', 'a'], 0)).toEqual(['TASK_FINISHED', 'TASK_RUNNING']);
  });

  test('are killed only by a failure in their own group', async () => {
    expect(await endFirstTask(['a', 'a', 'b'], 1)).toEqual(['TASK_FAILED', 'TASK_KILLING', 'TASK_RUNNING']);
  });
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
  const over = Promise.withResolvers<void>();
  superviseTask({
    task: { info, frameworkId: 'f', executorId: 'e', containerId: 'c', statuses: [running], pending: [] },
    spec: { task: info, containerStatus: {}, secretsFolder: `${workDir}/secrets` } as unknown as TaskSpec,
    runner: {
      start: () => Promise.reject(new Error('it runs already')),
      resume: async () => ({}),
      ended: Promise.resolve({ commandEnd: { status: 0 } }),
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
