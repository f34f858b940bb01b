// Finds the shell's proxy in `network.allowed`. Through a proxy, apps reach every host that the proxy reaches.
import { isHostListed } from '#protocols/devcluster/allowed-hosts';
import { splitProxyUrl } from '#protocols/devcluster/fetch-settings';
import type { Variables } from '#support/processes/variables';
import type { ClusterPlan } from '../../topology/types.ts';

const proxyVariables = ['https_proxy', 'HTTPS_PROXY', 'http_proxy', 'HTTP_PROXY', 'all_proxy', 'ALL_PROXY'];

/** @returns a warning, which has the proxy's host but never its login */
export function describeListedProxy({ router }: Pick<ClusterPlan, 'router'>, env: Variables): string | undefined {
  if (!router) return undefined;
  for (const variable of proxyVariables) {
    const [, host, port] = /^([\w.-]+)(?::(\d+))?(?:\/|$)/.exec(splitProxyUrl(env[variable] ?? '').address) ?? [];
    // Clients differ in a proxy's default port, so without a port any entry for the host counts.
    if (host && isHostListed(router.allowed, host, port === undefined ? undefined : Number(port)))
      return (
        `network.allowed opens your ${variable}, ${host}, and with it every host that the proxy reaches, perhaps production\n` +
        '  Remove the proxy from the list, and list only the hosts that your apps need.'
      );
  }
  return undefined;
}
