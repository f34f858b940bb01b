import type { Labels } from '#protocols/marathon/types';
import { labelKey, parseBoolean, parseNames, parsePathRule } from '#protocols/marathon-lb/labels';
import { maskSecrets } from '#support/secrets/mask';
import type { Manifest, ReportWarning } from './manifest.ts';
import { byProtocol, type ConvertedPort, declaredPorts } from './ports.ts';

const isHost = (text: string) =>
  /^(\*\.)?[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$/.test(text) && !/^[\d.]+$/.test(text);

/**
 * Creates the Ingress for the virtual hosts that marathon-lb served.
 * @param labels the app's labels in Marathon
 */
export function ingressOf(
  metadata: { name: string; labels: Labels },
  labels: Labels,
  ports: readonly ConvertedPort[],
  warn: ReportWarning,
): Manifest[] {
  const handled = new Set(['HAPROXY_GROUP']);
  const rules = declaredPorts(ports).flatMap((port, i) => {
    const key = (suffix: string) => labelKey(i, suffix);
    const given = parseNames(labels[key('VHOST')]);
    const hosts = given.filter(isHost);
    if (hosts.length === 0) return [];
    for (const suffix of ['VHOST', 'PATH', 'ENABLED']) handled.add(key(suffix));
    if (!parseBoolean(labels[key('ENABLED')] ?? 'true')) {
      warn('labels', `${key('ENABLED')} is off, so the Ingress has no rule for ${hosts.join()}.`);
      return [];
    }
    if (hosts.length < given.length)
      warnAboutDroppedLabel(key('VHOST'), given.filter((host) => !isHost(host)).join(), warn);
    const backend = { service: { name: metadata.name, port: { name: tcpName(port) } } };
    const paths = pathsOf(key('PATH'), labels[key('PATH')], warn).map((path) => ({
      path,
      pathType: 'Prefix',
      backend,
    }));
    return paths.length === 0 ? [] : hosts.map((host) => ({ host, http: { paths } }));
  });
  for (const [key, value] of Object.entries(labels))
    if (key.startsWith('HAPROXY_') && !handled.has(key)) warnAboutDroppedLabel(key, value, warn);
  const group = labels.HAPROXY_GROUP;
  if (rules.length === 0) {
    if (group)
      warn('labels', `marathon-lb's group '${group}' served its ports. A Service of type LoadBalancer does that.`);
    return [];
  }
  warn(
    'labels',
    `The Ingress needs an ingressClassName${group ? `, in place of the group '${group}'` : ''}, and for HTTPS a certificate under tls.`,
  );
  return [{ apiVersion: 'networking.k8s.io/v1', kind: 'Ingress', metadata, spec: { rules } }];
}

/** The Service has one entry for each protocol of a port, and an Ingress must name the entry for TCP. */
const tcpName = (port: ConvertedPort) => byProtocol(port, (name) => name)[port.protocols.indexOf('TCP')] ?? port.name;

function warnAboutDroppedLabel(key: string, value: string, warn: ReportWarning): void {
  warn(
    'labels',
    `${key}=${maskSecrets({ key, value }).value} told marathon-lb what to do. Set it in your Ingress controller, most often by annotations of the Ingress.`,
  );
}

/** Kubernetes rejects some prefixes that HAProxy accepts. */
const isPrefix = (word: string) => !/\/\/|\/\.\.?(\/|$)|%2f/i.test(word);

/**
 * Parses the prefixes of a `HAPROXY_{n}_PATH` label. An unsupported value gives none, so that no more is exposed than
 * before.
 */
function pathsOf(key: string, value: string | undefined, warn: ReportWarning): string[] {
  if (!value) return ['/'];
  const rule = parsePathRule(value);
  if (!rule?.prefixes.every(isPrefix)) {
    warn('labels', `${key}=${value} is no list of path prefixes, so the Ingress has no rule for that port: write one.`);
    return [];
  }
  if (rule.ignoresCase)
    warn('labels', `${key} ignored case, and the Ingress doesn't: add the other spellings that clients use.`);
  const partial = rule.prefixes.find((path) => !path.endsWith('/'));
  if (partial)
    warn(
      'labels',
      `${key} also matched ${partial}x. The Ingress matches whole segments: add such paths if there are any.`,
    );
  return [...new Set(rule.prefixes)];
}
