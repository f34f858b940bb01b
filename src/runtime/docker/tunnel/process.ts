// Starts and ends the process of a tunnel's near end.
import { retry } from '#support/async/retry';
import { adaptCommands } from '#support/command-lines';
import { DevclusterError } from '#support/errors';
import { withLock } from '#support/files/lock';
import { endBackgroundProcess, launchInBackground, pollMs } from '../../background-process.ts';
import type { StatePaths } from '../../paths.ts';
import { findLiveTunnel, findStateFile, readTunnelState, type TunnelSpec } from './state.ts';

export interface TunnelLimits {
  timeoutMs: number;
  signal?: AbortSignal;
}

/**
 * Starts the tunnel to this run of the forwarder, unless it runs, and waits until it has tried to open all ports.
 * @returns the reasons why some ports can't be opened
 * @throws DevclusterError if the tunnel ends or takes too long
 */
export function ensureTunnel(
  paths: StatePaths,
  settings: Omit<TunnelSpec, 'stateFile'>,
  limits: TunnelLimits,
): Promise<readonly string[]> {
  const { folder } = paths.cluster(settings.cluster);
  const spec = { ...settings, stateFile: findStateFile(folder) };
  const ensure = async () => {
    limits.signal?.throwIfAborted();
    const { id, startedAt } = findLiveTunnel(folder)?.forwarder ?? {};
    if (id !== spec.forwarder.id || startedAt !== spec.forwarder.startedAt) {
      await endTunnel(folder);
      launchInBackground('tunnel', spec, { forwarder: spec.forwarder });
    }
    return waitUntilOpen(spec, folder, limits);
  };
  return withLock(paths.locksDir, `tunnel ${spec.cluster}`, ensure, { signal: limits.signal });
}

async function waitUntilOpen(
  { cluster, stateFile }: TunnelSpec,
  folder: string,
  { timeoutMs, signal }: TunnelLimits,
): Promise<readonly string[]> {
  const title = `The tunnel to the cluster '${cluster}' through Docker's API`;
  const timeoutError = new DevclusterError('timeout', 'NOT_READY', `${title} did not open in ${timeoutMs / 1000} s`, {
    hint: 'Check that Docker responds (docker version), and try again.',
  });
  const readProblems = async () => {
    const state = findLiveTunnel(folder);
    if (state?.problems) return state.problems;
    if (state) throw timeoutError;
    const reason = readTunnelState(stateFile)?.error ?? 'its process has ended';
    throw new DevclusterError('missing', 'DOCKER_PORTS_UNREACHABLE', `${title} can't be opened: ${reason}`, {
      hint: adaptCommands`It needs \`docker exec\`, which a proxy in front of Docker must allow. Then run \`devcluster up\`.`,
    });
  };
  const retryable = (error: unknown) => error === timeoutError;
  return retry(readProblems, { maxDelayMs: pollMs, timeoutMs, retryable, ...(signal && { signal }) });
}

/** Ends the cluster's tunnel, if it has one, and waits until its ports are free. */
export function endTunnel(clusterFolder: string): Promise<void> {
  return endBackgroundProcess(findStateFile(clusterFolder));
}
