// With these hooks, each test leaves a shared cluster as it found it.
import { afterEach, expect, onTestFinished } from 'vitest';
import type { Workspace } from '../integration/workspace.ts';

/** Removes an app, a pod or a group when the test ends, unless it is gone by then, and waits until its tasks have ended. */
export function removeAfterTest(workspace: Workspace, id: string): void {
  onTestFinished(async () => {
    const { code, stdout } = await workspace.run('remove', id, '--force', '--yes', '--json');
    if (code !== 0) expect(JSON.parse(stdout).error).toMatchObject({ code: 'NO_SUCH_APP' });
  });
}

/** Brings back what a failed test of the suite has left stopped, paused or cut off. It runs before `onTestFinished` hooks. */
export function repairAfterFailures(getWorkspace: () => Workspace): void {
  afterEach(async ({ task }) => {
    if (task.result?.state === 'fail') await getWorkspace().spawn('start', '--wait', '--json').json();
  });
}
