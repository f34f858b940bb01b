// Restores a snapshot for a test's `reset`, which also brings back apps that the test has changed or removed.

import { isPod } from '../definitions/definition.ts';
import type { VolumeApp } from '../recovery/inventory.ts';
import { fetchApps, type Session } from '../recovery/session.ts';
import { waitUntilRunning } from '../recovery/stop-and-start-apps.ts';
import { runDeployment } from '../rollout/run-deployment.ts';
import { listSavedVolumes, type SavedApp } from './internal/manifest.ts';
import { restoreSnapshot } from './restore.ts';

/**
 * Restores the volumes around `restoreApps`. Those that still exist come first, since their apps may not get healthy
 * with what a test has left in them. The others only exist once their apps are deployed again.
 */
export async function restoreDataAround<T>(session: Session, path: string, restoreApps: () => Promise<T>): Promise<T> {
  const replacedIds: string[] = [];
  const isIntact = (saved: SavedApp, current: VolumeApp | undefined) => {
    if (!hasSavedVolumes(saved, current)) replacedIds.push(saved.id);
    return hasSavedVolumes(saved, current) && current?.instances === saved.running;
  };
  const first = await restoreSnapshot(session, { path, isTrusted: true, select: isIntact });
  await removeApps(session, replacedIds);
  const result = await restoreApps();
  const isPending = ({ id }: SavedApp) => !first.restored.apps.some((app) => app.id === id);
  const second = await restoreSnapshot(session, { path, isTrusted: true, select: isPending });
  const apps = await fetchApps(session);
  const started = [...first.started, ...second.started].filter((id) => (apps.get(id)?.instances ?? 0) > 0);
  await waitUntilRunning(session, started);
  return result;
}

function hasSavedVolumes(saved: SavedApp, current: VolumeApp | undefined): boolean {
  const ids = current?.holders.flatMap(({ volumes }) => volumes.map(({ id }) => id));
  return ids !== undefined && listSavedVolumes(saved).every(({ id }) => ids.includes(id));
}

/** A test may have replaced an app by one with other volumes or resources, which Marathon refuses to change back. */
async function removeApps(session: Session, ids: readonly string[]): Promise<void> {
  const { context, destination, options } = session;
  const apps = await fetchApps(session);
  for (const { id, definition } of ids.flatMap((each) => apps.get(each) ?? [])) {
    const change = { kind: isPod(definition) ? 'removePod' : 'removeApp', id, mayBeGone: true } as const;
    await runDeployment(context, destination, { title: `remove ${id}`, apps: [], change }, { ...options, force: true });
  }
}
