import type { Labels } from '../../protocols/marathon/types.ts';
import type { Manifest, Say } from './manifest.ts';
import { isKey } from './names.ts';
import { byProtocol, type Port } from './ports.ts';
import { valueWithoutSecrets } from './secrets.ts';

/** The Service at which others reach the app. */
export function serviceOf(name: string, labels: Labels, ports: readonly Port[]): Manifest[] {
  if (ports.length === 0) return [];
  const entries = ports.flatMap((port) =>
    byProtocol(port, (own, protocol) => ({
      name: own,
      port: port.service,
      targetPort: own,
      ...(protocol === 'TCP' ? {} : { protocol }),
    })),
  );
  return [
    { apiVersion: 'v1', kind: 'Service', metadata: { name, labels }, spec: { selector: labels, ports: entries } },
  ];
}

/** The Service that gives each instance of a StatefulSet a name, also before it is ready. */
export function headlessServiceOf(name: string, labels: Labels): Manifest {
  const spec = { clusterIP: 'None', publishNotReadyAddresses: true, selector: labels };
  return { apiVersion: 'v1', kind: 'Service', metadata: { name, labels }, spec };
}

/** Labels become annotations, whose values may be of any length. */
export function annotationsOf(labels: Labels, say: Say): Record<string, unknown> {
  const entries = Object.entries(labels).filter(([key]) => !key.startsWith('HAPROXY_'));
  for (const [key, value] of entries)
    if (!isKey(key))
      say(
        'labels',
        `The label '${key}' is left out, since Kubernetes doesn't take its name. Its value was '${valueWithoutSecrets(key, value)}'.`,
      );
  const kept = entries.filter(([key]) => isKey(key));
  return kept.length === 0 ? {} : { annotations: Object.fromEntries(kept) };
}
