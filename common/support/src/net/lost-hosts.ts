/**
 * Ends connections to hosts that have left the network. A killed or disconnected container sends no reset, so the
 * system would retry for minutes, and an idle connection would wait forever. A probe is a TCP handshake, to which the
 * host's kernel responds however slow its programs are, so a long poll or a breakpoint is never taken for a loss.
 * TCP's keep-alive wouldn't do, because it applies neither while connecting nor while data is unacknowledged.
 */
import type { Socket } from 'node:net';
import { systemCode } from '../errors.ts';
import type { Cancel, Clock } from '../time/clock.ts';
import { type Endpoint, isLoopbackIp, type Network } from './network.ts';

/**
 * Destroys `upstream` with EHOSTUNREACH if its host is lost, also while it is connecting.
 * @param client gets what `upstream` reads
 * @returns a function that ends the watch before the socket closes
 */
export type WatchHost = (upstream: Socket, target: Endpoint, client: Socket) => Cancel;

interface ProbeDependencies {
  network: Pick<Network, 'connect'>;
  clock: Clock;
}

interface Probe {
  startedAt: number;
  isLost: Promise<boolean>;
  /** Until this time, other connections use the probe instead of starting their own. */
  expiresAt: number;
}

/** A connection's host is probed after each interval in which nothing has arrived. */
const checkIntervalMs = 1_000;
/** The system repeats an unanswered handshake after a second, so this covers the loss of a packet. */
const probeTimeoutMs = 2_000;
/** Probes go to the port of the obsolete discard service, so that the kernel refuses them and apps see nothing. */
const closedPort = 9;
/** A firewall may drop packets for closed ports, so the connection's own port is probed too after this time. */
const ownPortAfterMs = 250;

export function createHostWatch(dependencies: ProbeDependencies): WatchHost {
  const { clock } = dependencies;
  const startOrJoinProbe = shareProbes(dependencies);
  return (upstream, target, client) => {
    // The machine itself always resets the connections of a process that has ended.
    if (isLoopbackIp(target.address) || upstream.destroyed) return () => {};
    const readProgress = (): number => (upstream.connecting ? -1 : upstream.bytesRead);
    // What a host has sent before it left may still be on its way to a slow client.
    const isSilentSince = (progress: number): boolean =>
      readProgress() === progress && !upstream.readableEnded && client.writableLength === 0;
    let lastProgress = readProgress();
    let connectedAt = upstream.connecting ? Number.NEGATIVE_INFINITY : clock.monotonic();
    if (upstream.connecting) upstream.once('connect', () => (connectedAt = clock.monotonic()));
    const cancel = clock.every(checkIntervalMs, async () => {
      const progress = lastProgress;
      lastProgress = readProgress();
      if (!isSilentSince(progress)) return;
      const { startedAt, isLost } = startOrJoinProbe(target);
      // A connection that is newer than the probe shows that the host is back.
      if ((await isLost) && connectedAt <= startedAt && isSilentSince(progress))
        upstream.destroy(Object.assign(new Error('its host has left the network'), { code: 'EHOSTUNREACH' }));
    });
    upstream.once('close', cancel);
    return () => {
      upstream.off('close', cancel);
      cancel();
    };
  };
}

/** Connections to the same target share a pending probe, and a target that has just responded isn't probed again. */
function shareProbes(dependencies: ProbeDependencies): (target: Endpoint) => Probe {
  const { clock } = dependencies;
  const probes = new Map<string, Probe>();
  return (target) => {
    for (const [key, { expiresAt }] of probes) if (expiresAt <= clock.monotonic()) probes.delete(key);
    const key = `${target.address}:${target.port}`;
    const existing = probes.get(key);
    if (existing) return existing;
    const probe: Probe = {
      startedAt: clock.monotonic(),
      isLost: probeHost(dependencies, target),
      expiresAt: Number.POSITIVE_INFINITY,
    };
    probes.set(key, probe);
    void probe.isLost.then((isLost) => (probe.expiresAt = clock.monotonic() + (isLost ? 0 : checkIntervalMs / 2)));
    return probe;
  };
}

/** @returns true if the host has neither accepted nor refused a connection in time */
function probeHost({ network, clock }: ProbeDependencies, { address, port }: Endpoint): Promise<boolean> {
  return new Promise((resolve) => {
    const sockets: Socket[] = [];
    const finish = (isLost: boolean) => {
      for (const cancel of timers) cancel();
      for (const socket of sockets) socket.destroy();
      resolve(isLost);
    };
    const probePort = (probedPort: number) => {
      const socket = network.connect(probedPort, address);
      sockets.push(socket);
      socket.once('connect', () => finish(false));
      // Other errors are either the host's refusal, or a problem of this process that says nothing about the host.
      socket.on('error', (error) => {
        if (!['EHOSTUNREACH', 'ENETUNREACH'].includes(systemCode(error) ?? '')) finish(false);
      });
    };
    const timers = [
      clock.after(ownPortAfterMs, () => probePort(port)),
      // If this process was held up, its timers run before it reads the response that has arrived meanwhile.
      clock.after(probeTimeoutMs, () => setImmediate(finish, true)),
    ];
    probePort(closedPort);
  });
}
