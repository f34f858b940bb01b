import type { ComponentChildren } from 'preact';
import type { PodJson } from '#protocols/marathon/pods';
import type { AppInfo } from '#protocols/marathon/types';
import { readInstanceCount } from '../../features/definitions/definition.ts';
import { scaleTo } from '../../features/versions/restore-plan.ts';
import { readVersion } from '../data/versions.ts';
import { describeCode } from '../model/code.ts';
import { formatDate } from '../model/format.ts';
import { previewRestore } from '../model/restore-preview.ts';
import { Dialog } from './dialog.tsx';
import { restore } from './restore.ts';
import { RestoreChanges } from './restore-changes.tsx';
import { useResource } from './use-resource.ts';

interface RestoreDialogProps {
  title: string;
  action: string;
  current: AppInfo | PodJson;
  /** The version to restore. While it is undefined, the dialog only shows its children. */
  version: string | undefined;
  /** The number of instances that the restored version gets, instead of its own. */
  instances?: number | undefined;
  children?: ComponentChildren;
  onClose(): void;
}

/** Shows what restoring a version will change, and restores it after a confirmation. */
export function RestoreDialog({ title, action, current, version, instances, children, onClose }: RestoreDialogProps) {
  const { value: loaded, error } = useResource(
    async (signal) =>
      version === undefined ? undefined : readVersion(current.id, 'containers' in current, version, signal),
    [current.id, version],
  );
  const stored = loaded?.version === version ? loaded : undefined;
  const isScaled = stored !== undefined && instances !== undefined && instances !== readInstanceCount(stored);
  const target = isScaled ? scaleTo(stored, instances) : stored;
  const preview = target && previewRestore(current, target);
  const code = target ? describeCode(target) : [];
  const confirm = async () => target && restore(current, target, isScaled);
  return (
    <Dialog title={title} action={action} isDisabled={!preview?.isPossible} onClose={onClose} onDo={confirm}>
      {version !== undefined && (
        <p>
          Version of {formatDate(version)}
          {code.length > 0 && ` (${code.join(', ')})`}
        </p>
      )}
      {version !== undefined && !preview && <p>{error ?? 'Comparing it with the current version…'}</p>}
      {preview && <RestoreChanges preview={preview} />}
      {children}
    </Dialog>
  );
}
