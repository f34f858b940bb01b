import { listHttpsAliases } from '#protocols/devcluster/aliases';
import { type AppRequests, type LoggedRequest, searchedLines } from '#protocols/devcluster/console';
import { getJson } from '../data/requests.ts';
import { query, setQuery } from '../data/router.ts';
import { cluster } from '../data/store.ts';
import { findBalancers } from '../model/cluster.ts';
import { formatDate, formatTime, plural } from '../model/format.ts';
import { formatTaskName } from '../model/tasks.ts';
import { type Column, Listing } from '../parts/listing.tsx';
import { SearchField } from '../parts/search-field.tsx';
import { useResource } from '../parts/use-resource.ts';

const columns: Column<LoggedRequest>[] = [
  { title: 'Time', cell: ({ at }) => <time title={formatDate(at)}>{formatTime(at)}</time> },
  { title: 'Status', cell: ({ status }) => <span class={Number(status) < 400 ? '' : 'badge bad'}>{status}</span> },
  { title: 'Request', cell: ({ method, path }) => <span class="mono">{`${method} ${path}`}</span> },
  { title: 'Duration', number: true, cell: ({ time }) => time.replace('ms', '\u00a0ms') },
  { title: 'Host', cell: ({ host }) => host },
  { title: 'Instance', cell: ({ task }) => task && formatTaskName(task) },
  { title: 'Via', cell: ({ node }) => node },
];

/** The requests that the load balancers and the consoles of all nodes have passed to the app. */
export function RequestsTab({ id }: { id: string }) {
  const { filter = '' } = query.value;
  const joinNames = (nodes: readonly { name: string }[]) => nodes.map(({ name }) => name).join();
  const hasAliases = listHttpsAliases(cluster.value?.dns?.aliases).length > 0;
  const consoles =
    cluster.value?.appsAt || (cluster.value && hasAliases) ? cluster.value.nodes.filter(({ control }) => control) : [];
  const { balancers, absence } = findBalancers(cluster.value);
  const isRecorded = balancers.length + consoles.length > 0;
  const path = `requests?${new URLSearchParams({ app: id, nodes: joinNames(balancers), consoles: joinNames(consoles), filter })}`;
  const load = async (signal: AbortSignal) => (isRecorded ? getJson<AppRequests>(path, signal) : undefined);
  const { value, error } = useResource(load, [path], true);
  if (absence && !isRecorded) return <p class="panel empty">Only the load balancer records requests. {absence}</p>;
  return (
    <div class="requests">
      <search class="toolbar">
        <SearchField label="Filter" hint=": POST -200" value={filter} onSearch={(to) => setQuery({ filter: to })} />
        <span class="soft small">{value && (error ?? describeRequestCount(value))}</span>
      </search>
      {value?.problems[0] && <p class="route-problem">{value.problems.join(' ')}</p>}
      <Listing
        label="Requests"
        items={{ value: value?.requests, error }}
        columns={columns}
        keyOf={(request) => JSON.stringify(request)}
        empty={explainNoRequests(filter)}
      />
    </div>
  );
}

function explainNoRequests(filter: string): string {
  if (filter.trim() !== '') return 'No request matches the filter.';
  return 'No recent request has reached this app through its URL or the load balancer.';
}

function describeRequestCount({ requests, total }: AppRequests): string {
  const part = total > requests.length ? `The newest ${requests.length} of ` : '';
  return `${part}${plural(total, 'request')} in the last ${plural(searchedLines, 'line')} of each log`;
}
