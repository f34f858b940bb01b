import type { ServerResponse } from 'node:http';
import { type AgentMessage, agentStreamHeader } from '../../protocols/mesos/agent-link.ts';
import { type Encoding, jsonEncoding } from '../../protocols/mesos/api-content.ts';
import { openRecordStream, type RecordStream } from '../../protocols/mesos/record-stream.ts';
import type { MasterInfo } from '../../protocols/mesos/types.ts';
import type { Cancel, Clock } from '../../support/clock.ts';
import { messageOf } from '../../support/errors.ts';
import type { Logger } from '../../support/logger.ts';
import { withResolvers } from '../../support/settle.ts';
import { patientTimer } from '../../support/watchdog.ts';
import { disconnectAgent } from './core/agent-departures.ts';
import { agentMessage } from './core/agent-messages.ts';
import { type AgentSubscription, subscribeAgent } from './core/agents.ts';
import { allocate } from './core/allocator.ts';
import { endRecovery, nextWakes, wake } from './core/deadlines.ts';
import { disconnectFramework, type Subscription, subscribe } from './core/frameworks.ts';
import { type Cluster, type ClusterSettings, createCluster, type Effects, type Wakes } from './core/model.ts';
import { type Registry, recordOf, restore } from './registry/records.ts';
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

/**
 * Connects the leading master's core to the outside world. The core (`core/`) is a set of synchronous functions that
 * change one record of the cluster. This file feeds it with subscriptions, messages and timers, sends its events to
 * frameworks, agents and operators, and saves changed agents in the registry.
 */

export interface LeaderOptions {
  settings: ClusterSettings;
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
  inTouch: () => boolean;
  /** Called with each agent's host name, which the HTTP server then accepts in the Host header. */
  onHostname: (hostname: string) => void;
}

/**
 * The state of the leading master. Change `cluster` only through the functions of this file, such as `applyInput`: they
 * also save the registry, run the allocator and set the timers.
 */
export interface Leader {
  readonly options: LeaderOptions;
  readonly cluster: Cluster;
  readonly subscribers: Subscribers;
  /** Increases with every change of the cluster, which invalidates cached responses. */
  revision: number;
  readonly stateWaits: StateWaits;
  /** Whether the core has sent an event or changed the registry since a deadline's timer last fired. */
  touched: boolean;
  /** The ids of the agents whose records must be saved in the registry. */
  readonly unsaved: Set<string>;
  /** The timers for the next deadlines. */
  readonly timers: Record<keyof Wakes, { due: number | undefined; cancel: Cancel }>;
  /** Cancels the wait for the previous leader's agents. */
  cancelReturn: Cancel;
  /** Set while a run of the allocator is scheduled. */
  allocation: NodeJS.Immediate | undefined;
  closed: boolean;
}

/** Starts leading with the agents of the registry. Frameworks and tasks become known as they and the agents subscribe. */
export function createLeader(options: LeaderOptions): Leader {
  const { clock, appClock, random } = options;
  const sources = { now: clock.now, monotonic: clock.monotonic, appMonotonic: appClock.monotonic, random };
  const leader: Leader = {
    options,
    cluster: createCluster(
      options.settings,
      options.master,
      effectsOf(() => leader),
      sources,
    ),
    subscribers: createSubscribers(),
    revision: 0,
    stateWaits: createStateWaits(options.master.id, clock),
    touched: false,
    unsaved: new Set(),
    timers: { at: { due: undefined, cancel: () => {} }, appAt: { due: undefined, cancel: () => {} } },
    cancelReturn: () => {},
    allocation: undefined,
    closed: false,
  };
  restore(leader.cluster, options.registry.records);
  awaitReturn(leader);
  settle(leader);
  return leader;
}

/** Gives the previous leader's agents time to reregister, and then marks the missing ones as unreachable. */
function awaitReturn(leader: Leader): void {
  const { agentReturnMs, appClock, inTouch } = leader.options;
  if (leader.cluster.awaitedAgents.size === 0) return;
  const graceMs = leader.cluster.settings.agentPingTimeoutMs;
  leader.cancelReturn = patientTimer(appClock, agentReturnMs, graceMs, () => {
    // While ZooKeeper is unreachable, the agents may have moved to another leader, so wait again.
    if (inTouch()) act(leader, endRecovery);
    else awaitReturn(leader);
  });
}

/** Routes the core's output to the open streams. `leader` is a getter, since the effects are created first. */
function effectsOf(leader: () => Leader): Effects {
  return {
    toFramework(id, event) {
      leader().touched = true;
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
      leader().touched = true;
      leader().stateWaits.note(event);
      const { cluster, subscribers } = leader();
      if (subscribers.operators.size === 0) return;
      const message = operatorEvent(cluster, event);
      for (const { stream } of subscribers.operators) stream.send(message);
    },
    registryChanged(agentId) {
      leader().touched = true;
      leader().stateWaits.note(undefined);
      leader().unsaved.add(agentId);
    },
    log: (text) => leader().options.log.info(text),
  };
}

/** Runs a function that changes the cluster, and then processes the follow-up work. */
export function act<T>(leader: Leader, input: (cluster: Cluster) => T): T {
  const result = input(leader.cluster);
  settle(leader);
  return result;
}

/**
 * Does the work that follows every input.
 * @param changed whether anything that clients can see may have changed
 */
function settle(leader: Leader, changed = true): void {
  if (leader.closed) return;
  if (changed) leader.revision++;
  leader.stateWaits.announce();
  saveChangedAgents(leader);
  if (leader.cluster.allocation === 'now') scheduleAllocation(leader);
  scheduleDeadlines(leader);
}

function saveChangedAgents({ cluster, options, unsaved }: Leader): void {
  for (const id of unsaved) options.registry.save(id, recordOf(cluster, id));
  unsaved.clear();
}

/** Runs the allocator at the end of this turn of the event loop, so that several inputs share one round of offers. */
function scheduleAllocation(leader: Leader): void {
  leader.allocation ??= setImmediate(() => {
    leader.allocation = undefined;
    if (leader.closed) return;
    const offers = allocate(leader.cluster);
    settle(leader, offers.length > 0);
  });
}

/** Sets one timer on each clock for the core's next deadline. */
function scheduleDeadlines(leader: Leader): void {
  const { cluster } = leader;
  const { clock, appClock } = leader.options;
  cluster.expected = nextWakes(cluster);
  setTimer(leader, 'at', clock);
  setTimer(leader, 'appAt', appClock);
}

function setTimer(leader: Leader, which: keyof Wakes, clock: Clock): void {
  const { cluster, timers } = leader;
  const timer = timers[which];
  const due = cluster.expected[which];
  if (due === timer.due) return;
  timer.cancel();
  timer.due = due;
  if (due === undefined) return;
  timer.cancel = clock.after(Math.max(0, due - clock.monotonic()), () => {
    timer.due = undefined;
    leader.touched = false;
    wake(cluster, leader.options.inTouch());
    settle(leader, leader.touched);
  });
}

/** Subscribes a framework's scheduler. If the subscription is invalid, its stream gets an ERROR event and ends. */
export function subscribeFramework(leader: Leader, subscription: Subscription, open: OpenStream): void {
  const { cluster, subscribers, options } = leader;
  let frameworkId: string | undefined;
  const subscriber = openSubscriber(open, () => {
    if (frameworkId !== undefined) handleFrameworkStreamClosed(leader, frameworkId, subscriber);
  });
  const attachStream = (id: string) => {
    frameworkId = id;
    subscribers.frameworks.set(id, subscriber);
  };
  const result = act(leader, () => subscribe(cluster, subscription, attachStream));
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
function handleFrameworkStreamClosed(leader: Leader, frameworkId: string, closed: Subscriber): void {
  const { cluster, subscribers } = leader;
  if (leader.closed || subscribers.frameworks.get(frameworkId) !== closed) return;
  subscribers.frameworks.delete(frameworkId);
  const framework = cluster.frameworks.get(frameworkId);
  if (framework) disconnectFramework(cluster, framework);
  settle(leader);
}

/**
 * Registers an agent, and streams the master's messages to it in `response`. The stream starts only when the agent is
 * stored in the registry, because the next leader must know of every agent that may have tasks.
 */
export function connectAgent(leader: Leader, subscription: AgentSubscription, response: ServerResponse): void {
  const { cluster, subscribers, options } = leader;
  let agentId: string | undefined;
  const registered = withResolvers();
  const open: OpenStream = (id, onClose) =>
    holdBack(openRecordStream(response, jsonEncoding, { [agentStreamHeader]: id }, onClose), registered.promise);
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
    const result = act(leader, () => subscribeAgent(cluster, subscription, attachStream));
    options.registry.stored().then(registered.resolve, registered.resolve);
    if ('refused' in result) {
      subscriber.stream.send({ type: 'SHUTDOWN', message: result.refused });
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
function handleAgentStreamClosed(leader: Leader, agentId: string, closed: Subscriber): void {
  const { cluster, subscribers } = leader;
  if (leader.closed || subscribers.agents.get(agentId) !== closed) return;
  subscribers.agents.delete(agentId);
  const agent = cluster.agents.get(agentId);
  if (agent) disconnectAgent(cluster, agent);
  settle(leader);
}

/** Wraps a stream so that it sends nothing, and doesn't end, until `ready` resolves. */
function holdBack(stream: RecordStream, ready: Promise<unknown>): RecordStream {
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
export function hearAgent(
  leader: Leader,
  streamId: string,
  message: Exclude<AgentMessage, { type: 'SUBSCRIBE' }>,
): boolean {
  const { cluster, subscribers } = leader;
  const agent = cluster.agents.get(subscribers.agentsByStream.get(streamId) ?? '');
  if (!agent) return false;
  agentMessage(cluster, agent, message);
  // A PONG changes nothing that clients can see, so cached responses stay valid.
  if (message.type !== 'PONG') settle(leader);
  return true;
}

/** Streams the state and then its events to a client of the operator API. At the limit, the oldest stream is ended. */
export function subscribeOperator(leader: Leader, response: ServerResponse, encoding: Encoding): void {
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

export function closeLeader(leader: Leader): void {
  const { frameworks, agents, operators } = leader.subscribers;
  leader.closed = true;
  for (const { cancel } of Object.values(leader.timers)) cancel();
  leader.cancelReturn();
  leader.stateWaits.close();
  if (leader.allocation) clearImmediate(leader.allocation);
  for (const { stream, stopHeartbeat } of [...frameworks.values(), ...agents.values(), ...operators]) {
    stopHeartbeat();
    // Abort the stream, as a crash would. After a stream that ends properly, Singularity looks for no other master.
    stream.abort();
  }
}
