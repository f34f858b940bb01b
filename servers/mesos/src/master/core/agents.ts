import type { AgentMessage, ExecutorReport, TaskReport } from '#protocols/mesos/agent-link';
import { allocateRest, refineResources, subtractResources, unallocate } from '#protocols/mesos/resources';
import { type FrameworkInfo, isTerminal, type Resource } from '#protocols/mesos/types';
import { removeAgent } from './agent-removal.ts';
import { nextPing } from './deadlines.ts';
import { recoverFramework, rolesOf } from './frameworks.ts';
import {
  type Agent,
  type Framework,
  incrementCounter,
  type MesosCluster,
  nowInSeconds,
  type Task,
  taskKey,
} from './model.ts';
import { requestAllocation, rescindOffer } from './offers.ts';
import {
  addExecutor,
  addTask,
  createMasterStatus,
  createTask,
  lastStatusFields,
  removeExecutor,
  sendUpdate,
} from './tasks.ts';

export type AgentSubscription = Extract<AgentMessage, { type: 'SUBSCRIBE' }>;

/**
 * Registers an agent. It may be new, or return after a broken connection, after being unreachable, or after a change of
 * leader. The tasks that it reports are added, and known tasks that it doesn't report are reconciled with it.
 * @param connect assigns the new connection to the agent's id, before anything is sent over it
 * @returns the agent, or why it must shut down
 */
export function subscribeAgent(
  cluster: MesosCluster,
  subscription: AgentSubscription,
  connect: (agentId: string) => void,
): Agent | { shutdownReason: string } {
  const id = subscription.agent.id?.value;
  if (id !== undefined && cluster.goneAgents.has(id)) return { shutdownReason: 'Agent has been marked gone' };
  const registeredAgent = id === undefined ? undefined : cluster.agents.get(id);
  removeOtherAgentsAt(cluster, subscription.pid, id);
  const agent = registeredAgent ?? addAgent(cluster, subscription, id);
  if (registeredAgent?.connected) cluster.effects.closeAgent(registeredAgent.id);
  connect(agent.id);
  const { settings, effects } = cluster;
  effects.toAgent(agent.id, {
    type: 'SUBSCRIBED',
    agent_id: { value: agent.id },
    ping_timeout_ms: settings.agentPingTimeoutMs,
    max_missed_pings: settings.maxAgentPingTimeouts,
  });
  if (registeredAgent) reregisterAgent(cluster, registeredAgent, subscription);
  resumeKills(cluster, agent);
  agent.connected = true;
  agent.active = !agent.deactivated;
  agent.reregisterBy = undefined;
  agent.ping = {
    nextAt: nextPing(cluster.sources.monotonic(), settings.agentPingTimeoutMs),
    responded: true,
    missed: 0,
  };
  sendFrameworkUpdates(cluster, agent, subscription.frameworks);
  requestAllocation(cluster, 'now');
  effects.registryChanged(agent.id);
  return agent;
}

/** Only one agent can listen on an address, so any agent with this `pid` and another id no longer exists. */
function removeOtherAgentsAt(cluster: MesosCluster, pid: string, id: string | undefined): void {
  const isOther = (other: { id: string; pid: string }) => other.pid === pid && other.id !== id;
  for (const other of [...cluster.agents.values()].filter(isOther))
    removeAgent(cluster, other, `Agent ${other.info.hostname} removed: a new agent registered at the same address`);
  for (const other of [...cluster.recoveredAgents.values()].filter(isOther)) {
    cluster.recoveredAgents.delete(other.id);
    cluster.effects.registryChanged(other.id);
  }
}

/** Tells an agent which of the frameworks in its report were removed, and the current info of the connected ones. */
function sendFrameworkUpdates(cluster: MesosCluster, agent: Agent, reportedFrameworks: readonly FrameworkInfo[]): void {
  for (const info of reportedFrameworks)
    if (info.id && cluster.completedFrameworks.has(info.id.value))
      cluster.effects.toAgent(agent.id, { type: 'SHUTDOWN_FRAMEWORK', framework_id: info.id });
  for (const framework of cluster.frameworks.values())
    if (framework.connected && reportedFrameworks.some((info) => info.id?.value === framework.id))
      cluster.effects.toAgent(agent.id, { type: 'UPDATE_FRAMEWORK', framework: framework.info });
}

/**
 * Adds an agent that isn't registered with this master: it is new, was unreachable, or comes from the previous leader.
 */
function addAgent(cluster: MesosCluster, subscription: AgentSubscription, givenId: string | undefined): Agent {
  const now = nowInSeconds(cluster);
  const id = givenId ?? `${cluster.master.id}-S${cluster.next.agent++}`;
  const total = unallocate(refineResources(subscription.resources));
  const registryRecord = cluster.recoveredAgents.get(id);
  const wasUnreachable = cluster.unreachableAgents.has(id);
  const agent: Agent = {
    id,
    info: { ...subscription.agent, id: { value: id } },
    pid: subscription.pid,
    version: subscription.version,
    capabilities: subscription.capabilities,
    connected: true,
    active: !cluster.deactivatedAgents.has(id),
    deactivated: cluster.deactivatedAgents.has(id),
    registeredTime: registryRecord?.registeredTime ?? now,
    reregisteredTime: givenId === undefined ? undefined : now,
    total,
    available: total,
    used: [],
    tasks: new Map(),
    executors: new Map(),
    offers: new Map(),
    pendingKills: new Set(),
    ping: { nextAt: 0, responded: true, missed: 0 },
    reregisterBy: undefined,
  };
  incrementCounter(cluster, givenId === undefined ? 'master/slave_registrations' : 'master/slave_reregistrations');
  cluster.effects.log(`Agent ${id} at ${agent.pid} (${agent.info.hostname}) registered`);
  cluster.agents.set(id, agent);
  cluster.recoveredAgents.delete(id);
  cluster.unreachableAgents.delete(id);
  cluster.effects.toOperators({ type: 'AGENT_ADDED', agent });
  for (const report of subscription.executors) restoreExecutor(cluster, agent, report, subscription.frameworks);
  for (const report of subscription.tasks) {
    const task = restoreTask(cluster, agent, report, subscription.frameworks);
    // An agent from the previous leader's registry was never reported as lost, so its tasks need no status.
    if (!task || registryRecord) continue;
    const message = wasUnreachable ? 'Unreachable agent re-reregistered' : 'Unknown agent reregistered';
    reportTaskReturned(cluster, agent, task, message);
  }
  // The agent's unreachable tasks that it didn't report are gone.
  for (const framework of cluster.frameworks.values())
    for (const task of [...framework.unreachableTasks.values()])
      if (task.agentId === id) framework.unreachableTasks.delete(task.id);
  return agent;
}

/**
 * Tells a framework that a task which was reported lost is still running. As since Mesos 1.5, the task isn't killed even
 * if the framework isn't partition-aware.
 */
function reportTaskReturned(cluster: MesosCluster, agent: Agent, task: Task, message: string): void {
  const framework = cluster.frameworks.get(task.frameworkId);
  if (!framework?.connected) return;
  // Unlike upstream, a task that has failed by itself keeps its message, so that it isn't taken for lost with its node.
  const last = task.statuses.at(-1);
  const ownFailure = last?.state === 'TASK_FAILED' && last.source === 'SOURCE_EXECUTOR' ? last.message : undefined;
  sendUpdate(
    cluster,
    framework,
    createMasterStatus(cluster, {
      taskId: task.id,
      agentId: agent.id,
      state: task.state,
      message: ownFailure ?? message,
      reason: 'REASON_AGENT_REREGISTERED',
      ...(task.executorId === undefined ? {} : { executor_id: { value: task.executorId } }),
      ...lastStatusFields(task),
    }),
  );
}

/** Updates an agent that is still registered with this master from its new report. */
function reregisterAgent(cluster: MesosCluster, agent: Agent, subscription: AgentSubscription): void {
  incrementCounter(cluster, 'master/slave_reregistrations');
  cluster.effects.log(`Agent ${agent.id} at ${subscription.pid} re-registered`);
  for (const offer of [...agent.offers.values()]) rescindOffer(cluster, offer);
  agent.info = { ...subscription.agent, id: { value: agent.id } };
  agent.pid = subscription.pid;
  agent.version = subscription.version;
  agent.capabilities = subscription.capabilities;
  agent.reregisteredTime = nowInSeconds(cluster);
  for (const report of subscription.executors) restoreExecutor(cluster, agent, report, subscription.frameworks);
  for (const report of subscription.tasks)
    if (!killIfReportedLost(cluster, agent, report)) restoreTask(cluster, agent, report, subscription.frameworks);
  const reportedExecutorKeys = new Set(
    subscription.executors.map(({ framework_id, info }) => taskKey(framework_id.value, info.executor_id.value)),
  );
  for (const [key, executor] of [...agent.executors])
    if (!reportedExecutorKeys.has(key)) removeExecutor(cluster, agent, executor);
  agent.total = unallocate(refineResources(subscription.resources));
  agent.available = subtractResources(agent.total, unallocate(agent.used));
  reconcileMissingTasks(
    cluster,
    agent,
    new Set(subscription.tasks.map((task) => taskKey(task.framework_id.value, task.info.task_id.value))),
  );
}

/**
 * Kills a task that the master has already reported as ended, as it does for frameworks that don't checkpoint.
 * @returns whether the task was killed
 */
function killIfReportedLost(cluster: MesosCluster, agent: Agent, { framework_id, info }: TaskReport): boolean {
  const framework = cluster.frameworks.get(framework_id.value);
  const taskId = info.task_id.value;
  if (framework?.tasks.has(taskId) || !framework?.completedTasks.some((task) => task.id === taskId)) return false;
  cluster.effects.toAgent(agent.id, { type: 'KILL', framework_id, task_id: info.task_id });
  return true;
}

/** Queries the agent for each task that its report lacks, because the launch may have arrived after the report. */
function reconcileMissingTasks(cluster: MesosCluster, agent: Agent, reportedTaskKeys: ReadonlySet<string>): void {
  const missingTasks = [...agent.tasks].flatMap(([key, task]) => (reportedTaskKeys.has(key) ? [] : [task]));
  for (const [frameworkId, tasks] of Map.groupBy(missingTasks, (task) => task.frameworkId)) {
    const task_ids = tasks.map(({ id }) => ({ value: id }));
    cluster.effects.toAgent(agent.id, { type: 'RECONCILE_TASKS', framework_id: { value: frameworkId }, task_ids });
  }
}

/** Kills the tasks whose kill was requested while the agent was disconnected. */
function resumeKills(cluster: MesosCluster, agent: Agent): void {
  for (const key of agent.pendingKills) {
    const task = agent.tasks.get(key);
    if (!task || isTerminal(task.state)) agent.pendingKills.delete(key);
    else
      cluster.effects.toAgent(agent.id, {
        type: 'KILL',
        framework_id: { value: task.frameworkId },
        task_id: { value: task.id },
      });
  }
}

function findOrRecoverFramework(
  cluster: MesosCluster,
  id: string,
  reportedFrameworks: readonly FrameworkInfo[],
): Framework | undefined {
  const framework = cluster.frameworks.get(id);
  if (framework || cluster.completedFrameworks.has(id)) return framework;
  const info = reportedFrameworks.find((candidate) => candidate.id?.value === id);
  return info && recoverFramework(cluster, info);
}

function restoreExecutor(
  cluster: MesosCluster,
  agent: Agent,
  { framework_id, info }: ExecutorReport,
  reportedFrameworks: readonly FrameworkInfo[],
): void {
  if (agent.executors.has(taskKey(framework_id.value, info.executor_id.value))) return;
  const framework = findOrRecoverFramework(cluster, framework_id.value, reportedFrameworks);
  if (!framework) return;
  const resources = usedResources(info.resources, framework);
  subtractFromAvailable(agent, resources);
  addExecutor(agent, framework, info, resources);
}

function restoreTask(
  cluster: MesosCluster,
  agent: Agent,
  report: TaskReport,
  reportedFrameworks: readonly FrameworkInfo[],
): Task | undefined {
  const taskId = report.info.task_id.value;
  const existingTask = agent.tasks.get(taskKey(report.framework_id.value, taskId));
  const lastStatus = report.statuses.at(-1);
  if (existingTask) {
    // The agent repeats unacknowledged updates, so later states will follow.
    return existingTask;
  }
  const framework = findOrRecoverFramework(cluster, report.framework_id.value, reportedFrameworks);
  if (!framework) return undefined;
  const executorId = report.info.executor ? report.executor_id.value : undefined;
  const resources = usedResources(report.info.resources, framework);
  const task = createTask(framework, report.info, resources, executorId);
  task.state = lastStatus?.state ?? 'TASK_STAGING';
  for (const { data: _, ...status } of report.statuses) {
    if (task.statuses.at(-1)?.state === status.state) task.statuses.pop();
    task.statuses.push(status);
  }
  framework.unreachableTasks.delete(taskId);
  const completedIndex = framework.completedTasks.findIndex((other) => other.id === taskId);
  if (completedIndex >= 0) framework.completedTasks.splice(completedIndex, 1);
  if (!isTerminal(task.state)) subtractFromAvailable(agent, resources);
  addTask(cluster, agent, framework, task);
  return task;
}

function usedResources(resources: readonly Resource[] | undefined, framework: Framework): Resource[] {
  return refineResources(allocateRest(rolesOf(framework.info)[0] ?? '*', resources ?? []));
}

function subtractFromAvailable(agent: Agent, resources: readonly Resource[]): void {
  agent.available = subtractResources(agent.available, unallocate(resources));
}
