import { isHostName } from '#protocols/marathon-lb/labels';
import type { RouteEntry, RouteTable } from '#protocols/marathon-lb/route-table';
import { getJson } from '../data/requests.ts';
import { cluster } from '../data/store.ts';
import { findBalancers } from '../model/cluster.ts';
import { formatRoute } from '../model/routes.ts';
import { Breakable } from '../parts/breakable.tsx';
import { type Column, Listing } from '../parts/listing.tsx';
import { useResource } from '../parts/use-resource.ts';

const columns: Column<RouteEntry>[] = [
  { title: 'Host or port', cell: (route) => <RouteAddress route={route} /> },
  { title: 'Paths', cell: ({ paths }) => paths.length > 0 && <span class="mono">{paths.join(' ')}</span> },
  { title: 'Protocol', cell: ({ protocol }) => protocol.toUpperCase() },
  {
    title: 'App',
    cell: ({ owners }) =>
      owners.map((id) => (
        <div key={id}>
          <a href={formatRoute({ page: 'app', id, tab: 'output' })}>{id}</a>
        </div>
      )),
  },
  {
    title: 'Instances in use',
    cell: ({ instances }) =>
      instances.length > 0 ? <span class="mono">{instances.join(', ')}</span> : <span class="badge bad">none</span>,
  },
];

/** The routes of the nearest load balancer that runs. They are polled, since the balancer sends no events. */
export function RoutesView() {
  const { balancers, absence } = findBalancers(cluster.value);
  const node = balancers.find(({ state }) => state === 'running')?.name;
  const { value, error } = useResource(
    async (signal) => (node === undefined ? undefined : getJson<RouteTable>(`balancer/${node}/routes`, signal)),
    [node],
    true,
  );
  if (cluster.value && node === undefined) return <p class="panel empty">{absence ?? 'No load balancer responds.'}</p>;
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
  if (!balancerAt || protocol === 'tcp' || (host && !isHostName(host)))
    return (
      <span class="mono">
        <Breakable>{text}</Breakable>
      </span>
    );
  return (
    <a
      class="mono"
      href={`${protocol}://${host ?? port}.${balancerAt}${paths[0] ?? '/'}`}
      target="_blank"
      rel="noreferrer"
    >
      <Breakable>{text}</Breakable> ↗
    </a>
  );
}
