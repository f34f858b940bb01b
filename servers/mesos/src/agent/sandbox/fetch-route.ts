// Decides whether the fetcher requests a URL directly or through a proxy.

import { networkInterfaces } from 'node:os';
import { dirname, join } from 'node:path';
import { readAliasCertificates } from '#protocols/devcluster/alias-certificates';
import { type Aliases, listAliases, matchesAliasHost } from '#protocols/devcluster/aliases';
import { isDcosName } from '#protocols/devcluster/extra-names';
import {
  type FetchSettings,
  type ProxyVariables,
  selectProxyVariables,
  splitProxyUrl,
} from '#protocols/devcluster/fetch-settings';
import { nodeFiles } from '#protocols/devcluster/node-files';
import { readServerSettings } from '#protocols/devcluster/server-settings';
import { valueOr } from '#support/errors';
import { readTextIfExists } from '#support/files/file-io';
import { isExemptFromProxy, normalizeHost, splitNoProxy } from '#support/http/no-proxy';
import type { ProxyServer } from '#support/http/proxy-agent';
import { removedMarker } from '#support/secrets/uri-credentials';

export interface RouteSettings {
  variables: ProxyVariables;
  certificates: string | undefined;
  /** The cluster's addresses, subnets and names. An entry that begins with a dot is a domain. */
  clusterHosts: readonly string[];
  isInContainer: boolean;
}

/** A route without a proxy is direct. Its `note` is added to the error if the host can't be reached. */
export interface Route {
  proxy?: ProxyServer;
  note?: string;
}

const loopbackHosts = ['localhost', '127.0.0.0/8', '0.0.0.0', '::1'];

/**
 * Reads the current settings. The agent's variables take precedence over the shell's.
 * @param secretsDir the folder of the cluster's secrets, which lies beside the `nodeFiles` in both runtimes
 */
export async function readRouteSettings(
  env: Readonly<Record<string, string>>,
  secretsDir: string | undefined,
): Promise<RouteSettings> {
  const readNodeFile = async <T>(name: string): Promise<T | undefined> => {
    const text = secretsDir && (await readTextIfExists(join(dirname(secretsDir), name)));
    // The error for a damaged file would quote its text, which may have a password.
    return text ? valueOr(() => JSON.parse(text) as T, undefined) : undefined;
  };
  const stored = await readNodeFile<FetchSettings>(nodeFiles.fetchSettings);
  const withPasswords = await readNodeFile<Record<string, string>>(nodeFiles.proxyPasswords);
  const aliases = listAliases(await readNodeFile<Aliases>(nodeFiles.aliases)).map(({ host }) => host);
  const ofAliases = secretsDir ? await readAliasCertificates(dirname(secretsDir)) : undefined;
  const isInContainer = readServerSettings(env).nodeContainer !== undefined;
  // All networks of a node's container are the cluster's, and tasks have their addresses in them.
  const interfaces = isInContainer ? Object.values(networkInterfaces()).flat() : [];
  return {
    variables: { ...stored?.shellVariables, ...selectProxyVariables({ ...env, ...withPasswords }) },
    certificates: [stored?.certificates, ofAliases?.authority].filter(Boolean).join('\n') || undefined,
    clusterHosts: [...(stored?.clusterHosts ?? []), ...aliases, ...interfaces.flatMap((each) => each?.cidr ?? [])],
    isInContainer,
  };
}

export function chooseRoute(target: URL, { variables, clusterHosts, isInContainer }: RouteSettings): Route {
  const host = normalizeHost(target);
  if (isClusterHost(host, clusterHosts)) return {};
  const variable = target.protocol === 'https:' ? 'https_proxy' : 'http_proxy';
  const value = variables[variable];
  if (!value) return { note: `the agent has no ${variable}` };
  // Many lists are written for Go or Java, which allow `*.example.com`.
  const exemptions = splitNoProxy(variables.no_proxy).map((entry) => entry.replace(/^\*\.|\.$/g, ''));
  if (isExemptFromProxy(host, exemptions)) return { note: 'no_proxy has this host' };
  const { scheme, login, address } = splitProxyUrl(value);
  const url = valueOr(() => new URL(`${scheme || 'http://'}${address}`), undefined);
  if (!url || !/^https?:$/.test(url.protocol)) return { note: `${variable} is no http or https URL` };
  // A Compose file has only the marker, and failed logins could lock the user's account.
  if (login?.endsWith(removedMarker)) return { note: `${variable} lacks its password here` };
  // In a container, that port may belong to Marathon or a task, which must not get the request and the password.
  if (isInContainer && isExemptFromProxy(normalizeHost(url), loopbackHosts))
    return { note: `a container can't reach the proxy ${url.host} on your loopback address` };
  return { proxy: { url, login } };
}

/** An alias stands only for itself, not for the names below it. */
function isClusterHost(host: string, clusterHosts: readonly string[]): boolean {
  const ranges = clusterHosts.filter((entry) => entry.startsWith('.') || entry.includes('/'));
  return (
    clusterHosts.some((entry) => matchesAliasHost(entry, host)) ||
    isDcosName(host) ||
    isExemptFromProxy(host, [...loopbackHosts, ...ranges])
  );
}
