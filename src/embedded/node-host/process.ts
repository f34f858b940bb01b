import type { Crash, HostSpec } from '../../protocols/control.ts';
import { readHostRecord, writeHostRecord } from '../../protocols/host-record.ts';
import type { Clock } from '../../support/clock.ts';
import { messageOf } from '../../support/errors.ts';
import { createLogger } from '../../support/logger.ts';
import type { LoadComponent } from './components.ts';
import { nextCrash, restartDelay } from './crashes.ts';
import { type Host, ownIdentity, runHost } from './host.ts';
import { type Handover, isConfirmed, reserveDescriptors, startSuccessor, takeHandover } from './successor.ts';

/** EX_SOFTWARE of sysexits.h, for an unhandled error. */
const internalError = 70;

/** The state of this process. */
interface Serving {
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
export async function serve(spec: HostSpec, load: LoadComponent, clock: Clock): Promise<void> {
  process.title = `devcluster: ${spec.cluster} ${spec.node}`;
  const handover = spec.alone ? leftInContainer(spec) : takeHandover();
  const serving: Serving = { spec, handover, freeDescriptors: reserveDescriptors(), host: undefined, ending: false };
  process.on('uncaughtException', (error) => fail(serving, 'unhandled error', error));
  process.on('unhandledRejection', (error) => fail(serving, 'unhandled rejection', error));
  process.on('SIGHUP', () => void serving.host?.reopenControl());
  process.on('SIGTERM', (signal) => end(serving, signal));
  process.on('SIGINT', (signal) => end(serving, signal));
  try {
    if (handover && !spec.alone) {
      if (!(await isConfirmed())) process.exit(0);
      await new Promise<void>((resolve) => void clock.after(restartDelay(handover.crash) ?? 0, resolve));
    }
    serving.host = await runHost(spec, load, clock, handover);
  } catch (error) {
    fail(serving, 'the node could not be started', error);
  }
}

/** In a container, Docker restarts a crashed host with the same files, so the crash is read from the pid file. */
function leftInContainer({ pidFile }: HostSpec): Handover | undefined {
  const record = readHostRecord(pidFile);
  return record?.end === 'crashed' && record.crash ? { crash: record.crash, state: undefined } : undefined;
}

function end(serving: Serving, signal: NodeJS.Signals): void {
  if (serving.ending) process.exit(0);
  serving.ending = true;
  serving.host?.log.info('stopping', { signal });
  void Promise.resolve(serving.host?.stop()).then(
    () => process.exit(0),
    (error: unknown) => fail(serving, 'stopping failed', error),
  );
}

/**
 * Logs a crash, starts a successor if possible, and exits. It is synchronous, since nothing else may run after an
 * unhandled error.
 */
function fail(serving: Serving, what: string, error: unknown): never {
  const { spec, host, handover } = serving;
  const log = host?.log ?? createLogger((line) => process.stderr.write(line), 'host');
  try {
    serving.freeDescriptors();
    log.error(`${what}: ${error instanceof Error ? (error.stack ?? error.message) : messageOf(error)}`);
    host?.flush();
    const crash = nextCrash(handover?.crash, messageOf(error), performance.now(), new Date());
    const refusal = spec.alone ? undefined : restart(serving, crash);
    if (!spec.alone) log.warn(refusal === undefined ? 'restarting the node' : `not restarting the node: ${refusal}`);
    host?.flush();
    if (spec.alone || refusal !== undefined)
      writeHostRecord(spec.pidFile, { ...ownIdentity(), controlSocket: spec.controlSocket, crash, end: 'crashed' });
  } finally {
    process.exit(internalError);
  }
}

/** @returns why the node isn't restarted; undefined if it is */
function restart({ spec, host, handover, ending }: Serving, crash: Crash): string | undefined {
  if (ending) return 'it was asked to stop';
  // The command that started the node reports this failure, and another attempt would fail in the same way.
  if (!host && !handover) return 'it has never run';
  if (restartDelay(crash) === undefined) return `it has crashed ${crash.count} times in a row`;
  try {
    startSuccessor(spec, { crash, state: host?.state() ?? handover?.state });
    return undefined;
  } catch (error) {
    return messageOf(error);
  }
}
