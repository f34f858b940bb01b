// The router of an isolated cluster, as a program of its own. When it ends, so does its container's network, and nothing
// leaves the cluster.
import { writeSync } from 'node:fs';
import type { RouterProgramSpec, RouterStatus } from '#protocols/devcluster/router';
import { createScope } from '#support/async/scope';
import { messageOf } from '#support/errors';
import { createLogger } from '#support/logging/logger';
import { bootId } from '#support/processes/process';
import { createLogStream } from '../host/stream-log.ts';
import { readProgramSpec } from '../program-spec.ts';
import { openJournal } from './journal.ts';
import { connectToKernel } from './kernel.ts';
import { startRefusalLog } from './refusals.ts';
import { startRouter } from './router.ts';

function printStatus(status: RouterStatus): void {
  writeSync(2, `${JSON.stringify(status)}\n`);
}

function giveUp(problem: string): never {
  printStatus({ problem });
  process.exit(1);
}

async function runRouter(args: readonly string[]): Promise<void> {
  const spec = readProgramSpec<RouterProgramSpec>('router', args);
  if (!spec) process.exit(2);
  process.title = `devcluster: ${spec.cluster} router`;
  for (const signal of ['SIGTERM', 'SIGINT'] as const) process.on(signal, () => process.exit(0));
  const log = createLogger(createLogStream(1).write, 'router');
  const scope = createScope();
  const kernel = connectToKernel(scope, () => giveUp("Perl doesn't run in the nodes' image"));
  try {
    const journal = openJournal(spec.journalFile, bootId() ?? '');
    await startRouter(spec, { kernel, journal, refusals: await startRefusalLog(spec, { scope, log }), scope, log });
  } catch (error) {
    giveUp(messageOf(error));
  }
  log.info('the list is in force', { entries: spec.allowed.length });
  printStatus({});
}

void runRouter(process.argv.slice(2));
