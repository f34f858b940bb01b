/** Checks what tasks need in order to start: networks, files, secrets, and Docker's parameters. */

import { findNetworkParameter, findParameterProblems } from '#protocols/docker/parameters';
import { usesHostNetwork } from '#protocols/marathon/definition/normalize';
import { adaptCommands } from '#support/command-lines';
import { decideHostAccess, type TaskNetwork } from '../../config/host-access.ts';
import { usedSecrets } from '../definitions/secret-references.ts';
import { imagesOf } from '../definitions/shape.ts';
import { createFinding, describeFix, itemPath, manualEditRemedy, patch, setting } from './findings.ts';
import { nameSecretVariable } from './secret-variables.ts';
import type { Finding, ParsedDefinition, Prerequisites } from './types.ts';
import { appOf, defaultNetwork, podContainersOf } from './workloads.ts';

/** Lists what has to be looked up on the machine before the check. */
export function listPrerequisites(workloads: readonly ParsedDefinition[]): Prerequisites {
  return {
    dockerNetworks: new Set(workloads.flatMap(listNetworks).map(({ name }) => name)),
    files: new Set(workloads.flatMap(listUris).flatMap(({ uri }) => localPathOf(uri) ?? [])),
    secrets: new Set(workloads.flatMap(({ rawDefinition }) => usedSecrets(rawDefinition).map(({ source }) => source))),
  };
}

export function checkPrerequisites(workload: ParsedDefinition, missing: Prerequisites): Finding[] {
  const networks = listNetworks(workload).filter(({ name }) => missing.dockerNetworks.has(name));
  const secrets = usedSecrets(workload.rawDefinition).filter(({ source }) => missing.secrets.has(source));
  return [
    ...networks.map(({ name, field }) => {
      const fix = setting(['network', 'dockerNetworks'], [name]);
      const problem = `Docker has no network ${name}`;
      return createFinding(workload, { kind: 'network', field, problem, fix, blocks: 'launch' });
    }),
    ...listUris(workload).flatMap((uri) => checkUri(workload, uri, missing)),
    ...secrets.map(({ key, source }) => {
      const fix = setting(['secrets', source], { env: nameSecretVariable(source) });
      const remedy = adaptCommands`${describeFix(fix, workload.id)} Or run \`devcluster secret set ${source}\`.`;
      const problem = `there is no secret '${source}'`;
      return createFinding(workload, { kind: 'secret', field: `secrets[${key}]`, problem, fix, remedy });
    }),
  ];
}

function listNetworks(workload: ParsedDefinition): { name: string; field: string }[] {
  const parameter = findNetworkParameter(appOf(workload)?.container?.docker?.parameters ?? []);
  if (parameter !== undefined)
    return /^(host|bridge|none|default|container:.*)$/.test(parameter)
      ? []
      : [{ name: parameter, field: 'container.docker.parameters' }];
  const field = workload.rawDefinition.ipAddress ? 'ipAddress.networkName' : 'networks';
  return workload.spec.networks.flatMap(({ name }) => (name && name !== defaultNetwork ? [{ name, field }] : []));
}

interface Uri {
  uri: string;
  list: string;
}

function listUris(workload: ParsedDefinition): Uri[] {
  const list = Array.isArray(workload.rawDefinition.uris) && workload.rawDefinition.uris.length > 0 ? 'uris' : 'fetch';
  return [
    ...(appOf(workload)?.fetch ?? []).map(({ uri }) => ({ uri, list })),
    ...podContainersOf(workload).flatMap(({ path, artifacts = [] }) =>
      artifacts.map(({ uri }) => ({ uri, list: `${path}artifacts` })),
    ),
  ];
}

function localPathOf(uri: string): string | undefined {
  return /^(?:file:\/\/(?:localhost)?)?(\/.*)$/i.exec(uri)?.[1];
}

/** The names under which Marathon's documentation and common setups distribute Docker's credentials. */
const registryLogin = /(^|\/)(\.dockercfg|\.?docker[\w.-]*\.(tar\.gz|tgz|tar|zip))$/i;
const loginConfig = /\/\.?docker\/config\.json$/;

/** Finds URIs that need Hadoop's client or FTP, which the embedded agent's fetcher lacks. */
export function checkUriSchemes(workload: ParsedDefinition): Finding[] {
  return listUris(workload).flatMap(({ uri, list }) => {
    const scheme = /^(?!https?:|file:)([a-z][\w+.-]*):\/\//i.exec(uri)?.[1];
    if (!scheme || registryLogin.test(uri)) return [];
    const problem = `nodes can't fetch ${scheme}:// URIs`;
    const remedy = `Use http or https, or remove the URI. ${manualEditRemedy}`;
    return [createFinding(workload, { kind: 'uri', field: list, problem, remedy })];
  });
}

/** Lists the URIs that nodes download, except for the registry logins that a patch removes. */
export function listDownloads(workload: ParsedDefinition): Uri[] {
  return listUris(workload).filter(({ uri }) => localPathOf(uri) === undefined && !isRemoteLogin(workload, uri));
}

function isRegistryLogin({ rawDefinition }: ParsedDefinition, uri: string): boolean {
  return registryLogin.test(uri) && imagesOf(rawDefinition).length > 0;
}

/** A URI with credentials doesn't count, since a patch would repeat them. */
function isRemoteLogin(workload: ParsedDefinition, uri: string): boolean {
  return localPathOf(uri) === undefined && isRegistryLogin(workload, uri) && !/[@?]/.test(uri);
}

function checkUri(workload: ParsedDefinition, { uri, list }: Uri, missing: Prerequisites): Finding[] {
  const path = localPathOf(uri);
  const isLogin = isRegistryLogin(workload, uri);
  const isMissingFile = path !== undefined && missing.files.has(path);
  if (!isRemoteLogin(workload, uri) && !isMissingFile) return [];
  const field = itemPath(list, list === 'uris' ? uri : `uri=${uri}`);
  const problem = isLogin ? 'it fetches a registry login from production' : `nodes have no file ${path}`;
  // Only devcluster's own pull has the user's login, so the agent must not pull the image again.
  const forcedPulls = isLogin || loginConfig.test(uri) ? listForcedPullFields(workload) : [];
  const set = Object.fromEntries(forcedPulls.map((each) => [each, false]));
  const fix = patch({ ...(forcedPulls.length > 0 && { set }), remove: [field] });
  const alternative = isLogin ? '' : ' If the app needs the file, correct its path or use an http URL instead.';
  return [
    createFinding(workload, { kind: 'uri', field, problem, fix, remedy: describeFix(fix, workload.id) + alternative }),
  ];
}

function listForcedPullFields(workload: ParsedDefinition): string[] {
  if (appOf(workload)?.container?.docker?.forcePullImage) return ['container.docker.forcePullImage'];
  return podContainersOf(workload).flatMap(({ path, image }) => (image?.forcePull ? `${path}image.forcePull` : []));
}

/** Finds the Docker parameters that the embedded agent rejects or ignores. */
export function checkDockerParameters(workload: ParsedDefinition): Finding[] {
  const parameters = appOf(workload)?.container?.docker?.parameters ?? [];
  return findParameterProblems(parameters, usesHostNetwork(workload.spec)).map(({ key, effect, reason }) => {
    const field = itemPath('container.docker.parameters', `key=${key}`);
    const details = {
      kind: 'parameter',
      field,
      problem: `the Docker parameter ${key} is ${effect}: ${reason}`,
    } as const;
    const fix = patch({ remove: [field] });
    return createFinding(workload, { ...details, fix, ...(effect === 'rejected' && { blocks: 'launch' }) });
  });
}

/** The log drivers that need nothing but Docker. */
const localLogDrivers = ['json-file', 'local', 'none'];

/** Finds a log driver that needs a log service. Docker can't start the container if it can't reach that service. */
export function checkLogDriver(workload: ParsedDefinition): Finding[] {
  const parameters = appOf(workload)?.container?.docker?.parameters ?? [];
  const driver = parameters.findLast(({ key }) => key === 'log-driver')?.value;
  if (!driver || localLogDrivers.includes(driver)) return [];
  const pathOf = (key: string) => itemPath('container.docker.parameters', `key=${key}`);
  const field = pathOf('log-driver');
  // Docker's default driver would reject the other driver's options.
  const options = parameters.some(({ key }) => key === 'log-opt') ? [pathOf('log-opt')] : [];
  const problem = `the log driver ${driver} sends the output out of the cluster, perhaps to production`;
  return [createFinding(workload, { kind: 'parameter', field, problem, fix: patch({ remove: [field, ...options] }) })];
}

/** Finds the Docker parameters that make a container resolve names as in production, past the cluster's DNS. */
export function checkResolverParameters(
  workload: ParsedDefinition,
  ownAddresses: readonly string[],
  network: TaskNetwork,
): Finding[] {
  return (appOf(workload)?.container?.docker?.parameters ?? []).flatMap(({ key, value }) => {
    const address = /(?:^|[:=])((?:\d+\.){3}\d+)$/.exec(value)?.[1];
    if (!address || !['dns', 'add-host'].includes(key) || ownAddresses.includes(address)) return [];
    const access = key === 'add-host' ? decideHostAccess(network, address) : undefined;
    if (access === 'local') return [];
    const field = itemPath('container.docker.parameters', `value=${value}`);
    const problem =
      key === 'dns'
        ? `it asks ${address} instead of the cluster's DNS, so it finds no other app by name`
        : `${value} leads out of the cluster, perhaps to production`;
    return [
      createFinding(workload, {
        kind: 'parameter',
        field,
        problem,
        fix: patch({ remove: [field] }),
        ...(access && { access }),
      }),
    ];
  });
}

/**
 * Finds writable host volumes and privileged containers. In production they expose a dedicated server, but here the
 * developer's machine.
 */
export function checkHostAccess(workload: ParsedDefinition): Finding[] {
  const { spec } = workload;
  const container = appOf(workload)?.container;
  const report = (field: string, problem: string, remedy: string) =>
    createFinding(workload, { kind: 'host-access', field, problem, remedy });
  const paths = [
    ...(container?.volumes ?? []).flatMap((each) => ('hostPath' in each && each.mode === 'RW' ? each.hostPath : [])),
    ...('containers' in spec ? spec.volumes.flatMap((each) => ('host' in each ? each.host : [])) : []),
  ];
  const findings = paths
    .filter((path) => path.startsWith('/'))
    .map((path) =>
      report(
        container ? 'container.volumes' : 'volumes',
        `it can write to ${path} on Docker's machine`,
        adaptCommands('`devcluster down` leaves what is written there. A patch can give the volume another path.'),
      ),
    );
  if (!container?.docker?.privileged) return findings;
  const remedy = 'If you do not trust the image, remove the field with a patch.';
  return [...findings, report('container.docker.privileged', "it runs as root on Docker's machine", remedy)];
}
