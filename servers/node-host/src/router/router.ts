// Starts the router: it installs its rules, only then becomes the gateway of the cluster's network, and opens its port last.
//
// Docker makes the auxiliary address `DefaultGatewayIPv4` every container's default route, but doesn't document that,
// and Podman ignores it. So the router first checks its own default route, and tasks only start once its port is open.
import { readFileSync } from 'node:fs';
import {
  hostGatewayName,
  type RouterProblemCause,
  type RouterSettings,
  type RouterSpec,
} from '#protocols/devcluster/router';
import type { Scope } from '#support/async/scope';
import { messageOf } from '#support/errors';
import type { Logger } from '#support/logging/logger';
import { systemClock } from '#support/time/clock';
import { createDnsProxies } from './dns-proxies.ts';
import { createFirewall, type Firewall } from './firewall.ts';
import type { Journal } from './journal.ts';
import type { Kernel } from './kernel.ts';
import { listEntriesInForce } from './policy.ts';
import type { RefusalLog } from './refusals.ts';
import { checkDefaultRoute, encodeTakeover } from './routes.ts';
import { encodeClosedRouter } from './rules.ts';

interface RouterDependencies {
  kernel: Kernel;
  journal: Journal;
  refusals: RefusalLog;
  scope: Scope;
  log: Logger;
  readFile?: (path: string) => string;
}

export interface Router {
  /** @throws like `startRouter` */
  applySettings(settings: RouterSettings): Promise<void>;
}

const expiryIntervalMs = 60_000;
const journalIntervalMs = 1000;

/** Its message says, as a clause, why the list can't be enforced. */
export class RouterProblem extends Error {
  readonly dueTo: RouterProblemCause;

  constructor(message: string, dueTo: RouterProblemCause) {
    super(message);
    this.dueTo = dueTo;
  }
}

/** @throws RouterProblem */
export async function startRouter(spec: RouterSpec, dependencies: RouterDependencies): Promise<Router> {
  const { kernel, journal, refusals, readFile = (path) => readFileSync(path, 'utf8') } = dependencies;
  const route = checkDefaultRoute(readFile('/proc/net/route'), spec.gateway);
  if ('problem' in route) throw new RouterProblem(route.problem, 'gateway');
  const hostGateway = findHostGateway(readFile('/etc/hosts'));
  const firewall = createFirewall((transaction) => kernel.send('netfilter', transaction), journal.earlier);
  const setNameservers = createDnsProxies(spec.address, firewall, dependencies);
  const explainRules = explainFailure('the rules, which need nf_tables with NAT, `ct mark`, `reject` and `log`');
  const applySettings = async (settings: RouterSettings) => {
    await firewall.applyList(listEntriesInForce({ ...spec, ...settings }, hostGateway)).catch(explainRules);
    refusals.applySettings(settings);
    await setNameservers(settings.nameservers);
  };
  await Promise.all([
    kernel.send('netfilter', encodeClosedRouter(spec)).catch(explainRules),
    kernel
      .watchRefusals(({ address, ...packet }) => refusals.record({ ...packet, host: firewall.nameAddress(address) }))
      .catch(explainFailure('nfnetlink_log')),
  ]);
  await applySettings(spec);
  const deviceIndex = Number(readFile(`/sys/class/net/${route.device}/ifindex`));
  for (const message of encodeTakeover(spec, deviceIndex))
    await kernel.send('route', message).catch(explainFailure("the router's address"));
  await refusals.listen();
  scheduleMaintenance(firewall, dependencies);
  return { applySettings };
}

function scheduleMaintenance(firewall: Firewall, { journal, scope, log }: RouterDependencies): void {
  let saved = journal.earlier;
  const saveJournal = () => {
    if (saved === firewall.listResolutions()) return;
    saved = firewall.listResolutions();
    journal.save(saved);
  };
  const closeExpired = () => firewall.closeExpired().catch((error) => log.warn("addresses can't be closed", { error }));
  scope.defer(systemClock.every(journalIntervalMs, saveJournal));
  scope.defer(systemClock.every(expiryIntervalMs, () => void closeExpired()));
}

function findHostGateway(hostsFile: string): string[] {
  const rows = hostsFile.split('\n').map((line) => line.split(/\s+/));
  return rows.flatMap(([address = '', ...names]) => (names.includes(hostGatewayName) ? address : []));
}

function explainFailure(what: string): (error: unknown) => never {
  return (error) => {
    throw new RouterProblem(`the kernel of Docker's machine refuses ${what}: ${messageOf(error)}`, 'kernel');
  };
}
