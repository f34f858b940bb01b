import { Agent } from 'node:http';
import { failoverCheckMs, probePeer } from '../../protocols/failover-probe.ts';
import type { FailoverPort } from '../../protocols/port-forwarder.ts';
import { sleep } from '../../support/async/retry.ts';
import type { Endpoint, Network } from '../../support/net/network.ts';
import type { PortForward } from '../../support/net/port-forward.ts';
import type { Clock } from '../../support/time/clock.ts';

/** Forwards a port to the first node whose service is ready, which it keeps probing until the signal is aborted. */
export function followReadyNode(
  { at, candidates }: FailoverPort,
  { connect, clock, signal }: { connect: Network['connect']; clock: Clock; signal: AbortSignal },
): PortForward {
  const agent = Object.assign(new Agent({ keepAlive: true }), {
    createConnection: ({ host, port }: { host: string; port: number }) => connect(port, host),
  });
  const findTarget = async (): Promise<Endpoint> => {
    for (const { api, to } of candidates) {
      const state = await probePeer(api, { agent, clock, signal });
      if (typeof state !== 'string' && state.isReady) return to;
    }
    return candidates[0]!.to;
  };
  let target = candidates[0]!.to;
  const follow = async () => {
    for (;;) {
      await sleep(failoverCheckMs, signal);
      target = await findTarget();
    }
  };
  follow().catch(() => agent.destroy());
  return { protocol: 'tcp', at, to: () => target };
}
