/**
 * The entry point of the node host, the program that runs all services of one node in one process. Users don't run it;
 * devcluster starts it in one of these modes:
 *
 *   node-host FILE                runs the node that the JSON in FILE describes
 *   node-host --variable NAME     does the same with the JSON in an environment variable, as in containers
 *   node-host --alone             runs a single service without a node: the console for another Marathon
 *   node-host --control SOCKET …  sends one request to a running node host
 *   node-host --connect SOCKET    connects stdin and stdout to a socket of a running node host
 *   node-host --secrets-of APP …  prints the names of the secrets that an app has in Marathon
 *   node-host --write-cache       runs no service: the bundle's loader calls `loadAll` and stores V8's code cache
 */

import type { HostSpec } from '#protocols/devcluster/control';
import { addMachineName } from '#support/http/host-names';
import { systemClock } from '#support/time/clock';
import { readProgramSpec } from '../program-spec.ts';
import { componentLoaders } from './components.ts';
import { runConnectCommand } from './connect-command.ts';
import { runControlCommand } from './control-command.ts';
import { runHostProcess } from './process.ts';
import { runStandalone } from './standalone.ts';

const usageErrorCode = 2;

/** Loads the code of every service, so that the code cache includes it. The bundle's loader calls this by name. */
export async function loadAll(): Promise<void> {
  for (const load of Object.values(componentLoaders)) await load();
}

async function main(args: readonly string[]): Promise<void> {
  switch (args[0]) {
    case '--alone':
      return runStandalone(componentLoaders);
    case '--control':
      process.exitCode = await runControlCommand(args.slice(1));
      return;
    case '--connect':
      process.exitCode = await runConnectCommand(args.slice(1));
      return;
    case '--secrets-of': {
      const { runSecretsLookup } = await import('../sidecar/secrets-lookup.ts');
      process.exitCode = await runSecretsLookup(args.slice(1), (label) => process.stdout.write(label));
      return;
    }
    case '--write-cache':
      return;
    default:
      return runNode(args);
  }
}

async function runNode(args: readonly string[]): Promise<void> {
  const spec = readProgramSpec<HostSpec>('node-host', args);
  if (spec?.engineHost) addMachineName(spec.engineHost);
  if (spec) await runHostProcess(spec, componentLoaders, systemClock);
  else process.exitCode = usageErrorCode;
}

void main(process.argv.slice(2));
