import { setMaxListeners } from 'node:events';
import {
  type ActivityEntry,
  type ActivityQuery,
  compareActivityByTime,
  matchesQuery,
} from '#protocols/marathon/activity';
import { isIdInGroup } from '#protocols/marathon/definition/path-id';
import type { PathId } from '#protocols/marathon/types';
import { type AgentTasks, listRunningTaskIds } from '#protocols/mesos/agent-state';
import type { SchedulerEvent } from '#protocols/mesos/types';
import type { StateWriter } from '#protocols/zookeeper/state/writer';
import { coalesce } from '#support/async/coalesce';
import { messageOf } from '#support/errors';
import { httpCall } from '#support/http/client';
import type { Logger } from '#support/logging/logger';
import type { Network } from '#support/net/network';
import { type Cancel, type Clock, waitAtMost } from '#support/time/clock';
import type { GroupChange } from '../core/changes.ts';
import { runSpecOf } from '../core/specs.ts';
import type { MarathonState } from '../core/state.ts';
import type { EventContent } from '../events.ts';
import type { DeploymentPlan } from '../model/deployment-plan.ts';
import { type Instance, launchIdOf } from '../model/instance.ts';
import { isDraining } from '../model/status.ts';
import {
  clearStaleDeploymentStates,
  type KnownStops,
  markVersionWorked,
  nodeNameOf,
  recordChange,
  recordCheckKill,
  recordDeploymentEnd,
  recordHealth,
  recordInterceptionEnd,
  recordStatus,
  updateVersionFailure,
} from './apps.ts';
import { fetchLastLines, type LastLineState } from './last-lines.ts';
import { type ActivityLog, addEntry, clearEntries, createActivityLog, entriesOf, excuseCrashEntries } from './log.ts';
import { type AgentList, computeAgentPollDelay, recordAgents, recordNodePresent, recordNodesLost } from './nodes.ts';
import { type StoredActivity, saveActivity } from './store.ts';

/** Fills and saves the activity log while this Marathon leads. It only observes: scheduling never waits for it. */
export interface ActivityRecorder {
  onChange(plan: DeploymentPlan, change: GroupChange): void;
  onEvent(event: EventContent): void;
  onMesosEvent(event: SchedulerEvent): void;
  onInterceptionStart(app: PathId, ports: number[]): void;
  onInterceptionEnd(app: PathId): void;
  /** Brings the entries that the query selects up to date, and passes the changes to the writer. */
  update(query: ActivityQuery): Promise<void>;
  read(query: ActivityQuery): ActivityEntry[];
  /** Marks the crashes of an app's present version as excused, and passes that to the writer at once. */
  excuseCrashes(app: PathId): void;
  /** Removes the entries of a group or an app, and passes that to the writer at once. */
  clear(group: PathId): void;
  /** Passes the unsaved entries to the writer, and stops recording. */
  close(): void;
}

interface RecorderOptions {
  stored: StoredActivity;
  writer: Pick<StateWriter, 'put' | 'remove'>;
  marathon: () => MarathonState;
  /** `host:port` of this Marathon. */
  address: string;
  /** Returns `host:port` of the master that Marathon is subscribed to. */
  master: () => string | undefined;
  /** The real time, which tests don't advance. */
  clock: Clock;
  network: Network;
  log: Logger;
}

interface RecorderState extends RecorderOptions, KnownStops, LastLineState {
  readonly unsaved: Set<PathId>;
  /** The apps with a crashed task whose last line of output hasn't been fetched yet. */
  readonly crashed: Set<PathId>;
  readonly timers: { save?: Cancel | undefined; poll?: Cancel | undefined };
  readonly save: () => Promise<void>;
  readonly poll: () => Promise<void>;
  /** Monotonic milliseconds. */
  subscribedAt: number;
}

/** Entries are saved together, so that a crash loop or a large deployment causes few writes. */
const saveAfterMs = 500;
/** The time that agents get to register with a master before its list counts as complete. */
const agentRegistrationMs = 5000;
const requestTimeoutMs = 1000;

export function createActivityRecorder(options: RecorderOptions): ActivityRecorder {
  const { stored, clock, log, marathon } = options;
  // A fault here must not affect scheduling.
  const report = (error: unknown) => log.warn('recording activity failed', { error: messageOf(error) });
  const guarded =
    <A extends unknown[]>(record: (...args: A) => void) =>
    (...args: A) => {
      try {
        record(...args);
      } catch (error) {
        report(error);
      }
    };
  const state: RecorderState = {
    ...options,
    activity: createActivityLog(stored.entries.splice(0), { now: clock.now, onChange: (app) => saveSoon(state, app) }),
    nodes: stored.nodes,
    unsaved: new Set(),
    crashed: new Set(),
    awaitedLines: new Set(),
    killedForChecks: new Set(),
    timers: {},
    closed: new AbortController(),
    save: coalesce(() => fetchLastLinesAndSave(state).catch(report)),
    poll: coalesce(() => pollAgents(state).catch(report)),
    subscribedAt: Number.POSITIVE_INFINITY,
  };
  // Each crash whose last line is awaited listens to this signal.
  setMaxListeners(0, state.closed.signal);
  const { activity } = state;
  recordLeader(activity, 'marathon', options.address);
  // Interceptions end with the leader that held them.
  for (const app of activity.entries.keys()) recordInterceptionEnd(activity, app);
  return {
    onChange: guarded((plan, change) => {
      recordChange(activity, marathon(), plan, change);
      // Only this entry keeps `rollback` from an interim version, so it must survive the loss of the leader.
      if (change.purpose === 'restore') writeUnsaved(state);
    }),
    onEvent: guarded((event) => recordMarathonEvent(state, event)),
    onMesosEvent: guarded((event) => recordMesosEvent(state, event)),
    onInterceptionStart: guarded((app, ports) =>
      addEntry(activity, { type: 'interception', app, state: 'began', ports }),
    ),
    onInterceptionEnd: guarded((app) => recordInterceptionEnd(activity, app)),
    async update({ app = '/', type }) {
      for (const spec of marathon().specs.values())
        if (isIdInGroup(spec.id, app)) updateVersionFailure(activity, marathon(), spec, false);
      if (app === '/' && type === undefined) await state.poll();
      await state.save();
    },
    read: (query) =>
      [...activity.entries.values()]
        .flatMap((all) => all.filter((entry) => matchesQuery(entry, query)))
        .sort(compareActivityByTime),
    excuseCrashes(app) {
      const spec = marathon().specs.get(app);
      if (spec) excuseCrashEntries(activity, app, spec.versionInfo.lastConfigChangeAt);
      writeUnsaved(state);
    },
    clear(group) {
      clearEntries(activity, group);
      writeUnsaved(state);
    },
    close() {
      guarded(recordUptimes)(state);
      writeUnsaved(state);
      state.closed.abort();
      for (const cancel of Object.values(state.timers)) cancel?.();
    },
  };
}

/** Marks the versions that have run long enough, because the next leader only counts uptime that it has observed. */
function recordUptimes({ activity, marathon }: RecorderState): void {
  for (const instance of marathon().instances.values()) {
    const spec = runSpecOf(marathon(), instance);
    if (spec) markVersionWorked(activity, marathon(), spec, instance);
  }
}

function recordMarathonEvent(state: RecorderState, event: EventContent): void {
  const { activity, marathon, crashed, log } = state;
  if (event.eventType === 'status_update_event' && recordStatus(activity, marathon(), event, state))
    crashed.add(event.appId);
  else if (event.eventType === 'unhealthy_instance_kill_event') recordCheckKill(marathon(), state, event.instanceId);
  else if (event.eventType === 'instance_health_changed_event')
    recordHealth(activity, marathon(), event, (instance) => isRunningOnAgent(state, instance)).catch((error: unknown) =>
      log.warn('recording a health check failed', { error: messageOf(error) }),
    );
  else if (event.eventType === 'deployment_success' || event.eventType === 'deployment_failed')
    recordDeploymentEnd(activity, event);
}

/** Queries the instance's agent for whether the task runs. If the agent's address is unknown, it is assumed to run. */
async function isRunningOnAgent(state: RecorderState, instance: Instance): Promise<boolean> {
  const agent = [...state.nodes.values()].find(({ agentId }) => agentId === instance.placement?.agentId);
  if (!agent) return true;
  const tasks = await getJson<AgentTasks>(state, `http://${agent.address}/state`);
  return listRunningTaskIds(tasks ?? {}).includes(launchIdOf(instance) ?? '');
}

function recordMesosEvent(state: RecorderState, event: SchedulerEvent): void {
  const { activity, nodes } = state;
  if (event.type === 'UPDATE' && isDraining(event.update.status))
    state.drainedTaskId = event.update.status.task_id.value;
  if (event.type === 'SUBSCRIBED') {
    const master = state.master();
    if (master !== undefined) recordLeader(activity, 'mesos-master', master);
    clearStaleDeploymentStates(activity, state.marathon());
    state.subscribedAt = state.clock.monotonic();
    scheduleAgentPoll(state, agentRegistrationMs);
  } else if (event.type === 'FAILURE' && !event.failure.executor_id) {
    recordNodesLost(activity, nodes, (id) => id === event.failure.agent_id?.value);
    scheduleAgentPoll(state, computeAgentPollDelay(nodes, activity.now()) ?? agentRegistrationMs);
  } else if (event.type === 'OFFERS')
    for (const { agent_id, attributes = [], hostname, url } of event.offers.offers) {
      const node = { agentId: agent_id.value, address: `${url?.address.ip ?? hostname}:${url?.address.port}` };
      if (url && recordNodePresent(activity, nodes, nodeNameOf(attributes, hostname), node)) saveSoon(state, '/');
    }
}

function recordLeader(activity: ActivityLog, component: 'marathon' | 'mesos-master', address: string): void {
  const last = entriesOf(activity, '/').findLast((entry) => entry.type === 'leader' && entry.component === component);
  if (last?.type !== 'leader' || last.address !== address) addEntry(activity, { type: 'leader', component, address });
}

function scheduleAgentPoll(state: RecorderState, ms: number | undefined): void {
  state.timers.poll?.();
  if (ms !== undefined && !state.closed.signal.aborted) state.timers.poll = state.clock.after(ms, state.poll);
}

async function pollAgents(state: RecorderState): Promise<void> {
  const { activity, nodes, clock, subscribedAt } = state;
  const master = state.master();
  if (master === undefined) return;
  const registrationLeftMs = subscribedAt + agentRegistrationMs - clock.monotonic();
  const { revision } = activity;
  const list = await getJson<AgentList>(state, `http://${master}/slaves`);
  // A list that was requested before a node was lost would wrongly report the node as back.
  const isStale = entriesOf(activity, '/').some((entry) => entry.revision > revision);
  if (list && !isStale && recordAgents(activity, nodes, list, registrationLeftMs <= 0)) saveSoon(state, '/');
  scheduleAgentPoll(
    state,
    registrationLeftMs > 0
      ? Math.min(registrationLeftMs, agentRegistrationMs)
      : computeAgentPollDelay(nodes, activity.now()),
  );
}

function saveSoon(state: RecorderState, app: PathId): void {
  state.unsaved.add(app);
  if (!state.closed.signal.aborted) state.timers.save ??= state.clock.after(saveAfterMs, state.save);
}

/** Saves the log, after a short wait for the last lines of new crashes. A line that comes later causes another save. */
async function fetchLastLinesAndSave(state: RecorderState): Promise<void> {
  const { clock, crashed, timers } = state;
  // Block new timers during this run. If each slow run triggered another, saving would never end, and neither would the
  // requests that wait for it.
  timers.save?.();
  timers.save = () => {};
  const lines = Promise.all([...crashed].map((app) => fetchLastLines(state, app)));
  crashed.clear();
  await waitAtMost(clock, requestTimeoutMs + clock.lagAllowanceMs(), lines, undefined);
  timers.save = undefined;
  writeUnsaved(state);
  for (const app of crashed) saveSoon(state, app);
}

function writeUnsaved({ unsaved, writer, activity, nodes, closed, log }: RecorderState): void {
  if (closed.signal.aborted) return;
  for (const app of unsaved)
    try {
      saveActivity(writer, app, entriesOf(activity, app), nodes);
    } catch (error) {
      log.warn('storing activity failed', { app, error: messageOf(error) });
    }
  unsaved.clear();
}

/** Returns undefined unless status 200 arrives in time. */
async function getJson<T>({ network, clock, closed }: RecorderState, url: string): Promise<T | undefined> {
  try {
    const timeoutMs = requestTimeoutMs + clock.lagAllowanceMs();
    const reply = await httpCall(url, { agent: network.httpAgent, timeoutMs, signal: closed.signal });
    return reply.status === 200 ? (JSON.parse(reply.body.toString('utf8')) as T) : undefined;
  } catch {
    return undefined;
  }
}
