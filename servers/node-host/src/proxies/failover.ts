// Opens a service's ports for names below `.localhost`: the node's own, and the first node's while that node is lost.
// Only one process can bind a port, so the nodes need no other lock. SO_REUSEPORT would also feed paused nodes.
import type { Server, Socket } from 'node:net';
import { finished } from 'node:stream/promises';
import type { FailoverSettings } from '#protocols/devcluster/failover';
import { type FailoverState, failoverCheckMs, probePeer, probeTimeoutMs } from '#protocols/devcluster/failover-probe';
import type { ServiceContext } from '#protocols/devcluster/service';
import { sleep } from '#support/async/retry';
import type { Scope } from '#support/async/scope';
import { adaptCommands } from '#support/command-lines';
import { systemCode } from '#support/errors';
import { httpStream } from '#support/http/client';
import { handled, type Route } from '#support/http/server';
import { createWatchdog } from '#support/time/watchdog';

interface FailoverOptions {
  ownPort: number;
  settings: FailoverSettings | undefined;
  context: ServiceContext;
  scope: Scope;
  listen(port: number): Promise<Server>;
  isReady?(): boolean;
  /** Is called when this node has opened or closed the first node's port. */
  onChange?(): void;
}

export interface Failover {
  /** The route of the service's API by which the other nodes and the port forwarder probe this node. */
  readonly route: Route;
  /** @throws the system's error if another program has the node's own port */
  start(): Promise<void>;
  /** Whether this node serves the first node's port. */
  hasPort(): boolean;
  /** Why no node serves that port. */
  listProblems(): string[];
}

interface FailoverRun extends FailoverOptions {
  settings: FailoverSettings;
  /** Is set while this node has the first node's port. */
  server?: Server | undefined;
  /** The connections that came through that port. */
  clients: Set<Socket>;
  problem?: string | undefined;
}

/** The first node tries this often to get its port back, so that clients are hardly ever refused. */
const reclaimMs = 50;
/** The first node leaves its port to the others for this long when it is cut off. If none takes it, it serves on. */
const yieldMs = 3 * failoverCheckMs;

export function createFailover(options: FailoverOptions): Failover {
  const { settings, scope, isReady = () => true } = options;
  const run: FailoverRun | undefined = settings && { ...options, settings, clients: new Set() };
  const hasPort = () => run?.server !== undefined;
  const handler: Route['handler'] = ({ query }, response) => {
    const body: FailoverState = { isReady: isReady(), hasPort: hasPort() };
    if (!query.has('heartbeats') || response.destroyed) return { status: 200, body };
    const stopHeartbeats = options.context.clock.every(failoverCheckMs, () => response.write('\n'));
    response.once('close', stopHeartbeats);
    return handled;
  };
  return {
    route: { method: 'GET', path: /^\/failover$/, handler },
    async start() {
      const isFirst = settings?.index === 0;
      if (run && isFirst && !run.settings.isPublished) await claimPort(run);
      else {
        const server = await options.listen(options.ownPort);
        scope.defer(() => void server.close());
      }
      if (!run || (isFirst && run.settings.isPublished)) return;
      // The loops only reject when the scope is closed.
      const ended = (isFirst ? keepPort(run) : standBy(run)).catch(() => {});
      scope.defer(() => ended.then(() => releasePort(run)));
    },
    hasPort,
    listProblems: () => (run?.problem ? [run.problem] : []),
  };
}

/** Opens the first node's port on that node, unless another node may have it, which will soon give it back. */
async function claimPort(run: FailoverRun): Promise<void> {
  try {
    await openPort(run);
  } catch (error) {
    if (systemCode(error) !== 'EADDRINUSE') throw error;
    const others = await probeOthers(run);
    const mayBeHeld = others.some((peer) => peer === 'unresponsive' || (peer !== 'down' && peer.hasPort));
    // The port may have been given back meanwhile.
    if (!mayBeHeld) await openPort(run);
  }
}

async function keepPort(run: FailoverRun): Promise<never> {
  const { signal } = run.scope;
  for (let wasCutOff = false; ;) {
    // The checks are aligned to multiples of their interval, when idle nodes wake up anyway.
    await sleep(run.server ? failoverCheckMs - (run.context.clock.monotonic() % failoverCheckMs) : reclaimMs, signal);
    const isNewlyCutOff = isCutOff(run) && !wasCutOff;
    wasCutOff = isCutOff(run);
    if (isNewlyCutOff) {
      releasePort(run);
      await sleep(yieldMs, signal);
    } else await openPort(run).catch(() => {});
  }
}

/** The other control nodes compete for the port while the first node isn't ready, and the system lets one of them win. */
async function standBy(run: FailoverRun): Promise<never> {
  const { settings, scope, isReady = () => true } = run;
  let isFirstReady = false;
  const checkFirstNode = () => (isFirstReady ? followFirstNode(run) : probeFirstNodeAfter(run, failoverCheckMs));
  for (;;) {
    const first = await checkFirstNode();
    scope.signal.throwIfAborted();
    isFirstReady = typeof first !== 'string' && first.isReady;
    const isNeeded = !isFirstReady && isReady() && !isCutOff(run);
    if (!isNeeded) releasePort(run);
    else if (!settings.isPublished) await openPort(run).catch(() => {});
    const hasFailed = isNeeded && typeof first === 'string' && !run.server;
    run.problem = hasFailed ? await explainFailure(run, first) : undefined;
  }
}

/** Reads a ready node's heartbeats until they end, which costs less CPU than probes. */
async function followFirstNode(run: FailoverRun): ReturnType<typeof probePeer> {
  const { address, port } = run.settings.peers[0]!;
  const silence = new AbortController();
  const watchdog = createWatchdog(run.context.clock, failoverCheckMs + probeTimeoutMs, () => silence.abort());
  const call = { agent: run.context.network.httpAgent, signal: AbortSignal.any([run.scope.signal, silence.signal]) };
  await httpStream(`http://${address}:${port}/failover?heartbeats`, call)
    .then((response) => finished(response.on('data', watchdog.recordMessage)))
    .catch(() => {});
  watchdog.close();
  // A node that stops may close its connections before its ports.
  return silence.signal.aborted ? 'unresponsive' : probeFirstNodeAfter(run, failoverCheckMs / 2);
}

const probeFirstNodeAfter = (run: FailoverRun, ms: number) =>
  sleep(ms, run.scope.signal).then(() => probe(run, run.settings.peers[0]!));

async function explainFailure(run: FailoverRun, first: 'down' | 'unresponsive'): Promise<string | undefined> {
  const { port, peers, isPublished } = run.settings;
  const { node } = peers[0]!;
  const standbys = await Promise.all(peers.slice(1).map((peer) => probe(run, peer)));
  if (standbys.some((peer) => typeof peer !== 'string' && peer.hasPort)) return undefined;
  const holder = first === 'down' ? 'another program has that port' : `${node} doesn't respond, but keeps that port`;
  const reason = isPublished ? `Docker publishes that port only for ${node}` : holder;
  return adaptCommands`the apps' URLs with port ${port} don't answer, because ${reason} (\`devcluster apps\` shows others)`;
}

async function openPort(run: FailoverRun): Promise<void> {
  if (run.server) return;
  run.server = await run.listen(run.settings.port);
  run.server.on('connection', (client) => run.clients.add(client.once('close', () => run.clients.delete(client))));
  if (run.settings.index > 0) run.context.log.info("serving the first node's port", { port: run.settings.port });
  run.onChange?.();
}

function releasePort(run: FailoverRun): void {
  if (!run.server) return;
  run.server.close();
  run.server = undefined;
  // A browser would keep its connections, and with them a node that reaches few instances.
  if (isCutOff(run)) for (const client of run.clients) client.destroy();
  if (!run.scope.closed) run.onChange?.();
}

const listOthers = ({ settings }: FailoverRun) => settings.peers.filter((_, i) => i !== settings.index);

const probeOthers = (run: FailoverRun) => Promise.all(listOthers(run).map((peer) => probe(run, peer)));

function probe({ context: { network, clock }, scope }: FailoverRun, peer: FailoverSettings['peers'][number]) {
  return probePeer(peer, { agent: network.httpAgent, clock, signal: scope.signal });
}

/** A node that is cut off reaches only its own tasks. */
function isCutOff(run: FailoverRun): boolean {
  return listOthers(run).every(({ address, port }) => run.context.network.isCut(port, address));
}
