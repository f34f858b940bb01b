import { listUpstreamComponents } from '../../components/image-sets.ts';
import { isPublished } from '../../config/defaults.ts';
import { findSudoUid } from '../../runtime/process/access.ts';
import type { ClusterRecord } from '../state/record.ts';

/**
 * Chooses the gate of a cluster that has none. A shared cluster gets one that redirects nothing, so that it closes when the
 * sharing ends.
 * @param kept the record that `down --keep-data` left
 */
export function chooseGate(
  { config, runtime, engine }: Pick<ClusterRecord, 'config' | 'runtime' | 'engine'>,
  kept?: Pick<ClusterRecord, 'gate'>,
): ClusterRecord['gate'] {
  if (runtime !== 'docker' || isPublished(config.network)) return undefined;
  if (listUpstreamComponents(config, engine).length === 0) return undefined;
  return { sudoUid: findSudoUid() ?? kept?.gate?.sudoUid };
}
