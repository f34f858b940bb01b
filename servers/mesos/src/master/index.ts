/**
 * The entry point of the embedded Mesos master, which has the flags, ports, endpoints and election znodes of the
 * upstream master. Every master of a cluster serves HTTP (`http/`) and joins an election in ZooKeeper. The elected one
 * reads the registry of agents (`registry/`) and manages the cluster (leader.ts); the others redirect clients to it.
 */
import { join } from 'node:path';
import { componentTable } from '#protocols/devcluster/components';
import { createConsoleRedirect } from '#protocols/devcluster/console-page';
import { createAddressTranslator } from '#protocols/devcluster/published-addresses';
import { readServerSettings } from '#protocols/devcluster/server-settings';
import { createLifecycle, type Lifecycle, type ServiceContext, type StartService } from '#protocols/devcluster/service';
import { toMasterInfo } from '#protocols/mesos/leader';
import { libprocessSwitchesRoute } from '#protocols/mesos/libprocess-switches';
import type { MasterInfo } from '#protocols/mesos/types';
import { createScope, type Scope } from '#support/async/scope';
import { messageOf } from '#support/errors';
import { createHttpServer, type HttpServer } from '#support/http/server';
import { chooseAdvertisedIp } from '#support/net/server-address';
import { forkRandom, uuidFrom } from '#support/values/random';
import { joinMasterElection, type MasterElection } from './election.ts';
import { type MasterFlags, parseMasterFlags } from './flags.ts';
import { agentRoute } from './http/agent-api.ts';
import { createAuthenticationGuard, readCredentials } from './http/authentication.ts';
import { endpointRoutes } from './http/endpoints.ts';
import { fileRoutes } from './http/files.ts';
import { libprocessRoute } from './http/libprocess-api.ts';
import { operatorRoute } from './http/operator-api.ts';
import { policyRoutes } from './http/policies.ts';
import { schedulerRoute } from './http/scheduler-api.ts';
import type { MasterServer } from './http/server.ts';
import { unsupportedWriteRoutes } from './http/unsupported-writes.ts';
import { closeLeader, createLeader, type LeadingMaster } from './leader.ts';
import { openFileRegistry } from './registry/file.ts';
import { legacyRegistryRoute, readLegacyRegistry } from './registry/legacy.ts';
import type { Registry } from './registry/records.ts';
import { openSharedRegistry } from './registry/shared.ts';

/** The state of one master, whether it leads or not. */
interface Master {
  readonly context: ServiceContext;
  readonly flags: MasterFlags;
  readonly scope: Scope;
  readonly lifecycle: Lifecycle;
  /** Seconds since 1970. */
  readonly startTime: number;
  /** The names that the HTTP server accepts in the Host header, in lower case. */
  readonly hostNames: string[];
  /** The id and address that this master advertises. */
  info: MasterInfo;
  /** The leading master, if known. */
  leaderInfo: MasterInfo | undefined;
  /** Set while this master leads. */
  leader: LeadingMaster | undefined;
  /** When this master was elected, in seconds since 1970. */
  electedTime: number | undefined;
  /** Undefined for a master without ZooKeeper. */
  election: MasterElection | undefined;
}

/** Starts one master. The service is ready once it leads, or knows which other master does. */
export const start: StartService = async (context) => {
  const { log } = context;
  const flags = parseMasterFlags(context.argv, context.env);
  const master = createMaster(context, flags);
  const { scope } = master;
  const http = await createServer(master);
  const port = await http.listen(flags.port, flags.ip, context.network);
  scope.defer(() => http.close());
  // With `--port=0`, the port to advertise is only known now.
  master.info = buildMasterInfo(flags, master.info.id, port);

  runForLeader(master);
  log.info('Master started', { pid: master.info.pid, hostname: flags.hostname, bound: `${flags.ip}:${port}` });
  return master.lifecycle.service;
};

function createMaster(context: ServiceContext, flags: MasterFlags): Master {
  const { clock, log } = context;
  const scope = createScope();
  return {
    context,
    flags,
    scope,
    lifecycle: createLifecycle(scope, log),
    startTime: clock.now() / 1000,
    hostNames: [flags.hostname.toLowerCase()],
    info: buildMasterInfo(flags, uuidFrom(context.random), flags.port),
    leaderInfo: undefined,
    leader: undefined,
    electedTime: undefined,
    election: undefined,
  };
}

async function createServer(master: Master): Promise<HttpServer> {
  const { context, flags, startTime } = master;
  const { guarded, credentialsFile, cluster, logDir, formatted } = flags;
  const server: MasterServer = {
    get info() {
      return master.info;
    },
    details: () => ({ startTime, electedTime: master.electedTime, cluster, logDir, flags: formatted }),
    leader: () => master.leader,
    leaderInfo: () => master.leaderInfo,
    addressForClient: createAddressTranslator(context.env),
    now: () => context.clock.now() / 1000,
    logFile: flags.externalLogFile ?? (logDir && join(logDir, 'mesos-master.INFO')),
  };
  const guard = createAuthenticationGuard(
    guarded,
    guarded.size > 0 ? await readCredentials(credentialsFile!) : new Map(),
  );
  const showConsole = createConsoleRedirect(context.env, /^\/$/);
  return createHttpServer({
    routes: [
      schedulerRoute(server),
      libprocessRoute(server, context.network),
      operatorRoute(server),
      agentRoute(server),
      ...endpointRoutes(server),
      ...policyRoutes(server),
      ...unsupportedWriteRoutes(server),
      libprocessSwitchesRoute,
      ...fileRoutes(server),
      ...(flags.zk && flags.workDir !== undefined ? [legacyRegistryRoute(flags.workDir, context.log)] : []),
    ],
    log: context.log,
    before: (request) => showConsole(request) ?? guard(request),
    notFound: () => ({ status: 404, body: '404 Not Found.' }),
    allowedHosts: { names: master.hostNames },
    jsonpPages: readServerSettings(context.env).jsonpPages ?? [],
  });
}

function buildMasterInfo(flags: MasterFlags, id: string, boundPort: number): MasterInfo {
  const identity = toMasterInfo({
    id,
    ip: flags.advertiseIp ?? chooseAdvertisedIp(flags.ip),
    port: flags.advertisePort ?? boundPort,
    hostname: flags.hostname,
    version: componentTable['mesos-master'].version,
  });
  return flags.domain ? { ...identity, domain: flags.domain } : identity;
}

/** Joins the election in ZooKeeper. A master without ZooKeeper leads at once. */
function runForLeader(master: Master): void {
  const { context, flags, info, lifecycle } = master;
  if (!flags.zk) {
    master.leaderInfo = info;
    void startLeading(master);
    return;
  }
  master.election = joinMasterElection(
    {
      zk: flags.zk,
      sessionTimeoutMs: flags.zkSessionTimeoutMs,
      master: info,
      network: context.network,
      clock: context.clock,
      random: forkRandom(context.random),
      log: context.log,
      onLeader(leaderInfo) {
        master.leaderInfo = leaderInfo;
        if (!leaderInfo) return;
        if (leaderInfo.hostname) allowHost(master, leaderInfo.hostname);
        if (leaderInfo.id !== info.id) lifecycle.markReady();
      },
      onElected: () => void startLeading(master),
      onDeposed: lifecycle.fail,
    },
    master.scope,
  );
}

/** Recovers the registry after this master was elected, and starts managing the cluster. */
async function startLeading(master: Master): Promise<void> {
  const { context, flags, info, scope, lifecycle } = master;
  const { clock, appClock = clock, random, log } = context;
  log.info('Elected as the leading master', { id: info.id, pid: info.pid });
  master.electedTime = clock.now() / 1000;
  const registry = await openRegistry(master).catch((error: unknown) =>
    lifecycle.fail(`The registry could not be read: ${messageOf(error)}`),
  );
  if (!registry) return;
  scope.defer(() => registry.close());
  if (scope.closed) return;
  const leader = createLeader({
    settings: flags.settings,
    master: info,
    registry,
    agentReturnMs: flags.agentReturnMs,
    maxOperatorStreams: flags.maxOperatorStreams,
    clock,
    appClock,
    random,
    log,
    isConnected: () => master.election?.isConnected() ?? true,
    onHostname: (hostname) => allowHost(master, hostname),
  });
  master.leader = leader;
  scope.defer(() => {
    master.leader = undefined;
    closeLeader(leader);
  });
  lifecycle.markReady();
}

/** Opens the registry that the masters share in ZooKeeper. A master without ZooKeeper uses a file. */
function openRegistry({ context, flags, election, info, lifecycle }: Master): Promise<Registry> {
  const { network, clock, log } = context;
  const { zk, workDir, quorum } = flags;
  if (!zk || !election) return openFileRegistry(workDir, clock, log);
  const { client, waitForOthers } = election;
  return openSharedRegistry({
    client,
    path: zk.path,
    acl: zk.acl,
    masterId: info.id,
    readLegacyRecords: async () =>
      workDir === undefined ? new Map() : readLegacyRegistry({ workDir, quorum, waitForOthers, network, clock, log }),
    log,
    onLost: lifecycle.fail,
  });
}

/** Adds a name that the HTTP server accepts in the Host header. */
function allowHost({ hostNames }: Master, hostname: string): void {
  const name = hostname.toLowerCase();
  if (!hostNames.includes(name)) hostNames.push(name);
}
