import { useState } from 'preact/hooks';
import { apps, pods } from '../data/store.ts';
import { readVersion, readVersions } from '../data/versions.ts';
import { formatDefinition } from '../model/definitions.ts';
import { formatDate } from '../model/format.ts';
import { Comparison } from '../parts/comparison.tsx';
import { Loading } from '../parts/loading.tsx';
import { restore } from '../parts/restore.ts';
import { Ago } from '../parts/time.tsx';
import { useResource } from '../parts/use-resource.ts';

/** Earlier versions of an app or pod, compared with the current one. */
export function VersionsTab({ id }: { id: string }) {
  const app = apps.value.get(id);
  const current = app ?? pods.value.get(id)?.spec;
  const [chosen, setChosen] = useState<string>();
  const { value: versions, error } = useResource((signal) => readVersions(id, !app, signal), [id, current?.version]);
  const selected = chosen ?? versions?.find((version) => version !== current?.version);
  const { value: old } = useResource(
    async (signal) => (selected === undefined ? undefined : readVersion(id, !app, selected, signal)),
    [id, selected],
  );
  if (error && !versions) return <p class="panel empty">{error}</p>;
  if (!versions || !current) return <Loading what="the versions" />;
  return (
    <div class="versions">
      <ol class="panel" aria-label="Versions">
        {versions.map((version) => (
          <li key={version}>
            <button type="button" aria-pressed={version === selected} onClick={() => setChosen(version)}>
              <strong>{formatDate(version)}</strong>
              <span class="soft small">
                {version === current.version ? (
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
        {old && selected !== undefined && old.version === selected ? (
          <>
            <header>
              <span>
                {selected === current.version
                  ? 'This is the current version.'
                  : 'Left: this version. Right: the current one.'}
              </span>
              <span class="grow" />
              {selected !== current.version && (
                <button type="button" class="button" onClick={() => restore(current, selected)}>
                  Restore it
                </button>
              )}
            </header>
            <Comparison before={formatDefinition(old)} after={formatDefinition(current)} />
          </>
        ) : (
          (selected === undefined && <p class="empty">There are no earlier versions.</p>) || <Loading />
        )}
      </section>
    </div>
  );
}
