import { lookup } from 'node:dns/promises';
import { readFile } from 'node:fs/promises';
import { networkInterfaces } from 'node:os';
import { resolve as resolvePath } from 'node:path';
import { createAliasReader, type ReadAliases } from '#protocols/devcluster/alias-file';
import { componentTable } from '#protocols/devcluster/components';
import type { ExtraNames } from '#protocols/devcluster/extra-names';
import { readServerSettings } from '#protocols/devcluster/server-settings';
import {
  createLifecycle,
  type Lifecycle,
  type RunningService,
  type ServiceContext,
  type ServiceExit,
  type StartService,
} from '#protocols/devcluster/service';
import { masterAddress, parseZkUrl, watchAllMasters } from '#protocols/mesos/leader';
import { readTaskNameResolution } from '#protocols/mesos/task-name-resolution';
import { createZooKeeperClient } from '#protocols/zookeeper/client';
import { type Backoff, createBackoff } from '#support/async/backoff';
import { coalesce } from '#support/async/coalesce';
import { createScope, type Scope } from '#support/async/scope';
import { messageOf } from '#support/errors';
import type { Cancel, Clock } from '#support/time/clock';
import { startLagAwareTimer } from '#support/time/watchdog';
import type { Zone } from './answer.ts';
import { parseDnsArguments } from './arguments.ts';
import { type Blocklist, createBlocklist } from './blocklist.ts';
import { preferClusterAddresses } from './cluster-addresses.ts';
import { DnsConfigError, type MesosDnsConfig, parseDnsConfig } from './config.ts';
import { startDnsServer } from './dns-server.ts';
import { addExtraRecords, findBalancerAddresses, selectHttpsAddress } from './extra-records.ts';
import { createDnsForwarder } from './forward.ts';
import { generateRecords, joinHostPort, type Records } from './generator.ts';
import { createHostCache, type HostCache } from './host-cache.ts';
import { createHostsWriter } from './hosts-file.ts';
import { createHttpApi } from './http-api.ts';
import { createLookupHistory, type LookupHistory } from './lookup-history.ts';
import { createStateLoader, type LoadState } from './master-state.ts';
import { createGroupForwarder } from './resolver-groups.ts';
import { listRunningTasks } from './running-tasks.ts';
import type { MesosState } from './state.ts';

const sessionTimeoutMs = 10_000;
// The first read of the state is retried quickly, since a newly elected master needs a moment before it can return its
// state.
const firstRetryMs = 20;
/**
 * After processing a state, the server pauses for this multiple of the processing time, and at least for `minPauseMs`.
 * This limits its CPU use when many tasks start at once.
 */
const pauseFactor = 20;
const minPauseMs = 200;

/**
 * Starts the embedded Mesos-DNS, which generates DNS records from the leading master's state. It only listens once it
 * has read that state. It reads the state again whenever another master leads, and also when the state changes
 * (embedded masters) or every `RefreshSeconds` (upstream masters). While reading fails, the old records are served.
 */
export const start: StartService = async (context) => {
  const { version, config: file } = parseDnsArguments(context.argv);
  if (version) return createExitedService({ code: 0, reason: `version ${componentTable['mesos-dns'].version}` });
  return startServer(context, await readConfig(resolvePath(file)));
};

async function readConfig(file: string): Promise<MesosDnsConfig> {
  const text = await readFile(file, 'utf8').catch((error: unknown) => {
    throw new DnsConfigError(`can't read the configuration file ${file}: ${messageOf(error)}`);
  });
  return parseDnsConfig(text, file);
}

function createExitedService(exit: ServiceExit): RunningService {
  return { exited: Promise.resolve(exit), ready: new Promise(() => {}), stop: () => Promise.resolve() };
}

interface Server {
  readonly context: ServiceContext;
  readonly config: MesosDnsConfig;
  readonly scope: Scope;
  readonly lifecycle: Lifecycle;
  readonly load: LoadState;
  readonly hosts: HostCache;
  readonly writeHosts: (records: Records) => void;
  /** Reads the state again. Calls during a read cause one more read. */
  readonly update: () => void;
  /** The current records; undefined until a master's state was read. */
  zone: Zone | undefined;
  /** The records for the host machine, with the addresses that Marathon reports first. Usually they are the same. */
  machineRecords: Records | undefined;
  readonly blocklist: Blocklist;
  readonly history: LookupHistory;
  readonly readAliases: ReadAliases;
  /** What `readAliases` returned when the records were generated. */
  changedAliases?: ReturnType<ReadAliases>;
  /** The masters as `ip:port`, with the leader first. */
  masters: readonly string[];
  /** Whether ZooKeeper says that nobody leads. */
  leaderless: boolean;
  /** The state and the masters from which the records were generated. */
  recordSources: { state: MesosState; masters: string } | undefined;
  /** Whether the address of a host name has changed since the records were generated. */
  stale: boolean;
  /** Whether the DNS and HTTP servers were started. */
  serving: boolean;
  /** Whether the last attempt to read the state failed. Only changes of this are logged. */
  failing: boolean;
  /** The delays between attempts to read the first state. */
  readonly backoff: Backoff;
  cancelNext: Cancel;
  cancelDetection: Cancel;
  abortLoad: AbortController;
}

function startServer(context: ServiceContext, config: MesosDnsConfig): RunningService {
  const { clock, log, network } = context;
  const scope = createScope();
  const refreshOnce = coalesce(() => refresh(server));
  const server: Server = {
    context,
    config,
    scope,
    lifecycle: createLifecycle(scope, log),
    load: createStateLoader(network, clock, config),
    hosts: createHostCache(
      async (host) => (host ? await lookup(host, { all: true }) : []).map(({ address }) => address),
      clock,
      () => {
        server.stale = true;
        updateNow(server);
      },
    ),
    writeHosts: createHostsWriter(readTaskNameResolution(context.env), log),
    update() {
      if (!scope.closed) void refreshOnce();
    },
    zone: undefined,
    machineRecords: undefined,
    blocklist: createBlocklist(readServerSettings(context.env).blockedNames ?? [], context),
    history: createLookupHistory(clock),
    readAliases: createAliasReader(context.env),
    masters: config.Masters,
    leaderless: config.Zk !== '',
    recordSources: undefined,
    stale: false,
    serving: false,
    failing: false,
    backoff: createBackoff({ firstMs: firstRetryMs, maxMs: Math.min(config.RefreshSeconds * 1000, 1000) }),
    cancelNext: () => {},
    cancelDetection: () => {},
    abortLoad: new AbortController(),
  };
  scope.defer(() => {
    server.cancelNext();
    server.cancelDetection();
    server.abortLoad.abort();
  });
  try {
    if (config.Zk) followLeadingMaster(server);
  } catch (error) {
    void scope.close().catch(() => {});
    throw error;
  }
  scope.defer(
    clock.every(config.RefreshSeconds * 1000, () => {
      refreshHosts(server);
      server.update();
    }),
  );
  // With ZooKeeper, the first read begins when a leader is found.
  if (!config.Zk) server.update();
  return server.lifecycle.service;
}

/** Watches the masters in ZooKeeper, and reads the state again whenever they change. */
function followLeadingMaster(server: Server): void {
  const { context, config, scope } = server;
  const { clock, log } = context;
  const url = parseZkUrl(config.Zk);
  const client = createZooKeeperClient({ ...context, servers: url.servers, auth: url.auth, sessionTimeoutMs });
  scope.defer(() => client.close());
  const follower = watchAllMasters({
    client,
    clock,
    log,
    path: url.path,
    onChange(masters) {
      const leader = masters[0] && addressOf(masters[0]);
      const previousLeader = server.leaderless ? undefined : server.masters[0];
      const leaderChanged = leader !== previousLeader;
      server.leaderless = leader === undefined;
      server.masters = server.leaderless ? config.Masters : sortMasters(masters.map(addressOf), config.Masters);
      resetDetectionTimeout(server);
      if (leader && leaderChanged) log.info('another master leads', { leader });
      server.backoff.reset();
      if (server.leaderless) server.abortLoad.abort();
      else updateNow(server);
    },
  });
  scope.defer(() => follower.close());
  resetDetectionTimeout(server);
}

/** Restarts the timer by which the service exits after `ZkDetectionTimeout` without a leader, as upstream does. */
function resetDetectionTimeout(server: Server): void {
  const { context, config, lifecycle } = server;
  const seconds = config.ZkDetectionTimeout;
  server.cancelDetection();
  if (!server.leaderless || seconds === 0) return;
  server.cancelDetection = startLagAwareTimer(context.clock, seconds * 1000, seconds * 500, () =>
    lifecycle.fail(`no leading master was found in ${seconds} s`),
  );
}

/** Reads the state at once, and aborts a request that waits for a change or for a former leader. */
function updateNow(server: Server): void {
  server.abortLoad.abort();
  server.update();
}

/** Reads the state, and starts the servers after the first success. */
async function refresh(server: Server): Promise<void> {
  const { context, scope, lifecycle } = server;
  const { clock, log } = context;
  if (scope.closed) return;
  server.cancelNext();
  server.abortLoad = new AbortController();
  try {
    await loadStateAndUpdateZone(server);
    if (server.failing) log.info('the masters can be read again');
    server.failing = false;
  } catch (error) {
    if (scope.closed || server.abortLoad.signal.aborted) return;
    // The masters start at the same time as this server, so a failure before the first records is routine.
    const level = server.zone ? 'warn' : 'info';
    if (!server.failing)
      log[level]('no master could be read', { masters: server.masters.join(), error: messageOf(error) });
    server.failing = true;
    // Once there are records, the next periodic refresh is soon enough.
    if (server.zone || server.leaderless) return;
    server.cancelNext = clock.after(server.backoff.next(), server.update);
    return;
  }
  if (server.serving || !server.zone || scope.closed) return;
  server.serving = true;
  await startListening(server).then(lifecycle.markReady, (error: unknown) => lifecycle.fail(messageOf(error)));
}

async function loadStateAndUpdateZone(server: Server): Promise<void> {
  const { config, recordSources } = server;
  const { clock } = server.context;
  const masters = server.masters.join();
  // While the records are current, the request may wait at the master until the state changes (long polling).
  const isCurrent = recordSources?.masters === masters && !server.stale;
  const { state, receivedAt, canWait } = await server.load(server.masters, isCurrent, server.abortLoad.signal);
  if (server.scope.closed) return;
  if (!isCurrent || recordSources.state !== state) updateZone(server, state, masters);
  // A master without long polling is read again only by the periodic refresh.
  if (!canWait) return;
  const pauseMs = Math.max(minPauseMs, (clock.monotonic() - receivedAt) * pauseFactor);
  server.cancelNext = clock.after(Math.min(pauseMs, config.RefreshSeconds * 1000), server.update);
}

function updateZone(server: Server, state: MesosState, masters: string): void {
  const { context, config, blocklist, history, writeHosts } = server;
  server.stale = false;
  server.recordSources = { state, masters };
  const { gateway, extraNames: planned } = readServerSettings(context.env);
  const aliases = server.readAliases();
  server.changedAliases = aliases;
  const extraNames = aliases ? { hasBalancer: false, ...planned, aliases } : planned;
  const clusterState = gateway === undefined ? state : preferClusterAddresses(state, gateway);
  const records = buildRecords(server, clusterState, extraNames);
  server.machineRecords = clusterState === state ? records : buildRecords(server, state, extraNames);
  server.zone = { config, records, serial: computeSerial(context.clock), extraNames, blocklist, history };
  writeHosts(records);
  context.log.debug('records made', { names: records.A.size, services: records.SRV.size });
}

/** Each query checks this, so `up`'s probe also brings the tasks' hosts file up to date. */
function applyChangedAliases(server: Server): void {
  const { recordSources } = server;
  if (recordSources && server.readAliases() !== server.changedAliases)
    updateZone(server, recordSources.state, recordSources.masters);
}

function buildRecords(server: Server, state: MesosState, extraNames: ExtraNames | undefined): Records {
  const { config, hosts } = server;
  const records = generateRecords(state, config, {
    masters: server.masters,
    resolve: hosts.resolve,
    // Link-local IPv6 addresses are left out.
    interfaces: () => listOwnAddresses().filter((address) => !/^fe80:/i.test(address)),
  });
  if (extraNames) {
    const tasks = listRunningTasks(state, hosts.resolve);
    const balancer = extraNames.hasBalancer ? findBalancerAddresses(tasks, records, config) : undefined;
    addExtraRecords(records, {
      names: extraNames,
      tasks,
      domain: config.Domain,
      balancer,
      httpsAddress: selectHttpsAddress(config.Listener, server.masters),
    });
  }
  return records;
}

/** Refreshes what doesn't come from the masters' state: resolved host names, the zone's serial and the hosts file. */
function refreshHosts({ context, hosts, zone, writeHosts }: Server): void {
  hosts.refresh();
  if (!zone) return;
  zone.serial = computeSerial(context.clock);
  writeHosts(zone.records);
}

function computeSerial(clock: Clock): number {
  return Math.floor(clock.now() / 1000);
}

async function startListening(server: Server): Promise<void> {
  const { context, config, scope } = server;
  const { clock, log, network, random } = context;
  const { gateway, resolverGroups, routerUrl } = readServerSettings(context.env);
  const zone = (client?: string): Zone => {
    applyChangedAliases(server);
    return client !== undefined && client === gateway
      ? { ...server.zone!, records: server.machineRecords! }
      : server.zone!;
  };
  if (config.DnsOn) {
    // An isolated cluster loses datagrams while its router is being replaced.
    const resendMs = routerUrl === undefined ? undefined : 500;
    const forwarding = { network, clock, log, timeoutMs: (config.Timeout || 5) * 1000, resendMs, signal: scope.signal };
    const dns = await startDnsServer({
      host: config.Listener,
      port: config.Port,
      zone,
      forward: resolverGroups ? createGroupForwarder(forwarding, resolverGroups) : createDnsForwarder(forwarding),
      network,
      random,
      log,
    });
    scope.defer(() => dns.close());
  }
  if (config.HttpOn) {
    const api = createHttpApi(zone, log, readServerSettings(server.context.env).routerUrl);
    scope.defer(() => api.close());
    await api.listen(config.HttpPort, config.HTTPListener, network);
  }
  log.info('serving', {
    domain: config.Domain,
    ...(config.DnsOn ? { dns: joinHostPort(config.Listener, config.Port) } : {}),
    ...(config.HttpOn ? { http: joinHostPort(config.HTTPListener, config.HttpPort) } : {}),
  });
}

function addressOf(master: Parameters<typeof masterAddress>[0]): string {
  const { ip, port } = masterAddress(master);
  return joinHostPort(ip, port);
}

/** The leader first, then the others in the order of the configuration, then those that aren't in it. */
function sortMasters(masters: readonly string[], configuredMasters: readonly string[]): string[] {
  const [leader, ...others] = masters;
  const rank = (address: string) => {
    const i = configuredMasters.indexOf(address);
    return i < 0 ? configuredMasters.length : i;
  };
  return [...(leader === undefined ? [] : [leader]), ...others.sort((a, b) => rank(a) - rank(b))];
}

function listOwnAddresses(): string[] {
  const all = Object.values(networkInterfaces()).flatMap((addresses) => addresses ?? []);
  return all.filter(({ internal }) => !internal).map(({ address }) => address);
}
