/**
 * Connects the leading master's core to the outside world. The core (`core/`) is a set of synchronous functions that
 * change one record of the cluster. This file feeds it with subscriptions, messages and timers, sends its events to
 * frameworks, agents and operators, and saves changed agents in the registry.
 */
import type { ServerResponse } from 'node:http';
import { type AgentMessage, agentStreamHeader } from '#protocols/mesos/agent-link';
import { type Encoding, jsonEncoding } from '#protocols/mesos/api-content';
import { fromJson } from '#protocols/mesos/json-form';
import { openRecordStream, type RecordStream } from '#protocols/mesos/record-stream';
import type { MasterInfo } from '#protocols/mesos/types';
import { messageOf, valueOr } from '#support/errors';
import type { Logger } from '#support/logging/logger';
import type { Cancel, Clock } from '#support/time/clock';
import { startLagAwareTimer } from '#support/time/watchdog';
import { handleAgentMessage } from './core/agent-messages.ts';
import { disconnectAgent } from './core/agent-removal.ts';
import { type AgentSubscription, subscribeAgent } from './core/agents.ts';
import { allocateOffers } from './core/allocator.ts';
import { endRecovery, findNextDeadlines, handleDueDeadlines } from './core/deadlines.ts';
import { disconnectFramework, type FrameworkSubscription, registerFramework } from './core/frameworks.ts';
import {
  createMesosCluster,
  type MasterEffects,
  type MasterSettings,
  type MesosCluster,
  type NextDeadlines,
} from './core/model.ts';
import { buildAgentRecord, type Registry, restoreAgentRecords } from './registry/records.ts';
import { createStateWaits, type StateWaits } from './state-waits.ts';
import {
  createSubscribers,
  endSubscriber,
  heartbeatMs,
  type OpenStream,
  openSubscriber,
  type Subscriber,
  type Subscribers,
  startHeartbeat,
} from './subscribers.ts';
import { getState, operatorEvent } from './views/v1.ts';

export interface LeaderOptions {
  settings: MasterSettings;
  master: MasterInfo;
  registry: Registry;
  /** How long the agents in the registry have to reregister before they are marked as unreachable. */
  agentReturnMs: number;
  maxOperatorStreams: number;
  clock: Clock;
  /** The clock for `agentReturnMs` and for the deadlines of frameworks and offers. Tests may advance it. */
  appClock: Clock;
  random: () => number;
  log: Logger;
  /** Whether this master is connected to ZooKeeper, and so would notice if another one was elected. */
  isConnected: () => boolean;
  /** Called with each agent's host name, which the HTTP server then accepts in the Host header. */
  onHostname: (hostname: string) => void;
}

/**
 * The state of the leading master. Change `cluster` only through the functions of this file, such as `applyInput`: they
 * also save the registry, run the allocator and set the timers.
 */
export interface LeadingMaster {
  readonly options: LeaderOptions;
  readonly cluster: MesosCluster;
  readonly subscribers: Subscribers;
  /** Increases with every change of the cluster, which invalidates cached responses. */
  revision: number;
  readonly stateWaits: StateWaits;
  /** Whether the core has sent an event or changed the registry since a deadline's timer last fired. */
  hasVisibleChange: boolean;
  /** The ids of the agents whose records must be saved in the registry. */
  readonly unsaved: Set<string>;
  /** The timers for the next deadlines. */
  readonly timers: Record<keyof NextDeadlines, { due: number | undefined; cancel: Cancel }>;
  /** Cancels the wait for the previous leader's agents. */
  cancelRecoveryTimer: Cancel;
  /** Set while a run of the allocator is scheduled. */
  allocation: NodeJS.Immediate | undefined;
  closed: boolean;
}

/** Starts leading with the agents of the registry. Frameworks and tasks become known as they and the agents subscribe. */
export function createLeader(options: LeaderOptions): LeadingMaster {
  const { clock, appClock, random } = options;
  const sources = { now: clock.now, monotonic: clock.monotonic, appMonotonic: appClock.monotonic, random };
  const leader: LeadingMaster = {
    options,
    cluster: createMesosCluster(
      options.settings,
      options.master,
      createEffects(() => leader),
      sources,
    ),
    subscribers: createSubscribers(),
    revision: 0,
    stateWaits: createStateWaits(options.master.id, clock),
    hasVisibleChange: false,
    unsaved: new Set(),
    timers: { at: { due: undefined, cancel: () => {} }, appAt: { due: undefined, cancel: () => {} } },
    cancelRecoveryTimer: () => {},
    allocation: undefined,
    closed: false,
  };
  const { cluster } = leader;
  restoreAgentRecords(cluster, options.registry.records);
  cluster.policies = valueOr(() => fromJson('devcluster.Policies', options.registry.policies), cluster.policies);
  waitForRecoveredAgents(leader);
  processPendingWork(leader);
  return leader;
}

/** Gives the previous leader's agents time to reregister, and then marks the missing ones as unreachable. */
function waitForRecoveredAgents(leader: LeadingMaster): void {
  const { agentReturnMs, appClock, isConnected } = leader.options;
  if (leader.cluster.recoveredAgents.size === 0) return;
  const graceMs = leader.cluster.settings.agentPingTimeoutMs;
  leader.cancelRecoveryTimer = startLagAwareTimer(appClock, agentReturnMs, graceMs, () => {
    // While ZooKeeper is unreachable, the agents may have moved to another leader, so wait again.
    if (isConnected()) applyInput(leader, endRecovery);
    else waitForRecoveredAgents(leader);
  });
}

/** Routes the core's output to the open streams. `leader` is a getter, since the effects are created first. */
function createEffects(leader: () => LeadingMaster): MasterEffects {
  return {
    toFramework(id, event) {
      leader().hasVisibleChange = true;
      leader().subscribers.frameworks.get(id)?.stream.send(event);
    },
    closeFramework(id) {
      const { frameworks } = leader().subscribers;
      const subscriber = frameworks.get(id);
      frameworks.delete(id);
      if (subscriber) endSubscriber(subscriber);
    },
    toAgent: (id, message) => leader().subscribers.agents.get(id)?.stream.send(message),
    closeAgent(id) {
      const { agents, agentsByStream } = leader().subscribers;
      const subscriber = agents.get(id);
      agents.delete(id);
      if (!subscriber) return;
      agentsByStream.delete(subscriber.id);
      endSubscriber(subscriber);
    },
    toOperators(event) {
      leader().hasVisibleChange = true;
      leader().stateWaits.recordEvent(event);
      const { cluster, subscribers } = leader();
      if (subscribers.operators.size === 0) return;
      const message = operatorEvent(cluster, event);
      for (const { stream } of subscribers.operators) stream.send(message);
    },
    registryChanged(agentId) {
      leader().hasVisibleChange = true;
      leader().stateWaits.recordEvent(undefined);
      leader().unsaved.add(agentId);
    },
    log: (text) => leader().options.log.info(text),
  };
}

/** Runs a function that changes the cluster, and then processes the follow-up work. */
export function applyInput<T>(leader: LeadingMaster, input: (cluster: MesosCluster) => T): T {
  const result = input(leader.cluster);
  processPendingWork(leader);
  return result;
}

/**
 * Does the work that follows every input.
 * @param changed whether anything that clients can see may have changed
 */
function processPendingWork(leader: LeadingMaster, changed = true): void {
  if (leader.closed) return;
  if (changed) leader.revision++;
  leader.stateWaits.notifyWaiters();
  saveChangedAgents(leader);
  if (leader.cluster.allocation === 'now') scheduleAllocation(leader);
  scheduleDeadlines(leader);
}

function saveChangedAgents({ cluster, options, unsaved }: LeadingMaster): void {
  for (const id of unsaved) options.registry.save(id, buildAgentRecord(cluster, id));
  unsaved.clear();
}

/** Runs the allocator at the end of this turn of the event loop, so that several inputs share one round of offers. */
function scheduleAllocation(leader: LeadingMaster): void {
  leader.allocation ??= setImmediate(() => {
    leader.allocation = undefined;
    if (leader.closed) return;
    const offers = allocateOffers(leader.cluster);
    processPendingWork(leader, offers.length > 0);
  });
}

/** Sets one timer on each clock for the core's next deadline. */
function scheduleDeadlines(leader: LeadingMaster): void {
  const { cluster } = leader;
  const { clock, appClock } = leader.options;
  cluster.expected = findNextDeadlines(cluster);
  setTimer(leader, 'at', clock);
  setTimer(leader, 'appAt', appClock);
}

function setTimer(leader: LeadingMaster, which: keyof NextDeadlines, clock: Clock): void {
  const { cluster, timers } = leader;
  const timer = timers[which];
  const due = cluster.expected[which];
  if (due === timer.due) return;
  timer.cancel();
  timer.due = due;
  if (due === undefined) return;
  timer.cancel = clock.after(Math.max(0, due - clock.monotonic()), () => {
    timer.due = undefined;
    leader.hasVisibleChange = false;
    handleDueDeadlines(cluster, leader.options.isConnected());
    processPendingWork(leader, leader.hasVisibleChange);
  });
}

/** Subscribes a framework's scheduler. If the subscription is invalid, its stream gets an ERROR event and ends. */
export function subscribeFramework(leader: LeadingMaster, subscription: FrameworkSubscription, open: OpenStream): void {
  const { cluster, subscribers, options } = leader;
  let frameworkId: string | undefined;
  const subscriber = openSubscriber(open, () => {
    if (frameworkId !== undefined) handleFrameworkStreamClosed(leader, frameworkId, subscriber);
  });
  const attachStream = (id: string) => {
    frameworkId = id;
    subscribers.frameworks.set(id, subscriber);
  };
  const result = applyInput(leader, () => registerFramework(cluster, subscription, attachStream));
  if ('error' in result) {
    options.log.info(`Refusing subscription of framework '${subscription.info.name}': ${result.error}`);
    subscriber.stream.send({ type: 'ERROR', error: { message: result.error } });
    subscriber.stream.end();
    return;
  }
  options.log.info(`Subscribed framework '${subscription.info.name}'`, { id: result.id });
  startHeartbeat(subscriber, options.clock);
}

/** Marks a framework as disconnected, unless a newer stream has replaced the closed one. */
function handleFrameworkStreamClosed(leader: LeadingMaster, frameworkId: string, closedSubscriber: Subscriber): void {
  const { cluster, subscribers } = leader;
  if (leader.closed || subscribers.frameworks.get(frameworkId) !== closedSubscriber) return;
  subscribers.frameworks.delete(frameworkId);
  const framework = cluster.frameworks.get(frameworkId);
  if (framework) disconnectFramework(cluster, framework);
  processPendingWork(leader);
}

/**
 * Registers an agent, and streams the master's messages to it in `response`. The stream starts only when the agent is
 * stored in the registry, because the next leader must know of every agent that may have tasks.
 */
export function connectAgent(leader: LeadingMaster, subscription: AgentSubscription, response: ServerResponse): void {
  const { cluster, subscribers, options } = leader;
  let agentId: string | undefined;
  const registryWrite = Promise.withResolvers<void>();
  const open: OpenStream = (id, onClose) =>
    delayStreamUntil(
      openRecordStream(response, jsonEncoding, { [agentStreamHeader]: id }, onClose),
      registryWrite.promise,
    );
  const subscriber = openSubscriber(open, () => {
    subscribers.agentsByStream.delete(subscriber.id);
    if (agentId !== undefined) handleAgentStreamClosed(leader, agentId, subscriber);
  });
  const attachStream = (id: string) => {
    agentId = id;
    subscribers.agents.set(id, subscriber);
    subscribers.agentsByStream.set(subscriber.id, id);
  };
  try {
    const result = applyInput(leader, () => subscribeAgent(cluster, subscription, attachStream));
    options.registry.stored().then(registryWrite.resolve, registryWrite.resolve);
    if ('shutdownReason' in result) {
      subscriber.stream.send({ type: 'SHUTDOWN', message: result.shutdownReason });
      subscriber.stream.end();
      return;
    }
    options.onHostname(result.info.hostname);
  } catch (error) {
    options.log.error('registering an agent failed', { pid: subscription.pid, error: messageOf(error) });
    response.destroy();
  }
}

/** Marks an agent as disconnected, unless a newer stream has replaced the closed one. */
function handleAgentStreamClosed(leader: LeadingMaster, agentId: string, closedSubscriber: Subscriber): void {
  const { cluster, subscribers } = leader;
  if (leader.closed || subscribers.agents.get(agentId) !== closedSubscriber) return;
  subscribers.agents.delete(agentId);
  const agent = cluster.agents.get(agentId);
  if (agent) disconnectAgent(cluster, agent);
  processPendingWork(leader);
}

/** Wraps a stream so that it sends nothing, and doesn't end, until `ready` resolves. */
function delayStreamUntil(stream: RecordStream, ready: Promise<unknown>): RecordStream {
  return {
    send: (message) => void ready.then(() => stream.send(message)),
    end: () => void ready.then(() => stream.end()),
    abort: stream.abort,
    get closed() {
      return stream.closed;
    },
  };
}

/**
 * Passes a message to the core, on behalf of the agent that owns the stream.
 * @returns false if the stream is unknown, so that the agent must subscribe again
 */
export function receiveAgentMessage(
  leader: LeadingMaster,
  streamId: string,
  message: Exclude<AgentMessage, { type: 'SUBSCRIBE' }>,
): boolean {
  const { cluster, subscribers } = leader;
  const agent = cluster.agents.get(subscribers.agentsByStream.get(streamId) ?? '');
  if (!agent) return false;
  handleAgentMessage(cluster, agent, message);
  // A PONG changes nothing that clients can see, so cached responses stay valid.
  if (message.type !== 'PONG') processPendingWork(leader);
  return true;
}

/** Streams the state and then its events to a client of the operator API. At the limit, the oldest stream is ended. */
export function subscribeOperator(leader: LeadingMaster, response: ServerResponse, encoding: Encoding): void {
  const { cluster, options } = leader;
  const { operators } = leader.subscribers;
  const subscriber = openSubscriber(
    (_id, onClose) => openRecordStream(response, encoding, {}, onClose),
    () => operators.delete(subscriber),
  );
  const [oldest] = operators;
  if (oldest && operators.size >= options.maxOperatorStreams) oldest.stream.end();
  operators.add(subscriber);
  subscriber.stream.send({
    type: 'SUBSCRIBED',
    subscribed: { get_state: getState(cluster), heartbeat_interval_seconds: heartbeatMs / 1000 },
  });
  subscriber.stream.send({ type: 'HEARTBEAT' });
  startHeartbeat(subscriber, options.clock);
}

export function closeLeader(leader: LeadingMaster): void {
  const { frameworks, agents, operators } = leader.subscribers;
  leader.closed = true;
  for (const { cancel } of Object.values(leader.timers)) cancel();
  leader.cancelRecoveryTimer();
  leader.stateWaits.close();
  if (leader.allocation) clearImmediate(leader.allocation);
  for (const { stream, stopHeartbeat } of [...frameworks.values(), ...agents.values(), ...operators]) {
    stopHeartbeat();
    // Abort the stream, as a crash would. After a stream that ends properly, Singularity looks for no other master.
    stream.abort();
  }
}
