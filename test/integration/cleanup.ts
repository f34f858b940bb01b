// Undoes what a test has done to a cluster that it shares with other tests.

import { deadlineSeconds } from '../support/deadline.ts';
import type { Shell } from './shell.ts';

/** Starts the nodes and services that are stopped or killed, and waits until they are ready. */
export async function startServices(shell: Shell): Promise<void> {
  await shell.run('start', '--json').json();
}

/** Removes all apps and pods, or those whose ids are selected, even during their deployments. */
export async function removeApps(shell: Shell, isSelected = (_id: string) => true): Promise<void> {
  const apps = await shell.run('apps', '--json').json<{ id: string }[]>();
  for (const { id } of apps)
    if (isSelected(id))
      await shell.run('remove', id, '--force', '--yes', '--timeout', deadlineSeconds, '--json').json();
}
