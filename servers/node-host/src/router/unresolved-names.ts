// Finds the unlisted outside names that tasks have failed to resolve, as a company's inner names fail off its VPN. A
// placeholder would end a resolver's search too early, so such a look-up still fails. Only Mesos-DNS sees who has asked,
// and can sort out the search domains.
import { matchesAliasHost } from '#protocols/devcluster/aliases';
import { isHostListed } from '#protocols/devcluster/allowed-hosts';
import { isDcosName } from '#protocols/devcluster/extra-names';
import { type FailedLookup, failedLookupsPath } from '#protocols/devcluster/failed-lookups';
import type { RouterSettings } from '#protocols/devcluster/router';

/** A paused node must not delay the list of refusals for long. */
const timeoutMs = 500;

/** A name without a dot, or one of Consul, is meant to find something in the cluster, and has an incident of another kind. */
const outsideName = /^[\w-]+(\.[\w-]+)+(?<!\.consul|\.localhost)$/;

export function isUnlistedOutsideName(
  { allowed, aliases = [], dns }: Pick<RouterSettings, 'allowed' | 'aliases' | 'dns'>,
  name: string,
): boolean {
  // The domain also stands in the middle of a cluster's name to which a resolver has added a search domain.
  const isOwn =
    `${name}.`.includes(`.${dns?.domain}.`) ||
    isDcosName(name) ||
    aliases.some((alias) => matchesAliasHost(alias, name));
  return outsideName.test(name) && !isOwn && !isHostListed(allowed, name);
}

/** A server that doesn't respond is skipped. */
export async function fetchUnresolvedNames(settings: RouterSettings): Promise<FailedLookup[]> {
  const fetchFrom = async (url: string) => {
    const { httpJson } = await import('#support/http/client');
    const { status, json } = await httpJson<FailedLookup[]>(url + failedLookupsPath, { timeoutMs });
    return (status === 200 && json) || [];
  };
  const lists = await Promise.all((settings.dns?.urls ?? []).map((url) => fetchFrom(url).catch(() => [])));
  return lists.flat().filter(({ name }) => isUnlistedOutsideName(settings, name));
}
