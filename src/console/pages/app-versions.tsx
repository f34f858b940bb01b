import { useState } from 'preact/hooks';
import type { PodJson } from '#protocols/marathon/pods';
import type { AppInfo } from '#protocols/marathon/types';
import { shortCommit } from '../../features/builds/code-version.ts';
import { type AppVersion, listCommitNotes, summarizeDifferences } from '../../features/versions/history.ts';
import type { StoredVersion } from '../../features/versions/restore-plan.ts';
import { apps, diagnoses, pods } from '../data/store.ts';
import { findRollbackVersion, readHistory, readVersion } from '../data/versions.ts';
import { formatDate } from '../model/format.ts';
import { formatForComparison, previewRestore } from '../model/restore-preview.ts';
import { Comparison } from '../parts/comparison.tsx';
import { Loading } from '../parts/loading.tsx';
import { RestoreChanges } from '../parts/restore-changes.tsx';
import { RestoreDialog } from '../parts/restore-dialog.tsx';
import { Ago } from '../parts/time.tsx';
import { useResource } from '../parts/use-resource.ts';

/** Marathon keeps this many versions by default. */
const maxVersions = 50;

/** Earlier versions of an app or pod, compared with the current one. */
export function VersionsTab({ id }: { id: string }) {
  const app = apps.value.get(id);
  const current = app ?? pods.value.get(id)?.spec;
  const [chosen, setChosen] = useState<string>();
  const { value: history, error } = useResource(
    (signal) => loadHistory(id, signal),
    [id, current?.version, diagnoses.value.get(id)?.kind],
  );
  const selected = chosen ?? history?.proposed;
  const { value: old } = useResource(
    async (signal) => (selected === undefined ? undefined : readVersion(id, !app, selected, signal)),
    [id, selected],
  );
  if (error && !history) return <p class="panel empty">{error}</p>;
  if (!history || !current) return <Loading what="the versions" />;
  return (
    <div class="versions">
      <ol class="panel" aria-label="Versions">
        {history.versions.map((each) => (
          <li key={each.version}>
            <button type="button" aria-pressed={each.version === selected} onClick={() => setChosen(each.version)}>
              <VersionSummary version={each} />
            </button>
          </li>
        ))}
      </ol>
      <section class="panel editor-panel" aria-label="What restoring it will change">
        {old && old.version === selected ? (
          <VersionChanges key={selected} current={current} target={old} />
        ) : (
          (selected === undefined && <p class="empty">{history.problem}</p>) || <Loading />
        )}
      </section>
    </div>
  );
}

/** Proposes the version that Roll back would restore. */
async function loadHistory(id: string, signal: AbortSignal) {
  const [versions, found] = await Promise.all([readHistory(id, maxVersions, signal), findRollbackVersion(id, signal)]);
  return 'problem' in found
    ? { versions, problem: `${found.problem}.` }
    : { versions, proposed: found.restored.version };
}

/** What restoring a version will change: as a list, and in the context of both definitions. */
function VersionChanges({ current, target }: { current: AppInfo | PodJson; target: StoredVersion }) {
  const [isConfirming, setConfirming] = useState(false);
  if (target.version === current.version) return <p class="empty">This is the current version.</p>;
  const preview = previewRestore(current, target);
  const hasDifferences = preview.differences.length > 0;
  return (
    <>
      <header>
        <span>{hasDifferences ? 'Red lines go away. Green lines are restored.' : 'No field differs.'}</span>
        <span class="grow" />
        <button type="button" class="button" disabled={!preview.isPossible} onClick={() => setConfirming(true)}>
          Restore version…
        </button>
      </header>
      <RestoreChanges preview={preview} />
      {hasDifferences && <Comparison {...formatForComparison(current, target)} />}
      {isConfirming && (
        <RestoreDialog
          title={`Restore this version of ${current.id}?`}
          action="Restore"
          current={current}
          version={target.version}
          onClose={() => setConfirming(false)}
        />
      )}
    </>
  );
}

function VersionSummary({ version: each }: { version: AppVersion }) {
  const { version, current, commit, differences, failure } = each;
  const changes =
    differences?.length === 0 ? 'restarted' : differences && `changed: ${summarizeDifferences(differences)}`;
  return (
    <>
      <span class="line">
        <strong>{formatDate(version)}</strong>
        {current ? (
          <span class={failure ? 'badge bad' : 'badge busy'}>current</span>
        ) : (
          <span class="soft small">
            <Ago time={version} /> ago
          </span>
        )}
      </span>
      {commit && (
        <span class="soft small">{[`commit ${shortCommit(commit)}`, ...listCommitNotes(each)].join('; ')}</span>
      )}
      {changes && <span class="soft small">{changes}</span>}
      {failure && <span class="condition bad small">failed: {failure}</span>}
    </>
  );
}
