import { listUpstreamComponents } from '../../components/image-sets.ts';
import { isPublished } from '../../config/defaults.ts';
import type { RawConfig } from '../../config/types.ts';
import type { ClusterRecord } from '../state/record.ts';

/**
 * Decides whether a new cluster gets a gate. Scripts that name the engine may rely on open ports, so they have to ask
 * for it with `network.share: false`.
 * @param kept the record that `down --keep-data` left
 */
export function needsGate(
  { config, runtime, engine }: Pick<ClusterRecord, 'config' | 'runtime' | 'engine'>,
  raw: RawConfig,
  kept: Pick<ClusterRecord, 'gate'> | undefined,
): boolean {
  const upstreamComponents = listUpstreamComponents(config, engine);
  if (runtime !== 'docker' || upstreamComponents.length === 0) return false;
  if (isPublished(config.network)) return false;
  // A cluster that is shared for a while closes again afterwards.
  if (raw.network?.share === false || kept?.gate) return true;
  if (config.network.share || kept) return false;
  return config.engine === 'auto' && upstreamComponents.some((component) => !config.components[component].engine);
}
