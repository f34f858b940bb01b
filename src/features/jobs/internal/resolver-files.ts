import { isIP } from 'node:net';

/** Parses the text of `/etc/resolv.conf` followed by that of `/etc/hosts`. */
export function parseResolverFiles(text: string): { firstNameserver: string | undefined; hosts: Map<string, string> } {
  const lines = text.split('\n').map((line) => line.replace(/#.*/, '').trim().toLowerCase().split(/\s+/));
  const entries = lines.flatMap(([address = '', ...names]) =>
    isIP(address) ? names.map((name) => [name, address] as const) : [],
  );
  // A name's first entry wins.
  return { firstNameserver: lines.find(([key]) => key === 'nameserver')?.[1], hosts: new Map(entries.reverse()) };
}
