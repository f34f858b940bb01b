// Translates the names by which apps reached each other in Mesos (Mesos-DNS and VIPs) to the names of Kubernetes
// Services.
import { parseVip } from '../../protocols/vips.ts';
import type { ReportWarning } from './manifest.ts';
import type { ConvertedPort } from './ports.ts';

/** A converted app, with the name and ports of its Service. */
export interface ExposedApp {
  readonly id: string;
  readonly name: string;
  readonly ports: readonly ConvertedPort[];
  /** The headless Service of a StatefulSet. */
  readonly headless: string | undefined;
}

export interface AddressTranslator {
  /** Rewrites a variable whose value is a single old address. For other values with old names, it only warns. */
  inVariable(variable: string, value: string, warn: ReportWarning): string;
  /** Warns about the old names in a text such as a command, and returns the text unchanged. */
  inText(field: string, text: string, warn: ReportWarning): string;
}

/** Names of Mesos-DNS and of DC/OS' load balancer, with the port if there is one. */
const oldName = /(?<![\w.-])((?:_?[a-z0-9][-a-z0-9]*\.)+(?:mesos|thisdcos\.directory))(?::(\d+))?(?![\w.-])/g;
/** Whether the address is the whole value, apart from a scheme and a user before it and a path after it. */
const aloneIn = (value: string, found: string) => {
  const [before = '', after = ''] = value.split(found);
  return /^(?:[a-z][a-z0-9+.-]*:\/\/)?(?:[^\s/@,]*@)?$/i.test(before) && /^(?:[/?#][^\s,]*)?$/.test(after);
};

/**
 * Indexes the old names of all apps.
 * @returns a function that creates the translator for the app with a given id
 */
export function createAddressTranslators(
  exposed: readonly ExposedApp[],
  domain = 'mesos',
): (id: string) => AddressTranslator {
  const byName = new Map(exposed.flatMap((each) => namesOf(each, domain).map((name) => [name, each] as const)));
  // A VIP may also be an IP address, such as 10.1.2.3:6379.
  const byAddress = exposed.flatMap(({ name, ports }) =>
    ports.flatMap(({ vips, service }) =>
      vips.filter(isAddress).map((vip) => ({ vip, pattern: patternOf(vip), now: `${name}:${service}` })),
    ),
  );
  const sentence = (host: string) => {
    // `_http._web.shop._tcp.marathon.mesos` is the SRV record of a port of /shop/web.
    const known = byName.get(host.replace(/^(_[^._]+\.)?_/, '').replace(/\._(tcp|udp)\./, '.'));
    const [port] = known?.ports ?? [];
    if (!known) return `${host} is unknown in Kubernetes. Name the Service that takes its place.`;
    const all = known.headless && ` ${known.headless} resolves to all its instances, ready or not.`;
    if (!port && all) return `${host} has a new name:${all}`;
    if (!port) return `${host} has no port, and so no name any more.`;
    const record = host.startsWith('_') ? `, and _${port.name}._tcp.${known.name} its SRV record` : '';
    return `${host} is ${known.name}:${port.service} now${record}.${all ?? ''}`;
  };
  const warnAboutOldNames = (field: string, text: string, warn: ReportWarning) => {
    for (const host of new Set([...text.matchAll(oldName)].map(([, name = '']) => name))) warn(field, sentence(host));
  };
  return (id) => ({
    inText(field, text, warn) {
      warnAboutOldNames(field, text, warn);
      for (const { vip, pattern, now } of byAddress) if (text.match(pattern)) warn(field, `${vip} is ${now} now.`);
      return text;
    },
    inVariable(variable, given, warn) {
      const value = byAddress.reduce((text, { pattern, now }) => text.replace(pattern, now), given);
      const [match, ...others] = value.matchAll(oldName);
      if (!match) return value;
      const [found, host = '', port] = match;
      const known = byName.get(host);
      const target = port === undefined ? undefined : portFor(known, host, port);
      if (
        others.length > 0 ||
        !known?.ports.length ||
        !aloneIn(value, found) ||
        (port !== undefined && target === undefined)
      ) {
        warnAboutOldNames(`env.${variable}`, value, warn);
        return value;
      }
      // Instances that form a quorum must find each other before they are ready.
      const peers = known.id === id && !host.includes('.l4lb.') ? known.headless : undefined;
      const at = target && `:${peers ? target.number : target.service}`;
      return value.replace(found, () => `${peers ?? known.name}${at ?? ''}`);
    },
  });
}

/** Finds the port that clients knew by the number `old`. */
function portFor(exposed: ExposedApp | undefined, host: string, old: string): ConvertedPort | undefined {
  const ports = exposed?.ports ?? [];
  const balanced = ports.find(({ vips }) =>
    vips.some((vip) => parseVip(vip)?.host === host && vip.endsWith(`:${old}`)),
  );
  const port = Number(old);
  return balanced ?? ports.find(({ service, number }) => service === port || number === port);
}

/** Whether a VIP is an IP address with a port. Any other VIP is a name, with or without a leading slash. */
const isAddress = (vip: string) => /^(\d+(\.\d+){3}|\[[\da-f:]+\]):\d+$/i.test(vip);

const patternOf = (address: string) => new RegExp(`(?<![\\d.])${address.replace(/[.[\]]/g, '\\$&')}(?!\\d)`, 'g');

/** Lists an app's old names: those in Mesos-DNS and DC/OS, with dots or hyphens, and those of its VIPs. */
function namesOf({ id, ports }: ExposedApp, domain: string): string[] {
  const parts = id.split('/').filter(Boolean).reverse();
  const zones = ['agentip.dcos', 'containerip.dcos', 'autoip.dcos'].map((zone) => `${zone}.thisdcos.directory`);
  const vips = ports.flatMap((port) => port.vips.filter((vip) => !isAddress(vip)));
  return [
    ...['.', '-'].flatMap((mark) => [domain, ...zones].map((zone) => `${parts.join(mark)}.marathon.${zone}`)),
    ...vips.flatMap((vip) => parseVip(vip)?.host ?? []),
  ];
}
