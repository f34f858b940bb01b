import { type Agent, type AgentResources, agentNames, agents, mesosChanges } from '../data/agents.ts';
import { isMesosCurrent } from '../data/live.ts';
import { getJson } from '../data/requests.ts';
import { cluster, findNode } from '../data/store.ts';
import { type AgentState, judgeAgent } from '../model/cluster.ts';
import { formatCpus, formatMemory } from '../model/format.ts';
import { type Column, Listing } from '../parts/listing.tsx';
import { Ago } from '../parts/time.tsx';
import { useResource } from '../parts/use-resource.ts';

interface Offer {
  readonly id: string;
  readonly slave_id: string;
  readonly resources: AgentResources;
}

interface Framework {
  readonly id: string;
  readonly name: string;
  readonly active: boolean;
  readonly connected: boolean;
  readonly roles?: readonly string[];
  readonly role?: string;
  readonly tasks: readonly { readonly id: string; readonly state: string }[];
  readonly completed_tasks: readonly unknown[];
  readonly offers: readonly Offer[];
  readonly used_resources: AgentResources;
  /** Seconds since 1970. */
  readonly registered_time: number;
}

interface Frameworks {
  readonly frameworks: readonly Framework[];
  readonly completed_frameworks: readonly Framework[];
}

/** Requested again whenever Mesos reports a change. */
function useFrameworks() {
  return useResource((signal) => getJson<Frameworks>('mesos/frameworks', signal), [mesosChanges.value]);
}

function formatResources({ cpus, mem, disk }: AgentResources): string {
  return [`${formatCpus(cpus)} cpus`, formatMemory(mem), ...(disk ? [`${formatMemory(disk)} disk`] : [])].join(', ');
}

const registeredColumn: Column<{ registered_time: number }> = {
  title: 'Registered',
  cell: ({ registered_time: at }) => (
    <>
      <Ago time={at * 1000} /> ago
    </>
  ),
};
const idColumn: Column<{ id: string }> = { title: 'Id', cell: ({ id }) => <span class="mono soft">{id}</span> };

function FrameworkState({ active, connected }: Framework) {
  if (!active) return <span class="condition plain">{connected ? 'inactive' : 'disconnected'}</span>;
  return isMesosCurrent.value ? (
    <span class="condition good">active</span>
  ) : (
    <span class="condition checking">checking</span>
  );
}

const frameworkColumns: Column<Framework>[] = [
  { title: 'Name', cell: ({ name }) => <strong>{name}</strong> },
  {
    title: 'State',
    cell: (framework) => <FrameworkState {...framework} />,
  },
  { title: 'Roles', cell: ({ roles, role }) => (roles ?? [role]).join(', ') },
  { title: 'Tasks', number: true, cell: ({ tasks }) => tasks.length },
  { title: 'Ended', number: true, cell: ({ completed_tasks: ended }) => ended.length },
  { title: 'Used', cell: ({ used_resources: used }) => formatResources(used) },
  registeredColumn,
  idColumn,
];

export function FrameworksView() {
  const { value, error } = useFrameworks();
  const all = value && [...value.frameworks, ...value.completed_frameworks];
  return (
    <Listing
      label="Frameworks"
      items={{ value: all, error }}
      columns={frameworkColumns}
      keyOf={({ id }) => id}
      empty="No framework has registered with Mesos."
    />
  );
}

/** A registered agent, or a node whose agent the master doesn't list. */
interface AgentRow extends AgentState {
  readonly name: string;
  readonly agent: Agent | undefined;
}

const registeredAgentColumns: Column<Agent>[] = [
  { title: 'Used', cell: ({ used_resources: used }) => formatResources(used) },
  { title: 'Total', cell: ({ resources }) => formatResources(resources) },
  {
    title: 'Attributes',
    cell: ({ attributes }) =>
      Object.entries(attributes)
        .map(([name, value]) => `${name}:${value}`)
        .join(', '),
  },
  registeredColumn,
  { title: 'Version', cell: ({ version }) => version },
  idColumn,
];

const agentColumns: Column<AgentRow>[] = [
  { title: 'Node', cell: ({ name }) => <strong>{name}</strong> },
  { title: 'State', cell: ({ text, tone }) => <span class={`condition ${tone}`}>{text}</span> },
  ...registeredAgentColumns.map(({ title, cell }) => ({ title, cell: ({ agent }: AgentRow) => agent && cell(agent) })),
];

export function AgentsView() {
  const nodes = cluster.value?.nodes ?? [];
  const isCurrent = isMesosCurrent.value && agents.value !== undefined;
  const toRow = (name: string, agent?: Agent): AgentRow => {
    const node = nodes.find((each) => each.name === name);
    return { name, agent, ...judgeAgent(node, agent, isCurrent) };
  };
  const registered = (agents.value ?? []).map((agent) =>
    toRow(findNode.value(agent.hostname, agent.id)?.name ?? agentNames.value.get(agent.id) ?? '', agent),
  );
  const unlisted = nodes.filter((node) => registered.every(({ name }) => name !== node.name));
  const rows = [...registered, ...unlisted.map(({ name }) => toRow(name))];
  rows.sort((a, b) => a.name.localeCompare(b.name, 'en', { numeric: true }));
  return (
    <Listing
      label="Agents"
      items={{ value: agents.value || rows.length > 0 ? rows : undefined, error: undefined }}
      columns={agentColumns}
      keyOf={({ name, agent }) => agent?.id ?? name}
      empty="No agent has registered with the master."
    />
  );
}

interface Role {
  readonly name: string;
  readonly weight: number;
  readonly frameworks: readonly string[];
  readonly resources: AgentResources;
}

const roleColumns: Column<Role>[] = [
  { title: 'Name', cell: ({ name }) => <strong>{name}</strong> },
  { title: 'Weight', number: true, cell: ({ weight }) => weight },
  { title: 'Frameworks', number: true, cell: ({ frameworks }) => frameworks.length },
  { title: 'Allocated', cell: ({ resources }) => formatResources(resources) },
];

export function RolesView() {
  const { value, error } = useResource(
    async (signal) => (await getJson<{ roles: Role[] }>('mesos/roles', signal)).roles,
    [mesosChanges.value],
  );
  return (
    <Listing
      label="Roles"
      items={{ value, error }}
      columns={roleColumns}
      keyOf={({ name }) => name}
      empty="No role is in use."
    />
  );
}

const offerColumns: Column<Offer & { to: string }>[] = [
  { title: 'Framework', cell: ({ to }) => <strong>{to}</strong> },
  { title: 'Agent', cell: ({ slave_id: agent }) => agentNames.value.get(agent) ?? agent },
  { title: 'Offers', cell: ({ resources }) => formatResources(resources) },
  idColumn,
];

export function OffersView() {
  const { value, error } = useFrameworks();
  const offers = value?.frameworks.flatMap(({ name, offers: all }) => all.map((offer) => ({ ...offer, to: name })));
  return (
    <Listing
      label="Offers"
      items={{ value: offers, error }}
      columns={offerColumns}
      keyOf={({ id }) => id}
      empty="No offer is open. A framework answers most of them at once."
    />
  );
}
