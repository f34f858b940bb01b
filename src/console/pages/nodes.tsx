import { useState } from 'preact/hooks';
import './nodes.css';
import type { ConsoleCluster, ConsoleNode, ConsoleService, NodeActionResult } from '#protocols/devcluster/console';
import { usesResources } from '../../features/diagnosis/lost-nodes.ts';
import { actOnNode, type NodeAction } from '../data/actions.ts';
import { findNodeName } from '../data/addresses.ts';
import { type Agent, agents } from '../data/agents.ts';
import { areNodesCurrent, isUpToDate } from '../data/coverage.ts';
import { componentTitle, isMarathonUnavailable } from '../data/live.ts';
import { apps, cluster, clusterChanges, loaded, pods } from '../data/store.ts';
import { isIsolated, nodeServing, outageOf } from '../model/cluster.ts';
import { mayHideTasks, toNodeState } from '../model/down-nodes.ts';
import { formatCpus, formatMemory, formatTime, plural } from '../model/format.ts';
import { formatRoute } from '../model/routes.ts';
import { ActionButton } from '../parts/action-button.tsx';
import { Choices } from '../parts/choices.tsx';
import { Copyable } from '../parts/copyable.tsx';
import { Dialog } from '../parts/dialog.tsx';
import { Loading } from '../parts/loading.tsx';
import { Meter } from '../parts/meter.tsx';
import { performAction } from '../parts/notices.tsx';

export function NodesPage() {
  const currentCluster = cluster.value;
  if (!currentCluster) return <Loading what="the nodes" />;
  const { nodes, runtime, engine, version, target } = currentCluster;
  return (
    <div class="page">
      <header>
        <h1>Cluster</h1>
        <span class="soft">
          {plural(nodes.length, 'node')}, {[runtime, engine].filter(Boolean).join(', ')}, devcluster {version}
        </span>
      </header>
      <ul class="nodes">
        {nodes.map((node) => (
          <Node key={node.name} node={node} currentCluster={currentCluster} />
        ))}
      </ul>
      <ClusterChanges
        canFail={target === undefined && currentCluster.nodes.length > 1 && outageOf(currentCluster) === undefined}
      />
    </div>
  );
}

const stateTones: Readonly<Record<string, string>> = {
  running: 'good',
  checking: 'checking',
  paused: 'waiting',
  partitioned: 'waiting',
  stopped: 'stopped',
  failed: 'bad',
};

function Node({ node, currentCluster }: { node: ConsoleNode; currentCluster: ConsoleCluster }) {
  const { name, address, services } = node;
  const state = node.state === 'running' && !areNodesCurrent.value ? 'checking' : node.state;
  const { down } = toNodeState(node);
  const agent = agents.value?.find(({ attributes, hostname }) => attributes.node === name || hostname === address);
  return (
    <li class="panel node" aria-label={name}>
      <header>
        <h2>{name}</h2>
        {state && <span class={`condition ${stateTones[state]}`}>{state}</span>}
        {!state && down && <span class="condition bad">doesn’t answer</span>}
        <span class="grow" />
        <span class="soft small mono">{address}</span>
      </header>
      <ul class="services">
        {services.map((service) => (
          <Service key={service.component} service={service} node={name} />
        ))}
      </ul>
      <Load agent={agent} node={node} />
      {currentCluster.faults === true && <Faults node={node} currentCluster={currentCluster} />}
      {currentCluster.faults !== true && currentCluster.target === undefined && (
        <Commands node={node} currentCluster={currentCluster} />
      )}
    </li>
  );
}

function Service({ service: { component, state, slow, leader }, node }: { service: ConsoleService; node: string }) {
  return (
    <li>
      <a
        class={`condition ${slow ? 'waiting' : toneOfService(state)}`}
        href={formatRoute({ page: 'internals', section: 'services', item: `${node}/${component}` })}
      >
        {componentTitle(component)}
        {state === 'down' && ' is down'}
        {slow && ' is slow to respond'}
      </a>
      {leader && <span class="badge busy">leads</span>}
    </li>
  );
}

function toneOfService(state: ConsoleService['state']): string {
  if (state === 'down') return 'bad';
  return state === 'running' && areNodesCurrent.value ? 'good' : 'checking';
}

function describeTaskCount(node: ConsoleNode, count: number): string {
  if (!loaded.value && !isMarathonUnavailable.value) return 'Loading its tasks…';
  const isKnown = loaded.value && !mayHideTasks(node) && (isUpToDate.value || toNodeState(node).down);
  return isKnown ? plural(count, 'task') : 'Tasks unknown';
}

const maxListedApps = 6;

/** The resources in use on a node. */
function Load({ agent, node }: { agent: Agent | undefined; node: ConsoleNode }) {
  const { name, down } = toNodeState(node);
  const isHere = (host = '', agentId?: string) => findNodeName(host, agentId) === name;
  const ofApps = [...apps.value.values()].map(({ id, tasks = [] }) => ({
    id,
    count: tasks.filter((task) => usesResources(task) && isHere(task.host, task.slaveId)).length,
  }));
  // Each container of a pod is a task.
  const ofPods = [...pods.value.values()].map(({ id, instances }) => ({
    id,
    count: instances
      .flatMap(({ agentHostname, agentId, containers }) => (isHere(agentHostname, agentId) ? containers : []))
      .filter(({ status }) => usesResources({ state: status })).length,
  }));
  const workloadsOnNode = [...ofApps, ...ofPods].filter(({ count }) => count > 0);
  const tasks = workloadsOnNode.reduce((sum, { count }) => sum + count, 0);
  const { resources, used_resources: used } = agent ?? {};
  // The attributes for constraints, besides the node's name.
  const attributes = Object.entries(agent?.attributes ?? {}).filter(([attribute]) => attribute !== 'node');
  return (
    <div class="load">
      {resources && used && agent?.active && !down && (
        <dl>
          <dt>CPU</dt>
          <dd>
            {formatCpus(used.cpus)} of {formatCpus(resources.cpus)}
            <Meter used={used.cpus} total={resources.cpus} label={`${formatCpus(used.cpus)} cpus taken`} />
          </dd>
          <dt>Memory</dt>
          <dd>
            {formatMemory(used.mem)} of {formatMemory(resources.mem)}
            <Meter used={used.mem} total={resources.mem} label={`${formatMemory(used.mem)} taken`} />
          </dd>
        </dl>
      )}
      {attributes.length > 0 && (
        <p class="soft small">
          {attributes.map(([attribute, value]) => (
            <span key={attribute}>
              {attribute}: {value}
            </span>
          ))}
        </p>
      )}
      <p>
        <strong>{describeTaskCount(node, tasks)}</strong>{' '}
        {workloadsOnNode.slice(0, maxListedApps).map(({ id, count }) => (
          <a key={id} href={formatRoute({ page: 'app', id, tab: 'output' })}>
            {id}
            {count > 1 && ` ×${count}`}
          </a>
        ))}
        {workloadsOnNode.length > maxListedApps && (
          <span class="soft">and {plural(workloadsOnNode.length - maxListedApps, 'more app')}</span>
        )}
      </p>
    </div>
  );
}

const actions: Readonly<Record<NodeAction, { title: string; means: string; done: string }>> = {
  kill: { title: 'Kill', means: 'Ends everything on it at once, as a power cut does', done: 'was killed' },
  pause: { title: 'Pause', means: 'Freezes everything on it, as on a machine that hangs', done: 'is paused' },
  resume: { title: 'Resume', means: 'Everything on it continues', done: 'continues' },
  partition: {
    title: 'Partition',
    means: 'Keeps it running, but out of reach of the other nodes',
    done: 'is partitioned',
  },
  heal: { title: 'Heal', means: 'Reconnects it to the other nodes', done: 'reaches the others again' },
  start: { title: 'Start', means: 'Starts whatever isn’t running', done: 'has started' },
};

function listPossibleActions(node: ConsoleNode, currentCluster: ConsoleCluster): NodeAction[] {
  const { state } = node;
  // The console can't tell why a container doesn't respond, so it offers every remedy.
  if (state === undefined && toNodeState(node).down) return ['start', 'resume', 'heal'];
  // A container that reaches no other node may be the one that is partitioned.
  const isServing = node === nodeServing(currentCluster, location.origin);
  if (state === undefined && isServing && isIsolated(currentCluster, location.origin)) return ['heal', 'kill'];
  if (state === 'paused') return ['resume', 'kill'];
  if (state === 'partitioned') return ['heal', 'kill'];
  if (state === 'failed' || state === 'stopped') return ['start'];
  return ['kill', 'pause', 'partition'];
}

function describeWaitingApps({ waitingApps = [] }: NodeActionResult = {}): string {
  if (waitingApps.length === 0) return '';
  return waitingApps.length === 1
    ? `, but ${waitingApps[0]} isn’t back yet`
    : `, but ${waitingApps.length} apps aren’t back yet`;
}

function Faults({ node, currentCluster }: { node: ConsoleNode; currentCluster: ConsoleCluster }) {
  const { name } = node;
  const isOtherDown = currentCluster.nodes.some((other) => other !== node && toNodeState(other).down);
  const [isConfirming, setConfirming] = useState(false);
  const act = (action: NodeAction) =>
    performAction(
      (result) => `${name} ${actions[action].done}${describeWaitingApps(result as NodeActionResult | undefined)}`,
      () => actOnNode(name, action),
    );
  return (
    <footer class="line">
      {listPossibleActions(node, currentCluster).map((action) => (
        <ActionButton
          key={action}
          class={`button small ${action === 'kill' ? 'danger' : ''}`}
          title={actions[action].means}
          onClick={() => (action === 'kill' ? setConfirming(true) : act(action))}
        >
          {actions[action].title}
          <span class="unseen"> {name}</span>
        </ActionButton>
      ))}
      {isConfirming && (
        <Dialog
          title={`Kill ${name}?`}
          action="Kill"
          danger
          onClose={() => setConfirming(false)}
          onDo={() => act('kill')}
        >
          <p>
            Everything on it ends at once, as in a power cut.{' '}
            {isOtherDown
              ? 'Another node is down already, so the rest may be too few to take over.'
              : 'The other nodes take over what it led, and Marathon starts its tasks elsewhere.'}{' '}
            “Start” brings it back.
          </p>
        </Dialog>
      )}
    </footer>
  );
}

/** Shows the command line for faults that the console can't inject itself. */
function Commands({ node, currentCluster }: { node: ConsoleNode; currentCluster: ConsoleCluster }) {
  const { name } = node;
  const possible = listPossibleActions(node, currentCluster);
  const [chosen, choose] = useState<NodeAction>('kill');
  const action = possible.includes(chosen) ? chosen : (possible[0] as NodeAction);
  return (
    <footer class="line">
      <span class="soft small">Command to:</span>
      <Choices
        label={`What to do with ${name}`}
        options={possible.map((each) => [each, actions[each].title])}
        chosen={action}
        onChoose={choose}
      />
      <Copyable
        text={`devcluster --cluster ${currentCluster.name} ${action === 'start' ? 'start' : `node ${action}`} ${name}`}
      />
    </footer>
  );
}

function ClusterChanges({ canFail }: { canFail: boolean }) {
  return (
    <section class="panel" aria-labelledby="happenings">
      <header>
        <h2 id="happenings">What happened</h2>
        <span class="soft">since you opened this page</span>
      </header>
      {clusterChanges.value.length === 0 ? (
        <p class="empty">Nothing yet.{canFail && ' Kill a node, and watch the others take over.'}</p>
      ) : (
        <ol class="happenings" aria-live="polite">
          {clusterChanges.value.map(({ at, tone, text }) => (
            <li key={at + text}>
              <time class="soft">{formatTime(at)}</time>
              <span class={`condition ${tone}`}>{text}</span>
            </li>
          ))}
        </ol>
      )}
    </section>
  );
}
