import { mkdirSync, readFileSync, rmSync, utimesSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import type { Component } from '../../protocols/components.ts';
import type { Access, ControlEvent, HostRecord, HostSpec, ServiceStatus } from '../../protocols/control.ts';
import { readHostRecord, writeHostRecord } from '../../protocols/host-record.ts';
import { type AttentiveClock, createAttentiveClock } from '../../support/attentive-clock.ts';
import { type Build, thisBuild } from '../../support/build.ts';
import { type Clock, createMovableClock, type MovableClock } from '../../support/clock.ts';
import { messageOf } from '../../support/errors.ts';
import { createLogger, type Logger } from '../../support/logger.ts';
import { type Admission, createNetwork } from '../../support/network.ts';
import { createPeerKeys } from '../../support/peer-keys.ts';
import { identify, type ProcessIdentity } from '../../support/process.ts';
import { seededRandom } from '../../support/random.ts';
import { createScope, type Scope } from '../../support/scope.ts';
import { createNetworkAccess } from '../access/network-access.ts';
import { createOwnerAccess } from '../access/owner-access.ts';
import type { LoadComponent } from './components.ts';
import { type Controlled, type ControlServer, createControlServer } from './control-server.ts';
import { openSocket, socketReopener } from './control-socket.ts';
import { connectForwarder, type ForwarderLink } from './forwarder-link.ts';
import { createLogFile, type LogFile } from './log-file.ts';
import { endOtherProcesses, noteStopOfTasks } from './other-processes.ts';
import { createPortHooks } from './port-hooks.ts';
import { programStart } from './program.ts';
import { createReporter } from './status-file.ts';
import { createLogStream, type LogStream } from './stream-log.ts';
import type { Handover, NodeState } from './successor.ts';
import { type Supervisor, supervise } from './supervisor.ts';

export interface Host {
  /** The host's own log; each service has another. */
  readonly log: Logger;
  /** Resolves when every service has started or failed to. */
  readonly started: Promise<void>;
  /** Writes all pending log lines to the files. */
  flush(): void;
  state(): NodeState;
  /** Opens the control socket again if it was removed. */
  reopenControl(): Promise<void>;
  /** Stops the services in order, then the host's own parts. */
  stop(): Promise<void>;
}

const dayMs = 24 * 3600_000;

/** The logs of a node: the host's own and one for each service. */
interface Logs {
  readonly scope: Scope;
  readonly files: LogFile[];
  /** The destination of all logs if the node has no folder for them. */
  readonly stdout: LogStream | undefined;
  readonly folder: string | undefined;
}

function openLogs(scope: Scope, folder: string | undefined): Logs {
  if (folder !== undefined) mkdirSync(folder, { recursive: true, mode: 0o700 });
  return { scope, files: [], stdout: folder === undefined ? createLogStream(1) : undefined, folder };
}

function openLog({ scope, files, stdout, folder }: Logs, name: string): { file: LogFile; log: Logger } {
  const file = stdout ? stdout.open(name) : createLogFile(join(folder ?? '', `${name}.log`));
  files.push(file);
  scope.defer(() => file.close());
  return { file, log: createLogger(file.write, name) };
}

/** What a node's services and its control socket share. */
interface Running {
  readonly spec: HostSpec;
  readonly record: HostRecord;
  /** Read at the start: the files of another build may be in the same place later. */
  readonly build: Build;
  readonly logs: Logs;
  readonly log: Logger;
  readonly clock: AttentiveClock;
  readonly appClock: MovableClock;
  readonly supervisors: Map<Component, Supervisor>;
  /** Destinations to which the services may not connect. */
  cut: readonly string[];
  /** Services that were stopped on request. */
  readonly stopped: Set<Component>;
}

/**
 * Runs a node's services in this process, each with its own arguments, variables, log file and network. Resolves when
 * the control socket listens and the services are being started.
 * @param handover from the node's last host, if that crashed
 * @throws if the node's folders can't be written or the socket can't be opened
 */
export async function runHost(
  spec: HostSpec,
  load: LoadComponent,
  systemClock: Clock,
  handover?: Handover,
): Promise<Host> {
  const scope = createScope();
  mkdirSync(dirname(spec.pidFile), { recursive: true, mode: 0o700 });
  const logs = openLogs(scope, spec.logsDir);
  const { log } = openLog(logs, 'host');
  const clock = createAttentiveClock(systemClock, log.warn);
  const host: Running = {
    spec,
    record: {
      ...ownIdentity(),
      controlSocket: spec.controlSocket,
      program: [process.execPath, ...process.argv.slice(1, 2)],
      crash: handover?.crash,
    },
    build: thisBuild(),
    logs,
    log,
    clock,
    appClock: createMovableClock(clock),
    supervisors: new Map(),
    cut: handover?.state?.cut ?? spec.cut,
    stopped: new Set(handover?.state?.stopped),
  };
  try {
    if (handover?.state?.aheadMs) await host.appClock.advance(handover.state.aheadMs);
    const control = createControlServer(controlledBy(host), log);
    superviseAll(host, scope, load, control);
    writeFiles(spec);
    scope.defer(() => removeRecord(spec, host.record));
    await announce(host, control);
    scope.defer(() => control.close());
    scope.defer(() => stopInOrder([...host.supervisors.values()], log));
    if (spec.alone)
      scope.defer(async () => {
        // The agent first: it would report the end of its tasks as failures.
        await host.supervisors.get('mesos-agent')?.stop();
        await noteStopOfTasks(spec).catch((error: unknown) =>
          log.warn('the stop of the tasks was not noted', { error }),
        );
        await endOtherProcesses(clock);
      });
    if (spec.keepFresh.length > 0) scope.defer(clock.every(dayMs, () => refresh(spec.keepFresh)));

    const wanted = [...host.supervisors].filter(([component]) => !host.stopped.has(component));
    const started = Promise.all(wanted.map(([, supervisor]) => supervisor.start())).then(() =>
      log.info('services were started', { afterMs: Math.round(performance.now()) }),
    );
    const reopen = socketReopener(control, spec.controlSocket, log);
    return {
      log,
      started,
      flush: () => {
        for (const file of logs.files) file.flush();
      },
      state: () => ({ cut: host.cut, stopped: [...host.stopped], aheadMs: aheadMs(host) }),
      reopenControl: async () => (scope.closed ? undefined : reopen()),
      stop: () => scope.close(),
    };
  } catch (error) {
    await scope.close();
    throw error;
  }
}

/** Creates the supervisors of the node's services, which are started later. */
function superviseAll(host: Running, scope: Scope, load: LoadComponent, control: ControlServer): void {
  const { spec, supervisors, log, clock, appClock } = host;
  const seed = spec.seed === undefined ? undefined : `${spec.seed}/${spec.node}/${countStart(spec)}`;
  const keys = spec.keysDir === undefined ? undefined : createPeerKeys(spec.keysDir);
  const forwarder =
    spec.forwarderSocket === undefined
      ? undefined
      : connectForwarder({ socketPath: spec.forwarderSocket, node: spec.node, clock, log });
  scope.defer(() => forwarder?.close());
  const admissionFor = admissionBy(spec.access, forwarder);
  const portHooks = createPortHooks(spec, forwarder);
  const reporter =
    spec.statusFile === undefined
      ? undefined
      : createReporter(spec.statusFile, createLogStream(2), () => statusesOf(host));
  for (const service of spec.services) {
    const { component, program } = service;
    const own = openLog(host.logs, component);
    const supervisor = supervise({
      service,
      load: program ? async () => programStart(program, own.file.write) : load[component],
      log: own.log,
      clock,
      appClock,
      random: seed === undefined ? Math.random : seededRandom(`${seed}/${component}`),
      createNetwork: () => createNetwork(spec.address, admissionFor?.(own.log), keys, spec.credentials),
      portHooks,
      cut: host.cut,
      onEvent(event) {
        logEvent(log, event);
        control.publish(event);
        reporter?.report(event);
      },
    });
    supervisors.set(component, supervisor);
  }
}

function logEvent(log: Logger, event: ControlEvent): void {
  if (event.type === 'service-exited')
    log.error(`${event.component} ended`, { code: event.code, reason: event.reason });
  else log.info(`${event.component} ${event.type === 'service-ready' ? 'is ready' : 'was stopped'}`);
}

function statusesOf({ supervisors }: Running): ServiceStatus[] {
  return [...supervisors.values()].map((supervisor) => supervisor.status());
}

function aheadMs({ appClock, clock }: Running): number {
  return Math.round(appClock.monotonic() - clock.monotonic());
}

/** The operations for the control socket. */
function controlledBy(host: Running): Controlled {
  const { spec, build, clock, appClock, log, supervisors } = host;
  const { controlSocket: _, ...record } = host.record;
  return {
    status: () => ({
      ...record,
      cluster: spec.cluster,
      node: spec.node,
      cut: host.cut,
      clock: { aheadMs: aheadMs(host) },
      lostMs: Math.round(clock.lostMs()),
      build,
      services: statusesOf(host),
    }),
    act(component, action) {
      const supervisor = supervisors.get(component);
      if (!supervisor) return undefined;
      log.info('received a request', { action, component });
      if (action === 'stop') host.stopped.add(component);
      else host.stopped.delete(component);
      return perform(supervisor, action);
    },
    cut(destinations) {
      host.cut = destinations;
      const isCut = destinations.length > 0;
      log.warn(isCut ? 'cut off from' : 'no longer cut off', isCut ? { cut: destinations } : {});
      for (const supervisor of supervisors.values()) supervisor.cut(destinations);
    },
    async advance(ms) {
      log.info('the clock of apps was advanced', { ms });
      await appClock.advance(ms);
      return { aheadMs: aheadMs(host) };
    },
  };
}

/** @returns a function that creates each service's admission, with its own log; undefined: everybody may connect */
function admissionBy(access: Access, forwarder: ForwarderLink | undefined): ((log: Logger) => Admission) | undefined {
  if (access.to === 'owner') return createOwnerAccess(access);
  return access.to === 'network' ? () => createNetworkAccess(access, forwarder) : undefined;
}

function writeFiles({ files = [] }: HostSpec): void {
  for (const { path, content, mode = 0o600 } of files) {
    mkdirSync(dirname(path), { recursive: true, mode: 0o700 });
    writeFileSync(path, content, { mode });
  }
}

async function perform(supervisor: Supervisor, action: 'start' | 'stop' | 'restart') {
  if (action !== 'start') await supervisor.stop();
  if (action !== 'stop') await supervisor.start();
  return supervisor.status();
}

/** In reverse order of their start, so that no service loses what it needs. */
async function stopInOrder(supervisors: Supervisor[], log: Logger): Promise<void> {
  for (const supervisor of supervisors.reverse()) await supervisor.stop();
  log.info('all services were stopped');
}

/** Counts the starts of this node: a restarted service must not generate the same random ids again. */
function countStart(spec: HostSpec): number {
  const file = `${spec.pidFile}.starts`;
  let count = 1;
  try {
    count += Number(readFileSync(file, 'utf8'));
  } catch {
    // This is the first start.
  }
  try {
    // In place, which needs no space; the number never gets shorter.
    writeFileSync(file, String(count), { mode: 0o600, flag: count === 1 ? 'w' : 'r+' });
    return count;
  } catch {
    // On a full disk, a number that no other start has will do.
    return Date.now();
  }
}

export function ownIdentity(): ProcessIdentity {
  return identify(process.pid) ?? { pid: process.pid, startTime: '' };
}

/**
 * Writes the pid file and opens the control socket. After a crash the node runs even without them: a full disk may have
 * been the cause.
 */
async function announce({ spec, record, log }: Running, control: ControlServer): Promise<void> {
  for (const step of [() => writeHostRecord(spec.pidFile, record), () => openSocket(control, spec.controlSocket)])
    try {
      await step();
    } catch (error) {
      if (!record.crash) throw error;
      log.error('commands may not reach this node', { error: messageOf(error) });
    }
}

function removeRecord({ pidFile }: HostSpec, { pid }: ProcessIdentity): void {
  if (readHostRecord(pidFile)?.pid === pid) rmSync(pidFile, { force: true });
}

function refresh(paths: readonly string[]): void {
  const now = new Date();
  for (const path of paths) {
    try {
      utimesSync(path, now, now);
    } catch {
      // The file is gone.
    }
  }
}
