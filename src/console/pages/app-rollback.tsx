import type { AppInfo } from '../../protocols/marathon/types.ts';
import { findRollbackVersion, readVersion } from '../data/versions.ts';
import { describeCode } from '../model/code.ts';
import { formatDate, plural } from '../model/format.ts';
import { Dialog } from '../parts/dialog.tsx';
import { restore } from '../parts/restore.ts';
import { useResource } from '../parts/use-resource.ts';

/** Names the version that `rollback` would restore, and restores it after a confirmation. */
export function RollbackDialog({ app, onClose }: { app: AppInfo; onClose(): void }) {
  const { value: found, error } = useResource((signal) => findRollbackVersion(app.id, signal), [app.id, app.version]);
  const target = found && 'version' in found ? found : undefined;
  const { value: definition } = useResource(
    async (signal) => target && readVersion(app.id, false, target.version, signal),
    [target?.version],
  );
  const code = definition ? describeCode(definition) : [];
  const rollBack = async () => {
    if (target) await restore(app, target.version);
    return true;
  };
  return (
    <Dialog title={`Roll ${app.id} back?`} action="Roll back" isDisabled={!target} onClose={onClose} onDo={rollBack}>
      {!found && <p>{error ?? 'Looking for the last version that worked…'}</p>}
      {found && 'problem' in found && <p>{found.problem}.</p>}
      {target && (
        <p>
          It gets the definition of {formatDate(target.version)}
          {code.length > 0 && ` (${code.join(', ')})`}.
          {target.skipped.length > 0 && ` That skips ${plural(target.skipped.length, 'version')} that failed.`}
        </p>
      )}
    </Dialog>
  );
}
