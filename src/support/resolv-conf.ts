/** What follows `nameserver` in the lines of a resolv.conf, without comments. Source: resolv.conf(5). */
export function nameserversIn(resolvConf: string): string[] {
  return [...resolvConf.matchAll(/^[ \t]*nameserver[ \t]+([^\s#;]+)/gm)].map((match) => match[1]!);
}
