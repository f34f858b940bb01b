import type { Endpoints } from '../plan/types.ts';

/**
 * Where a proxy is set, the variables that keep requests to the cluster from it: the hosts that are there already, and
 * the cluster's. Both names get all of them, since curl and Python ignore the second if the first exists, and Go the
 * first if the second exists.
 * @param addresses of the nodes
 */
export function pastProxy(
  env: Readonly<Record<string, string | undefined>>,
  { addresses, endpoints, domain }: { addresses: readonly string[]; endpoints: Endpoints; domain: string },
): Record<string, string> {
  if (!Object.entries(env).some(([name, value]) => value && /^(https?|all)_proxy$/i.test(name))) return {};
  const present = [env.no_proxy, env.NO_PROXY].flatMap((list) => list?.split(/[\s,]+/).filter(Boolean) ?? []);
  // In Docker, this machine may reach the nodes at other addresses than their own.
  const published = Object.values(endpoints)
    .flat()
    .flatMap((url) => (URL.canParse(url) ? new URL(url).hostname : []));
  // Some clients, such as axios, match the names below a domain only if its entry begins with a dot.
  const hosts = new Set([...present, ...addresses, ...published, domain, `.${domain}`]);
  // For all hosts; curl only knows it alone.
  const list = hosts.has('*') ? '*' : [...hosts].filter(Boolean).join(',');
  return { no_proxy: list, NO_PROXY: list };
}
