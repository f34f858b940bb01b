import { Duplex } from 'node:stream';
import type { ReadableWritablePair } from 'node:stream/web';
import type { ForwarderSpec } from '#protocols/devcluster/port-forwarder';
import { createLogger } from '#support/logging/logger';
import { systemClock } from '#support/time/clock';
import { createLagAwareClock } from '#support/time/lag-aware-clock';
import { createLogStream } from '../host/stream-log.ts';
import { readProgramSpec } from '../program-spec.ts';
import { startForwarder } from './forwarder.ts';

/** The port forwarder of a cluster in Docker: a separate program, which needs as little memory as Node.js allows. */
async function runForwarder(args: readonly string[]): Promise<void> {
  const spec = readProgramSpec<ForwarderSpec>('port-forwarder', args);
  if (!spec) {
    process.exitCode = 2;
    return;
  }
  process.title = `devcluster: ${spec.cluster} port forwarder`;
  for (const signal of ['SIGTERM', 'SIGINT'] as const) process.on(signal, () => process.exit(0));
  const log = createLogger(createLogStream(1).write, 'ports');
  const events = createLogStream(2);
  // A node that is only late on a busy machine must keep its connections.
  const clock = createLagAwareClock(systemClock, log.warn);
  const { hasTunnel } = await startForwarder(spec, clock, log, (status) => events.write(`${JSON.stringify(status)}\n`));
  log.info('the ports of all services are open', { nodes: spec.nodes.length });
  const job = spec.tunnel?.temporaryJob;
  if (!job) return;
  const { stopClusterWhenAbandoned } = await import('./abandoned-cluster.ts');
  process.exit(await stopClusterWhenAbandoned(spec.cluster, job, { hasTunnel, log }));
}

/** `port-forwarder --tunnel SOCKET` serves a tunnel at its stdin and stdout, beside a running forwarder. */
async function runTunnelServer(socketPath: string): Promise<void> {
  const { serveTunnel } = await import('./tunnel-server.ts');
  // Docker ends the input when its client is gone.
  process.stdin.once('end', () => process.exit());
  // Node.js documents a pair of its own streams, but its types only name a pair of web streams.
  const pair = { readable: process.stdin, writable: process.stdout } as unknown as ReadableWritablePair;
  await serveTunnel(Duplex.from(pair), socketPath, systemClock);
  process.exit();
}

const args = process.argv.slice(2);
void (args[0] === '--tunnel' ? runTunnelServer(args[1] ?? '') : runForwarder(args));
