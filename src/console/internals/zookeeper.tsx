import { valueOr } from '#support/errors';
import { formatByteSize } from '#support/text/byte-size';
import { maskDefinitions } from '../../features/definitions/masked-values.ts';
import { getJson } from '../data/requests.ts';
import { formatDate } from '../model/format.ts';
import { formatRoute } from '../model/routes.ts';
import { DescriptionList } from '../parts/description-list.tsx';
import { Loading } from '../parts/loading.tsx';
import { useResource } from '../parts/use-resource.ts';

/** `GET /api/zookeeper` */
interface Znode {
  readonly path: string;
  readonly stat: Readonly<Record<string, number | string>>;
  readonly data: { readonly text: string } | { readonly base64: string };
  readonly size: number;
  readonly children: readonly string[];
}

/** A node of ZooKeeper's tree, with links to its parents and children. */
export function ZooKeeperView({ path }: { path: string }) {
  const { value, error } = useResource(
    (signal) => getJson<Znode>(`zookeeper?${new URLSearchParams({ path })}`, signal),
    [path],
  );
  const parts = path.split('/').filter(Boolean);
  const link = (to: string) => formatRoute({ page: 'internals', section: 'zookeeper', item: to });
  return (
    <>
      <nav class="line znode-path" aria-label="Path">
        <a href={link('/')}>/</a>
        {parts.map((part, i) => (
          <a key={i} href={link(`/${parts.slice(0, i + 1).join('/')}`)}>
            {i > 0 && '/ '}
            {part}
          </a>
        ))}
      </nav>
      {error && <p class="panel empty">{error}</p>}
      {!value && !error && <Loading />}
      {value && !error && (
        <div class="znode">
          <section class="panel" aria-label="Children">
            {value.children.length === 0 ? (
              <p class="empty">It has no children.</p>
            ) : (
              <ul>
                {[...value.children].sort().map((child) => (
                  <li key={child}>
                    <a href={link(`${value.path === '/' ? '' : value.path}/${child}`)}>{child}</a>
                  </li>
                ))}
              </ul>
            )}
          </section>
          <section class="panel" aria-label="Data">
            <header>
              <h2>Data</h2>
              <span class="soft">{formatByteSize(value.size, 'file')}</span>
            </header>
            <pre class="content">{textOf(value)}</pre>
            <DescriptionList
              kind="content"
              entries={Object.entries(value.stat).map(([name, fact]) => [
                name,
                /time$/.test(name) && Number(fact) > 0 ? formatDate(Number(fact)) : String(fact),
              ])}
            />
          </section>
        </div>
      )}
    </>
  );
}

function textOf({ data, size }: Znode): string {
  if ('base64' in data) return 'Binary data isn’t shown, since secrets in it can’t be masked.';
  if (size === 0) return 'Nothing.';
  const document: unknown = valueOr(() => JSON.parse(data.text), undefined);
  return document === undefined ? maskDefinitions(data.text) : JSON.stringify(maskDefinitions(document), null, 2);
}
