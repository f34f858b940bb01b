import type { Result } from '../../protocols/marathon/definition/problem.ts';
import type { Masters } from '../../protocols/mesos/masters.ts';
import { createDriver, type Driver } from '../../protocols/mesos/scheduler/driver.ts';
import type { SchedulerEvent } from '../../protocols/mesos/types.ts';
import type { ZooKeeperClient } from '../../protocols/zookeeper/client.ts';
import type { Acl } from '../../protocols/zookeeper/records.ts';
import type { Clock } from '../../support/clock.ts';
import type { Logger } from '../../support/logger.ts';
import type { Network } from '../../support/network.ts';
import { forkRandom } from '../../support/random.ts';
import { createScope } from '../../support/scope.ts';
import { inTurns } from '../../support/turns.ts';
import { createRecorder, type Recorder } from './activity/recorder.ts';
import { type Change, makeChange } from './core/changes.ts';
import { describeFramework, disconnected } from './core/framework.ts';
import { answered, takeEvent } from './core/inputs.ts';
import { offerUsed } from './core/launches.ts';
import type { Effects, Marathon } from './core/state.ts';
import { takeOver } from './core/takeover.ts';
import type { EventBus } from './events.ts';
import { countCall, countUpdate } from './leader-metrics.ts';
import { createLoop, type Loop } from './loop.ts';
import type { Metrics } from './metrics.ts';
import type { DeploymentPlan } from './model/deployment-plan.ts';
import type { MarathonOptions } from './options.ts';
import { createProber } from './probe.ts';
import { openStore } from './store/open.ts';
import type { StateStore } from './store/store.ts';

export interface SchedulerOptions {
  options: MarathonOptions;
  client: ZooKeeperClient;
  acl: readonly Acl[];
  masters: () => Masters;
  /** Unique among all leaders, present and past. */
  leaderId: string;
  events: EventBus;
  metrics: Metrics;
  network: Network;
  /** The clock of apps. */
  clock: Clock;
  /** The clock for timeouts of the connection to the master. */
  connectionClock: Clock;
  random: () => number;
  log: Logger;
  /** Called when the master has accepted the subscription. */
  onSubscribed: () => void;
  /** Called when this instance must give up leadership. */
  onFatal: (code: number, reason: string) => void;
}

/**
 * A running leader: the core with its timer, its store, and its connections to the master and to tasks. Every input
 * goes through here, so that its consequences are handled once, at its end.
 */
export interface Scheduler {
  readonly marathon: Marathon;
  readonly store: StateStore;
  readonly driver: Driver;
  readonly activity: Recorder;
  /** Waits for the writes so far, but not for long if ZooKeeper can't store them. */
  settleWrites(): Promise<void>;
  /** Applies `input` to the state, and handles the consequences. */
  readonly act: Loop['act'];
  /** Changes the tree, one change after the other. Resolves when the change is stored and its deployment has begun. */
  change(change: Change): Promise<Result<DeploymentPlan>>;
  /** Stops scheduling, then waits up to `lastWritesMs` for accepted changes to be stored. */
  close(lastWritesMs: number): Promise<void>;
}

/** Exit codes of the original. */
const exitCodes = { storageLost: 101, error: 106, removed: 110 };

/** Loads the state, takes over running tasks and starts scheduling. @throws when the state can't be read */
export async function startScheduler(input: SchedulerOptions): Promise<Scheduler> {
  const { options, clock, log, metrics, network, onFatal } = input;
  const scope = createScope();
  // Started early, since finding the leading master takes time.
  const masters = input.masters();
  scope.defer(() => masters.close());
  const onLost = (reason: string) => onFatal(exitCodes.storageLost, reason);
  const opened = await openStore({ ...input, now: clock.now, onLost }).catch(async (error: unknown) => {
    await scope.close();
    throw error;
  });
  scope.defer(opened.close);
  const { store } = opened;
  const prober = createProber(network);
  scope.defer(() => prober.close());

  const activity = createRecorder({
    ...opened.activity,
    marathon: () => marathon,
    address: `${options.hostname}:${options.httpPort}`,
    master: () => driver.master,
    clock: input.connectionClock,
    network,
    log,
  });
  scope.defer(activity.close);

  const hear = (event: SchedulerEvent) => {
    if (event.type === 'ERROR') return giveUp(event.error.message);
    if (event.type === 'OFFERS') metrics.count('mesos.offers.incoming.counter', event.offers.offers.length);
    if (event.type === 'UPDATE') countUpdate(metrics, event.update.status);
    activity.onMesosEvent(event);
    loop.react((current) => takeEvent(current, event));
    if (event.type === 'SUBSCRIBED') input.onSubscribed();
  };
  const giveUp = (message: string) => {
    if (!/Framework has been removed/.test(message)) return onFatal(exitCodes.error, message);
    // The framework id is invalid now; the next leader registers as a new framework.
    store.removeFramework();
    void store.flushed().then(() => onFatal(exitCodes.removed, message));
  };
  const driver = createDriver({
    masters,
    network,
    clock: input.connectionClock,
    random: forkRandom(input.random),
    log,
    heartbeatFailureThreshold: options.mesosHeartbeatFailureThreshold,
    framework: () => describeFramework(marathon),
    onEvent: hear,
    onDisconnected: () => loop.react(disconnected),
  });
  const effects: Effects = {
    store,
    log,
    publish(event) {
      activity.onEvent(event);
      input.events.publish(event);
    },
    async call(call) {
      countCall(metrics, call);
      const outcome = await driver.send(call);
      const offerId = call.accept?.offer_ids[0]?.value;
      if (offerId !== undefined) loop.react((current) => offerUsed(current, offerId, outcome));
    },
    async probe(probe) {
      const answer = await prober.ask(probe.url, probe.timeoutMs, probe.bodyBytes);
      loop.react((current) => answered(current, probe, answer));
    },
  };
  const sources = { now: clock.now, monotonic: clock.monotonic, random: input.random };
  const marathon = takeOver({ options, effects, sources }, opened.loaded);
  const loop = createLoop(marathon, clock, store.flushed);
  scope.defer(loop.close);

  return {
    marathon,
    store,
    driver,
    activity,
    settleWrites: () => within(1000, store.flushed(), input.connectionClock),
    act: loop.act,
    change: createChanges(marathon, loop, store, activity),
    async close(lastWritesMs) {
      driver.close();
      activity.close();
      await within(lastWritesMs, store.flushed(), clock);
      await scope.close();
    },
  };
}

function createChanges(marathon: Marathon, loop: Loop, store: StateStore, activity: Recorder): Scheduler['change'] {
  /** Resolves when no change is in progress. */
  let last: Promise<unknown> = Promise.resolve();
  return async (change) => {
    const made = last.then(() => inTurns(makeChange(marathon, change)));
    last = made.catch(() => {});
    const result = await made;
    if (result.ok) activity.onChange(result.value, change);
    // The deployment waits for the store too, and must begin before the caller continues.
    loop.settle();
    if (result.ok) await store.flushed();
    return result;
  };
}

/** Waits for `promise`, but at most `ms`. */
async function within(ms: number, promise: Promise<void>, clock: Clock): Promise<void> {
  if (ms <= 0) return;
  let cancel = () => {};
  const timeout = new Promise<void>((resolve) => {
    cancel = clock.after(ms, resolve);
  });
  await Promise.race([promise, timeout]);
  cancel();
}
