import type { ComponentChildren } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import { differInScaleOnly } from '../../features/versions/restore-plan.ts';
import { apps, pods } from '../data/store.ts';
import { findRollbackVersion, readVersion } from '../data/versions.ts';
import { plural } from '../model/format.ts';
import { previewRestore } from '../model/restore-preview.ts';
import { RestoreDialog } from '../parts/restore-dialog.tsx';
import { useResource } from '../parts/use-resource.ts';

/** The rollback of an app or pod, which the page's heading and its diagnosis both offer. */
export interface Rollback {
  /** Why there is no version that the console can go back to, once that is known. */
  problem: string | undefined;
  /** Whether there is a version to go back to that differs in more than its number of instances. */
  undoesUpgrade: boolean;
  openDialog(): void;
  /** The dialog, while it is open. */
  dialog: ComponentChildren;
}

/** Finds the version that `rollback` would restore, once for each version of the app or pod. */
export function useRollback(id: string): Rollback {
  const app = apps.value.get(id);
  const current = app ?? pods.value.get(id)?.spec;
  const [dialogId, setDialogId] = useState<string>();
  useEffect(() => setDialogId(undefined), [id]);
  const key = `${id} ${current?.version}`;
  const { value, error } = useResource(
    async (signal) => {
      if (!current) return undefined;
      const found = await findRollbackVersion(id, signal);
      return {
        key,
        found,
        stored: 'version' in found ? await readVersion(id, !app, found.version, signal) : undefined,
      };
    },
    [key, dialogId],
  );
  // The result for an earlier version stays while the next one loads, and must not be restored.
  const { found, stored } = (value?.key === key && value) || {};
  const preview = current && stored && previewRestore(current, stored);
  const obstacle = preview?.isPossible === false ? preview.notes.join(' ') : undefined;
  const target = found && 'version' in found ? found : undefined;
  const problem = found && 'problem' in found ? `There is nothing to go back to. ${found.problem}.` : obstacle;
  const dialog = current && dialogId === id && (
    <RestoreDialog
      title={`Roll ${id} back?`}
      action="Roll back"
      current={current}
      version={target?.version}
      onClose={() => setDialogId(undefined)}
    >
      {!target && <p>{problem ?? error ?? 'Looking for the last version that worked…'}</p>}
      {target && target.skipped.length > 0 && <p>This skips {plural(target.skipped.length, 'version')} that failed.</p>}
    </RestoreDialog>
  );
  const undoesUpgrade =
    !problem && current !== undefined && stored !== undefined && !differInScaleOnly(current, stored);
  return { problem, undoesUpgrade, openDialog: () => setDialogId(id), dialog };
}
