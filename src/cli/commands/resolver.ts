import { lookup } from 'node:dns/promises';
import { retry } from '#support/async/retry';
import { adaptCommands } from '#support/command-lines';
import {
  findResolver,
  installResolver,
  installScript,
  isResolverActive,
  readInstalledResolver,
  removeScript,
  uninstallResolver,
  warnOfLostResolver,
} from '../../cluster/dns/system-resolver.ts';
import { describeMissingUdp } from '../../cluster/dns/udp-check.ts';
import { type CliCluster, openCluster } from '../cluster/open-cluster.ts';
import type { Context } from '../commands.ts';
import { confirm } from '../terminal/user-input.ts';

/** How long a resolver may need to apply a change of its configuration. */
const reloadTimeoutMs = 5_000;

/** `resolver [status|install|remove]`: controls whether all programs on this machine find the cluster's names. */
export async function run(context: Context<'resolver'>): Promise<void> {
  const cluster = await openCluster(context);
  const { record, plan } = cluster;
  const { domain } = record.config.network;
  const installed = await readInstalledResolver(cluster.context.records, record.name);
  const requestedKind = context.options.for;
  const action = context.arguments.action ?? 'status';
  const missingUdp = action === 'remove' ? undefined : await describeMissingUdp(plan);
  if (missingUdp) context.progress.warn(`${missingUdp.title}. ${missingUdp.hint}`);
  if (action === 'status') {
    await warnOfLostResolver(cluster.context, record.name);
    const isActive = installed !== undefined && (await isResolverActive(installed));
    return printStatus(context, cluster, { installed: isActive, timeoutMs: 0 });
  }

  const kind = requestedKind ?? installed?.kind ?? findResolver();
  const setup = { kind, cluster: record.name, domain, servers: plan.endpoints.dns };
  const script = action === 'install' ? installScript(setup) : removeScript(setup);
  if (context.options.print === true)
    return context.output.result({ resolver: kind, script }, script, { isVerbatim: true });
  if (action === 'remove') {
    const removed = await uninstallResolver(cluster.context, record.name);
    const text = removed ? `${kind} does not ask '${record.name}' any more.` : 'Nothing was installed.';
    return context.output.result({ removed }, text);
  }
  const explanation = ['This will be run as root:', ...script.trimEnd().split('\n')];
  await confirm(context, `Let ${kind} ask '${record.name}' for names in '${domain}'?`, explanation);
  await installResolver(cluster.context, setup);
  await printStatus(context, cluster, { installed: true, timeoutMs: reloadTimeoutMs });
}

/** Looks up the leading master through this machine's resolver, retrying for `timeoutMs`, and prints the result. */
async function printStatus(
  context: Context<'resolver'>,
  { record, plan }: CliCluster,
  { installed, timeoutMs }: { installed: boolean; timeoutMs: number },
): Promise<void> {
  const { domain } = record.config.network;
  const name = `leader.${domain}`;
  const address = await retry(() => lookup(name), { delayMs: 100, timeoutMs }).then(
    (found) => found.address,
    () => undefined,
  );
  const remedy = plan.portForwarder?.isTunneled ? '' : adaptCommands('; `devcluster resolver install` changes that');
  const notFound = installed
    ? `This machine does not find ${name}, though its resolver was told of '${record.name}'.`
    : `This machine does not find ${name}${remedy}.`;
  const text = address ? `This machine finds ${name} at ${address}.` : notFound;
  context.output.result({ installed, domain, finds: address !== undefined }, text);
}
