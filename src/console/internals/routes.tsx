import { useEffect, useState } from 'preact/hooks';
import { isHostName } from '../../protocols/marathon-lb/labels.ts';
import type { RouteEntry, RouteTable } from '../../protocols/marathon-lb/route-table.ts';
import { getJson } from '../data/requests.ts';
import { cluster } from '../data/store.ts';
import { formatRoute } from '../model/routes.ts';
import { type Column, Listing } from '../parts/listing.tsx';
import { useResource } from '../parts/use-resource.ts';

const columns: Column<RouteEntry>[] = [
  { title: 'Host or port', cell: (route) => <RouteAddress route={route} /> },
  { title: 'Paths', cell: ({ paths }) => <span class="mono">{paths.join(' ')}</span> },
  { title: 'Protocol', cell: ({ protocol }) => protocol.toUpperCase() },
  {
    title: 'App',
    cell: ({ owners }) =>
      owners.map((id) => (
        <div key={id}>
          <a href={formatRoute({ page: 'app', id, tab: 'tasks' })}>{id}</a>
        </div>
      )),
  },
  {
    title: 'Instances in use',
    cell: ({ instances }) =>
      instances.length > 0 ? <span class="mono">{instances.join(', ')}</span> : <span class="badge bad">none</span>,
  },
];

/** The balancer sends no events, and may learn of a change later than the page. */
const pollMs = 2000;

/** The routes of the nearest load balancer that runs. */
export function RoutesView() {
  const [polls, setPolls] = useState(0);
  useEffect(() => {
    const timer = setInterval(() => document.hidden || setPolls((count) => count + 1), pollMs);
    return () => clearInterval(timer);
  }, []);
  const isClusterLoaded = cluster.value !== undefined;
  const balancers = (cluster.value?.nodes ?? []).flatMap(({ name, services }) =>
    services.filter(({ component }) => component === 'load-balancer').map(({ state }) => ({ name, state })),
  );
  const node = balancers.find(({ state }) => state !== 'down')?.name;
  const { value, error } = useResource(
    async (signal) => (node === undefined ? undefined : getJson<RouteTable>(`balancer/${node}/routes`, signal)),
    [node, polls],
  );
  if (isClusterLoaded && node === undefined)
    return (
      <p class="panel empty">
        {balancers.length > 0
          ? 'No load balancer responds.'
          : 'This cluster has no load balancer. “loadBalancer: true” in devcluster.yml adds one.'}
      </p>
    );
  return (
    <>
      {value?.problems.map((problem) => (
        <p key={problem} class="route-problem">
          {node}: {problem}
        </p>
      ))}
      <Listing
        label="Routes"
        items={{ value: value?.routes, error }}
        columns={columns}
        keyOf={(route) => JSON.stringify({ ...route, instances: undefined })}
        empty="No app has the label HAPROXY_GROUP, or a VIP that needs the load balancer."
      />
    </>
  );
}

/** Links to the route if a browser can reach it. */
function RouteAddress({ route: { host, port, paths, protocol } }: { route: RouteEntry }) {
  const text = host && port ? `${host}:${port}` : (host ?? `:${port}`);
  const { balancerAt } = cluster.value ?? {};
  if (!balancerAt || protocol === 'tcp' || (host && !isHostName(host))) return <span class="mono">{text}</span>;
  return (
    <a
      class="mono"
      href={`${protocol}://${host ?? port}.${balancerAt}${paths[0] ?? '/'}`}
      target="_blank"
      rel="noreferrer"
    >
      {text} ↗
    </a>
  );
}
