// What users are told when nodes with upstream Mesos stop, start or are lost.

import { readFileSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import type { PodStatus } from '#protocols/marathon/pods';
import type { AppInfo, Task } from '#protocols/marathon/types';
import type { Workload } from '#protocols/marathon/workload';
import type { MesosClient } from '../../../../src/clients/mesos.ts';
import { applyDefaults } from '../../../../src/config/defaults.ts';
import type { RawConfig } from '../../../../src/config/types.ts';
import { partialActivity } from '../../../../src/features/activity/partial.ts';
import { judgeWorkload } from '../../../../src/features/app-state/judge.ts';
import { toListedApp } from '../../../../src/features/app-state/listing.ts';
import type { MarathonResponses } from '../../../../src/features/diagnosis/cause.ts';
import { createEvidence } from '../../../../src/features/diagnosis/create-evidence.ts';
import { diagnoseApps } from '../../../../src/features/diagnosis/diagnose.ts';
import { makePlan } from '../../../../src/topology/plan.ts';
import { makeAllocation } from '../../cluster/fakes.ts';
import { createFakeEvidence } from '../fake-evidence.ts';

const recorded = JSON.parse(
  readFileSync(new URL('../../../fixtures/marathon/troubles.json', import.meta.url), 'utf8'),
) as MarathonResponses;
const crashed = recorded.apps.find(({ id }) => id === '/crash')!;
const failure = crashed.lastTaskFailure!;
const dayMs = 86_400_000;
const responsesWith = (more: Partial<MarathonResponses>) => ({
  apps: [],
  pods: [],
  queue: [],
  deployments: [],
  ...more,
});

/** An app without a health check, whose previous task has failed with this message. */
function restartedApp(message: string, task: Partial<Task> = {}): AppInfo {
  const id = failure.taskId.replace(/31$/, '32');
  const startedAt = new Date().toISOString();
  const tasks = [{ ...crashed.tasks![0]!, id, state: 'TASK_RUNNING', startedAt, ...task }];
  const tasksRunning = tasks[0]!.state === 'TASK_RUNNING' ? 1 : 0;
  return { ...crashed, tasks, tasksRunning, deployments: [], lastTaskFailure: { ...failure, message } };
}

function diagnose(responses: Partial<MarathonResponses>, ranMsOf: (taskId: string) => number) {
  const ends = async () => (taskId: string) => ({ state: 'TASK_FAILED', ranMs: ranMsOf(taskId) });
  return diagnoseApps(responsesWith(responses), createFakeEvidence({ ends }));
}

describe.each([
  'Executor terminated',
  'Container terminated',
  'Container killed',
  'Abnormal executor termination: unknown container',
])('a task that a restarted agent reports as failed with "%s"', (message) => {
  it("needn't be outlasted by the next task", async () => {
    expect(await diagnose({ apps: [restartedApp(message)] }, () => dayMs)).toEqual([]);
  });

  it("isn't blamed while the next task starts", async () => {
    const app = restartedApp(message, { state: 'TASK_STAGING' });
    expect(await diagnose({ apps: [app] }, () => 20_000)).toMatchObject([{ kind: 'starting', hopeless: false }]);
  });

  it("isn't blamed in a pod", async () => {
    const containers = [{ containerId: 'mail.instance-1.smtp.1', lastKnownState: 'TASK_FAILED' }];
    const spec = { scaling: { instances: 1 }, containers: [] };
    const pod = { id: '/mail', spec, instances: [], terminationHistory: [{ message, containers }] };
    expect(await diagnose({ pods: [pod as unknown as PodStatus] }, () => dayMs)).toMatchObject([{ kind: 'starting' }]);
  });

  it("isn't a crash in the history of an upstream Marathon", () => {
    expect(partialActivity([restartedApp(message)], {}).entries.map(({ type }) => type)).not.toContain('crash');
  });

  it('is a crash if it never ran, or has a custom executor', async () => {
    const app = restartedApp(message, { state: 'TASK_STAGING' });
    expect(await diagnose({ apps: [app] }, () => 0)).toMatchObject([{ kind: 'ended' }]);
    expect(await diagnose({ apps: [{ ...app, executor: '/opt/run' }] }, () => 3000)).toMatchObject([{ kind: 'ended' }]);
  });
});

it.each(['Unreachable agent re-reregistered', 'Unknown agent reregistered'])(
  'doesn\'t count a task as crashed that the master reports with "%s" when its node returns',
  async (message) => {
    for (const app of [restartedApp(message), { ...restartedApp(message), executor: '/opt/run' }]) {
      expect(await diagnose({ apps: [app] }, () => dayMs)).toEqual([]);
      expect(partialActivity([app], {}).entries.map(({ type }) => type)).not.toContain('crash');
    }
  },
);

it("doesn't give up on the first crash after days that each ended with the node's stop", async () => {
  const app = restartedApp('Command exited with status 1');
  const diagnoses = await diagnose({ apps: [app] }, (taskId) => (taskId === failure.taskId ? 500 : dayMs));
  expect(diagnoses).toMatchObject([{ kind: 'ended', hopeless: false }]);
});

describe('an app on a node that was lost with the leading master', () => {
  async function explain(
    engine: 'mesos' | 'embedded',
    raw: RawConfig,
    awaitedAgent: string,
    partitioned: string[] = [],
  ) {
    const config = applyDefaults(raw, 'test');
    const allocation = { ...makeAllocation(config), imageSet: 'clusterd' as const };
    const plan = makePlan({ config, allocation, runtime: 'docker', engine });
    const { address, taskPorts } = plan.nodes[0]!.allocation;
    const { lastTaskFailure: _, ...app } = restartedApp('', { host: address, ports: [taskPorts.begin], slaveId: 'S1' });
    const state = { slaves: [], frameworks: [], completed_frameworks: [], recovered_slaves: [{ id: awaitedAgent }] };
    const mesos = async () => ({ state: async () => state }) as unknown as MesosClient;
    const evidence = createEvidence(mesos, plan, Object.assign(new Set(['node-1']), { partitioned }));
    return (await diagnoseApps(responsesWith({ apps: [app] }), evidence))[0]?.sentence;
  }
  const waits = 'waiting for its task to be rescheduled: node-1 is unreachable';

  it.each([
    ['mesos', {}],
    ['embedded', { timing: 'production' }],
  ] as const)('is told of the ten minutes and the way out, with the engine %s and %j', async (engine, raw) => {
    expect(await explain(engine, raw, 'S1')).toBe(
      `${waits}, and the new leading master waits ten minutes for it; \`devcluster start node-1\` brings it back`,
    );
    expect(await explain(engine, raw, 'S1', ['node-1'])).toContain('`devcluster node heal node-1`');
  });

  it("isn't told so if the master waits only seconds, or for another agent", async () => {
    expect(await explain('embedded', {}, 'S1')).toBe(waits);
    expect(await explain('mesos', {}, 'S2')).toBe(waits);
  });

  it("isn't listed as running and healthy", () => {
    const healthCheckResults = [{ alive: true }] as unknown as Task['healthCheckResults'];
    const app = { ...restartedApp('', { healthCheckResults }), healthChecks: [{} as never], tasksHealthy: 1 };
    const list = (down: string) => listOnNode1(app, down);
    expect(list('node-2')).toMatchObject({ instancesRunning: 1, document: { tasksHealthy: 1 } });
    expect(list('node-1')).toMatchObject({
      instancesRunning: 0,
      document: { tasksHealthy: 0, tasks: [{ healthy: undefined }] },
    });
  });

  it("isn't listed as running and healthy if it is a pod", () => {
    const conditions = [{ name: 'healthy', value: 'true' }];
    const containers = [{ name: 'web', containerId: 'pod.web.1', status: 'TASK_RUNNING', conditions, endpoints: [] }];
    const spec = { scaling: { instances: 1 }, containers: [] };
    const pod = { id: '/pod', spec, instances: [{ agentHostname: 'host', containers }] } as unknown as PodStatus;
    const list = (down: string) => listOnNode1(pod, down);
    expect(list('node-2')).toMatchObject({ instancesRunning: 1, document: { tasksHealthy: 1 } });
    expect(list('node-1')).toMatchObject({ instancesRunning: 0, document: { tasksHealthy: 0 } });
  });
});

function listOnNode1(workload: Workload, downNode: string) {
  const state = judgeWorkload(workload, {
    findNode: () => ({ name: 'node-1', address: '', down: downNode === 'node-1' }),
  });
  const document = toListedApp(state, (host) => ({ host, node: 'node-1' }), new Set([downNode]));
  return { instancesRunning: state.counts.running, document };
}
