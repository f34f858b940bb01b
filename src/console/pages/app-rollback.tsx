import type { ComponentChildren } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import { readInstanceCount } from '../../features/definitions/definition.ts';
import { apps, pods } from '../data/store.ts';
import { findRollbackVersion } from '../data/versions.ts';
import { plural } from '../model/format.ts';
import { previewRestore } from '../model/restore-preview.ts';
import { RestoreDialog } from '../parts/restore-dialog.tsx';
import { useResource } from '../parts/use-resource.ts';

/** The rollback of an app or pod, which the page's heading and its diagnosis both offer. */
export interface Rollback {
  /** Why there is no version that the console can go back to, once that is known. */
  problem: string | undefined;
  /** Whether there is a version to go back to. */
  isPossible: boolean;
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
      return { key, found: await findRollbackVersion(id, signal) };
    },
    [key, dialogId],
  );
  // The result for an earlier version stays while the next one loads, and must not be restored.
  const found = value?.key === key ? value.found : undefined;
  const target = found && 'restored' in found ? found : undefined;
  const preview = current && target && previewRestore(current, target.restored);
  const obstacle = preview?.isPossible === false ? preview.notes.join(' ') : undefined;
  const problem = found && 'problem' in found ? `There is nothing to go back to. ${found.problem}.` : obstacle;
  const dialog = current && dialogId === id && (
    <RestoreDialog
      title={`Roll ${id} back?`}
      action="Roll back"
      current={current}
      version={target?.restored.version}
      instances={target && readInstanceCount(target.restored)}
      onClose={() => setDialogId(undefined)}
    >
      {!target && <p>{problem ?? error ?? 'Looking for the last version that worked…'}</p>}
      {target && target.skipped.length > 0 && <p>This skips {plural(target.skipped.length, 'version')} that failed.</p>}
    </RestoreDialog>
  );
  return { problem, isPossible: !problem && target !== undefined, openDialog: () => setDialogId(id), dialog };
}
