import { posix } from 'node:path';
import { encodeServerSettings } from '#protocols/devcluster/server-settings';
import { httpJson } from '#support/http/client';
import {
  addressVariables,
  buildServicePlan,
  type ComponentContext,
  consoleVariables,
  jsonpVariables,
  mergeSettings,
  publishedAddress,
  zkUrl,
} from './context.ts';
import {
  type ComponentDefinition,
  type Health,
  type MasterRegistry,
  notReady,
  type ProbeLimits,
} from './definition.ts';
import { selectTimingSettings } from './timing.ts';
import type { ServicePlan } from './types.ts';

/** The ZooKeeper path at which masters are elected and found. */
export const mesosPath = '/mesos';

/**
 * Plans a Mesos master, which is configured by flags and elected through ZooKeeper at `/mesos`. It is ready when it
 * knows a leader.
 */
function plan(context: ComponentContext): ServicePlan<{ url: string }> {
  const { nodeAllocation, control, config } = context;
  const url = publishedAddress(nodeAllocation, 'mesos-master');
  const userSettings = config.components['mesos-master'];
  const flags = mergeSettings(
    {
      zk: zkUrl(context, mesosPath),
      quorum: Math.floor(control.length / 2) + 1,
      work_dir: posix.join(nodeAllocation.dataDir, 'mesos-master'),
      ip: nodeAllocation.address,
      port: nodeAllocation.ports['mesos-master'],
      hostname: nodeAllocation.address,
      hostname_lookup: 'false',
      cluster: config.name,
      ...selectTimingSettings('mesos-master', context),
      // An upstream leader ends when its ZooKeeper session expires, and two seconds don't outlast an election there.
      // Mesos advises a session below the agents' total ping timeout, but only to save attempts to register with a lost
      // leader. Source: `agent_ping_timeout` in src/master/flags.cpp.
      ...(context.engine === 'mesos' && { zk_session_timeout: undefined }),
    },
    userSettings,
    'MESOS_',
  );
  return buildServicePlan('mesos-master', context, {
    args: [...flags].map(([name, value]) => `--${name}=${value}`),
    env: {
      ...jsonpVariables(context),
      ...addressVariables(context),
      ...consoleVariables(context),
      ...(context.engine === 'embedded' ? encodeServerSettings(selectTimingSettings('new master', context)) : {}),
    },
    // As the first process of a container it would ignore SIGTERM.
    container: { init: true, capabilities: { add: [], drop: ['ALL'] } },
    url,
    probe: { url },
  });
}

/**
 * The leader responds with its summary. The other masters redirect to it (307), or respond with 503 if there is no
 * leader.
 */
async function probe({ url }: { url: string }, limits: ProbeLimits): Promise<Health> {
  const reply = await httpJson<StateSummary>(`${url}/state-summary`, limits);
  if (reply.status === 307) return { ready: true, leader: false };
  if (reply.status === 503) return notReady(reply.text.trim() || 'it knows no leader');
  if (reply.status !== 200 || !reply.json) return notReady(`/state-summary answered ${reply.status}`);
  const unenforced = reply.json.devcluster_unenforced?.join(', ').replace('windows', 'maintenance windows');
  const troubles = unenforced && [`the master stores ${unenforced}, but they don't shape its offers`];
  return { ready: true, leader: true, register: summarise(reply.json), ...(troubles && { troubles }) };
}

interface StateSummary {
  /** The kinds of policies that are set on an embedded master. */
  devcluster_unenforced?: string[];
  slaves?: { pid: string; active?: boolean; deactivated?: boolean; TASK_RUNNING?: number }[];
  frameworks?: { name: string; active?: boolean; TASK_RUNNING?: number }[];
}

function summarise({ slaves = [], frameworks = [] }: StateSummary): MasterRegistry {
  return {
    // An agent that an operator has deactivated is still registered.
    agents: new Set(
      slaves
        .filter(({ active, deactivated }) => active !== false || deactivated)
        .map(({ pid }) => pid.slice(pid.indexOf('@') + 1)),
    ),
    frameworks: frameworks.map(({ name, active }) => ({ name, active: active !== false })),
    tasksRunning: frameworks.reduce((sum, framework) => sum + (framework.TASK_RUNNING ?? 0), 0),
  };
}

export const mesosMaster: ComponentDefinition<{ url: string }> = {
  plan,
  probe,
  keepsRegister: true,
  async figures(leader) {
    const { agents, frameworks, tasksRunning = null } = leader?.register ?? {};
    return { agents: agents?.size ?? null, frameworks: frameworks?.length ?? null, tasksRunning };
  },
  variables: (zookeeper) => ({ MESOS_MASTER: `zk://${zookeeper}${mesosPath}` }),
};
