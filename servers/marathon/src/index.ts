/**
 * The entry point of the embedded Marathon, which has the flags, variables, ports and election znodes of Marathon 1.11.
 * Every Marathon of a cluster serves the REST API (`http/`) and joins an election in ZooKeeper. The leader alone runs
 * the scheduler (scheduler.ts); the others proxy their requests to it.
 */

import { createConsoleRedirect } from '#protocols/devcluster/console-page';
import { notLeadingMarkers } from '#protocols/devcluster/markers';
import { createAddressTranslator } from '#protocols/devcluster/published-addresses';
import {
  createLifecycle,
  type Lifecycle,
  type ServiceContext,
  StartError,
  type StartService,
} from '#protocols/devcluster/service';
import { parseZkUrl } from '#protocols/mesos/leader';
import { followElectedMaster, type MasterLocator, useFixedMasters } from '#protocols/mesos/masters';
import { createZooKeeperClient, creatorAcl, openAcl, type ZooKeeperClient } from '#protocols/zookeeper/client';
import type { Acl } from '#protocols/zookeeper/records';
import { createScope, type Scope } from '#support/async/scope';
import { messageOf } from '#support/errors';
import { HttpError, type Route } from '#support/http/server';
import { forkRandom, uuidFrom } from '#support/values/random';
import { joinMarathonElection, type MarathonElection } from './election.ts';
import { createMarathonEventBus, type MarathonEventBus } from './events.ts';
import { activityRoutes } from './http/activity.ts';
import { appRoutes } from './http/apps.ts';
import type { ApiContext } from './http/context.ts';
import { deploymentRoutes } from './http/deployments.ts';
import { createEventStreams } from './http/event-stream.ts';
import { groupRoutes } from './http/groups.ts';
import { createInterceptionListener } from './http/interceptions.ts';
import { readKeystore } from './http/keystore.ts';
import { podRoutes } from './http/pods.ts';
import { createLeaderProxy } from './http/proxy.ts';
import { queueRoutes } from './http/queue.ts';
import { type ApiServerOptions, createApiServer } from './http/server.ts';
import { stopTimeRoutes } from './http/stop-times.ts';
import { createStrictRoutes } from './http/strict.ts';
import { systemRoutes } from './http/system.ts';
import { orderAddressesByClient } from './http/task-addresses.ts';
import { taskRoutes } from './http/tasks.ts';
import { registerLeaderMetrics } from './leader-metrics.ts';
import { createLoggers, type Loggers } from './loggers.ts';
import { createMetrics, type Metrics } from './metrics.ts';
import { type MarathonOptions, parseOptions } from './options.ts';
import { type Scheduler, startScheduler } from './scheduler.ts';

/** The exit codes of upstream Marathon. */
const exitCodes = { leadershipLost: 103, leadershipEnded: 105, loadingFailed: 107, cannotBind: 111, badFlag: 112 };

/** How long DELETE /v2/leader delays the exit, so that its response is sent first. */
const abdicationDelayMs = 500;

/** The state of one Marathon server, whether it leads or not. */
interface Server {
  readonly context: ServiceContext;
  readonly options: MarathonOptions;
  readonly scope: Scope;
  readonly loggers: Loggers;
  readonly events: MarathonEventBus;
  readonly metrics: Metrics;
  readonly lifecycle: Lifecycle;
  /** The API's port; the system chooses one if the options say 0. */
  port: number;
  /** Undefined until the API's port is open. */
  election: MarathonElection | undefined;
  /** Forwards a request to the leader, or lets it through to the routes if this Marathon leads. */
  proxy: ApiServerOptions['proxy'];
  /** Set only while this Marathon leads. */
  scheduler: Scheduler | undefined;
  /** How long the shutdown waits for accepted changes that aren't stored yet. */
  lastWritesMs: number;
}

/** Starts one Marathon. The service is ready once it has subscribed to Mesos as the leader, or knows another leader. */
export const start: StartService = async (context) => {
  const server = createServer(context);
  await listen(server);
  const election = runForLeader(server);
  server.proxy = createLeaderProxy({
    self: addressOf(server),
    leadership: election,
    network: context.network,
    addressForClient: createAddressTranslator(context.env),
    readTimeoutMs: server.options.leaderProxyReadMs,
    clock: context.clock,
  });
  return server.lifecycle.service;
};

/** @throws StartError if an option is invalid */
function createServer(context: ServiceContext): Server {
  const options = readOptions(context);
  const scope = createScope();
  const loggers = createLoggers(context.log, context.clock);
  scope.defer(() => loggers.close());
  const { log } = loggers;
  return {
    context: { ...context, log },
    options,
    scope,
    loggers,
    events: createMarathonEventBus(context.appClock ?? context.clock),
    metrics: createMetrics(options.metricsPrefix),
    lifecycle: createLifecycle(scope, log),
    port: options.httpPort,
    election: undefined,
    proxy: async () => ({ status: 503, body: { message: notLeadingMarkers.starting } }),
    scheduler: undefined,
    lastWritesMs: 1000,
  };
}

/** Connects to ZooKeeper and joins the election. As upstream, a Marathon that loses the leadership exits. */
function runForLeader(server: Server): MarathonElection {
  const { context, options, scope, lifecycle } = server;
  const client = connectToZooKeeper(server, options.zk);
  scope.defer(() => client.close());
  const acl = options.zk.auth.length > 0 ? creatorAcl : openAcl;
  const election = joinMarathonElection({
    client,
    path: `${options.zk.path}/leader-curator`,
    id: addressOf(server),
    acl,
    clock: context.clock,
    log: context.log,
    ha: options.ha,
    onElected: () => void startLeading(server, client, acl),
    onDefeated() {
      // Another Marathon leads, or ZooKeeper can't be reached. Either way, pending writes must be dropped.
      server.lastWritesMs = 0;
      lifecycle.fail('leadership lost', exitCodes.leadershipLost);
    },
  });
  server.election = election;
  scope.defer(() => election.close());
  election.onChange(() => {
    if (election.view().kind === 'other') lifecycle.markReady();
  });
  return election;
}

function addressOf({ options, port }: Server): string {
  return `${options.hostname}:${port}`;
}

/**
 * Opens the API's HTTP port, and its HTTPS port if a keystore is configured.
 * @throws StartError
 */
async function listen(server: Server): Promise<void> {
  const { context, options, scope } = server;
  const { clock, env, log, network } = context;
  const { subnet } = options;
  const streams = createEventStreams(server.events, clock, options.eventStreamMaxOutstanding);
  server.metrics.gauge('http.event-streams.active.gauge', () => streams.count);
  const serverOptions: ApiServerOptions = {
    options,
    log,
    leaderUrl: () => (server.scheduler ? `http://${addressOf(server)}` : undefined),
    page: createConsoleRedirect(env, /^\/(?:ui\/?(?:index\.html)?)?$/),
    proxy: (request, response) => server.proxy(request, response),
    routes: [
      { method: 'GET', path: /^\/v2\/events\/?$/, handler: (...args) => streams.attach(...args, subnet) },
      ...orderAddressesByClient(subnet, createApiRoutes(server)),
    ],
  };
  const failWith = (code: number) => async (error: unknown) => {
    await scope.close();
    throw new StartError(code, error);
  };
  const httpServer = createApiServer(serverOptions);
  httpServer.server.on('connect', createInterceptionListener(server));
  server.port = await httpServer
    .listen(options.httpPort, options.httpAddress, network)
    .catch(failWith(exitCodes.cannotBind));
  scope.defer(() => httpServer.close());
  if (options.https) {
    const { address, port } = options.https;
    const httpsServer = createApiServer(
      serverOptions,
      await readKeystore(options.https).catch(failWith(exitCodes.badFlag)),
    );
    scope.defer(() => httpsServer.close());
    await httpsServer.listen(port, address, network).catch(failWith(exitCodes.cannotBind));
  }
  scope.defer(() => streams.close());
}

function createApiRoutes(server: Server): Route[] {
  const { context, options, scope, loggers, events, metrics } = server;
  const { clock, appClock = clock } = context;
  const api: ApiContext = {
    scheduler() {
      if (server.scheduler) return server.scheduler;
      throw new HttpError(503, { message: notLeadingMarkers.abdicated });
    },
    events,
    clock: appClock,
  };
  const abdicate = () => server.lifecycle.fail('abdicated', exitCodes.leadershipEnded);
  const definitionRoutes = (each: ApiContext) => [...appRoutes(each), ...groupRoutes(each), ...podRoutes(each)];
  return [
    ...taskRoutes(api),
    ...(options.isStrict ? createStrictRoutes(api, definitionRoutes) : definitionRoutes(api)),
    ...deploymentRoutes(api),
    ...queueRoutes(api),
    ...activityRoutes(api),
    ...stopTimeRoutes(api),
    ...systemRoutes({
      ...api,
      options,
      metrics,
      loggers,
      leader: () => server.election?.leader,
      abdicate: () => scope.defer(clock.after(abdicationDelayMs, abdicate)),
    }),
  ];
}

/** Starts the scheduler after this Marathon was elected. If loading the state fails or times out, the service exits. */
async function startLeading(server: Server, client: ZooKeeperClient, acl: readonly Acl[]): Promise<void> {
  const { context, options, scope, lifecycle, events, metrics } = server;
  const { clock, appClock = clock, log, network, random } = context;
  log.info('elected; loading the state');
  const electedAt = clock.monotonic();
  const cancelLoadTimeout = clock.after(options.onElectedPrepareMs, () =>
    lifecycle.fail(`the state was not loaded in ${options.onElectedPrepareMs} ms`, exitCodes.loadingFailed),
  );
  try {
    const scheduler = await startScheduler({
      options: { ...options, httpPort: server.port },
      client,
      acl,
      masters: () => findMesosMasters(server, client),
      leaderId: `${addressOf(server)} ${uuidFrom(random)}`,
      events,
      metrics,
      network,
      clock: appClock,
      connectionClock: clock,
      random,
      log,
      onSubscribed: lifecycle.markReady,
      onFatal: (code, reason) => lifecycle.fail(reason, code),
    });
    if (scope.closed) return await scheduler.close(0);
    server.scheduler = scheduler;
    registerLeaderMetrics(metrics, scheduler.marathon, clock, events);
    log.info('leading', { loadedInMs: Math.round(clock.monotonic() - electedAt) });
    server.election?.setServing(true);
    scope.defer(() => {
      server.scheduler = undefined;
      server.election?.setServing(false);
      return scheduler.close(server.lastWritesMs);
    });
  } catch (error) {
    lifecycle.fail(`loading the state failed: ${messageOf(error)}`, exitCodes.loadingFailed);
  } finally {
    cancelLoadTimeout();
  }
}

/** @throws StartError */
function readOptions({ argv, env }: ServiceContext): MarathonOptions {
  try {
    return parseOptions(argv, env);
  } catch (error) {
    throw new StartError(exitCodes.badFlag, error);
  }
}

/** Finds the Mesos masters that `--master` names. If they use Marathon's own ZooKeeper, the session is shared. */
function findMesosMasters(server: Server, client: ZooKeeperClient): MasterLocator {
  const { options, context } = server;
  if (!options.master.startsWith('zk://')) return useFixedMasters(options.master);
  const url = parseZkUrl(options.master);
  const isSameEnsemble =
    url.servers === options.zk.servers && JSON.stringify(url.auth) === JSON.stringify(options.zk.auth);
  if (isSameEnsemble) return followElectedMaster(client, url.path, context);
  const ownClient = connectToZooKeeper(server, url);
  return followElectedMaster(ownClient, url.path, context, () => ownClient.close());
}

function connectToZooKeeper(
  { context, options }: Server,
  { servers, auth }: ReturnType<typeof parseZkUrl>,
): ZooKeeperClient {
  const { clock, log, network, random } = context;
  return createZooKeeperClient({
    servers,
    auth,
    sessionTimeoutMs: options.zkSessionMs,
    network,
    clock,
    log: log.named('zookeeper'),
    random: forkRandom(random),
  });
}
