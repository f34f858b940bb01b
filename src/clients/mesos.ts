import { Readable } from 'node:stream';
import { fileChangesPath, type KnownFile } from '#protocols/mesos/file-changes';
import { maxReadBytes, rawRead } from '#protocols/mesos/files';
import { useFixedMasters } from '#protocols/mesos/masters';
import { encodeRecord } from '#protocols/mesos/recordio';
import { createSchedulerDriver, type DriverOptions, type SchedulerDriver } from '#protocols/mesos/scheduler/driver';
import type { AgentCall, Amounts, ContainerID, MasterCall } from '#protocols/mesos/types';
import { DevclusterError } from '#support/errors';
import { type HttpCall, type HttpReply, httpCall } from '#support/http/client';
import { noLogger } from '#support/logging/logger';
import { createNetwork } from '#support/net/network';
import { systemClock } from '#support/time/clock';
import { buildAuthHeaders, requestAnyInstance, type ServiceEndpoint } from './http.ts';

/** The parts of a master's /state that commands show. */
export interface MasterState {
  leader?: string;
  leader_info?: { hostname: string; port: number };
  version: string;
  cluster?: string;
  activated_slaves: number;
  slaves: {
    id: string;
    hostname: string;
    port: number;
    pid: string;
    active: boolean;
    attributes: Record<string, unknown>;
    resources?: Amounts;
    used_resources?: Amounts;
  }[];
  /** The agents that a new leading master still waits for. */
  recovered_slaves?: { id: string }[];
  frameworks: FrameworkState[];
  completed_frameworks: FrameworkState[];
}

export interface FrameworkState {
  id: string;
  name: string;
  /** The user that its tasks run as. */
  user?: string;
  active: boolean;
  connected: boolean;
  webui_url: string;
  role?: string;
  roles?: string[];
  tasks: TaskState[];
  completed_tasks: TaskState[];
  unreachable_tasks?: TaskState[];
}

export interface TaskState {
  id: string;
  name: string;
  framework_id: string;
  executor_id: string;
  slave_id: string;
  state: string;
  statuses: { state: string; timestamp: number }[];
}

/** A task's folder on an agent, for the agent's files API. */
export interface Sandbox {
  agentUrl: string;
  directory: string;
  taskId: string;
}

/** A client for the HTTP APIs of a Mesos master and its agents, upstream or embedded. */
export interface MesosClient {
  state(): Promise<MasterState>;
  /** Removes a framework with all its tasks; one that doesn't exist is ignored. */
  teardown(frameworkId: string): Promise<void>;
  /** Reads the JSON of a master's endpoint, or posts `call` to it. @internal */
  request<T>(path: string, call?: MasterCall): Promise<T>;
  /**
   * @throws DevclusterError with the code `NO_SUCH_TASK` if the master knows no such task on a running agent, or
   * `NO_SANDBOX` if the agent has no sandbox for it
   */
  sandbox(taskId: string, state?: MasterState): Promise<Sandbox>;
  /** At most 64 KiB from `offset`; a negative offset gives the file's size as `offset` and no data. */
  read(sandbox: Sandbox, file: string, offset: number, length?: number): Promise<{ offset: number; data: string }>;
  /** Like `read`, but up to 1 MiB as bytes; undefined if the agent only returns text. @internal */
  readRaw(sandbox: Sandbox, file: string, offset: number, length: number): Promise<RawPage | undefined>;
  /**
   * Waits until one of an agent's files has another size, or for a few seconds.
   * @returns the paths of those that have; undefined if the agent lacks the route @internal
   */
  waitForChanges(agentUrl: string, files: readonly KnownFile[], signal: AbortSignal): Promise<string[] | undefined>;
  /** When a file in the sandbox was last changed, in milliseconds since 1970; undefined if it doesn't exist. */
  modifiedAt(sandbox: Sandbox, file: string): Promise<number | undefined>;
  /** Streams a task's standard input to its agent. It resolves early if the task has ended. @internal */
  sendInput(sandbox: Sandbox, container: ContainerID, input: AsyncIterable<Buffer>, signal: AbortSignal): Promise<void>;
  /** Subscribes a framework, and again when another master becomes the leader. @internal */
  subscribe(options: FrameworkOptions): FrameworkLink;
}

/** @internal */
interface RawPage {
  offset: number;
  data: Buffer;
}

/** @internal */
export type FrameworkOptions = Pick<DriverOptions, 'framework' | 'onEvent'>;

/** A framework's subscription, which the subscriber must close. @internal */
export type FrameworkLink = Pick<SchedulerDriver, 'send' | 'close'>;

interface AgentExecutor {
  /** Absent for executors of command tasks. */
  type?: 'DEFAULT' | 'CUSTOM';
  id: string;
  directory: string;
  tasks?: { id: string }[];
  queued_tasks?: { id: string }[];
  completed_tasks?: { id: string }[];
}

function hasTask({ tasks = [], queued_tasks = [], completed_tasks = [] }: AgentExecutor, taskId: string): boolean {
  return [...tasks, ...queued_tasks, ...completed_tasks].some(({ id }) => id === taskId);
}

interface AgentFramework {
  id: string;
  executors?: AgentExecutor[];
  completed_executors?: AgentExecutor[];
}

interface AgentState {
  frameworks?: AgentFramework[];
  completed_frameworks?: AgentFramework[];
}

/**
 * @param agentUrl maps an agent (hostname and port as the master knows them) to a URL reachable from here; by default
 *   `http://ip:port` of the agent's pid
 * @internal
 */
export function createMesosClient(
  endpoint: ServiceEndpoint,
  agentUrl: (agent: { hostname: string; pid: string }) => string = (agent) =>
    `http://${agent.pid.slice(agent.pid.indexOf('@') + 1)}`,
): MesosClient {
  const request = async <T>(path: string, call?: MasterCall): Promise<T> => {
    const headers = { 'Content-Type': 'application/json' };
    const post = call && { method: 'POST', headers, body: JSON.stringify(call) };
    const reply = await requestAnyInstance('The Mesos master', endpoint, path, post);
    if (reply.status !== 200) throw mesosError(`${call?.type ?? 'GET'} ${path}: the Mesos master answered`, reply);
    return (call ? undefined : JSON.parse(reply.body.toString('utf8'))) as T;
  };
  const state = () => request<MasterState>('/state');
  const agentStates = new WeakMap<MasterState, Map<string, Promise<AgentState>>>();
  /** An agent's state lists all of its tasks, so the lookups that share a master's state share one request. */
  const fetchAgentState = (url: string, master: MasterState): Promise<AgentState> => {
    return agentStates
      .getOrInsert(master, new Map())
      .getOrInsertComputed(url, () =>
        requestAgent(endpoint, url, '/state').then(({ body }) => JSON.parse(body.toString('utf8')) as AgentState),
      );
  };
  return {
    state,
    request,
    async teardown(frameworkId) {
      const reply = await requestAnyInstance('The Mesos master', endpoint, '/teardown', {
        method: 'POST',
        headers: { 'Content-Type': 'application/x-www-form-urlencoded' },
        body: `frameworkId=${encodeURIComponent(frameworkId)}`,
      });
      if (reply.status !== 200 && !reply.body.includes('No framework found'))
        throw mesosError('POST /teardown: the Mesos master answered', reply);
    },
    async sandbox(taskId, known) {
      const master = known ?? (await state());
      const frameworks = [...master.frameworks, ...master.completed_frameworks];
      const task = frameworks
        .flatMap((framework) => [
          ...framework.tasks,
          ...(framework.unreachable_tasks ?? []),
          ...framework.completed_tasks,
        ])
        .find((candidate) => candidate.id === taskId);
      const agent = task && master.slaves.find((slave) => slave.id === task.slave_id);
      if (!task || !agent)
        throw new DevclusterError('notFound', 'NO_SUCH_TASK', `Mesos knows no task '${taskId}' on a running agent`);
      const url = agentUrl(agent);
      const agentState = await fetchAgentState(url, master);
      const executors = [...(agentState.frameworks ?? []), ...(agentState.completed_frameworks ?? [])]
        .filter((framework) => framework.id === task.framework_id)
        .flatMap((framework) => [...(framework.executors ?? []), ...(framework.completed_executors ?? [])])
        .filter((candidate) => candidate.id === (task.executor_id || task.id));
      // All starts of a pod's instance share the executor's id, but each has a sandbox of its own.
      const executor = executors.find((candidate) => hasTask(candidate, taskId)) ?? executors[0];
      if (!executor)
        throw new DevclusterError(
          'notFound',
          'NO_SANDBOX',
          `The agent on ${agent.hostname} has no sandbox of task '${taskId}' any more`,
        );
      // Containers of pods have folders of their own below their executor's.
      const folder = executor.type === 'DEFAULT' ? `/tasks/${taskId}` : '';
      return { agentUrl: url, directory: `${executor.directory}${folder}`, taskId };
    },
    async modifiedAt({ agentUrl: url, directory }, file) {
      const reply = await requestAgent(endpoint, url, `/files/browse?path=${encodeURIComponent(directory)}`);
      if (reply.status !== 200) return undefined;
      const files = JSON.parse(reply.body.toString('utf8')) as { path: string; mtime: number }[];
      const entry = files.find(({ path }) => path === `${directory}/${file}`);
      return entry && entry.mtime * 1000;
    },
    waitForChanges: (...args) => waitForChanges(endpoint, ...args),
    sendInput: (...args) => sendInput(endpoint, ...args),
    subscribe: (options) => subscribe(endpoint, options),
    ...createFileReaders(endpoint),
  };
}

function requestAgent(endpoint: ServiceEndpoint, url: string, path: string, call?: HttpCall): Promise<HttpReply> {
  return requestAnyInstance(`The agent at ${new URL(url).host}`, { ...endpoint, urls: [url] }, path, call);
}

async function waitForChanges(
  endpoint: ServiceEndpoint,
  agentUrl: string,
  files: readonly KnownFile[],
  signal: AbortSignal,
): Promise<string[] | undefined> {
  const headers = { 'Content-Type': 'application/json' };
  const call = { method: 'POST', headers, body: JSON.stringify({ files }), signal };
  const reply = await requestAgent(endpoint, agentUrl, fileChangesPath, call);
  if (reply.status === 404) return undefined;
  if (reply.status !== 200) throw mesosError('the agent answered', reply);
  return JSON.parse(reply.body.toString('utf8')) as string[];
}

async function sendInput(
  { credentials }: ServiceEndpoint,
  { agentUrl }: Sandbox,
  container: ContainerID,
  input: AsyncIterable<Buffer>,
  signal: AbortSignal,
): Promise<void> {
  const headers = {
    ...buildAuthHeaders(credentials),
    'Content-Type': 'application/recordio',
    'Message-Content-Type': 'application/json',
  };
  const stream = Readable.from(encodeInput(container, input), { objectMode: false });
  const reply = await httpCall(`${agentUrl}/api/v1`, { method: 'POST', headers, stream, signal });
  if (reply.status !== 200 && reply.status !== 404) throw mesosError('the agent answered', reply);
}

/** The records of ATTACH_CONTAINER_INPUT. Source: agent.proto of Apache Mesos. */
async function* encodeInput(container: ContainerID, input: AsyncIterable<Buffer>): AsyncIterable<Buffer> {
  const encodeCall = (call: NonNullable<AgentCall['attach_container_input']>) =>
    Buffer.from(encodeRecord(JSON.stringify({ type: 'ATTACH_CONTAINER_INPUT', attach_container_input: call })));
  const encodeData = (data: string) =>
    encodeCall({ type: 'PROCESS_IO', process_io: { type: 'DATA', data: { type: 'STDIN', data } } });
  yield encodeCall({ type: 'CONTAINER_ID', container_id: container });
  for await (const chunk of input) if (chunk.length > 0) yield encodeData(chunk.toString('base64'));
  // An empty chunk marks the end of the input.
  yield encodeData('');
}

function createFileReaders(endpoint: ServiceEndpoint): Pick<MesosClient, 'read' | 'readRaw'> {
  /** The URLs of agents that have responded with JSON to a request for raw bytes. */
  const textOnly = new Set<string>();
  /** @returns undefined if the file doesn't exist */
  const requestPage = async (
    sandbox: Sandbox,
    file: string,
    { offset, length }: { offset: number; length: number },
    call?: HttpCall,
  ) => {
    const path = encodeURIComponent(`${sandbox.directory}/${file}`);
    const query = `path=${path}&offset=${Math.max(-1, offset)}&length=${length}`;
    const reply = await requestAgent(endpoint, sandbox.agentUrl, `/files/read?${query}`, call);
    if (reply.status === 404) return undefined;
    if (reply.status === 200) return reply;
    throw new DevclusterError(
      'unexpected',
      'MESOS_ERROR',
      `reading ${file} of ${sandbox.taskId}: ${reply.status} ${reply.body.toString('utf8').slice(0, 200)}`,
    );
  };
  return {
    async read(sandbox, file, offset, length = maxReadBytes) {
      const reply = await requestPage(sandbox, file, { offset, length });
      if (!reply) return { offset: 0, data: '' };
      return JSON.parse(reply.body.toString('utf8')) as { offset: number; data: string };
    },
    async readRaw(sandbox, file, offset, length) {
      if (textOnly.has(sandbox.agentUrl)) return undefined;
      const reply = await requestPage(sandbox, file, { offset, length }, { headers: { Accept: rawRead.type } });
      if (!reply) return { offset, data: Buffer.alloc(0) };
      const offsetHeader = reply.headers[rawRead.offsetHeader];
      if (offsetHeader !== undefined) return { offset: Number(offsetHeader), data: reply.body };
      textOnly.add(sandbox.agentUrl);
      return undefined;
    },
  };
}

function mesosError(what: string, { status, body }: HttpReply): DevclusterError {
  const text = body.toString('utf8').slice(0, 300);
  return new DevclusterError('unexpected', 'MESOS_ERROR', `${what} ${status}: ${text}`, { details: { status } });
}

/** The same threshold as Marathon's. */
const heartbeatFailureThreshold = 5;

function subscribe({ urls, credentials, ca, proxy }: ServiceEndpoint, options: FrameworkOptions): FrameworkLink {
  const masters = urls.map((url) => new URL(url));
  const addresses = masters.map(({ protocol, hostname, port }) =>
    [hostname, port || defaultPortOf(protocol)].join(':'),
  );
  const network = createNetwork();
  const driver = createSchedulerDriver({
    ...options,
    masters: useFixedMasters(addresses.join()),
    transport: {
      protocol: masters.some(({ protocol }) => protocol === 'https:') ? 'https:' : 'http:',
      headers: buildAuthHeaders(credentials),
      ca,
      proxy,
    },
    network,
    clock: systemClock,
    random: Math.random,
    log: noLogger,
    heartbeatFailureThreshold,
    onDisconnected: () => {},
  });
  return {
    send: driver.send,
    close() {
      driver.close();
      network.close();
    },
  };
}

function defaultPortOf(protocol: string): number {
  return protocol === 'https:' ? 443 : 80;
}
