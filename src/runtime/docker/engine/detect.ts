import { once } from 'node:events';
import { connect } from 'node:net';
import { withDeadline } from '#support/async/deadline';
import { untilAborted } from '#support/async/promises';
import { messageOf } from '#support/errors';
import { noProgress, type Progress } from '#support/logging/progress';
import { formatRuntimeOption } from '#support/wording';
import { type EngineTraits, readCgroupVersion } from '../../../components/image-sets.ts';
import { describeEndpoint, type EngineEndpoint } from './endpoint.ts';
import { busyEngineMs, type DockerEngine, openEngine } from './engine.ts';
import { createDockerTimeout, engineError } from './errors.ts';

/** The state of this user's Docker engine. */
export type DockerDetection =
  /** @property needsTunnel whether this process can't reach the loopback ports of the engine's machine */
  | { available: true; version: string; traits: EngineTraits; needsTunnel?: boolean }
  /** @property error thrown if Docker was requested by name */
  | { available: false; reason: string; error: unknown };

export interface DetectDockerOptions {
  /** Whether the command can do without Docker, and so waits less for it. */
  isOptional?: boolean | undefined;
  progress?: Progress;
  /** Ends the wait for a slow engine. */
  signal?: AbortSignal;
  timeoutMs?: number;
}

/** An idle engine responds well within this time. */
const idleResponseMs = 1_000;

/**
 * Finds out whether Docker is available, and reads its version and traits. The only connection is the one to the engine.
 * @throws only the signal's reason
 */
export async function detectDocker(
  env: Readonly<Record<string, string | undefined>>,
  options: DetectDockerOptions = {},
): Promise<DockerDetection> {
  const { isOptional, signal } = options;
  try {
    // The requests get no timeout of their own, since the client would report it as a broken connection.
    const engine = openEngine(env, 0);
    if (isOptional) await assertReachable(engine.endpoint);
    // The client is loaded before the timeout starts, since slow loading on a busy machine isn't Docker's fault.
    await engine.query(async () => {});
    signal?.throwIfAborted();
    return await waitForDetection(engine, options).finally(() => engine.close());
  } catch (error) {
    signal?.throwIfAborted();
    return { available: false, reason: messageOf(error), error };
  }
}

/** A machine that doesn't even accept a connection isn't worth the wait for a busy engine. */
async function assertReachable(endpoint: EngineEndpoint): Promise<void> {
  if (endpoint.kind === 'unix') return;
  const socket = connect({ host: endpoint.host, port: endpoint.port });
  const timedOut = () => Object.assign(new Error('it accepts no connection'), { code: 'ETIMEDOUT' });
  try {
    await withDeadline(once(socket, 'connect'), performance.now() + idleResponseMs, timedOut);
  } catch (error) {
    throw engineError(error, endpoint);
  } finally {
    socket.destroy();
  }
}

async function waitForDetection(engine: DockerEngine, options: DetectDockerOptions): Promise<DockerDetection> {
  const { isOptional, progress = noProgress, signal = new AbortController().signal } = options;
  const { timeoutMs = isOptional ? busyEngineMs : 4 * busyEngineMs } = options;
  const limit = `${timeoutMs / 1000} s`;
  const notice = setTimeout(() => progress.note(`Docker is slow to answer; waiting up to ${limit}`), idleResponseMs);
  try {
    const state = untilAborted(fetchEngineState(engine), signal);
    return await withDeadline(state, performance.now() + timeoutMs, () => {
      if (isOptional) progress.warn('Docker is there but does not answer, so this command does without it');
      const message = `The Docker engine at ${describeEndpoint(engine.endpoint)} does not answer within ${limit}`;
      return createDockerTimeout(
        message,
        `Check Docker (docker version), restart it, or use ${formatRuntimeOption('process')}`,
      );
    });
  } finally {
    clearTimeout(notice);
  }
}

async function fetchEngineState(engine: DockerEngine): Promise<DockerDetection> {
  const engineInfo = await engine.version();
  const traits = { arch: engineInfo.arch, cgroups: readCgroupVersion(await engine.info()) };
  return {
    available: true,
    version: engineInfo.version,
    traits,
    ...((await engine.machine()).isLoopbackUnreachable && { needsTunnel: true }),
  };
}
