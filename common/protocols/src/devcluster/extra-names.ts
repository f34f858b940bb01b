import { isRoot, toAbsoluteId, validatePathId } from '../marathon/definition/path-id.ts';
import { dcosDomain } from '../marathon/vips.ts';
import { type Alias, type Aliases, findAlias, matchesAliasHost } from './aliases.ts';

/** The names that devcluster's Mesos-DNS serves in addition to those of the upstream one. */
export interface ExtraNames {
  /** Present if DC/OS' names are served. `zookeepers` are IP addresses. */
  dcos?: { zookeepers: readonly string[] } | undefined;
  /** Whether devcluster's own load balancer is configured. */
  hasBalancer: boolean;
  aliases: Aliases;
}

/** An alias stands for another name of the cluster, or for the first of these apps or pods that runs. */
type AliasTarget = { name: string } | { ids: readonly string[] };

/** @param domain the domain of Mesos-DNS */
export function parseAliasTarget(target: string, domain: string): AliasTarget {
  const name = normalizeName(target);
  const isName = !target.includes('/') && (name.endsWith(`.${domain}`) || isDcosName(name));
  return isName ? { name } : { ids: listTargetIds(target) };
}

/** A bare name means the catalog entry of that name or, failing that, a top-level app. */
export function listTargetIds(target: string): string[] {
  return target.includes('/') ? [toAbsoluteId(target)] : [`/catalog/${target}`, `/${target}`];
}

/** @returns the validation error of an alias, if it has one */
export function validateAlias({ host, httpsPort, target }: Alias, domain: string): string | undefined {
  if (host.length > 253) return 'is longer than the 253 characters of a DNS name';
  const ownNames = ['localhost', ...['leader', 'master', 'slave'].map((own) => `${own}.${domain}`)];
  if (ownNames.some((own) => matchesAliasHost(host, own))) return 'is a name that the cluster needs for itself';
  if (/^[\d.*]+$/.test(host)) return 'must be a name; programs never look up an IP address';
  const parsed = parseAliasTarget(target, domain);
  if (httpsPort !== undefined) {
    if (httpsPort < 1 || httpsPort > 65_535) return 'must have a port from 1 to 65535';
    // Source: RFC 9525, 6.3. OpenSSL also refuses a wildcard for a top-level domain.
    if (host.includes('*') && !/^\*(\.[^.*]+){2,}$/.test(host))
      return 'can only have `*` as its first label, followed by at least two others, since clients accept no other certificate';
  }
  const isValid =
    'name' in parsed
      ? httpsPort === undefined && /^[\w.-]{1,253}$/.test(parsed.name)
      : !/^[\d.]+$/.test(target) && parsed.ids.every((id) => !isRoot(id) && validatePathId(id).length === 0);
  if (isValid) return undefined;
  if (httpsPort !== undefined)
    return "must be an app's id such as /payments-mock, or the name of a catalog entry, without a port";
  return `must be an app's id such as /shop/db, the name of a catalog entry, or a name that ends in .${domain}, without a port`;
}

/** Whether the cluster has the authority over a name, so that no query for it may be forwarded. */
export function isExtraName(queriedName: string, names: ExtraNames | undefined): boolean {
  if (!names) return false;
  const name = normalizeName(queriedName);
  return findAlias(names.aliases, name) !== undefined || (names.dcos !== undefined && isDcosName(name));
}

/** @param name in lower case, without a final dot */
export function isDcosName(name: string): boolean {
  return `.${name}`.endsWith(`.${dcosDomain}`) || name.endsWith('.zk');
}

function normalizeName(name: string): string {
  return name.toLowerCase().replace(/\.$/, '');
}
