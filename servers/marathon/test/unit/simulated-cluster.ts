// A strict Marathon's core with a simulated master, in fake time. An app's command says how its tasks behave.
import { okResult } from '#protocols/marathon/definition/problem';
import type { AppDefinition, AppInfo, MarathonInfo, QueueItem } from '#protocols/marathon/types';
import type { Offer, Resource, SchedulerCall, TaskInfo, TaskState } from '#protocols/mesos/types';
import type { UpgradeEffects } from '#protocols/operations/failed-upgrades';
import { runToCompletion } from '#support/async/time-slices';
import { submitChange } from '../../src/core/changes.ts';
import { listDeploymentInfos } from '../../src/core/deployments.ts';
import { healthOf } from '../../src/core/health.ts';
import { handleMesosEvent, handleProbeResult, handleWritesStored } from '../../src/core/inputs.ts';
import { instancesOf } from '../../src/core/instances.ts';
import { replaceTasks } from '../../src/core/kills.ts';
import { taskJson } from '../../src/model/app-info.ts';
import { putApps } from '../../src/model/group.ts';
import { parseTaskId } from '../../src/model/ids.ts';
import { applyToReserved } from '../conformance/fake-master.ts';
import { lead } from './leading.ts';
import { accepted } from './model/make.ts';

/** An `unready` task passes its health check, but not its readiness check. A `slow` one works after a long start. */
export type Behaviour = 'works' | 'slow' | 'crashes' | 'unhealthy' | 'unready';

interface SimulatedTask {
  info: TaskInfo;
  behaviour: Behaviour;
  state: TaskState;
  runsAt: number;
  worksAt: number;
  endsAt: number;
  isKilled: boolean;
}

export const tickMs = 100;
const agent = { value: 'agent' };

export function createSimulatedCluster(random: () => number) {
  const leader = lead({}, { mesos_role: 'dev', mesos_authentication_principal: 'marathon' });
  const { marathon, act, calls, probes, events } = leader;
  Object.assign(marathon.options, { isStrict: true });
  const tasks = new Map<string, SimulatedTask>();
  const world = { now: 0, reserved: [] as Resource[], nextPort: 1000, wipedVolumeCount: 0 };
  const store = () => act((current) => handleWritesStored(current, current.afterStore.length));
  const isWorking = ({ state, worksAt, isKilled }: SimulatedTask) =>
    state === 'TASK_RUNNING' && world.now >= worksAt && !isKilled;

  function launch(info: TaskInfo): void {
    const behaviour = info.command!.value!.split(' ')[0] as Behaviour;
    const runsAt = world.now + random() * 1000;
    const startMs = { works: 1000, slow: 8000, unready: 1000 }[behaviour as string] ?? Number.POSITIVE_INFINITY;
    const endsAt = behaviour === 'crashes' ? runsAt + random() * 1000 : Number.POSITIVE_INFINITY;
    const task = { info, behaviour, runsAt, worksAt: runsAt + (0.5 + random()) * startMs, endsAt, isKilled: false };
    tasks.set(info.task_id.value, { ...task, state: 'TASK_STAGING' });
  }

  function handleCall({ accept, kill }: SchedulerCall): void {
    const operations = accept?.operations ?? [];
    world.reserved = operations.reduce(applyToReserved, world.reserved);
    for (const info of operations.flatMap((each) => each.launch?.task_infos ?? [])) launch(info);
    const task = kill && tasks.get(kill.task_id.value);
    if (task && !task.isKilled) Object.assign(task, { isKilled: true, endsAt: world.now + random() * 3000 });
  }

  function advanceTask(task: SimulatedTask): void {
    const endState = task.isKilled ? 'TASK_KILLED' : 'TASK_FAILED';
    const liveState = world.now >= task.runsAt ? 'TASK_RUNNING' : 'TASK_STAGING';
    const state = world.now >= task.endsAt ? endState : liveState;
    if (state === task.state) return;
    task.state = state;
    if (state === endState) tasks.delete(task.info.task_id.value);
    const status = { task_id: task.info.task_id, state, agent_id: agent } as const;
    act((current) => handleMesosEvent(current, { type: 'UPDATE', update: { status } }));
  }

  function answerProbes(): void {
    for (const probe of probes.splice(0)) {
      const { port, pathname } = new URL(probe.url);
      const hasPort = ({ ranges }: Resource) => ranges?.range?.some(({ begin }) => begin === Number(port));
      const task = [...tasks.values()].find(({ info }) => info.resources?.some(hasPort));
      const passes = task && isWorking(task) && !(task.behaviour === 'unready' && pathname === '/ready');
      const result = { responded: true, status: passes ? 200 : 500, contentType: '', body: '' } as const;
      act((current) => handleProbeResult(current, probe, result));
    }
  }

  /** Each offer has a port of its own, and the reservations that no task uses. */
  function sendOffer(): void {
    const common = { role: '*', allocation_info: { role: 'dev' } };
    const scalar = (name: string, value: number): Resource => ({ name, type: 'SCALAR', scalar: { value }, ...common });
    const port = world.nextPort++;
    const labelsOf = (each: Resource) => JSON.stringify((each.reservation ?? each.reservations?.at(-1))?.labels);
    const usedLabels = [...tasks.values()].flatMap(({ info }) => info.resources ?? []).map(labelsOf);
    const offer: Offer = {
      id: { value: `offer-${port}` },
      framework_id: { value: 'F' },
      agent_id: agent,
      hostname: 'node',
      allocation_info: common.allocation_info,
      resources: [
        ...[scalar('cpus', 4), scalar('mem', 4096), scalar('disk', 4096)],
        { name: 'ports', type: 'RANGES', ranges: { range: [{ begin: port, end: port }] }, ...common },
        ...world.reserved.filter((each) => !usedLabels.includes(labelsOf(each))),
      ],
    };
    act((current) => handleMesosEvent(current, { type: 'OFFERS', offers: { offers: [offer] } }));
    store();
  }

  const versions = new Map<string, AppDefinition>();
  const effects: UpgradeEffects = {
    info: async () => ({ version: '1.11.24' }) as MarathonInfo,
    deployments: async () => listDeploymentInfos(marathon),
    queue: async () => [...marathon.queue].map(([id, { ids }]) => ({ app: { id }, count: ids.size }) as QueueItem),
    async findApp(id) {
      const listed = instancesOf(marathon, id).flatMap(
        (each) => taskJson({ id }, each, healthOf(marathon, each.id)) ?? [],
      );
      return { ...marathon.specs.get(id), tasks: listed } as AppInfo;
    },
    findVersion: async (_id, version) => versions.get(version) as AppInfo,
    async wipeTasks(ids) {
      const victims = ids.flatMap((id) => marathon.instances.get(parseTaskId(id)!.instanceId) ?? []);
      world.wipedVolumeCount += victims.filter(({ reservation }) => reservation).length;
      act((current) => replaceTasks(current, victims, true));
    },
  };

  return {
    world,
    events,
    effects,
    /** Sends a forced change. */
    deploy(app: AppDefinition): void {
      const change = {
        id: app.id,
        force: true,
        apply: (root, now) => okResult(putApps(root, [app], now)),
      } as Parameters<typeof submitChange>[1];
      act((current) => accepted(runToCompletion(submitChange(current, change))));
      const stored = marathon.specs.get(app.id) as AppDefinition;
      versions.set(stored.version, stored);
      store();
    },
    tick(): void {
      world.now += tickMs;
      leader.pass(tickMs);
      sendOffer();
      for (const call of calls.splice(0)) handleCall(call);
      for (const task of [...tasks.values()]) advanceTask(task);
      answerProbes();
      for (const call of calls.splice(0)) handleCall(call);
    },
    isDeploying: () => marathon.deployments.size > 0,
    /** Counts the tasks that would serve a request. */
    countServing: () => [...tasks.values()].filter((task) => isWorking(task) && task.behaviour !== 'unready').length,
  };
}
