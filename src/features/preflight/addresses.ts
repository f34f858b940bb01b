/** Checks that the addresses in an app's variables and command lead to something in the cluster. */

import { isIPv4 } from 'node:net';
import { defaultHttpsPort, findAlias, formatHttpsOrigin } from '#protocols/devcluster/aliases';
import { findBlockingPattern } from '#protocols/devcluster/blocked-names';
import { type PortName, standardPorts } from '#protocols/devcluster/components';
import { parseAliasTarget } from '#protocols/devcluster/extra-names';
import { hostnameOf } from '#protocols/marathon/definition/path-id';
import { dcosDomain, listLabelledPorts, type Vip } from '#protocols/marathon/vips';
import { adaptCommands } from '#support/command-lines';
import { createTaskNetwork, decideHostAccess, localHost, type TaskNetwork } from '../../config/host-access.ts';
import { runsUpstream } from '../../topology/services.ts';
import { describeIntendedName, findIntendedName } from '../diagnosis/intended-name.ts';
import { type Address, findAddresses, findAddressesInVariable } from './find-addresses.ts';
import { createFinding, describeFix, manualEditRemedy, patch, setting } from './findings.ts';
import { findBridgeCall } from './internal/bridge-ports.ts';
import { findMissingPort } from './internal/missing-port.ts';
import { dcosPlatform } from './internal/roles.ts';
import { balancerId, balancerSetting, servicesOf } from './internal/routing.ts';
import { createServiceFinder, indexTaskNames } from './service-names.ts';
import type { Finding, Fix, LocalCluster, ParsedDefinition } from './types.ts';
import { appOf, formatExec, podContainersOf } from './workloads.ts';

/** An index of all host names that resolve to something in the cluster. */
interface Directory {
  config: LocalCluster['config'];
  network: TaskNetwork;
  /** The entries of `network.blocked`, unless the cluster's Mesos-DNS ignores them. */
  blocked: readonly string[];
  /** Whether the cluster could serve an `https://` alias. */
  servesHttps: boolean;
  /** The names and addresses that work without further settings. */
  served: ReadonlySet<string>;
  definitions: readonly ParsedDefinition['spec'][];
  tasks: ReadonlyMap<string, ParsedDefinition>;
  vipHosts: ReadonlySet<string>;
  virtualHosts: ReadonlySet<string>;
  findService: (name: string) => ParsedDefinition | undefined;
}

type AddressProblem = Pick<Finding, 'problem' | 'fix' | 'isExample' | 'access' | 'isSettled'> & { remedy?: string };

/** @param all the checked workloads, together with the others that the cluster runs */
export function checkAddresses(
  workloads: readonly ParsedDefinition[],
  all: readonly ParsedDefinition[],
  vips: readonly Vip[],
  { config, plan }: LocalCluster,
  hasEmbeddedDns: boolean,
): Finding[] {
  const { domain } = config.network;
  const services = ['leader', 'master', 'slave', 'marathon'].map((name) => `${name}.${domain}`);
  const nodes = (plan?.nodes ?? []).flatMap(({ name, allocation }) => [name, allocation.address]);
  const directory: Directory = {
    config,
    network: createTaskNetwork(config, plan),
    blocked: hasEmbeddedDns ? (config.network.blocked ?? []) : [],
    servesHttps:
      hasEmbeddedDns && (plan ?? config).runtime !== 'process' && !(plan && runsUpstream(plan, 'mesos-agent')),
    served: new Set([...services, ...nodes]),
    definitions: all.map(({ spec }) => spec),
    tasks: indexTaskNames(all),
    vipHosts: new Set(vips.map(({ host }) => host).filter((host) => host.endsWith(dcosDomain))),
    virtualHosts: new Set(all.flatMap(servicesOf).flatMap(({ virtualHosts }) => virtualHosts)),
    findService: createServiceFinder(all),
  };
  return workloads.flatMap((workload) =>
    listAddresses(workload).flatMap(({ field, value, ...address }) => {
      const verdict = judgeAddress(address, { workload, field, value }, directory);
      return verdict ? createFinding(workload, { kind: 'address', field, host: address.host, ...verdict }) : [];
    }),
  );
}

/** Lists the addresses in a workload's variables and command, except those that Docker puts into its hosts file. */
export function listAddresses(workload: ParsedDefinition): (Address & Omit<Use, 'workload'>)[] {
  const app = appOf(workload);
  const inText = (field: string, text = '') => findAddresses(text).map((address) => ({ ...address, field }));
  const inVariables = (path: string, env: Readonly<Record<string, unknown>> = {}) =>
    Object.keys(env).flatMap((name) =>
      findAddressesInVariable(name, env).map((address) => ({ ...address, field: `${path}.${name}`, value: env[name] })),
    );
  const ownHosts = (app?.container?.docker?.parameters ?? [])
    .filter(({ key }) => key === 'add-host' || key === 'hostname')
    .map(({ value }) => value.toLowerCase().split(/[:=]/)[0]);
  return [
    ...inVariables(app ? 'env' : 'environment', workload.spec.env),
    ...inText('cmd', app?.cmd),
    ...inText('args', app?.args.join(' ')),
    ...podContainersOf(workload).flatMap(({ path, environment, exec }) => [
      ...inVariables(`${path}environment`, environment),
      ...inText(`${path}exec`, formatExec(exec)),
    ]),
  ].filter(({ host }) => !ownHosts.includes(host));
}

/** Whether a host is neither this machine, nor a name that a cluster's service discovery could serve. */
export function isOutsideHost(host: string, domain: string): boolean {
  const isClusterName = host.endsWith(`.${domain}`) || host.endsWith('.zk') || serviceNameIn(host) !== undefined;
  return !isClusterName && !localHost.test(host);
}

const dcosTaskName = /^([^.]+)\.marathon\.(?:autoip|agentip|containerip)\.dcos\.thisdcos\.directory$/;

const balancerName = /^marathon-lb(-internal)?$/;

/** Where an address occurs. */
interface Use {
  workload: ParsedDefinition;
  field: string;
  /** The whole value, if the field is a variable. */
  value?: unknown;
}

/** Returns what is wrong with an address, or undefined if it leads to something in the cluster or on this machine. */
function judgeAddress(address: Address, use: Use, directory: Directory): AddressProblem | undefined {
  const { host } = address;
  const { config, tasks } = directory;
  const aliasTarget = findAlias(config.network.aliases, host)?.target;
  if (aliasTarget !== undefined) return judgeAlias(host, aliasTarget, directory);
  if (directory.served.has(host)) return judgeClusterPort(address, config);
  if (localHost.test(host)) return undefined;
  if (host.endsWith(`.${config.network.domain}`)) return judgeMesosName(address, use, directory);
  const taskName = dcosTaskName.exec(host)?.[1] ?? '';
  const isBalancer = balancerName.test(taskName) && !tasks.has(taskName);
  if (isBalancer && !config.loadBalancer) return { problem: `nothing serves ${host}`, fix: balancerSetting };
  const isDcosName = directory.vipHosts.has(host) || tasks.has(taskName) || isBalancer || /^zk-\d\.zk$/.test(host);
  if (isDcosName)
    return config.platform === 'dcos' ? undefined : { problem: `nothing serves ${host}`, fix: dcosPlatform };
  const foreign = judgeForeignName(address, use, directory);
  const verdict = foreign && settleHost(host, foreign, directory);
  const spelling = host.endsWith(dcosDomain) ? proposeSpelling(host, use, directory) : undefined;
  // `init` still writes the alias that makes such a project run, but the advice is the right name.
  return verdict?.fix && spelling ? { ...verdict, remedy: spelling.remedy! } : (spelling ?? verdict);
}

/** Marks the problem of a host that the user has decided on, by blocking or allowing it. */
function settleHost(host: string, verdict: AddressProblem, { blocked }: Directory): AddressProblem {
  if (isIPv4(host) || findBlockingPattern(host, blocked) === undefined)
    return verdict.access === 'listed' ? { ...verdict, isSettled: true } : verdict;
  return { ...verdict, problem: `${verdict.problem}; \`network.blocked\` has it`, isSettled: true };
}

/** An alias would hide a misspelt name here, which then fails in production. */
function proposeSpelling(
  host: string,
  { workload }: Use,
  { definitions, config }: Directory,
): AddressProblem | undefined {
  const intended = findIntendedName(host, definitions, config.network.domain, workload.id);
  if (intended?.kind !== 'misspelt') return undefined;
  return {
    problem: `no app that is deployed has the name ${host}`,
    remedy: describeIntendedName(intended, definitions),
  };
}

/** Judges a host that only an alias can bring into the cluster. */
function judgeForeignName(address: Address, use: Use, directory: Directory): AddressProblem | undefined {
  const { host, port, isCertain } = address;
  const leavesClusterProblem = `${host} leads out of the cluster, perhaps to production`;
  const problem = `nothing serves ${host}`;
  const access = decideHostAccess(directory.network, host, port);
  if (directory.virtualHosts.has(host)) {
    // An app's virtual host needs its alias in an isolated cluster too.
    const fix = alias(host, balancerId);
    return access === 'refused' ? { problem, fix } : { problem: leavesClusterProblem, fix, access };
  }
  const serviceName = serviceNameIn(host);
  if (serviceName === undefined)
    return access === 'local'
      ? undefined
      : { ...redirectByHand(address, leavesClusterProblem, use, directory), access };
  const target = directory.findService(serviceName);
  if (target) return { problem, fix: alias(host, findPortOwner(target, port, directory) ?? target.id) };
  if (serviceName.startsWith('marathon-lb')) return { problem, fix: alias(host, balancerId) };
  // In a named network, Docker resolves the short names of other containers, such as those of a Compose project.
  const mayBeContainer = !host.includes('.') && use.workload.spec.networks.some(({ mode }) => mode === 'container');
  return isCertain && !mayBeContainer ? redirectByHand(address, problem, use, directory) : undefined;
}

function judgeAlias(host: string, target: string, { config, tasks }: Directory): AddressProblem | undefined {
  const parsed = parseAliasTarget(target, config.network.domain);
  const names = 'ids' in parsed ? parsed.ids.map(hostnameOf) : [];
  if (names.length === 0 || names.some((name) => tasks.has(name) || isDeployedLater(name, config))) return undefined;
  const problem = `${host} is an alias of ${target}, which isn't deployed`;
  if (!names.some((name) => balancerName.test(name)))
    return { problem, remedy: 'Deploy it, or correct `network.aliases` in devcluster.yml.' };
  return config.loadBalancer ? undefined : { problem, fix: balancerSetting };
}

/** Finds an address with the standard port of a cluster service that was moved, because an app needs that port. */
function judgeClusterPort(
  { host, port }: Address,
  { ports, network }: LocalCluster['config'],
): AddressProblem | undefined {
  const [name, actualPort] = Object.entries(ports).find(([key]) => standardPorts[key as PortName] === port) ?? [];
  if (!actualPort || actualPort === port || !host.endsWith(`.${network.domain}`) || host.startsWith('slave.'))
    return undefined;
  if (!network.fixedPorts?.includes(port ?? 0)) return undefined;
  return {
    problem: `the cluster's ${name} has moved from port ${port} to ${actualPort}`,
    remedy: `Use ${host}:${actualPort}. ${manualEditRemedy}`,
  };
}

/** The samples and the catalog's entries are deployed after the check. */
function isDeployedLater(name: string, { samples, catalog }: LocalCluster['config']): boolean {
  return /[.-]samples$/.test(name) ? Boolean(samples) : /[.-]catalog$/.test(name) && catalog.length > 0;
}

/** The part of a name for service discovery that names the service; undefined for other hosts. */
function serviceNameIn(host: string): string | undefined {
  if (!host.includes('.')) return host;
  const patterns = [/^(.+)\.service(?:\.[\w-]+)?\.consul$/, /^(.+)\.marathon\..*\.directory$/, /^(.+)\.l4lb\./];
  const name = patterns.map((pattern) => pattern.exec(host)?.[1]).find((found) => found !== undefined);
  return name ?? (/\.(consul|thisdcos\.directory)$/.test(host) ? host : undefined);
}

function judgeMesosName({ host, port }: Address, use: Use, directory: Directory): AddressProblem | undefined {
  const { config, tasks } = directory;
  const [, name = '', viaAgent] =
    /^(.+)\.marathon(\.slave)?$/.exec(host.slice(0, -config.network.domain.length - 1)) ?? [];
  const target = tasks.get(name);
  const problem = `nothing serves ${host}`;
  if (!target) {
    if (balancerName.test(name)) return config.loadBalancer ? undefined : { problem, fix: balancerSetting };
    if (/^marathon-?lb/.test(name)) return { problem, fix: alias(host, balancerId) };
    if (isDeployedLater(name, config)) return undefined;
    const entry = /^([\w-]+)[.-]catalog$/.exec(name)?.[1];
    if (entry) return { problem, remedy: adaptCommands`Run \`devcluster catalog add ${entry}\`.` };
    return (
      proposeSpelling(host, use, directory) ??
      redirectByHand({ host, port }, `no app that is deployed has the name ${host}`, use, directory)
    );
  }
  if (viaAgent) return undefined;
  const owner = findPortOwner(target, port, directory);
  const call = { host, port, target, caller: use.workload, field: use.field, value: use.value };
  if (owner === undefined) return findMissingPort(call, config) ?? findBridgeCall(call, config);
  const location = owner === balancerId ? 'the load balancer' : 'its node';
  return {
    problem: `${host} leads to the task itself, but ${port} is its port on ${location}`,
    fix: alias(host, owner),
  };
}

/**
 * If the port is the app's service port or host port rather than its task's port, returns the alias target that serves
 * it.
 */
function findPortOwner(target: ParsedDefinition, port: number | undefined, { config }: Directory): string | undefined {
  const ports = listLabelledPorts(target.spec);
  if (port === undefined || ports.some(({ taskPort }) => taskPort === port)) return undefined;
  if (servicesOf(target).some((service) => service.port === port)) return balancerId;
  const nodesName = `${hostnameOf(target.id)}.marathon.slave.${config.network.domain}`;
  return ports.some(({ hostPort }) => hostPort === port) ? nodesName : undefined;
}

const alias = (host: string, target: string) => setting(['network', 'aliases', host], target);

/** A value that has only an IP address, with a scheme or a port. Any other may contain a secret, and isn't repeated. */
const plainAddress = /^([a-z][\w+.:-]*:\/\/)?[\d.]+(:\d+)?\/?$/i;

/** Only the user knows what should stand in for the host, so the fix is an example. */
function redirectByHand(
  { host, port = defaultHttpsPort, isHttps }: Omit<Address, 'isCertain'>,
  problem: string,
  { workload, field, value }: Use,
  { config, servesHttps }: Directory,
): AddressProblem {
  const standIn = `APP.marathon.${config.network.domain}`;
  const note = `Replace APP by the app that stands in for it${isIPv4(host) ? ', such as db.shop for /shop/db' : ''}.`;
  const toVerdict = (fix: Fix) => ({
    problem,
    fix,
    isExample: true,
    remedy: `${describeFix(fix, workload.id)} ${note}`,
  });
  if (!isIPv4(host))
    return toVerdict(alias(isHttps && servesHttps ? formatHttpsOrigin({ host, httpsPort: port }) : host, '/APP'));
  if (typeof value === 'string' && plainAddress.test(value))
    return toVerdict(patch({ set: { [field]: value.replace(host, standIn) } }));
  const remedy = `With \`patches\` in devcluster.yml, set ${field} of ${workload.id} to the same value, but with ${standIn} in place of ${host}. ${note}`;
  return { problem, remedy };
}
