import type { AgentMessage } from '../../protocols/mesos/agent-link.ts';
import type { RecordStream } from '../../protocols/mesos/record-stream.ts';
import type { Resource, TaskStatusReason } from '../../protocols/mesos/types.ts';
import type { Cancel, Clock } from '../../support/clock.ts';
import type { Scope } from '../../support/scope.ts';
import type { Lifecycle, ServiceContext } from '../service.ts';
import type { DockerContainerizer } from './docker/index.ts';
import type { AgentFlags } from './flags.ts';
import type { Journal } from './journal.ts';
import type { MasterLink } from './master/link.ts';
import type { StatusUpdates } from './master/updates.ts';
import type { RunningCommand } from './processes/commands.ts';
import type { AgentExecutor, AgentRecords, AgentTask } from './records.ts';
import type { SandboxGc } from './sandbox/gc.ts';
import type { OutputBudget } from './sandbox/output-budget.ts';
import { type AgentEnvironment, pidOf, taskPath } from './tasks/environment.ts';
import type { TaskRun } from './tasks/lifecycle.ts';
import type { TaskTools } from './tasks/prepare.ts';
import type { Trash } from './trash/trash.ts';

/** A running agent: what its parts share. What must survive a restart is in the journal's records. */
export interface Agent {
  /** `appClock` is the clock of tasks. */
  readonly context: ServiceContext & { appClock: Clock };
  readonly flags: AgentFlags;
  /** Closes what the parts have opened. */
  readonly scope: Scope;
  readonly life: Lifecycle;
  readonly journal: Journal;
  /** As configured or measured; the journal has what the master changed about them. */
  readonly resources: readonly Resource[];
  /** Milliseconds since 1970. */
  readonly startedAt: number;
  readonly tools: TaskTools;
  readonly updates: StatusUpdates;
  /** undefined: tasks with images can't run. */
  readonly docker: DockerContainerizer | undefined;
  readonly gc: SandboxGc;
  readonly trash: Trash;
  readonly outputBudget: OutputBudget;
  /** Makes the ports of all tasks reachable from the laptop; undefined if they are anyway. */
  readonly openPorts: (() => Promise<void>) | undefined;
  /** The tasks that run, except those of custom executors. */
  readonly runs: Map<AgentTask, TaskRun>;
  /** The custom executors that run. */
  readonly executors: Map<AgentExecutor, ExecutorRun>;
  /** Callbacks for the end of an executor. */
  readonly endListeners: Map<AgentExecutor, () => void>;
  /** Ids of frameworks whose tasks end without a report. */
  readonly silenced: Set<string>;
  readonly counters: TaskCounters;
  /** The port that it listens on; 0 before. */
  port: number;
  /** How long the recovery of the last agent's tasks took; undefined until it is complete. */
  recoveryMs: number | undefined;
  /** The master that it is registered with. */
  masterHostname: string | undefined;
  link: MasterLink | undefined;
}

/** Counted since the agent's start, for /metrics/snapshot. */
export interface TaskCounters {
  finished: number;
  failed: number;
  killed: number;
  lost: number;
  gone: number;
  updates: number;
  launchErrors: number;
}

/** A custom executor's program, from its preparation to its end. */
export interface ExecutorRun {
  readonly executor: AgentExecutor;
  /** Aborted when it must end before it has started. */
  readonly preparing: AbortController;
  program: RunningCommand | undefined;
  /** The stream to the executor, while it is subscribed. */
  stream: RecordStream | undefined;
  /** Tasks to send when it subscribes. */
  queued: AgentTask[];
  /** Whether it was asked to shut down. */
  stopping: boolean;
  /** The reason in its tasks' statuses if it ends now. */
  reason: TaskStatusReason;
  cancelWait: Cancel;
  cancelKill: Cancel;
  stopHeartbeat: Cancel;
}

export function agentIdOf({ journal }: Pick<Agent, 'journal'>): string {
  return journal.records.agent?.id.value ?? '';
}

/** The port that others connect to. */
export function advertisedPort({ flags, port }: Agent): number {
  return flags.advertisePort ?? port;
}

/** The agent's libprocess id. */
export function agentPid(agent: Agent): string {
  return pidOf({ ip: agent.flags.advertiseIp, port: advertisedPort(agent) });
}

/** Its resources, with reservations and volumes. */
export function resourcesOf({ journal, resources }: Agent): readonly Resource[] {
  return journal.records.resources ?? resources;
}

export function sendToMaster({ link }: Agent, message: AgentMessage): void {
  link?.send(message);
}

export function environmentOf(agent: Agent): AgentEnvironment {
  const { flags, context } = agent;
  return {
    ip: flags.advertiseIp,
    port: advertisedPort(agent),
    agentId: agentIdOf(agent),
    shutdownGrace: flags.executorShutdownGrace,
    recoveryTimeout: flags.recoveryTimeout,
    httpCommandExecutor: flags.httpCommandExecutor,
    // Tasks get only these two things from the host process: its PATH, and the location of libmesos, which the real agent
    // knows from its own installation.
    path: taskPath(context.env.PATH ?? process.env.PATH),
    libmesos: process.env.MESOS_NATIVE_JAVA_LIBRARY,
    extra: flags.executorEnvironment,
  };
}

/** Undefined before its first registration. The journal lacks the resources that are measured at each start. */
export function registeredInfo({ journal: { records }, resources }: Agent): AgentRecords['agent'] {
  return records.agent && { ...records.agent, resources: [...resources] };
}
