import { useState } from 'preact/hooks';
import { apps, pods } from '../data/store.ts';
import { readVersion, readVersions } from '../data/versions.ts';
import { writtenDefinition } from '../model/definitions.ts';
import { formatDate } from '../model/format.ts';
import { Comparison } from '../parts/comparison.tsx';
import { Loading } from '../parts/loading.tsx';
import { restore } from '../parts/restore.ts';
import { Ago } from '../parts/time.tsx';
import { useResource } from '../parts/use-resource.ts';

/** Earlier versions of an app or pod, compared with the current one. */
export function VersionsTab({ id }: { id: string }) {
  const app = apps.value.get(id);
  const now = app ?? pods.value.get(id)?.spec;
  const [chosen, setChosen] = useState<string>();
  const { value: versions, error } = useResource((signal) => readVersions(id, !app, signal), [id, now?.version]);
  const shown = chosen ?? versions?.find((version) => version !== now?.version);
  const { value: old } = useResource(
    async (signal) => (shown === undefined ? undefined : readVersion(id, !app, shown, signal)),
    [id, shown],
  );
  if (error && !versions) return <p class="panel empty">{error}</p>;
  if (!versions || !now) return <Loading what="the versions" />;
  return (
    <div class="versions">
      <ol class="panel" aria-label="Versions">
        {versions.map((version) => (
          <li key={version}>
            <button type="button" aria-pressed={version === shown} onClick={() => setChosen(version)}>
              <strong>{formatDate(version)}</strong>
              <span class="soft small">
                {version === now.version ? (
                  'now'
                ) : (
                  <>
                    <Ago time={version} /> ago
                  </>
                )}
              </span>
            </button>
          </li>
        ))}
      </ol>
      <section class="panel editor-panel" aria-label="What has changed since">
        {old && shown !== undefined && old.version === shown ? (
          <>
            <header>
              <span>
                {shown === now.version ? 'This is the current version.' : 'Left: this version. Right: the current one.'}
              </span>
              <span class="grow" />
              {shown !== now.version && (
                <button type="button" class="button" onClick={() => restore(now, shown)}>
                  Restore it
                </button>
              )}
            </header>
            <Comparison before={writtenDefinition(old)} after={writtenDefinition(now)} />
          </>
        ) : (
          (shown === undefined && <p class="empty">There are no earlier versions.</p>) || <Loading />
        )}
      </section>
    </div>
  );
}
