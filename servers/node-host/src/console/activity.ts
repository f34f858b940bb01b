import type { ServerResponse } from 'node:http';
import {
  type ActivityMessage,
  type ActivityScope,
  parseTaskId,
  readCreationTime,
} from '#protocols/devcluster/console-activity';
import type { Task } from '#protocols/mesos/types';
import { handled } from '#support/http/server';
import type { Clock } from '#support/time/clock';
import { commonHeaders } from './browser-security.ts';
import { createMesosEventSource } from './event-sources.ts';
import { sleepOnClock } from './events.ts';
import { fetchActivity, readJsonResponse, type ServiceClient } from './service-client.ts';
import { type OutputFile, pollOutputFiles } from './task-output.ts';

/** The state of one page's activity stream, until the page disconnects. */
interface Feed {
  services: ServiceClient;
  clock: Clock;
  signal: AbortSignal;
  response: ServerResponse;
  scope: ActivityScope;
  /** The output files that are being followed, by agent id. */
  files: Map<string, Set<OutputFile>>;
  /** The sources of output whose first result is still awaited. It is undefined unless the page waits for `loaded`. */
  pendingSources: Set<string> | undefined;
}

interface MasterEvent {
  type: string;
  task_added?: { task: Task };
  task_updated?: { state: string; status: Pick<Task, 'task_id'> & { timestamp?: number } };
}

const pollMs = 500;
const terminalState = /^TASK_(FINISHED|FAILED|KILLED|ERROR|LOST|DROPPED|GONE)/;
/** The output of the last failed task is sent too, for at most this many apps. */
const maxFailedApps = 20;
/** The stream about one app has the output of this many ended tasks. */
const maxEndedTasks = 5;

/**
 * Streams the history and the output of the apps as server-sent events, followed by whatever is added later. A
 * browser's six connections are too few to poll hundreds of files. Nothing is buffered; the page notices gaps and
 * repeats by the chunks' offsets.
 * @param options.withLoaded adds the message `loaded`, which other readers of the stream don't expect
 */
export function streamActivity(
  services: ServiceClient,
  clock: Clock,
  response: ServerResponse,
  scope: ActivityScope = {},
  { withLoaded = false } = {},
): typeof handled {
  const disconnected = new AbortController();
  response.once('close', () => disconnected.abort());
  response.writeHead(200, { ...commonHeaders, 'Content-Type': 'text/event-stream', 'Cache-Control': 'no-store' });
  response.flushHeaders();
  const pendingSources = withLoaded ? new Set(scope.task === undefined ? ['mesos'] : []) : undefined;
  const feed: Feed = {
    services,
    clock,
    signal: disconnected.signal,
    response,
    scope,
    files: new Map(),
    pendingSources,
  };
  followHistory(feed);
  if (scope.task === undefined) followTasks(feed);
  else followOneTask(feed, scope.task);
  reportIfLoaded(feed);
  return handled;
}

function send({ response, signal }: Feed, message: ActivityMessage): void {
  if (!signal.aborted) response.write(`data: ${JSON.stringify(message)}\n\n`);
}

function reportIfLoaded(feed: Feed): void {
  if (feed.pendingSources?.size !== 0) return;
  feed.pendingSources = undefined;
  send(feed, { type: 'loaded' });
}

/**
 * Repeats a step, except while the page is behind with reading. Tells the page when the step starts or stops failing.
 */
async function poll(feed: Feed, source: string, step: (onSuccess: () => void) => Promise<void>): Promise<void> {
  const { clock, signal, response } = feed;
  let wasReadable = true;
  const report = (isReadable: boolean) => {
    if (isReadable !== wasReadable) send(feed, { type: 'source', source, isReadable });
    wasReadable = isReadable;
    feed.pendingSources?.delete(source);
    reportIfLoaded(feed);
  };
  const onSuccess = () => report(true);
  while (!signal.aborted) {
    if (!response.writableNeedDrain) await step(onSuccess).then(onSuccess, () => report(false));
    if (!signal.aborted) await sleepOnClock(clock, pollMs, signal);
  }
}

/** Lists the apps whose definition comes from a rollback. An upstream Marathon doesn't tell that. */
export async function listRolledBackApps(services: ServiceClient): Promise<string[]> {
  const log = await fetchActivity(services, {}).catch(() => undefined);
  const changes =
    log?.entries.flatMap((each) => (each.type === 'deployment' || each.type === 'rollback' ? each : [])) ?? [];
  return [...new Map(changes.map(({ app, type }) => [app, type]))]
    .filter(([, type]) => type === 'rollback')
    .map(([app]) => app);
}

function followHistory(feed: Feed): void {
  let lastRevision: number | undefined;
  // If Marathon keeps no activity log, the page is told once, by `partial`, and the history isn't polled again.
  let partial = false;
  void poll(feed, 'marathon', async () => {
    if (partial) return;
    const query = { app: feed.scope.app, after: lastRevision };
    const log = await fetchActivity(feed.services, query, { signal: feed.signal });
    partial = log === undefined;
    const entries = log?.entries ?? [];
    // The first response has the whole history, and later ones only new entries.
    const isAll = lastRevision === undefined;
    if (isAll || partial || entries.length > 0) send(feed, { type: 'history', entries, isAll, partial });
    lastRevision = Math.max(lastRevision ?? 0, ...entries.map(({ revision }) => revision));
  });
}

/** Follows tasks by the master's events, since polling would miss tasks that end at once. */
function followTasks(feed: Feed): void {
  void poll(feed, 'mesos', async (onSuccess) => {
    const subscription = new AbortController();
    let eventQueue = Promise.resolve();
    const enqueue = (handle: () => void | Promise<void>) => {
      eventQueue = eventQueue.then(handle).catch(() => subscription.abort());
    };
    const onConnected = () => enqueue(() => syncTasks(feed).then(onSuccess));
    const onEvent = (text: string) => enqueue(() => handleMasterEvent(feed, JSON.parse(text)));
    const abort = () => subscription.abort();
    feed.signal.addEventListener('abort', abort);
    await createMesosEventSource(feed.services, feed.clock)
      .follow({ onConnected, onEvent }, subscription.signal)
      .finally(() => feed.signal.removeEventListener('abort', abort));
  });
}

async function handleMasterEvent(
  feed: Feed,
  { type, task_added: added, task_updated: updated }: MasterEvent,
): Promise<void> {
  // After a change of the leader, tasks only become known when their agents register again.
  if (type === 'AGENT_ADDED') await syncTasks(feed);
  if (added) addTask(feed, added.task);
  if (!updated || !terminalState.test(updated.state)) return;
  const { task_id, timestamp } = updated.status;
  for (const file of allFiles(feed)) if (file.task === task_id.value) file.endedAt ??= toMillisOrNow(feed, timestamp);
}

async function syncTasks(feed: Feed): Promise<void> {
  const response = await feed.services.mesos('/api/v1', {
    method: 'POST',
    headers: { Accept: 'application/json', 'Content-Type': 'application/json' },
    body: JSON.stringify({ type: 'GET_TASKS' }),
    signal: feed.signal,
  });
  const { get_tasks: allTasks } = await readJsonResponse<{ get_tasks: { tasks?: Task[]; completed_tasks?: Task[] } }>(
    response,
  );
  const { tasks = [], completed_tasks: completed = [] } = allTasks;
  const liveTaskIds = new Set(
    tasks.filter(({ state }) => !terminalState.test(state)).map(({ task_id }) => task_id.value),
  );
  for (const file of allFiles(feed)) if (!liveTaskIds.has(file.task)) file.endedAt ??= feed.clock.now();
  for (const task of [...tasks, ...selectEndedTasks(completed, feed.scope)]) addTask(feed, task);
}

/** @param completed oldest first */
function selectEndedTasks(completed: readonly Task[], { app }: ActivityScope): Task[] {
  const appOf = (task: Task) => parseTaskId(task.task_id.value)?.app;
  if (app !== undefined) return completed.filter((task) => appOf(task) === app).slice(-maxEndedTasks);
  const failedTasks = completed.filter(({ state }) => state === 'TASK_FAILED');
  return [...new Map(failedTasks.map((task) => [appOf(task), task])).values()].slice(-maxFailedApps);
}

/** The master may have forgotten the task, so its state is unknown, and its id tells how old its output can be. */
function followOneTask(feed: Feed, task: string): void {
  const { agent = '', framework = '' } = feed.scope;
  const state = 'TASK_RUNNING';
  const task_id = { value: task };
  const createdAt = readCreationTime(task) ?? feed.clock.now();
  const statuses = [{ task_id, state, timestamp: createdAt / 1000 } as const];
  addTask(feed, { task_id, agent_id: { value: agent }, framework_id: { value: framework }, state, statuses });
}

type FollowedTask = Pick<Task, 'task_id' | 'framework_id' | 'agent_id' | 'state' | 'statuses'>;

function addTask(feed: Feed, { task_id, framework_id, agent_id, state, statuses = [] }: FollowedTask): void {
  const [task, agent] = [task_id.value, agent_id.value];
  const parsedId = parseTaskId(task);
  if (!parsedId || parsedId.app !== (feed.scope.app ?? parsedId.app)) return;
  const files = feed.files.get(agent) ?? followAgent(feed, agent);
  const end = terminalState.test(state) ? { endedAt: toMillisOrNow(feed, statuses.at(-1)?.timestamp) } : {};
  const followedFiles = [...files].filter((file) => file.task === task);
  for (const file of followedFiles) file.endedAt = end.endedAt;
  if (followedFiles.length > 0) return;
  const sandbox = `/frameworks/${framework_id.value}/executors/${parsedId.executor}/runs/latest${parsedId.folder}`;
  const times = {
    emptyAt: toMillisOrNow(feed, statuses[0]?.timestamp),
    ...end,
    checkedAt: 0,
    changedAt: feed.clock.now(),
  };
  for (const stream of ['stdout', 'stderr'] as const)
    files.add({ agent, task, stream, path: `${sandbox}/${stream}`, size: 0, ...times });
}

/** Each agent is polled by itself, so that one that hangs doesn't delay the others. */
function followAgent(feed: Feed, agent: string): Set<OutputFile> {
  const { services, signal, clock } = feed;
  const files = new Set<OutputFile>();
  feed.files.set(agent, files);
  feed.pendingSources?.add(agent);
  const pollFiles = () =>
    pollOutputFiles(files, {
      services,
      signal,
      isScoped: feed.scope.app !== undefined,
      now: () => clock.now(),
      send: (chunk) => send(feed, { type: 'output', chunk }),
    });
  // The first round begins when the caller has added its files.
  queueMicrotask(() => void poll(feed, agent, pollFiles));
  return files;
}

function allFiles({ files }: Feed): OutputFile[] {
  return [...files.values()].flatMap((each) => [...each]);
}

function toMillisOrNow({ clock }: Feed, seconds: number | undefined): number {
  return seconds === undefined ? clock.now() : seconds * 1000;
}
