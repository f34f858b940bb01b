import type { Crash, HostSpec } from '#protocols/devcluster/control';
import { readHostRecord, writeHostRecord } from '#protocols/devcluster/host-record';
import { crashMarkers } from '#protocols/devcluster/markers';
import { messageOf } from '#support/errors';
import { createLogger } from '#support/logging/logger';
import type { Clock } from '#support/time/clock';
import type { ComponentLoaders } from './components.ts';
import { createCrashRecord, getNodeRestartDelay } from './crashes.ts';
import { getOwnProcessIdentity, type Host, runHost } from './host.ts';
import { type Handover, reserveDescriptors, startSuccessor, takeHandover, waitForConfirmation } from './successor.ts';

/** EX_SOFTWARE of sysexits.h, for an unhandled error. */
const internalErrorCode = 70;

/** The state of this process. */
interface HostProcess {
  readonly spec: HostSpec;
  /** The handover is only defined if the node's previous host crashed. */
  readonly handover: Handover | undefined;
  readonly freeDescriptors: () => void;
  host: Host | undefined;
  /** Whether a signal has asked the process to stop. */
  ending: boolean;
}

/**
 * Runs a node in this process, and handles signals and crashes. SIGTERM or SIGINT stops the node gracefully with exit
 * code 0, and a second signal exits at once. An unhandled error is logged and ends the process with code 70, and a new
 * host process takes over. SIGHUP opens the control socket again if it was removed.
 */
export async function runHostProcess(spec: HostSpec, loaders: ComponentLoaders, clock: Clock): Promise<void> {
  process.title = `devcluster: ${spec.cluster} ${spec.node}`;
  // In a container, Docker restarts a crashed host. Elsewhere, the crashing host starts its own successor.
  const hasOwnContainer = spec.alone;
  const handover = hasOwnContainer ? readHandoverFromPidFile(spec) : takeHandover();
  const hostProcess: HostProcess = {
    spec,
    handover,
    freeDescriptors: reserveDescriptors(),
    host: undefined,
    ending: false,
  };
  process.on('uncaughtException', (error) => exitAfterCrash(hostProcess, crashMarkers.error, error));
  process.on('unhandledRejection', (error) => exitAfterCrash(hostProcess, crashMarkers.rejection, error));
  process.on('SIGHUP', () => void hostProcess.host?.reopenControl());
  process.on('SIGTERM', (signal) => stopOnSignal(hostProcess, signal));
  process.on('SIGINT', (signal) => stopOnSignal(hostProcess, signal));
  try {
    if (handover && !hasOwnContainer) {
      if (!(await waitForConfirmation())) process.exit(0);
      await new Promise<void>((resolve) => void clock.after(getNodeRestartDelay(handover.crash) ?? 0, resolve));
    }
    hostProcess.host = await runHost(spec, loaders, clock, handover);
  } catch (error) {
    exitAfterCrash(hostProcess, crashMarkers.failedStart, error);
  }
}

/** In a container, Docker restarts a crashed host with the same files, so the crash is read from the pid file. */
function readHandoverFromPidFile({ pidFile }: HostSpec): Handover | undefined {
  const record = readHostRecord(pidFile);
  return record?.end === 'crashed' && record.crash ? { crash: record.crash, state: undefined } : undefined;
}

function stopOnSignal(hostProcess: HostProcess, signal: NodeJS.Signals): void {
  if (hostProcess.ending) process.exit(0);
  hostProcess.ending = true;
  hostProcess.host?.log.info('stopping', { signal });
  void Promise.resolve(hostProcess.host?.stop()).then(
    () => process.exit(0),
    (error: unknown) => exitAfterCrash(hostProcess, 'stopping failed', error),
  );
}

/**
 * Logs a crash, starts a successor if possible, and exits. It is synchronous, since nothing else may run after an
 * unhandled error.
 */
function exitAfterCrash(hostProcess: HostProcess, what: string, error: unknown): never {
  const { spec, host, handover } = hostProcess;
  const isRestartedByDocker = spec.alone;
  const log = host?.log ?? createLogger((line) => process.stderr.write(line), 'host');
  try {
    hostProcess.freeDescriptors();
    log.error(`${what}: ${error instanceof Error ? (error.stack ?? error.message) : messageOf(error)}`);
    host?.flush();
    const crash = createCrashRecord(handover?.crash, messageOf(error), performance.now(), new Date());
    const reasonNotRestarted = isRestartedByDocker ? undefined : tryStartSuccessor(hostProcess, crash);
    if (!isRestartedByDocker)
      log.warn(
        reasonNotRestarted === undefined ? crashMarkers.restart : `not ${crashMarkers.restart}: ${reasonNotRestarted}`,
      );
    host?.flush();
    if (isRestartedByDocker || reasonNotRestarted !== undefined)
      writeHostRecord(spec.pidFile, {
        ...getOwnProcessIdentity(),
        controlSocket: spec.controlSocket,
        crash,
        end: 'crashed',
      });
  } finally {
    process.exit(internalErrorCode);
  }
}

/** @returns why the node isn't restarted; undefined if it is */
function tryStartSuccessor({ spec, host, handover, ending }: HostProcess, crash: Crash): string | undefined {
  if (ending) return 'it was asked to stop';
  // The command that started the node reports this failure, and another attempt would fail in the same way.
  if (!host && !handover) return 'it has never run';
  if (getNodeRestartDelay(crash) === undefined) return `it has crashed ${crash.count} times in a row`;
  try {
    startSuccessor(spec, { crash, state: host?.state() ?? handover?.state });
    return undefined;
  } catch (error) {
    return messageOf(error);
  }
}
