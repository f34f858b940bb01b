// Starts the router: it installs its rules, and only then becomes the gateway of the cluster's network.
import { readFileSync } from 'node:fs';
import { hostGatewayName, type RouterSpec } from '#protocols/devcluster/router';
import type { Scope } from '#support/async/scope';
import { messageOf } from '#support/errors';
import type { Logger } from '#support/logging/logger';
import { startDnsProxies } from './dns-proxies.ts';
import type { Journal } from './journal.ts';
import type { Kernel } from './kernel.ts';
import { createLookups } from './lookups.ts';
import { listEntriesInForce, listFixedOpenings } from './policy.ts';
import type { RefusalLog } from './refusals.ts';
import { checkDefaultRoute, encodeTakeover } from './routes.ts';
import { encodeClosedRouter, encodeOpenings, type Opening } from './rules.ts';

interface RouterDependencies {
  kernel: Kernel;
  journal: Journal;
  refusals: RefusalLog;
  scope: Scope;
  log: Logger;
  readFile?: (path: string) => string;
}

/** @throws an error whose message says, as a clause, why the list can't be enforced */
export async function startRouter(spec: RouterSpec, dependencies: RouterDependencies): Promise<void> {
  const { kernel, journal, refusals, readFile = (path) => readFileSync(path, 'utf8') } = dependencies;
  const route = checkDefaultRoute(readFile('/proc/net/route'), spec.gateway);
  if ('problem' in route) throw new Error(route.problem);
  const entries = listEntriesInForce(spec, findHostGateway(readFile('/etc/hosts')));
  const lookups = createLookups(entries, createOpener(kernel), journal);
  await startDnsProxies(spec, lookups, dependencies);
  const send = async (subsystem: Parameters<Kernel['send']>[0], messages: readonly Buffer[]) => {
    for (const message of messages) await kernel.send(subsystem, message);
  };
  await Promise.all([
    send('netfilter', [encodeClosedRouter(spec), ...encodeOpenings(listFixedOpenings(entries))]).catch(
      explainFailure('the rules, which need nf_tables with NAT, `reject` and `log`'),
    ),
    kernel
      .watchRefusals(({ address, ...packet }) => refusals.record({ ...packet, host: lookups.nameAddress(address) }))
      .catch(explainFailure('nfnetlink_log')),
  ]);
  await lookups.restoreEarlier();
  const deviceIndex = Number(readFile(`/sys/class/net/${route.device}/ifindex`));
  await send('route', encodeTakeover(spec, deviceIndex)).catch(explainFailure("the router's address"));
}

function findHostGateway(hostsFile: string): string[] {
  const rows = hostsFile.split('\n').map((line) => line.split(/\s+/));
  return rows.flatMap(([address = '', ...names]) => (names.includes(hostGatewayName) ? address : []));
}

/** An address stays open while the router runs, since programs keep addresses for longer than a nameserver allows. */
function createOpener(kernel: Kernel): (opening: Opening) => Promise<void> {
  const requests = new Map<string, Promise<void>>();
  return (opening) => {
    const key = JSON.stringify(opening);
    const request = requests.get(key) ?? kernel.send('netfilter', encodeOpenings([opening])[0]!);
    requests.set(key, request);
    request.catch(() => requests.delete(key));
    return request;
  };
}

function explainFailure(what: string): (error: unknown) => never {
  return (error) => {
    throw new Error(`the kernel of Docker's machine refuses ${what}: ${messageOf(error)}`);
  };
}
