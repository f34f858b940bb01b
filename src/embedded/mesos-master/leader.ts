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
  type Subscribers,
  startHeartbeat,
} from './subscribers.ts';
import { getState, operatorEvent } from './views/v1.ts';

export interface LeaderOptions {
  settings: ClusterSettings;
  master: MasterInfo;
  registry: Registry;
  /** How long to wait for the agents in the registry. */
  agentReturnMs: number;
  maxOperatorStreams: number;
  clock: Clock;
  /** The clock for that wait and for the deadlines of frameworks, which the fixture may advance. */
  appClock: Clock;
  random: () => number;
  log: Logger;
  /** Whether this master would notice a new leader. */
  inTouch: () => boolean;
  /** Called with the host names of agents, to be allowed in requests. */
  onHostname: (hostname: string) => void;
}

/**
 * A leading master: the core with the connections of its subscribers, its timer and its registry. Change the cluster only by
 * `act` or one of the functions below, so that the consequences (an allocation, the next deadline) are handled once at
 * the end.
 */
export interface Leader {
  readonly options: LeaderOptions;
  readonly cluster: Cluster;
  readonly subscribers: Subscribers;
  /** Increases with every change of the cluster, which makes cached answers invalid. */
  revision: number;
  readonly stateWaits: StateWaits;
  /** Whether a message was sent, so that something visible has changed. */
  touched: boolean;
  /** Agents to save in the registry. */
  readonly unsaved: Set<string>;
  /** The timers for the next deadlines. */
  readonly timers: Record<keyof Wakes, { due: number | undefined; cancel: Cancel }>;
  /** Ends the wait for the last leader's agents. */
  cancelReturn: Cancel;
  allocation: NodeJS.Immediate | undefined;
  closed: boolean;
}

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

/** Gives the last leader's agents time to come back; those that don't are unreachable. */
function awaitReturn(leader: Leader): void {
  const { agentReturnMs, appClock, inTouch } = leader.options;
  if (leader.cluster.awaitedAgents.size === 0) return;
  const graceMs = leader.cluster.settings.agentPingTimeoutMs;
  leader.cancelReturn = patientTimer(appClock, agentReturnMs, graceMs, () => {
    // Without ZooKeeper, agents may have moved to another leader.
    if (inTouch()) act(leader, endRecovery);
    else awaitReturn(leader);
  });
}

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

/** Applies `input` to the cluster, and handles the consequences. */
export function act<T>(leader: Leader, input: (cluster: Cluster) => T): T {
  const result = input(leader.cluster);
  settle(leader);
  return result;
}

/** @param changed whether anything visible may have changed */
function settle(leader: Leader, changed = true): void {
  if (leader.closed) return;
  const { cluster, options } = leader;
  if (changed) leader.revision++;
  leader.stateWaits.announce();
  for (const id of leader.unsaved) options.registry.save(id, recordOf(cluster, id));
  leader.unsaved.clear();
  if (cluster.allocation === 'now')
    leader.allocation ??= setImmediate(() => {
      leader.allocation = undefined;
      if (!leader.closed) settle(leader, allocate(cluster).length > 0);
    });
  arm(leader);
}

function arm(leader: Leader): void {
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

/** Subscribes a framework's scheduler, or tells it why that isn't possible. */
export function subscribeFramework(leader: Leader, subscription: Subscription, open: OpenStream): void {
  const { cluster, subscribers, options } = leader;
  let frameworkId: string | undefined;
  const subscriber = openSubscriber(open, () => {
    if (leader.closed || frameworkId === undefined || subscribers.frameworks.get(frameworkId) !== subscriber) return;
    subscribers.frameworks.delete(frameworkId);
    const framework = cluster.frameworks.get(frameworkId);
    if (framework) disconnectFramework(cluster, framework);
    settle(leader);
  });
  const result = act(leader, () =>
    subscribe(cluster, subscription, (given) => {
      frameworkId = given;
      subscribers.frameworks.set(given, subscriber);
    }),
  );
  if ('error' in result) {
    options.log.info(`Refusing subscription of framework '${subscription.info.name}': ${result.error}`);
    subscriber.stream.send({ type: 'ERROR', error: { message: result.error } });
    subscriber.stream.end();
  } else {
    options.log.info(`Subscribed framework '${subscription.info.name}'`, { id: result.id });
    startHeartbeat(subscriber, options.clock);
  }
}

/**
 * Subscribes an agent, to which messages are sent in `response` once the agent is in the registry: the next leader must
 * know of every agent that has tasks.
 */
export function connectAgent(leader: Leader, subscription: AgentSubscription, response: ServerResponse): void {
  const { cluster, subscribers, options } = leader;
  let agentId: string | undefined;
  const registered = withResolvers();
  const subscriber = openSubscriber(
    (id, onClose) =>
      holdBack(openRecordStream(response, jsonEncoding, { [agentStreamHeader]: id }, onClose), registered.promise),
    () => {
      subscribers.agentsByStream.delete(subscriber.id);
      if (leader.closed || agentId === undefined || subscribers.agents.get(agentId) !== subscriber) return;
      subscribers.agents.delete(agentId);
      const agent = cluster.agents.get(agentId);
      if (agent) disconnectAgent(cluster, agent);
      settle(leader);
    },
  );
  try {
    const result = act(leader, () =>
      subscribeAgent(cluster, subscription, (given) => {
        agentId = given;
        subscribers.agents.set(given, subscriber);
        subscribers.agentsByStream.set(subscriber.id, given);
      }),
    );
    options.registry.stored().then(registered.resolve, registered.resolve);
    if ('refused' in result) {
      subscriber.stream.send({ type: 'SHUTDOWN', message: result.refused });
      subscriber.stream.end();
    } else options.onHostname(result.info.hostname);
  } catch (error) {
    options.log.error('registering an agent failed', { pid: subscription.pid, error: messageOf(error) });
    response.destroy();
  }
}

/** The same stream, which sends nothing before `ready`. */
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

/** @returns false if the stream is unknown, so that the agent must subscribe again */
export function hearAgent(
  leader: Leader,
  streamId: string,
  message: Exclude<AgentMessage, { type: 'SUBSCRIBE' }>,
): boolean {
  const { cluster, subscribers } = leader;
  const agent = cluster.agents.get(subscribers.agentsByStream.get(streamId) ?? '');
  if (!agent) return false;
  agentMessage(cluster, agent, message);
  // The answer to a ping changes nothing visible.
  if (message.type !== 'PONG') settle(leader);
  return true;
}

/** Streams events to a client of the operator API. */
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
    // As in a crash: after a stream that ends properly, Singularity doesn't look for another master.
    stream.abort();
  }
}
