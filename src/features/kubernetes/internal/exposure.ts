import { sourceLabels } from '#protocols/marathon/source-labels';
import type { Labels } from '#protocols/marathon/types';
import { maskSecrets } from '#support/secrets/mask';
import { isLabelKey } from '../names.ts';
import type { Manifest, ReportWarning } from './manifest.ts';
import { byProtocol, type ConvertedPort } from './ports.ts';

/** The Service at which others reach the app. */
export function serviceOf(name: string, labels: Labels, ports: readonly ConvertedPort[]): Manifest[] {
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
export function annotationsOf(labels: Labels, warn: ReportWarning): Record<string, unknown> {
  const localLabels: string[] = [sourceLabels.shell, sourceLabels.env, sourceLabels.imageIds];
  const entries = Object.entries(labels).filter(([key]) => !key.startsWith('HAPROXY_') && !localLabels.includes(key));
  for (const [key, value] of entries)
    if (!isLabelKey(key))
      warn(
        'labels',
        `The label '${key}' is left out, since Kubernetes doesn't take its name. Its value was '${maskSecrets({ key, value }).value}'.`,
      );
  const kept = entries.filter(([key]) => isLabelKey(key));
  return kept.length === 0 ? {} : { annotations: Object.fromEntries(kept) };
}
