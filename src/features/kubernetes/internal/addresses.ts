// Translates the names by which apps reached each other in Mesos (Mesos-DNS and VIPs) to the names of Kubernetes
// Services.
import { parseVip } from '#protocols/marathon/vips';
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
const oldNamePattern = /(?<![\w.-])((?:_?[a-z0-9][-a-z0-9]*\.)+(?:mesos|thisdcos\.directory))(?::(\d+))?(?![\w.-])/g;
/** Whether the address is the whole value, apart from a scheme and a user before it and a path after it. */
const isWholeValue = (value: string, oldAddress: string) => {
  const [before = '', after = ''] = value.split(oldAddress);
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
  const describeNewName = (host: string) => {
    // `_http._web.shop._tcp.marathon.mesos` is the SRV record of a port of /shop/web.
    const targetApp = byName.get(host.replace(/^(_[^._]+\.)?_/, '').replace(/\._(tcp|udp)\./, '.'));
    const [port] = targetApp?.ports ?? [];
    if (!targetApp) return `${host} is unknown in Kubernetes. Name the Service that takes its place.`;
    const headlessNote = targetApp.headless && ` ${targetApp.headless} resolves to all its instances, ready or not.`;
    if (!port && headlessNote) return `${host} has a new name:${headlessNote}`;
    if (!port) return `${host} has no port, and so no name any more.`;
    const record = host.startsWith('_') ? `, and _${port.name}._tcp.${targetApp.name} its SRV record` : '';
    return `${host} is ${targetApp.name}:${port.service} now${record}.${headlessNote ?? ''}`;
  };
  const warnAboutOldNames = (field: string, text: string, warn: ReportWarning) => {
    for (const host of new Set([...text.matchAll(oldNamePattern)].map(([, name = '']) => name)))
      warn(field, describeNewName(host));
  };
  return (id) => ({
    inText(field, text, warn) {
      warnAboutOldNames(field, text, warn);
      for (const { vip, pattern, now } of byAddress) if (text.match(pattern)) warn(field, `${vip} is ${now} now.`);
      return text;
    },
    inVariable(variable, given, warn) {
      const value = byAddress.reduce((text, { pattern, now }) => text.replace(pattern, now), given);
      const [match, ...others] = value.matchAll(oldNamePattern);
      if (!match) return value;
      const [oldAddress, host = '', port] = match;
      const targetApp = byName.get(host);
      const targetPort = port === undefined ? undefined : portFor(targetApp, host, port);
      if (
        others.length > 0 ||
        !targetApp?.ports.length ||
        !isWholeValue(value, oldAddress) ||
        (port !== undefined && targetPort === undefined)
      ) {
        warnAboutOldNames(`env.${variable}`, value, warn);
        return value;
      }
      // Instances that form a quorum must find each other before they are ready.
      const headlessHost = targetApp.id === id && !host.includes('.l4lb.') ? targetApp.headless : undefined;
      const portSuffix = targetPort && `:${headlessHost ? targetPort.number : targetPort.service}`;
      return value.replace(oldAddress, () => `${headlessHost ?? targetApp.name}${portSuffix ?? ''}`);
    },
  });
}

/** Finds the port that clients knew by the number `old`. */
function portFor(exposed: ExposedApp | undefined, host: string, old: string): ConvertedPort | undefined {
  const ports = exposed?.ports ?? [];
  const vipPort = ports.find(({ vips }) => vips.some((vip) => parseVip(vip)?.host === host && vip.endsWith(`:${old}`)));
  const port = Number(old);
  return vipPort ?? ports.find(({ service, number }) => service === port || number === port);
}

/** Whether a VIP is an IP address with a port. Any other VIP is a name, with or without a leading slash. */
const isAddress = (vip: string) => /^(\d+(\.\d+){3}|\[[\da-f:]+\]):\d+$/i.test(vip);

const patternOf = (address: string) => new RegExp(`(?<![\\d.])${RegExp.escape(address)}(?!\\d)`, 'g');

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
