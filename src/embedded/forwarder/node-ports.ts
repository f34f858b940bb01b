import { messageOf } from '../../support/errors.ts';
import { type ForwardOptions, openForward, type PortForward } from '../../support/net/port-forward.ts';
import type { Cancel } from '../../support/time/clock.ts';

/** The ports that the forwarder has opened on the host machine for one node. */
export interface NodePorts {
  /**
   * Opens and closes ports until exactly these are open.
   * @returns the reasons why some can't be opened yet; those ports are retried
   */
  set(desired: readonly PortForward[]): Promise<string[]>;
  /** Returns the reasons why some of the desired ports can't be opened at the moment. */
  problems(): string[];
  /** Whether this node has opened the port with this key, or is about to. */
  holds(key: string): boolean;
}

interface OpenPort {
  /** Resolves after the first attempt to open the port. */
  tried: Promise<void>;
  problem: string | undefined;
  close(): void;
}

/** A port that is in use is retried at this interval, since the other program may need it only for a moment. */
const retryMs = 1_000;

/**
 * @param onChange called with the reason when a port can't be opened, and with undefined once it is open
 * @param isServed whether some node holds the port. Several nodes may want a fixed port, and the others then just wait.
 */
export function createNodePorts(
  options: ForwardOptions,
  onChange: (problem: string | undefined) => void,
  isServed: (key: string) => boolean = () => false,
): NodePorts {
  const openPorts = new Map<string, OpenPort>();
  const problems = () =>
    [...openPorts].flatMap(([key, { problem }]) => (problem === undefined || isServed(key) ? [] : problem));
  return {
    problems,
    holds: (key) => openPorts.has(key) && openPorts.get(key)?.problem === undefined,
    async set(desired) {
      const desiredByKey = new Map(
        desired.map((forward) => [`${forward.protocol} ${forward.at.address}:${forward.at.port}`, forward]),
      );
      for (const [key, port] of openPorts) {
        if (desiredByKey.has(key)) continue;
        openPorts.delete(key);
        port.close();
      }
      for (const [key, forward] of desiredByKey)
        if (!openPorts.has(key)) openPorts.set(key, keepOpen(forward, options, onChange));
      await Promise.all([...openPorts.values()].map(({ tried }) => tried));
      return problems();
    },
  };
}

/** Opens a port, and retries until that works or the port is closed. */
function keepOpen(forward: PortForward, options: ForwardOptions, onChange: (problem?: string) => void): OpenPort {
  let isClosed = false;
  let closeOrCancelRetry: Cancel | undefined;
  const attempt = async () => {
    let problem: string | undefined;
    try {
      closeOrCancelRetry = await openForward(forward, options);
      if (isClosed) closeOrCancelRetry();
    } catch (error) {
      problem = messageOf(error);
      if (!isClosed) closeOrCancelRetry = options.clock.after(retryMs, () => void attempt());
    }
    if (isClosed || problem === port.problem) return;
    port.problem = problem;
    onChange(problem);
  };
  const port: OpenPort = {
    tried: Promise.resolve(),
    problem: undefined,
    close() {
      isClosed = true;
      closeOrCancelRetry?.();
    },
  };
  port.tried = attempt();
  return port;
}
