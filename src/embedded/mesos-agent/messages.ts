/** What the agent does for each message of the master. */
import type { MasterMessage } from '../../protocols/mesos/agent-link.ts';
import type { Value } from '../../protocols/mesos/types.ts';
import { messageOf, valueOr } from '../../support/errors.ts';
import { type Agent, sendToMaster } from './agent.ts';
import { killOnCustom, shutdownCustom, tellCustom } from './executors/custom-executors.ts';
import { launch, launchGroup, learnFramework } from './launches.ts';
import {
  type AgentExecutor,
  type AgentFramework,
  findExecutor,
  findExecutorOfTask,
  findTask,
  isDone,
  tasksOf,
} from './records.ts';
import { closeIfOver, endFrameworkIfIdle } from './tasks/tasks.ts';
import { deleteVolume, destroyedVolumes, persistentPath } from './tasks/volumes.ts';
import { discard, goesToTrash } from './trash/trash.ts';

type Message = Exclude<MasterMessage, { type: 'PING' | 'SUBSCRIBED' | 'SHUTDOWN' }>;

export function handleMessage(agent: Agent, message: Message): void {
  // The cast is safe, since the table's type checks each handler.
  const handler = handlers[message.type] as (agent: Agent, message: Message) => void;
  try {
    handler(agent, message);
  } catch (error) {
    agent.context.log.error('handling a message of the master failed', {
      type: message.type,
      error: messageOf(error),
    });
  }
}

const handlers: { [Type in Message['type']]: (agent: Agent, message: Extract<Message, { type: Type }>) => void } = {
  LAUNCH: launch,
  LAUNCH_GROUP: launchGroup,
  KILL: kill,
  ACKNOWLEDGE: acknowledge,
  SHUTDOWN_EXECUTOR(agent, message) {
    const executor = executorOf(agent, message);
    if (executor) shutdownExecutor(agent, executor);
  },
  SHUTDOWN_FRAMEWORK(agent, { framework_id }) {
    const framework = agent.journal.records.frameworks.get(framework_id.value);
    if (framework) shutdownFramework(agent, framework);
  },
  RECONCILE_TASKS: reconcile,
  UPDATE_FRAMEWORK: resubscribed,
  CHECKPOINT_RESOURCES: checkpointResources,
  MESSAGE(agent, message) {
    const executor = executorOf(agent, message);
    if (executor) tellCustom(agent, executor, { type: 'MESSAGE', message: { data: message.data } });
  },
};

function executorOf(
  { journal }: Agent,
  message: { framework_id: Value; executor_id: Value },
): AgentExecutor | undefined {
  const { framework_id, executor_id } = message;
  return findExecutor(journal.records, { frameworkId: framework_id.value, executorId: executor_id.value });
}

/**
 * Handles a framework that was changed or has a new scheduler. Its unacknowledged status updates are resent at once.
 */
function resubscribed(agent: Agent, { framework: info }: MasterMessage & { type: 'UPDATE_FRAMEWORK' }): void {
  const { records } = agent.journal;
  const id = info.id?.value ?? '';
  if (!records.frameworks.has(id)) return;
  learnFramework(agent, info);
  agent.updates.resume([...tasksOf(records)].filter((task) => task.frameworkId === id));
}

function checkpointResources(
  { journal, flags, context, trash }: Agent,
  { resources, removal }: MasterMessage & { type: 'CHECKPOINT_RESOURCES' },
): void {
  const { workDir } = flags;
  const note = removal === undefined ? undefined : valueOr(() => JSON.parse(removal), undefined);
  // If a destroyed volume couldn't be moved to the trash yet and is created again, the new volume takes over its
  // folder.
  for (const resource of resources) trash.pending.delete(valueOr(() => persistentPath(workDir, resource), '') ?? '');
  // Volumes are removed before the journal is written. If the agent is killed in between, a volume is only destroyed
  // once more.
  for (const volume of destroyedVolumes(workDir, journal.records.resources ?? [], resources))
    if (goesToTrash(volume)) discard(trash, volume, note);
    else
      deleteVolume(workDir, volume).catch((error: unknown) =>
        context.log.error('deleting a destroyed volume failed', { error: messageOf(error) }),
      );
  journal.record({
    k: 'resources',
    resources,
    ...(trash.pending.size > 0 && { destroyed: [...trash.pending.values()] }),
  });
}

function kill(agent: Agent, { framework_id, task_id, kill_policy }: MasterMessage & { type: 'KILL' }): void {
  const { journal, runs, context } = agent;
  const task = findTask(journal.records, framework_id.value, task_id.value);
  if (!task) sendToMaster(agent, { type: 'UNKNOWN_TASKS', framework_id, task_ids: [task_id] });
  if (!task || isDone(task)) return;
  const executor = findExecutor(journal.records, task);
  const run = runs.get(task);
  if (executor?.kind === 'custom') {
    journal.record({ k: 'kill', fid: framework_id.value, tid: task_id.value });
    killOnCustom(agent, executor, task, kill_policy);
  } else if (run) run.kill(kill_policy);
  else context.log.warn('nothing of the task runs that could be killed', { task: task_id.value });
}

function acknowledge(agent: Agent, message: MasterMessage & { type: 'ACKNOWLEDGE' }): void {
  const { journal, updates } = agent;
  const fid = message.framework_id.value;
  const tid = message.task_id.value;
  const task = findTask(journal.records, fid, tid);
  if (!task || task.pending[0]?.uuid !== message.uuid) return;
  const executor = findExecutorOfTask(journal.records, task);
  journal.record({ k: 'ack', fid, tid, uuid: message.uuid });
  updates.acknowledged(task);
  if (executor?.kind === 'custom')
    tellCustom(agent, executor, {
      type: 'ACKNOWLEDGED',
      acknowledged: { task_id: message.task_id, uuid: message.uuid },
    });
  endFrameworkIfIdle(agent, fid);
}

function reconcile(agent: Agent, { framework_id, task_ids: asked }: MasterMessage & { type: 'RECONCILE_TASKS' }): void {
  const task_ids = asked.filter(({ value }) => !findTask(agent.journal.records, framework_id.value, value));
  if (task_ids.length > 0) sendToMaster(agent, { type: 'UNKNOWN_TASKS', framework_id, task_ids });
}

function shutdownExecutor(agent: Agent, executor: AgentExecutor): void {
  if (executor.kind === 'custom') shutdownCustom(agent, executor);
  else for (const task of executor.tasks.values()) agent.runs.get(task)?.kill();
  closeIfOver(agent, executor);
}

function shutdownFramework(agent: Agent, framework: AgentFramework): void {
  agent.context.log.info('shutting down framework', { framework: framework.id });
  agent.silenced.add(framework.id);
  for (const executor of [...framework.executors.values()]) {
    for (const task of executor.tasks.values()) agent.updates.forget(task);
    shutdownExecutor(agent, executor);
  }
  endFrameworkIfIdle(agent, framework.id);
}

/** Shuts down the selected frameworks, and resolves when all of their executors have ended. */
export async function endFrameworks(agent: Agent, which: (framework: AgentFramework) => boolean): Promise<void> {
  const ending = [...agent.journal.records.frameworks.values()].filter(which);
  const executors = ending.flatMap((framework) => [...framework.executors.values()]);
  for (const framework of ending) shutdownFramework(agent, framework);
  await Promise.all(executors.map((executor) => ended(agent, executor)));
}

function ended({ endListeners }: Agent, executor: AgentExecutor): Promise<void> {
  return new Promise((resolve) => {
    if (executor.endedAt !== undefined) return resolve();
    endListeners.set(executor, resolve);
  });
}
