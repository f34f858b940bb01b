import { mesosChanges } from '../data/agents.ts';
import { getJson } from '../data/requests.ts';
import { query, setQuery } from '../data/router.ts';
import { cluster } from '../data/store.ts';
import { type Column, Listing } from '../parts/listing.tsx';
import { SearchField } from '../parts/search-field.tsx';
import { useResource } from '../parts/use-resource.ts';

interface NameRecord {
  readonly name: string;
  readonly host: string;
  readonly rtype: string;
}

/** `GET /v1/axfr` of Mesos-DNS: the values by name, for `As`, `AAAAs` and `SRVs`. */
interface ZoneTransfer {
  readonly Records: Record<string, Record<string, readonly string[]> | null>;
}

const columns: Column<NameRecord>[] = [
  { title: 'Name', cell: ({ name }) => <span class="mono">{name}</span> },
  { title: 'Type', cell: ({ rtype }) => rtype },
  { title: 'Answer', cell: ({ host }) => <span class="mono">{host}</span> },
];

const maxRows = 500;

function listRecords({ Records }: ZoneTransfer): NameRecord[] {
  return Object.entries(Records).flatMap(([kind, byName]) =>
    Object.entries(byName ?? {}).flatMap(([name, hosts]) =>
      hosts.map((host) => ({ name, host, rtype: kind.slice(0, -1) })),
    ),
  );
}

/** The names that Mesos-DNS resolves. */
export function NamesView() {
  const { search: searchText = '' } = query.value;
  const isClusterLoaded = cluster.value !== undefined;
  const nodes = cluster.value?.nodes ?? [];
  const node = nodes.find(({ services }) =>
    services.some(({ component, state }) => component === 'mesos-dns' && state === 'running'),
  )?.name;
  const { value, error } = useResource(
    async (signal) => {
      if (!isClusterLoaded || node === undefined) return isClusterLoaded ? [] : undefined;
      const transfer = await getJson<ZoneTransfer>(`dns/${node}/v1/axfr`, signal);
      return listRecords(transfer).sort((a, b) => a.rtype.localeCompare(b.rtype) || keyOf(a).localeCompare(keyOf(b)));
    },
    [isClusterLoaded, node, mesosChanges.value],
  );
  const matching = value?.filter((record) => matchesSearch(record, searchText.trim()));
  return (
    <>
      <search>
        <SearchField
          label="Search names, types and answers"
          value={searchText}
          onSearch={(search) => setQuery({ search })}
        />
      </search>
      <Listing
        label="Names"
        items={{ value: matching?.slice(0, maxRows), error }}
        columns={columns}
        keyOf={keyOf}
        empty={searchText ? 'No name matches.' : 'Mesos-DNS has no names.'}
      />
      {matching && matching.length > maxRows && <p class="soft">{matching.length - maxRows} more; search for them.</p>}
    </>
  );
}

function keyOf({ name, rtype, host }: NameRecord): string {
  return `${name} ${rtype} ${host}`;
}

/** The letter of the type `A` is in almost every name, so in capitals it only matches the type. */
function matchesSearch(record: NameRecord, search: string): boolean {
  return search === 'A' ? record.rtype === search : keyOf(record).toLowerCase().includes(search.toLowerCase());
}
