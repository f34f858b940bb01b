// Asks before a restore pushes other data out of the trash. The answer rests on the volumes' present sizes, so a restore
// still compares the trashes afterwards, and warns of what it has really evicted.

import { DevclusterError } from '#support/errors';
import type { NodeTrash } from '../../cluster/data/trash.ts';
import { fetchNodes, type Session } from '../recovery/session.ts';
import { listRemovals } from './content.ts';
import { addReplacedVolumes, describeEvictions } from './evictions.ts';
import type { Removal } from './removals.ts';

interface PlannedRestore {
  trashes: readonly NodeTrash[];
  /** The persistence ids of the volumes whose data the restore moves to the trash. */
  volumes: readonly string[];
  /** The removal that the restore takes out of the trash, if it is one. */
  restored?: Removal;
}

/** The restore must not have changed anything yet. @throws DevclusterError NEEDS_CONSENT or DECLINED */
export async function confirmEvictions(
  session: Session,
  { trashes, volumes, restored }: PlannedRestore,
): Promise<void> {
  const { owner, config } = session.destination.cluster.record;
  // Measuring the volumes is only worth the time if there is something to evict.
  if (owner || volumes.length === 0 || listRemovals(trashes).every(({ id }) => id === restored?.id)) return;
  const replaced = (await fetchNodes(session, { measures: true })).flatMap((agent) =>
    agent.volumes
      .filter(({ id }) => volumes.includes(id))
      .map(({ id, bytes = 0 }) => ({ node: agent.node, volume: id, bytes })),
  );
  const now = Date.now();
  const change = { before: trashes, after: addReplacedVolumes(trashes, replaced, now), restored };
  const evictions = describeEvictions(change, config.budgets, now);
  if (evictions.length === 0) return;
  const { confirm } = session.options;
  if (!confirm)
    throw new DevclusterError('usage', 'NEEDS_CONSENT', 'It would push other data out of the trash', {
      hint: 'Raise budgets.trash in devcluster.yml, or restore with the command, which asks.',
    });
  await confirm('Restore, and delete that data for good?', evictions);
}
