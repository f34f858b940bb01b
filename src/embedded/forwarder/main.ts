import type { ForwarderSpec } from '../../protocols/port-forwarder.ts';
import { createLogger } from '../../support/logging/logger.ts';
import { systemClock } from '../../support/time/clock.ts';
import { createLagAwareClock } from '../../support/time/lag-aware-clock.ts';
import { createLogStream } from '../node-host/stream-log.ts';
import { readProgramSpec } from '../program-spec.ts';
import { startForwarder } from './forwarder.ts';

/** The port forwarder of a cluster in Docker: a separate program, which needs as little memory as Node.js allows. */
async function main(): Promise<void> {
  const spec = readProgramSpec<ForwarderSpec>('port-forwarder', process.argv.slice(2));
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
  await startForwarder(spec, clock, log, (status) => events.write(`${JSON.stringify(status)}\n`));
  log.info('the ports of all services are open', { nodes: spec.nodes.length });
}

void main();
