// The router of an isolated cluster, as a program of its own. When it ends, so does its container's network, and nothing
// leaves the cluster.
import { writeSync } from 'node:fs';
import {
  type RouterProgramSpec,
  type RouterSettings,
  type RouterStatus,
  selectRouterSettings,
} from '#protocols/devcluster/router';
import { createScope } from '#support/async/scope';
import { messageOf } from '#support/errors';
import { createLogger } from '#support/logging/logger';
import { bootId } from '#support/processes/process';
import { createLogStream } from '../host/stream-log.ts';
import { readProgramSpec } from '../program-spec.ts';
import { openJournal } from './journal.ts';
import { connectToKernel } from './kernel.ts';
import { createRefusalLog } from './refusals.ts';
import { RouterProblem, startRouter } from './router.ts';
import { readSettingsInForce, watchRequests, writeSettingsInForce } from './settings-files.ts';

function printStatus(status: RouterStatus): void {
  writeSync(2, `${JSON.stringify(status)}\n`);
}

function giveUp(problem: string, cause: RouterStatus['cause']): never {
  printStatus({ problem, cause });
  process.exit(1);
}

async function runRouter(args: readonly string[]): Promise<void> {
  const spec = readProgramSpec<RouterProgramSpec>('router', args);
  if (!spec) process.exit(2);
  process.title = `devcluster: ${spec.cluster} router`;
  for (const signal of ['SIGTERM', 'SIGINT'] as const) process.on(signal, () => process.exit(0));
  const log = createLogger(createLogStream(1).write, 'router');
  const scope = createScope();
  const kernel = connectToKernel(scope, () => giveUp("Perl doesn't run in the nodes' image", 'perl'));
  const { settingsFolder } = spec;
  const first = { ...spec, ...(settingsFolder && readSettingsInForce(settingsFolder)) };
  const journal = openJournal(spec.journalFile, bootId() ?? '');
  const refusals = createRefusalLog(first, { scope, log });
  const router = await startRouter(first, { kernel, journal, refusals, scope, log });
  const reportSettings = (settings: RouterSettings) => {
    if (settingsFolder) writeSettingsInForce(settingsFolder, settings);
    log.info('the list is in force', { entries: settings.allowed.length });
    printStatus({ settings: selectRouterSettings(settings) });
  };
  // A command may send its request as soon as it has seen the report.
  const requests = settingsFolder ? watchRequests(settingsFolder) : [];
  reportSettings(first);
  for await (const settings of requests) {
    await router.applySettings(settings);
    reportSettings(settings);
  }
}

runRouter(process.argv.slice(2)).catch((error) =>
  giveUp(messageOf(error), error instanceof RouterProblem ? error.dueTo : undefined),
);
