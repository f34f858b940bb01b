import { spawn } from 'node:child_process';
import type { CommandInfo } from '#protocols/mesos/types';
import { retry } from '#support/async/retry';
import { systemCode } from '#support/errors';
import { buildEnterViewPrefix } from '#support/files/file-view';
import { isOutOfFiles } from '#support/files/open-files';
import { getRedirectLocation } from '#support/http/client';
import { probeHttp } from '#support/http/probe';
import type { Network } from '#support/net/network';
import { signalPid } from '#support/processes/process';
import type { Clock } from '#support/time/clock';
import type { ProcessEnvironment } from './environment.ts';

/** What to probe. */
export type TaskProbeTarget =
  | { kind: 'command'; command: CommandInfo; environment: ProcessEnvironment; directory: string; pid?: number }
  | { kind: 'http'; scheme: string; port: number; path: string }
  | { kind: 'tcp'; port: number };

export interface CommandResult {
  exitCode: number;
  /** The end of what it wrote to stdout and stderr. */
  output: string;
}

/** Adds to a command's output, of which only the end is kept. */
export function appendOutput(output: string, chunk: Buffer): string {
  return (output + chunk.toString('utf8')).slice(-2000);
}

export type TaskProbeResult =
  ({ kind: 'command' } & CommandResult) | { kind: 'http'; statusCode: number } | { kind: 'tcp'; connected: boolean };

export interface TaskProber {
  /**
   * Probes once. While the agent itself is out of file descriptors, the probe waits, since that says nothing about the
   * task.
   * @throws if there was no result: after a timeout, without a connection for HTTP, or when the signal aborts
   */
  probe(target: TaskProbeTarget, timeoutMs: number, signal: AbortSignal): Promise<TaskProbeResult>;
}

/** The code of an error that is this node's fault, not the task's: it is cut off from the network of its containers. */
export const networkUnreachableCode = 'ENETUNREACH';

export interface TaskProberOptions {
  /** The addresses at which a task may listen; if nothing listens at one, the next is tried. */
  hosts: readonly string[];
  network: Network;
  clock: Clock;
  /** Runs a check's command; by default as a process of the agent. */
  run?: (command: CommandInfo, signal: AbortSignal) => Promise<CommandResult>;
}

export function createTaskProber({ hosts, network, clock, run }: TaskProberOptions): TaskProber {
  const tryEachHost = async <T>(attempt: (host: string) => Promise<T>): Promise<T> => {
    const last = hosts.at(-1);
    if (last === undefined) throw new Error('the task has no address that its node can reach');
    for (const host of hosts.slice(0, -1)) {
      try {
        return await attempt(host);
      } catch (error) {
        if (systemCode(error) !== 'ECONNREFUSED') throw error;
      }
    }
    return attempt(last);
  };

  const http = async (target: TaskProbeTarget & { kind: 'http' }, signal: AbortSignal): Promise<TaskProbeResult> =>
    tryEachHost(async (host) => {
      const path = target.path.startsWith('/') ? target.path : `/${target.path}`;
      const url = new URL(`${target.scheme}://${host}:${target.port}${path}`);
      return { kind: 'http', statusCode: await fetchFinalStatus(url, network, signal) };
    });

  const tcp = (port: number, signal: AbortSignal): Promise<TaskProbeResult> =>
    tryEachHost(
      (host) =>
        new Promise<TaskProbeResult>((resolve, reject) => {
          const socket = network.connect(port, host);
          const abort = () => socket.destroy(signal.reason as Error);
          signal.addEventListener('abort', abort, { once: true });
          socket.once('connect', () => {
            resolve({ kind: 'tcp', connected: true });
            socket.destroy();
          });
          socket.once('error', reject);
          socket.once('close', () => signal.removeEventListener('abort', abort));
        }),
    ).catch((error) => {
      if (signal.aborted || systemCode(error) === networkUnreachableCode || isOutOfFiles(error)) throw error;
      return { kind: 'tcp', connected: false };
    });

  const probeOnce: TaskProber['probe'] = async (target, timeoutMs, signal) => {
    const timeout = new AbortController();
    const cancel = clock.after(timeoutMs, () =>
      timeout.abort(Object.assign(new Error(`no result in ${Math.round(timeoutMs)} ms`), { code: 'ETIMEDOUT' })),
    );
    const combined = AbortSignal.any([signal, timeout.signal]);
    try {
      if (target.kind === 'http') return await http(target, combined);
      if (target.kind === 'tcp') return await tcp(target.port, combined);
      if (run) return { kind: 'command', ...(await run(target.command, combined)) };
      return await runCommand(target, combined);
    } catch (error) {
      throw combined.aborted ? combined.reason : error;
    } finally {
      cancel();
    }
  };

  return {
    probe: (target, timeoutMs, signal) =>
      retry(() => probeOnce(target, timeoutMs, signal), { delayMs: 100, signal, retryable: isOutOfFiles }),
  };
}

const maxRedirects = 20;

/** Upstream's check uses curl, which follows redirects up to a limit, and reads the whole body. */
async function fetchFinalStatus(firstUrl: URL, network: Network, signal: AbortSignal): Promise<number> {
  for (let url = firstUrl, redirects = 0; redirects <= maxRedirects; redirects++) {
    const { status, location } = await probeHttp(
      url,
      { network, userAgent: 'devcluster', signal },
      async (response) => {
        const location = getRedirectLocation(response);
        if (location === undefined) for await (const _ of response.body);
        return { status: response.statusCode, location };
      },
    );
    if (location === undefined) return status;
    url = new URL(location, url);
  }
  throw new Error('too many redirects');
}

/** How long to wait for the rest of a command's output after it has exited. */
const lastOutputMs = 100;

/**
 * Runs a check's command in the task's sandbox and environment; after the time limit all of its processes are killed.
 */
function runCommand(target: TaskProbeTarget & { kind: 'command' }, signal: AbortSignal): Promise<TaskProbeResult> {
  const { command, environment, directory, pid } = target;
  const prefix = pid === undefined ? [] : buildEnterViewPrefix(pid, directory);
  const [file = '', ...args] = [...prefix, ...toCommandLine(command)];
  return new Promise((resolve, reject) => {
    if (signal.aborted) return reject(signal.reason);
    const child = spawn(file, args, {
      cwd: directory,
      env: environment,
      detached: true,
      stdio: ['ignore', 'pipe', 'pipe'],
    });
    // A child that couldn't be started for lack of file descriptors has no pipes.
    const pipes = [child.stdout, child.stderr].filter(Boolean);
    let output = '';
    for (const pipe of pipes) pipe.on('data', (chunk: Buffer) => (output = appendOutput(output, chunk)));
    const abort = () => {
      if (child.pid !== undefined) signalPid(-child.pid, 'SIGKILL');
      reject(signal.reason);
    };
    signal.addEventListener('abort', abort, { once: true });
    const done = () => signal.removeEventListener('abort', abort);
    child.once('error', (error) => {
      done();
      reject(error);
    });
    child.once('exit', () => {
      done();
      // A process that the command has left in the background may hold the pipes open.
      const timer = setTimeout(() => pipes.map((pipe) => pipe.destroy()), lastOutputMs);
      child.once('close', (code) => {
        clearTimeout(timer);
        resolve({ kind: 'command', exitCode: code ?? 255, output });
      });
    });
  });
}

/** Program and arguments of a command, which the shell runs by default. */
export function toCommandLine(command: CommandInfo): [string, ...string[]] {
  if (command.shell !== false) return ['/bin/sh', '-c', command.value ?? ''];
  // The first of `arguments` is the program's own name, argv[0].
  return [command.value ?? '', ...(command.arguments ?? []).slice(1)];
}
