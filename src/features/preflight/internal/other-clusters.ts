/** Finds the URLs of another cluster's apps in a definition whose tasks run in Docker. */

import { findAlias } from '#protocols/devcluster/aliases';
import { describeBrowserName, findBrowserName, proposeTaskName } from '../../diagnosis/browser-names.ts';
import { listAddresses } from '../addresses.ts';
import { createFinding } from '../findings.ts';
import type { Finding, LocalCluster, ParsedDefinition } from '../types.ts';

/** An app only passes the values of such variables on to a browser, where the URL works. */
const browserVariable = /PUBLIC|BROWSER|ORIGIN|CORS|REDIRECT|CALLBACK|\.(VITE|REACT_APP|VUE_APP)_/i;

/** An app often has its own cluster's URLs for the links that it serves, so only a diagnosis names those. */
export function checkOtherClusterUrls(
  workload: ParsedDefinition,
  all: readonly ParsedDefinition[],
  { config, plan }: LocalCluster,
): Finding[] {
  if (plan?.runtime !== 'docker') return [];
  const { domain, aliases } = config.network;
  return listAddresses(workload).flatMap(({ host, port, field }) => {
    const name = findBrowserName(host);
    if (!name || port === undefined || name.cluster === config.name || browserVariable.test(field)) return [];
    if (findAlias(aliases, host)) return [];
    const others = all.filter(({ id }) => id !== workload.id).map(({ spec }) => spec);
    const [problem, remedy] = [describeBrowserName(name), proposeTaskName(name, others, domain)];
    return createFinding(workload, { kind: 'address', field, problem, remedy });
  });
}
