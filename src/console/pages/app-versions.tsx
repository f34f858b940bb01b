import { useState } from 'preact/hooks';
import { shortCommit } from '../../features/builds/code-version.ts';
import { type AppVersion, listCommitNotes, summarizeDifferences } from '../../features/versions/history.ts';
import { apps, diagnoses, pods } from '../data/store.ts';
import { findRollbackVersion, readHistory, readVersion } from '../data/versions.ts';
import { formatDefinition } from '../model/definitions.ts';
import { formatDate } from '../model/format.ts';
import { Comparison } from '../parts/comparison.tsx';
import { Loading } from '../parts/loading.tsx';
import { restore } from '../parts/restore.ts';
import { Ago } from '../parts/time.tsx';
import { useResource } from '../parts/use-resource.ts';
import { isNarrow } from '../parts/window-width.ts';

/** Marathon keeps this many versions by default. */
const maxVersions = 50;

/** Earlier versions of an app or pod, compared with the current one. */
export function VersionsTab({ id }: { id: string }) {
  const app = apps.value.get(id);
  const current = app ?? pods.value.get(id)?.spec;
  const [chosen, setChosen] = useState<string>();
  const { value: history, error } = useResource(
    (signal) => loadHistory(id, !app, signal),
    [id, current?.version, diagnoses.value.get(id)?.kind],
  );
  const selected = chosen ?? history?.proposed;
  const { value: old } = useResource(
    async (signal) => (selected === undefined ? undefined : readVersion(id, !app, selected, signal)),
    [id, selected],
  );
  if (error && !history) return <p class="panel empty">{error}</p>;
  if (!history || !current) return <Loading what="the versions" />;
  const legend = isNarrow.value
    ? 'Red: this version. Green: the current one.'
    : 'Left: this version. Right: the current one.';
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
      <section class="panel editor-panel" aria-label="What has changed since">
        {old && selected !== undefined && old.version === selected ? (
          <>
            <header>
              <span>{selected === current.version ? 'This is the current version.' : legend}</span>
              <span class="grow" />
              {selected !== current.version && (
                <button type="button" class="button" onClick={() => restore(current, selected)}>
                  Restore
                </button>
              )}
            </header>
            <Comparison before={formatDefinition(old)} after={formatDefinition(current)} />
          </>
        ) : (
          (selected === undefined && <p class="empty">{history.problem}</p>) || <Loading />
        )}
      </section>
    </div>
  );
}

/** Proposes the version that `rollback` would restore. That command refuses pods, which get their last sound version. */
async function loadHistory(id: string, isPod: boolean, signal: AbortSignal) {
  const [versions, found] = await Promise.all([
    readHistory(id, maxVersions, signal),
    isPod ? undefined : findRollbackVersion(id, signal),
  ]);
  if (found)
    return 'problem' in found ? { versions, problem: `${found.problem}.` } : { versions, proposed: found.version };
  const proposed = versions.find(({ current, failure }) => !current && !failure)?.version;
  return { versions, proposed, problem: 'No earlier version has worked.' };
}

function VersionSummary({ version: each }: { version: AppVersion }) {
  const { version, current, commit, differences, failure } = each;
  const changes = summarizeDifferences(differences);
  return (
    <>
      <span class="line">
        <strong>{formatDate(version)}</strong>
        {current ? (
          <span class="badge busy">current</span>
        ) : (
          <span class="soft small">
            <Ago time={version} /> ago
          </span>
        )}
      </span>
      {commit && (
        <span class="soft small">{[`commit ${shortCommit(commit)}`, ...listCommitNotes(each)].join('; ')}</span>
      )}
      {changes && <span class="soft small">changed: {changes}</span>}
      {failure && <span class="condition bad small">failed: {failure}</span>}
    </>
  );
}
