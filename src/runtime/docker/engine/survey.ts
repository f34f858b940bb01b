import { once } from 'node:events';
import { connect } from 'node:net';
import { cgroupsOf, type EngineTraits } from '../../../components/image-sets.ts';
import { byDeadline } from '../../../support/deadline.ts';
import { DevclusterError, messageOf } from '../../../support/errors.ts';
import { type Progress, silentProgress } from '../../../support/progress.ts';
import { withResolvers } from '../../../support/settle.ts';
import { describeEndpoint, type EngineEndpoint } from './endpoint.ts';
import { busyEngineMs, type Engine, openEngine } from './engine.ts';
import { engineError } from './errors.ts';

/** The state of this user's Docker engine. */
export type EngineSurvey =
  | { available: true; version: string; traits: EngineTraits; images: ReadonlySet<string> }
  /** @property error thrown if Docker was requested by name */
  | { available: false; reason: string; error: unknown };

export interface SurveyOptions {
  /** With `auto`, the command can do without Docker. */
  runtime?: 'auto' | 'docker';
  progress?: Progress;
  /** Ends the wait for a slow engine. */
  signal?: AbortSignal;
  timeoutMs?: number;
}

/** An idle engine responds well within this time. */
const promptMs = 1_000;

/**
 * Finds out whether Docker is available, and reads its version, traits and images. The only connection is the one to
 * the engine.
 * @throws only the signal's reason
 */
export async function surveyEngine(
  env: Readonly<Record<string, string | undefined>>,
  options: SurveyOptions = {},
): Promise<EngineSurvey> {
  const { runtime = 'auto', signal } = options;
  try {
    // The requests get no timeout of their own, since the client would report it as a broken connection.
    const engine = openEngine(env, 0);
    if (runtime === 'auto') await assertReachable(engine.endpoint);
    // The client is loaded before the timeout starts, since slow loading on a busy machine isn't Docker's fault.
    await engine.ask(async () => {});
    signal?.throwIfAborted();
    const interrupted = withResolvers<never>();
    const abort = () => interrupted.reject(signal?.reason);
    signal?.addEventListener('abort', abort);
    try {
      return await waitForSurvey(engine, interrupted.promise, options);
    } finally {
      signal?.removeEventListener('abort', abort);
      engine.close();
    }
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
    await byDeadline(once(socket, 'connect'), performance.now() + promptMs, timedOut);
  } catch (error) {
    throw engineError(error, endpoint);
  } finally {
    socket.destroy();
  }
}

async function waitForSurvey(
  engine: Engine,
  interrupted: Promise<never>,
  options: SurveyOptions,
): Promise<EngineSurvey> {
  const { runtime = 'auto', progress = silentProgress } = options;
  // A user who asks for Docker by name has no alternative to waiting.
  const { timeoutMs = runtime === 'auto' ? busyEngineMs : 4 * busyEngineMs } = options;
  const limit = `${timeoutMs / 1000} s`;
  const notice = setTimeout(() => progress.note(`Docker is slow to answer; waiting up to ${limit}`), promptMs);
  try {
    return await byDeadline(Promise.race([readSurvey(engine), interrupted]), performance.now() + timeoutMs, () => {
      if (runtime === 'auto') progress.warn('Docker is there but does not answer, so this command does without it');
      const message = `The Docker engine at ${describeEndpoint(engine.endpoint)} does not answer within ${limit}`;
      const hint = 'Check it (docker version) or restart it, or use --runtime process for a new cluster.';
      return new DevclusterError('missing', 'NO_DOCKER', message, { hint });
    });
  } finally {
    clearTimeout(notice);
  }
}

async function readSurvey(engine: Engine): Promise<EngineSurvey> {
  const facts = await engine.facts();
  const [info, images] = await Promise.all([engine.info(), engine.ask((docker) => docker.listImages())]);
  return {
    available: true,
    version: facts.version,
    traits: { arch: facts.arch, cgroups: cgroupsOf(info) },
    images: new Set(images.flatMap(({ RepoTags }) => RepoTags ?? [])),
  };
}
