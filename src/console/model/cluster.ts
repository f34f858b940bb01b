import type { ConsoleCluster, ConsoleNode } from '#protocols/devcluster/console';
import { findOutage, type Outage } from '../../components/outage.ts';
import { isUnresponsive, toNodeState } from './down-nodes.ts';

/** A change of the cluster that the user should see. */
export interface ClusterChange {
  readonly tone: 'bad' | 'good' | 'plain';
  readonly text: string;
}

/** What happened to the nodes between two states of the cluster. */
export function listNodeChanges(before: ConsoleCluster, after: ConsoleCluster): ClusterChange[] {
  return after.nodes.flatMap((node): ClusterChange[] => {
    const old = before.nodes.find(({ name }) => name === node.name);
    if (!old) return [{ tone: 'good', text: `${node.name} is new` }];
    // The console doesn't know the state of a node that is a container, only whether its services respond.
    if (node.state === undefined) {
      const { down } = toNodeState(node);
      if (toNodeState(old).down === down) return [];
      return [
        down
          ? { tone: 'bad', text: `${node.name} doesn’t answer` }
          : { tone: 'good', text: `${node.name} answers again` },
      ];
    }
    if (old.state === node.state) return [];
    if (node.state === 'running') return [{ tone: 'good', text: `${node.name} runs again` }];
    return [{ tone: 'bad', text: `${node.name} ${stateTexts[node.state] ?? `is ${node.state}`}` }];
  });
}

/** The names of the leading nodes, by component. */
export type Leaders = Readonly<Record<string, string>>;

export function findLeaders({ nodes }: ConsoleCluster): Leaders {
  return Object.fromEntries(
    nodes.flatMap(({ name, services }) =>
      services.filter(({ leader }) => leader).map((each) => [each.component, name]),
    ),
  );
}

/** Lists the components that another node leads now. A missing leader is no change, since it may only be slow. */
export function listLeaderChanges(
  lastKnown: Leaders,
  current: Leaders,
  titleOf: (component: string) => string,
): ClusterChange[] {
  return Object.entries(current).flatMap(([component, leader]): ClusterChange[] => {
    const oldLeader = lastKnown[component];
    if (oldLeader === undefined || oldLeader === leader) return [];
    return [{ tone: 'good', text: `${titleOf(component)}: ${leader} leads, after ${oldLeader}` }];
  });
}

const stateTexts: Readonly<Record<string, string>> = {
  failed: 'has failed',
  stopped: 'was stopped',
  paused: 'is paused',
  partitioned: 'is cut off from the others',
};

/** What is down, with commands that name the cluster. */
export function outageOf({ name: cluster, nodes, target }: ConsoleCluster): Outage | undefined {
  if (target !== undefined) return undefined;
  return findOutage(
    nodes.map(({ name, state, services }) => ({
      name,
      state: state ?? (isUnresponsive({ services }) ? 'unreachable' : 'running'),
      services: services.map(({ component, state }) => ({
        component,
        // ZooKeeper and Marathon also don't respond during an election, so they may not be stopped.
        isStopped: state === 'down' && component !== 'zookeeper' && component !== 'marathon',
      })),
    })),
    {
      startAll: () => `\`devcluster -c ${cluster} start\``,
      start: (name) => `\`devcluster -c ${cluster} start ${name}\``,
      heal: (node) => `\`devcluster -c ${cluster} node heal ${node}\``,
    },
  );
}

/** Lists the nodes and agents that are down, and says whether these are all of the cluster's agents. */
export function absentAgents(cluster: ConsoleCluster | undefined): { names: string[]; isAll: boolean } {
  const { down = [] } = (cluster && outageOf(cluster)) ?? {};
  const names = down.filter((name) => !name.includes('/') || name.endsWith('/mesos-agent'));
  return { names, isAll: names.length > 0 && names.length === cluster?.nodes.length };
}

/** The node whose console has this origin. Its address in the cluster may be another one. */
export function nodeServing({ nodes }: ConsoleCluster, origin: string): ConsoleNode | undefined {
  return nodes.find(({ services }) =>
    services.some(({ component, url }) => component === 'console' && url && new URL(url).origin === origin),
  );
}

/**
 * Whether the console at this origin reaches none of the nodes that should be running: they are down, or its own node
 * is cut off.
 */
export function isIsolated(cluster: ConsoleCluster, origin: string): boolean {
  const self = nodeServing(cluster, origin);
  const others = cluster.nodes.filter(
    (node) => node !== self && (node.state === undefined || node.state === 'running') && node.services.length > 0,
  );
  return self !== undefined && others.length > 0 && others.every(isUnresponsive);
}

/** A console on a partitioned node reports the services of all other nodes as down, but it only can't see them. */
export function hideUnseenServices(cluster: ConsoleCluster, origin: string): ConsoleCluster {
  const self = nodeServing(cluster, origin);
  if (self?.state !== 'partitioned') return cluster;
  const nodes = cluster.nodes.map((node) =>
    node !== self && (node.state === 'running' || node.state === 'partitioned')
      ? { ...node, services: node.services.map(({ state: _state, slow: _slow, ...service }) => service) }
      : node,
  );
  return { ...cluster, nodes };
}

/** An agent's state in a word, with its colour. */
export interface AgentState {
  readonly text: string;
  readonly tone: 'good' | 'bad' | 'checking';
}

/**
 * The master notices a lost agent late, and a cut-off master never does, so the state of the node comes first.
 * @param agent the master's entry, if it has one
 * @param isCurrent whether the master's list still holds
 */
export function judgeAgent(
  node: ConsoleNode | undefined,
  agent: { readonly active: boolean } | undefined,
  isCurrent: boolean,
): AgentState {
  if (node && toNodeState(node).down) return { text: node.state ?? 'doesn’t answer', tone: 'bad' };
  if (node?.services.some(({ component, state }) => component === 'mesos-agent' && state === 'down'))
    return { text: 'down', tone: 'bad' };
  if (!isCurrent) return { text: 'checking', tone: 'checking' };
  if (!agent) return { text: 'not registered', tone: 'bad' };
  return agent.active ? { text: 'active', tone: 'good' } : { text: 'lost', tone: 'bad' };
}

/** The name of the node with the leading service of this kind. */
export function leaderOf(cluster: ConsoleCluster, component: string): string | undefined {
  return cluster.nodes.find(({ services }) => services.some((each) => each.component === component && each.leader))
    ?.name;
}

/** Lists the load balancers by their nodes' names. `absence` is the sentence for a cluster that is known to have none. */
export function findBalancers(cluster: ConsoleCluster | undefined) {
  const balancers = (cluster?.nodes ?? []).flatMap(({ name, services }) =>
    services.filter(({ component }) => component === 'load-balancer').map(({ state }) => ({ name, state })),
  );
  const absence = cluster?.target
    ? 'The console doesn’t know the load balancers of a target.'
    : 'This cluster has no load balancer. “loadBalancer: true” in devcluster.yml adds one.';
  return { balancers, absence: cluster && balancers.length === 0 ? absence : undefined };
}
