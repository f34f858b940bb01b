import type { Scope } from '#support/async/scope';
import { messageOf } from '#support/errors';
import type { Logger } from '#support/logging/logger';
import type { Network } from '#support/net/network';
import type { Cancel, Clock } from '#support/time/clock';
import type { SharedHttpsPort } from './alias-certificates.ts';

/**
 * What the node host passes to an embedded service. `argv` and `env` are those that the upstream program would get. The
 * services of a node share one process, so they don't take their settings from `process.env`.
 */
export interface ServiceContext {
  argv: readonly string[];
  env: Readonly<Record<string, string>>;
  log: Logger;
  /** The clock for connections, sessions and elections. */
  clock: Clock;
  /**
   * The clock for the delays, checks and time limits of apps and frameworks. Tests may advance it. Default: `clock`.
   */
  appClock?: Clock;
  /** A number in [0, 1); the source of every random choice that a seed may make repeatable. */
  random: () => number;
  /** The service makes all connections through this network, so that a partition can be simulated. */
  network: Network;
  /**
   * Makes exactly these ports of the node's tasks reachable from the host machine. Resolves when they are open, or
   * can't be opened. The hook is undefined if the ports are reachable anyway.
   */
  openTaskPorts?: (ports: readonly number[]) => Promise<void>;
  /** Like `openTaskPorts`, for the load balancer's service ports. */
  openServicePorts?: (ports: readonly number[]) => Promise<void>;
  /** Reports the ports of the node's tasks, now and whenever the agent opens others. */
  watchTaskPorts?: (listener: (ports: readonly number[]) => void) => Cancel;
  /** Only a node with a load balancer has it. */
  sharedHttpsPort?: SharedHttpsPort;
}

/** How the services of a node tell each other, and the port forwarder, about ports that come and go. */
export type PortHooks = Pick<
  ServiceContext,
  'openTaskPorts' | 'openServicePorts' | 'watchTaskPorts' | 'sharedHttpsPort'
>;

/** Why a service has ended by itself. Leaders exit when they lose leadership; the node host restarts them. */
export interface ServiceExit {
  code: number;
  reason: string;
}

export interface RunningService {
  /** Resolves when the service has ended by itself and closed everything it owned; never after `stop`. */
  readonly exited: Promise<ServiceExit>;
  /** Resolves once the service is ready: it listens and has joined its peers. */
  readonly ready: Promise<void>;
  /** Stops the service gracefully, and resolves when everything that it owned is closed. */
  stop(): Promise<void>;
}

/** How a server that owns `scope` reports its state to the node host. */
export interface Lifecycle {
  readonly service: RunningService;
  markReady(): void;
  /** Ends the service: everything is closed, then the reason is reported. */
  fail(reason: string, code?: number): void;
}

export function createLifecycle(scope: Scope, log: Logger): Lifecycle {
  const ready = Promise.withResolvers<void>();
  const exited = Promise.withResolvers<ServiceExit>();
  return {
    service: { exited: exited.promise, ready: ready.promise, stop: () => scope.close() },
    markReady: ready.resolve,
    fail(reason, code = 1) {
      if (scope.closed) return;
      log.error(reason);
      void scope
        .close()
        .catch((error: unknown) => log.error('closing failed', { error: messageOf(error) }))
        .then(() => exited.resolve({ code, reason }));
    },
  };
}

/** A service can't start. `exitCode` is that of the program that it replaces. */
export class StartError extends Error {
  readonly exitCode: number;

  constructor(exitCode: number, cause: unknown) {
    super(messageOf(cause), { cause });
    this.exitCode = exitCode;
  }
}

/** @throws if it can't start (invalid flags, port in use); the host reports that and retries */
export type StartService = (context: ServiceContext) => Promise<RunningService>;
