import type { ServerResponse } from 'node:http';
import { formatProcess, linkProcess, type Process, senderOf } from '../../../protocols/mesos/libprocess.ts';
import { fromProtobuf, ProtobufError, toProtobuf } from '../../../protocols/mesos/protobuf-form.ts';
import type { RecordStream } from '../../../protocols/mesos/record-stream.ts';
import type {
  ExecutorEvent,
  InternalExecutorRegisteredMessage,
  InternalExecutorReregisteredMessage,
  InternalExecutorToFrameworkMessage,
  InternalFrameworkToExecutorMessage,
  InternalKillTaskMessage,
  InternalRegisterExecutorMessage,
  InternalReregisterExecutorMessage,
  InternalRunTaskMessage,
  InternalShutdownExecutorMessage,
  InternalStatusUpdate,
  InternalStatusUpdateAcknowledgementMessage,
  InternalStatusUpdateMessage,
  TaskStatus,
} from '../../../protocols/mesos/types.ts';
import type { HttpAnswer, HttpRequest } from '../../../support/http-server.ts';
import { type Agent, agentPid, sendToMaster } from '../agent.ts';
import { type AgentExecutor, type AgentRecords, findExecutor } from '../records.ts';
import { subscribe, takeUpdate, tellCustom } from './custom-executors.ts';

/**
 * The API for executors with libmesos' driver, or another that uses libprocess: the same as the HTTP API, but with
 * messages in both directions, each over a connection of its own. Invalid messages are ignored. Source:
 * src/exec/exec.cpp, src/messages/messages.proto and src/slave/slave.cpp of Apache Mesos.
 */
export async function executorMessage(
  request: HttpRequest,
  response: ServerResponse,
  agent: Agent,
): Promise<HttpAnswer> {
  const sender = senderOf(request, response);
  const { name = '' } = request.params;
  const take = Object.hasOwn(takers, name) ? takers[name] : undefined;
  const body = await request.body();
  try {
    if (sender) take?.(body, { agent, sender });
  } catch (error) {
    if (!(error instanceof ProtobufError)) throw error;
  }
  return { status: 202, body: '' };
}

interface Received {
  agent: Agent;
  sender: Process;
}

const takers: Readonly<Record<string, (body: Buffer, received: Received) => void>> = {
  ...taker<InternalRegisterExecutorMessage>('RegisterExecutorMessage', (message, received) =>
    register(received, message, false),
  ),
  ...taker<InternalReregisterExecutorMessage>('ReregisterExecutorMessage', (message, received) =>
    register(received, message, true, message.updates),
  ),
  ...taker<InternalStatusUpdateMessage>('StatusUpdateMessage', ({ update }, { agent }) => {
    const { framework_id, executor_id } = update;
    const executor = executor_id && find(agent.journal.records, { framework_id, executor_id });
    if (executor) takeUpdate(agent, executor, statusOf(update));
  }),
  ...taker<InternalExecutorToFrameworkMessage>(
    'ExecutorToFrameworkMessage',
    ({ framework_id, executor_id, data }, { agent }) =>
      sendToMaster(agent, { type: 'MESSAGE', framework_id, executor_id, data }),
  ),
  // Schedulers' drivers send this directly to the agent, once they know its address.
  ...taker<InternalFrameworkToExecutorMessage>('FrameworkToExecutorMessage', (message, { agent }) => {
    const executor = find(agent.journal.records, message);
    if (executor) tellCustom(agent, executor, { type: 'MESSAGE', message: { data: message.data } });
  }),
};

function taker<T>(name: string, take: (message: T, received: Received) => void) {
  const read = (body: Buffer, received: Received) => take(fromProtobuf<T>(`internal.${name}`, body), received);
  return { [name]: read };
}

function find(
  records: AgentRecords,
  { framework_id, executor_id }: InternalRegisterExecutorMessage,
): AgentExecutor | undefined {
  const executor = findExecutor(records, { frameworkId: framework_id.value, executorId: executor_id.value });
  return executor?.kind === 'custom' ? executor : undefined;
}

function statusOf({ status, uuid, timestamp }: InternalStatusUpdate): TaskStatus {
  return { ...status, timestamp, ...(uuid === undefined ? {} : { uuid }) };
}

function register(
  { agent, sender }: Received,
  message: InternalRegisterExecutorMessage,
  again: boolean,
  updates: readonly InternalStatusUpdate[] = [],
): void {
  const { records } = agent.journal;
  const { network } = agent.context;
  const from = agentPid(agent);
  const executor = find(records, message);
  const agent_id = records.agent?.id;
  if (!executor || !agent_id) {
    // An unknown executor is shut down, since it would wait for a task forever.
    const link = linkProcess(network, sender, from, () => {});
    link.send(...write<InternalShutdownExecutorMessage>('ShutdownExecutorMessage', {}));
    link.end();
    return;
  }
  const unacknowledged_updates = updates.map((update) => ({ status: statusOf(update) }));
  const open = (onClose: () => void): RecordStream => {
    const link = linkProcess(network, sender, from, onClose);
    return {
      send(event) {
        const converted = toMessage(event as ExecutorEvent, { executor, agentId: agent_id.value, again });
        if (converted) link.send(...converted);
      },
      end: link.end,
      abort: link.end,
      get closed() {
        return link.closed;
      },
    };
  };
  subscribe(agent, executor, { unacknowledged_updates }, { open, driver: formatProcess(sender) });
}

type Written = [name: string, body: Buffer];

function write<T extends object>(name: string, message: T): Written {
  return [`mesos.internal.${name}`, toProtobuf(`internal.${name}`, message)];
}

/** Converts an event of the HTTP API to a libprocess message. Returns undefined for events that drivers don't know. */
function toMessage(
  event: ExecutorEvent,
  { executor, agentId, again }: { executor: AgentExecutor; agentId: string; again: boolean },
): Written | undefined {
  const agent_id = { value: agentId };
  const framework_id = { value: executor.frameworkId };
  const { executor_id } = executor.info;
  switch (event.type) {
    case 'SUBSCRIBED': {
      const { executor_info, framework_info, agent_info } = event.subscribed;
      if (again)
        return write<InternalExecutorReregisteredMessage>('ExecutorReregisteredMessage', { agent_id, agent_info });
      const registered = { executor_info, framework_id, framework_info, agent_id, agent_info };
      return write<InternalExecutorRegisteredMessage>('ExecutorRegisteredMessage', registered);
    }
    case 'LAUNCH': {
      // Old drivers require all fields, but only use the task.
      const framework = { user: '', name: '' };
      return write<InternalRunTaskMessage>('RunTaskMessage', {
        framework_id,
        framework,
        pid: '',
        task: event.launch.task,
      });
    }
    case 'KILL':
      return write<InternalKillTaskMessage>('KillTaskMessage', { framework_id, ...event.kill });
    case 'ACKNOWLEDGED':
      return write<InternalStatusUpdateAcknowledgementMessage>('StatusUpdateAcknowledgementMessage', {
        agent_id,
        framework_id,
        ...event.acknowledged,
      });
    case 'MESSAGE':
      return write<InternalFrameworkToExecutorMessage>('FrameworkToExecutorMessage', {
        agent_id,
        framework_id,
        executor_id,
        ...event.message,
      });
    case 'SHUTDOWN':
      return write<InternalShutdownExecutorMessage>('ShutdownExecutorMessage', { executor_id, framework_id });
    default:
      return undefined;
  }
}
