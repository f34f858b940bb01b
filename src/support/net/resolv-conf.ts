/** Parses the addresses of the `nameserver` lines in a resolv.conf. Source: resolv.conf(5). */
export function parseNameservers(resolvConf: string): string[] {
  return [...resolvConf.matchAll(/^[ \t]*nameserver[ \t]+([^\s#;]+)/gm)].map((match) => match[1]!);
}
