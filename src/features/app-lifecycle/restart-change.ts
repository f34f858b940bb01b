import type { ChangeRequest } from '../deployments/change.ts';
import { renewedLabels } from '../versions/folder.ts';
import type { StoredVersion } from '../versions/restore-plan.ts';

/** Returns the change that replaces all instances of an app or a pod. */
export async function planRestart(current: StoredVersion): Promise<ChangeRequest> {
  const { id } = current;
  // New tasks run the folder's current files, so the source labels are updated. That change restarts the app by itself.
  const labels = await renewedLabels(current);
  // Putting a pod unchanged restarts it.
  if ('containers' in current) return { kind: 'putPod', pod: { ...current, ...(labels && { labels }) } };
  return labels ? { kind: 'patchApp', id, fields: { labels } } : { kind: 'restartApp', id };
}
