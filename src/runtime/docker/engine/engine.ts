import { hostname, release } from 'node:os';
import type Docker from 'dockerode';
import { DevclusterError } from '../../../support/errors.ts';
import { askEngine, connectionsTo, type EngineFacts, loadClient } from './client.ts';
import { type EngineEndpoint, engineEndpoint } from './endpoint.ts';
import { engineError, engineSilent, statusOf } from './errors.ts';
import { createLifeline } from './lifeline.ts';
import { type EngineInfo, type EngineMachine, machineOf } from './machine.ts';

/** An engine and its client; nothing is loaded or requested before it is needed. */
export interface Engine {
  readonly endpoint: EngineEndpoint;
  /** @throws DevclusterError missing */
  facts(): Promise<EngineFacts>;
  /** @throws DevclusterError */
  info(): Promise<EngineInfo>;
  /** @throws DevclusterError */
  machine(): Promise<EngineMachine>;
  /**
   * Sends a request that should get an immediate response, with a timeout.
   * @throws DevclusterError
   */
  ask<T>(question: (docker: Docker) => Promise<T>): Promise<T>;
  /**
   * Runs `work` with the client, without a timeout. Error responses become errors with a hint for the user, and `work`
   * is rejected if the engine stops responding.
   */
  with<T>(work: (docker: Docker) => Promise<T>): Promise<T>;
  /** Aborts all pending requests. */
  close(): void;
}

/** How long a busy engine may take for a request that usually gets an immediate response. */
export const busyEngineMs = 15_000;

/**
 * @param timeoutMs the timeout for requests that should get an immediate response
 * @throws DevclusterError usage, missing: if the settings lead to no engine
 */
export function openEngine(env: Readonly<Record<string, string | undefined>>, timeoutMs = 5_000): Engine {
  const endpoint = engineEndpoint(env);
  const connections = connectionsTo(endpoint);
  const ping = (limitMs: number) =>
    loadClient(endpoint, connections, limitMs)
      .then((client) => client.ping())
      .then(
        () => true,
        // Even an error response shows that the engine is there.
        (error) => statusOf(error) !== undefined,
      );
  const lifeline = createLifeline({
    ping,
    cut: () => connections.destroy(),
    error: () => engineSilent(endpoint),
  });
  let facts: Promise<EngineFacts> | undefined;
  let info: Promise<EngineInfo> | undefined;

  /**
   * An engine that shuts down may send misleading errors, such as that a container is gone, so a ping checks for that.
   */
  const meaningOf = async (failure: unknown): Promise<unknown> => {
    const error = engineError(failure, endpoint);
    const clear = error instanceof DevclusterError && (error.code === 'NO_DOCKER' || error.kind === 'interrupted');
    return clear || (await ping(busyEngineMs)) ? error : engineSilent(endpoint);
  };

  const engine: Engine = {
    endpoint,
    facts() {
      facts ??= askEngine(endpoint, timeoutMs, connections);
      return facts;
    },
    info() {
      info ??= engine.ask((docker) => docker.info());
      return info;
    },
    async machine() {
      return machineOf(endpoint, await engine.info(), { hostname: hostname(), kernel: release() });
    },
    async ask(question) {
      try {
        return await question(await loadClient(endpoint, connections, timeoutMs));
      } catch (error) {
        throw engineError(error, endpoint);
      }
    },
    async with(work) {
      try {
        const client = await loadClient(endpoint, connections);
        return await lifeline.during(() => work(client));
      } catch (error) {
        throw await meaningOf(error);
      }
    },
    close: () => connections.destroy(),
  };
  return engine;
}
