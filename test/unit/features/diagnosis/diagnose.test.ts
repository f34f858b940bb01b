import { readFileSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import type { PodStatus, QueuePodItem } from '#protocols/marathon/pods';
import type { AppInfo, DeclinedOfferStep, Task } from '#protocols/marathon/types';
import type { NodeCapacity } from '../../../../src/features/diagnosis/capacity.ts';
import { type MarathonResponses, unhealthyTasks } from '../../../../src/features/diagnosis/cause.ts';
import type { HttpCheck } from '../../../../src/features/diagnosis/check-failure.ts';
import { diagnoseApps } from '../../../../src/features/diagnosis/diagnose.ts';
import { createFakeEvidence } from '../fake-evidence.ts';

/** Answers of a Marathon whose apps fail in all possible ways. */
const recorded = JSON.parse(
  readFileSync(new URL('../../../fixtures/marathon/troubles.json', import.meta.url), 'utf8'),
) as MarathonResponses;

const output: Record<string, string[]> = {
  crash: ['starting', 'DATABASE_URL is not set'],
  noprog: ['/bin/sh: 1: nosuchprog: not found'],
  noargs: ["Failed to execute 'nosuchprog': no such program"],
};
const lines = async (taskId: string) => output[taskId.slice(0, taskId.indexOf('.'))] ?? [];
const capacities = async () => [];
const find = (answers: MarathonResponses) => diagnoseApps(answers, createFakeEvidence({ lines, capacities }));
const appOf = (id: string) => recorded.apps.find((app) => app.id === id)!;
/** The recorded answers as far as they are about one app, which is changed. */
const only = (id: string, changes: Partial<AppInfo> = {}): MarathonResponses => ({
  ...recorded,
  apps: [{ ...appOf(id), ...changes }],
});

describe('the diagnosis of an app', () => {
  it('states the cause with its evidence', async () => {
    const told = Object.fromEntries((await find(recorded)).map(({ app, sentence }) => [app, sentence]));
    expect(told).toEqual({
      '/crash': 'exited with 3 (start 31, next try in 33 s): `DATABASE_URL is not set`',
      '/deaf': 'unhealthy: TCP: nothing listens on $HOST:$PORT0',
      '/dies': 'exited with 1 (start 31, next try in 42 s)',
      '/fin': 'exited with 0 (start 29)',
      '/ill': 'unhealthy: GET /health returns 500',
      '/noargs': "exited with 1 (start 31, next try in 35 s): `Failed to execute 'nosuchprog': no such program`",
      '/noprog': 'exited with 127 (start 31, next try in 33 s): `/bin/sh: 1: nosuchprog: not found`',
      '/shop/db': 'waiting: no node has 999999 MB of memory free',
      '/shop/web': 'waiting for the deployment of /shop/db',
      '/sick': 'unhealthy: GET /health returns 500',
      '/young': 'waiting for its first health check: GET / on $HOST:$PORT0',
    });
  });

  it('blames resources, not the role, if a full cluster was last offered to another role', async () => {
    const queued = recorded.queue.find((item) => 'app' in item && item.app.id === '/shop/db')!;
    const rejectSummaryLastOffers: DeclinedOfferStep[] = [{ reason: 'UnfulfilledRole', declined: 3, processed: 3 }];
    const processedOffersSummary = { ...queued.processedOffersSummary, rejectSummaryLastOffers };
    const answers = { ...only('/shop/db', { cpus: 1, mem: 16 }), queue: [{ ...queued, processedOffersSummary }] };
    const full = async (): Promise<NodeCapacity[]> => [{ total: { cpus: 4, mem: 1024 }, free: { cpus: 0, mem: 512 } }];
    const [db] = await diagnoseApps(answers, createFakeEvidence({ lines, capacities: full }));
    expect(db).toMatchObject({ sentence: 'waiting: needs 1 cpus, no node has more than 0 free', hopeless: false });
  });

  it('does not ask for a hostPort in a named network, where Marathon reaches the task without one', async () => {
    const sentenceWith = async (mapping: object) => {
      const container = {
        type: 'DOCKER',
        volumes: [],
        portMappings: [{ containerPort: 80, servicePort: 0, protocol: 'tcp', ...mapping }],
      };
      const changes = { networks: [{ mode: 'container', name: 'shop' }], container } as Partial<AppInfo>;
      return (await find(only('/young', changes)))[0]!.sentence;
    };
    expect(await sentenceWith({})).toBe('waiting for its first health check: GET / on port 80');
    expect(await sentenceWith({ hostPort: 0 })).not.toContain('hostPort');
  });

  it('quotes the response to the health check during the grace period', async () => {
    const asked: object[] = [];
    const faultOf = async (check: object) => {
      asked.push(check);
      return { type: 'status', status: 500 } as const;
    };
    const [young] = await diagnoseApps(only('/young'), createFakeEvidence({ capacities, faultOf }));
    expect(young).toMatchObject({
      sentence: 'not healthy yet: GET / returns 500 (grace period: 300 s)',
      awaits:
        'a good answer to its health check: GET / answers 500; Marathon ignores that for 300 s (gracePeriodSeconds)',
    });
    const [task] = appOf('/young').tasks!;
    expect(asked).toEqual([{ host: task!.host, port: task!.ports[0], path: '/', graceSeconds: 300 }]);
  });

  it.each([
    [
      'Container exited with status 137: it used more memory than its limit',
      'exited with 137 (out of memory; its mem is 48 MB) (start',
    ],
    [
      'Memory limit exceeded: Requested: 80MB Maximum Used: 80MB\n\nMEMORY STATISTICS:',
      'ran out of memory; its mem is 48 MB (start',
    ],
    ["Failed to fetch 'https://anna:hunter2@example.com/a'", "Failed to fetch 'https://anna:(removed)@example.com/a'"],
  ])('explains the message %j', async (message, beginning) => {
    const lastTaskFailure = { ...appOf('/dies').lastTaskFailure!, message };
    const [trouble] = await find(only('/dies', { mem: 48, lastTaskFailure }));
    expect(trouble!.sentence.slice(0, beginning.length)).toBe(beginning);
  });

  it('quotes the output of a COMMAND health check, during the grace period and after it', async () => {
    const checkFailure = async () => 'exited with 127: sh: curl: not found';
    const sentenceOf = async (id: string) => {
      const { healthChecks = [], tasks = [] } = appOf(id);
      const changes = {
        healthChecks: [{ ...healthChecks[0]!, protocol: 'COMMAND', command: { value: 'curl' } }],
        tasks: tasks.map((task) => ({
          ...task,
          healthCheckResults: task.healthCheckResults.map((result) => ({ ...result, lastFailureCause: '' })),
        })),
      } as Partial<AppInfo>;
      return (await diagnoseApps(only(id, changes), createFakeEvidence({ capacities, lines, checkFailure })))[0]!
        .sentence;
    };
    expect(await sentenceOf('/young')).toBe('not healthy yet: `curl`: exited with 127: sh: curl: not found');
    expect(await sentenceOf('/ill')).toBe('unhealthy: `curl`: exited with 127: sh: curl: not found');
  });

  it.each([
    ['/young', 'hunter2X9', 'exited with 1: wrong password hunter2X9'],
    ['/ill', 'hunter2X9', 'exited with 1: wrong password hunter2X9'],
    ['/ill', 'hunter', 'exited with 1: + redis-cli -a hunter ping'],
  ])('quotes the health check of %s without its password %s', async (id, password, response) => {
    const { healthChecks = [], tasks = [] } = appOf(id);
    const changes = {
      healthChecks: [{ ...healthChecks[0]!, protocol: 'COMMAND', command: { value: `redis-cli -a ${password} ping` } }],
      tasks: tasks.map((task) => ({
        ...task,
        healthCheckResults: task.healthCheckResults.map((result) => ({ ...result, lastFailureCause: '' })),
      })),
    } as Partial<AppInfo>;
    const evidence = createFakeEvidence({ capacities, lines, checkFailure: async () => response });
    const [diagnosis] = await diagnoseApps(only(id, changes), evidence);
    expect(diagnosis!.sentence).toContain('`redis-cli -a (removed) ping`: exited with 1');
    expect(JSON.stringify(diagnosis)).not.toContain('hunter');
  });

  it('names a readiness check that a healthy task fails', async () => {
    const [task] = appOf('/young').tasks!;
    const changes = {
      healthChecks: [],
      tasksRunning: 1,
      tasks: [{ ...task!, ports: [31000, 31001] }],
      portDefinitions: [{ name: 'web' }, { name: 'admin' }],
      readinessChecks: [{ protocol: 'HTTP', path: '/ready', portName: 'admin', httpStatusCodesForReady: [204] }],
    } as unknown as Partial<AppInfo>;
    const faultOf = async ({ port, statuses }: HttpCheck) =>
      ({ type: 'other', response: `200 at ${port}, not ${statuses}` }) as const;
    const sentencesWith = async (result: object) => {
      const currentActions = [{ app: '/young', readinessCheckResults: [{ taskId: task!.id, ...result }] }];
      const answers = { ...only('/young', changes), deployments: [{ currentActions }] as never };
      return (await diagnoseApps(answers, createFakeEvidence({ capacities, lines, faultOf }))).map(
        ({ sentence }) => sentence,
      );
    };
    const waits = 'not ready yet: GET /ready';
    expect(await sentencesWith({ ready: false })).toEqual([`${waits}: 200 at 31001, not 204`]);
    expect(await sentencesWith({ ready: false, lastResponse: { status: 404 } })).toEqual([`${waits} returns 404`]);
    expect(await sentencesWith({ ready: true })).toEqual([]);
  });

  it('names a node that is known to be down, whatever Marathon says', async () => {
    const well = { ...appOf('/young'), healthChecks: [], tasksRunning: 1, deployments: [] };
    const findPlace = () => ({ name: 'node-1', address: '10.0.0.1', down: true });
    const [trouble] = await diagnoseApps(
      only('/young', well),
      createFakeEvidence({
        capacities,
        createNodeFinder: async () => findPlace,
      }),
    );
    expect(trouble!.sentence).toBe('waiting for its task to be rescheduled: node-1 is unreachable');
  });

  it('names a node that has left the cluster with the data, whatever Marathon says', async () => {
    const [task] = appOf('/young').tasks!;
    const tasks = [{ ...task!, localVolumes: [{}] as unknown as Task['localVolumes'] }];
    const well = { ...appOf('/young'), healthChecks: [], tasksRunning: 1, deployments: [], tasks };
    const places = async () => () => ({ name: task!.host, address: task!.host, down: true, hasLeft: true });
    const [trouble] = await diagnoseApps(
      only('/young', well),
      createFakeEvidence({ capacities, lines, createNodeFinder: places }),
    );
    expect(trouble).toMatchObject({ sentence: expect.stringMatching(/^its data is on .* has left/), hopeless: true });
  });

  it('says that no agent runs, with the command that starts them', async () => {
    const { queue } = recorded;
    const fresh = { ...queue[0]!, app: appOf('/young'), processedOffersSummary: undefined } as never;
    const waiting = { ...only('/young', { tasks: [], tasksRunning: 0 }), queue: [fresh] };
    const why = async (names: string[], isAll: boolean) =>
      (
        await diagnoseApps(waiting, createFakeEvidence({ capacities, lines, absent: async () => ({ names, isAll }) }))
      )[0]!.sentence;
    expect(await why(['node-1/mesos-agent', 'node-2', 'node-3'], true)).toBe(
      'no Mesos agent runs, since node-1/mesos-agent, node-2 and node-3 are down: `devcluster start` brings them back',
    );
    expect(await why(['node-2'], false)).toBe('waiting for an offer of a node');
  });

  it('names nodes that are down and might have enough resources', async () => {
    const room = [{ total: { cpus: 1, mem: 1 }, free: {} }];
    const absent = async () => ({ names: ['node-2'], isAll: false });
    const [db] = await diagnoseApps(
      only('/shop/db'),
      createFakeEvidence({ lines, capacities: async () => room, absent }),
    );
    expect(db).toMatchObject({
      sentence: expect.stringMatching(/^needs .*; node-2 is down: `devcluster start node-2` brings it back$/),
      hopeless: false,
    });
  });

  it('recommends `node heal` for a partitioned node, which `start` leaves as it is', async () => {
    const room = [{ total: { cpus: 1, mem: 1 }, free: {} }];
    const absent = async () => ({ names: ['node-2', 'node-3'], partitioned: ['node-3'], isAll: false });
    const [db] = await diagnoseApps(
      only('/shop/db'),
      createFakeEvidence({ lines, capacities: async () => room, absent }),
    );
    expect(db?.sentence).toMatch(
      /`devcluster start node-2` brings it back; node-3 is partitioned: `devcluster node heal node-3` reconnects it$/,
    );
  });

  it('has structured fields besides the sentence', async () => {
    const [crash] = await find(only('/crash'));
    expect(crash).toMatchObject({ kind: 'ended', starts: 31, nextTrySeconds: 33, hopeless: true });
    const [held] = await find(only('/shop/web'));
    expect(held).toMatchObject({ kind: 'held', by: ['/shop/db'], hopeless: false });
  });

  it('is hopeless after one crash if a program or image is missing, and otherwise after several', async () => {
    const failed = async (id: string, message = appOf(id).lastTaskFailure!.message) => {
      const taskId = appOf(id).lastTaskFailure!.taskId.replace(/\d+$/, '1');
      const lastTaskFailure = { ...appOf(id).lastTaskFailure!, taskId, message };
      const tasks = [{ ...appOf(id).tasks![0]!, id: taskId }];
      const [trouble] = await find(
        only(id, { lastTaskFailure, tasks, ...(id === '/noargs' && { args: ['nosuchprog'] }) }),
      );
      return trouble?.hopeless;
    };
    expect([await failed('/noprog'), await failed('/noargs'), await failed('/crash')]).toEqual([true, true, false]);
    expect(await failed('/crash', "Failed to chown directory to 'anna': No such user 'anna'")).toBe(true);
    const pull = "Failed to launch container: Failed to run 'docker pull shop:1': exited with status 1; stderr=";
    expect(await failed('/crash', `${pull}'manifest for shop:1 not found'`)).toBe(true);
    expect(await failed('/crash', `${pull}'dial tcp: i/o timeout'`)).toBe(false);
  });

  it('names the node where a task is being started', async () => {
    const tasks = [{ ...appOf('/crash').tasks![0]!, state: 'TASK_STAGING' }];
    const young = only('/young', { tasks });
    const [trouble] = await diagnoseApps(young, createFakeEvidence({ capacities, nodeAt: () => 'node-2' }));
    expect(trouble?.sentence).toBe('waiting for its start on node-2');
  });

  it('names the image that can not be pulled', async () => {
    const message = `Failed to launch container: Failed to run 'docker -H unix:///x pull shop:1': exited with status 1; stderr='Error response from daemon: no such host\n'`;
    const [trouble] = await find(only('/dies', { lastTaskFailure: { ...appOf('/dies').lastTaskFailure!, message } }));
    expect(trouble?.sentence).toMatch(/^can't pull the image shop:1: no such host \(start/);
  });

  it('distinguishes a container port from a host port', async () => {
    const mapping = { containerPort: 8080, hostPort: 0, servicePort: 0, protocol: 'tcp' as const };
    const container = { type: 'DOCKER' as const, volumes: [], portMappings: [mapping] };
    const told = async (lastFailureCause: string) => {
      const [task] = appOf('/deaf').tasks!;
      const healthCheckResults = [{ ...task!.healthCheckResults[0]!, lastFailureCause }];
      const [trouble] = await find(only('/deaf', { container, tasks: [{ ...task!, healthCheckResults }] }));
      return trouble?.sentence;
    };
    expect(await told('read ECONNRESET')).toBe(
      "unhealthy: TCP: nothing listens on container port 8080; $PORT0 is the host's",
    );
    expect(await told('no answer after 20 s')).toBe('unhealthy: TCP: no answer after 20 s');
  });

  it('quotes the error line, not the end of a stack trace', async () => {
    const stack = ['Error: no such table: users', '    at Object.<anonymous> (/app.js:3:7)', 'Node.js v20.20.0'];
    const [trouble] = await diagnoseApps(only('/crash'), createFakeEvidence({ capacities, lines: async () => stack }));
    expect(trouble?.sentence).toContain('): `Error: no such table: users`');
    const npm = [
      'code ENOENT',
      'path /x',
      'enoent Could not read package.json',
      'enoent',
      'A complete log of this run',
    ];
    const lines = async () => npm.map((line) => `npm error ${line}`);
    const [missing] = await diagnoseApps(only('/crash'), createFakeEvidence({ capacities, lines }));
    expect(missing?.sentence).toContain('): `npm error enoent Could not read package.json`');
  });

  it("omits the task's last lines when they can't be read", async () => {
    const [trouble] = await diagnoseApps(
      only('/crash'),
      createFakeEvidence({
        capacities,
        lines: async () => Promise.reject(new Error('no agent')),
      }),
    );
    expect(trouble?.sentence).toBe('exited with 3 (start 31, next try in 33 s)');
  });

  it('names what nodes lack, each with how many offers, and nothing while some offer fits', async () => {
    const waiting = async (rejectSummaryLastOffers: DeclinedOfferStep[]) => {
      const item = recorded.queue.find((item) => 'app' in item && item.app.id === '/shop/db')!;
      const summary = { ...item.processedOffersSummary, rejectSummaryLastOffers };
      const [trouble] = await find({ ...only('/shop/db'), queue: [{ ...item, processedOffersSummary: summary }] });
      return trouble?.sentence;
    };
    const steps: DeclinedOfferStep[] = [
      { reason: 'UnfulfilledConstraint', declined: 2, processed: 3 },
      { reason: 'InsufficientCpus', declined: 1, processed: 1 },
    ];
    expect(await waiting(steps)).toBe(
      'waiting: no node satisfies its constraints (2 of 3 nodes); no node has 0.1 cpus free (1 of 1 nodes)',
    );
    expect(await waiting([{ reason: 'InsufficientCpus', declined: 1, processed: 3 }])).toBe(
      'waiting for an offer of a node',
    );
  });

  it('is hopeless when no node is large enough', async () => {
    const small = async () => [{ total: { cpus: 4, mem: 4096, disk: 10_000 }, free: {} }];
    const [trouble] = await diagnoseApps(only('/shop/db'), createFakeEvidence({ lines, capacities: small }));
    expect(trouble).toMatchObject({
      sentence: 'needs 999999 MB of memory, no node has more than 4096',
      hopeless: true,
    });
  });

  it('does not count the loss of a node as a crash', async () => {
    const [trouble] = await find(
      only('/crash', { lastTaskFailure: { ...appOf('/crash').lastTaskFailure!, state: 'TASK_GONE' } }),
    );
    expect(trouble?.kind).toBe('starting');
  });

  it('reports a crash until the next task has run longer, or was healthy', async () => {
    const { lastTaskFailure, tasks } = appOf('/crash');
    const next = (ms: number, more: Partial<Task> = {}, starts = 1): Partial<AppInfo> => {
      const startedAt = new Date(Date.now() - ms).toISOString();
      const id = lastTaskFailure!.taskId.replace('31', String(31 + starts));
      return { tasksRunning: 1, tasks: [{ ...tasks![0]!, id, state: 'TASK_RUNNING', startedAt, ...more }] };
    };
    const ends = async () => () => ({ state: 'TASK_FAILED', ranMs: 3000 });
    const isWell = async (changes: Partial<AppInfo>) =>
      (await diagnoseApps(only('/crash', changes), createFakeEvidence({ lines, capacities, ends }))).length === 0;
    expect([await isWell(next(2000)), await isWell(next(60_000))]).toEqual([false, true]);
    // The task between them was stopped on purpose, so the app didn't go on crashing.
    expect(await isWell(next(10, {}, 2))).toBe(true);
    const healthCheckResults = [{ alive: true }] as unknown as Task['healthCheckResults'];
    const { healthChecks } = appOf('/ill');
    expect(await isWell({ ...next(10, { healthCheckResults }), tasksHealthy: 1, healthChecks: healthChecks! })).toBe(
      true,
    );
  });

  it('reports a crash also if the program exited with 0', async () => {
    const [task] = appOf('/fin').tasks!;
    const id = task!.id.replace('29', '30');
    const tasks = [{ ...task!, id, state: 'TASK_RUNNING', startedAt: new Date().toISOString() }];
    const ends = async () => () => ({ state: 'TASK_FINISHED', ranMs: 3000 });
    const [trouble] = await diagnoseApps(
      only('/fin', { tasksRunning: 1, tasks }),
      createFakeEvidence({ lines, capacities, ends }),
    );
    expect(trouble?.sentence).toMatch(/^exited with 0 \(start 29/);
  });

  it('names the node that is down if the data is there', async () => {
    const [task] = appOf('/web').tasks!;
    const localVolumes = [{}] as unknown as Task['localVolumes'];
    const tasks = [{ ...task!, state: 'TASK_UNREACHABLE', host: '127.1.2.3', localVolumes }];
    const why = async (nodeAt: () => string | undefined, present: NodeCapacity[] = []) => {
      const evidence = createFakeEvidence({ lines, capacities: async () => present, nodeAt });
      return (await diagnoseApps(only('/web', { tasksRunning: 0, tasks }), evidence))[0]?.sentence;
    };
    expect(await why(() => 'node-2')).toBe(
      'its data is on node-2, which is down: `devcluster start node-2` brings it back',
    );
    expect(await why(() => undefined)).toBe("its data is on 127.1.2.3, which Mesos can't reach");
    expect(await why(() => 'node-2', [{ host: '127.1.2.3', total: {}, free: {} }])).toBe('waiting for node-2');
  });

  it.each([
    [{ inactiveAfterSeconds: 0 }, /^waiting for its task to be rescheduled: node-2 is unreachable$/],
    [{ inactiveAfterSeconds: 300 }, /^waiting for its task to be rescheduled: .* gives the node 300 s$/],
    ['disabled', /`devcluster start node-2` brings it back$/],
  ])('only asks for the node of a task without data if it never moves: %j', async (unreachableStrategy, sentence) => {
    const tasks = [{ ...appOf('/web').tasks![0]!, state: 'TASK_UNREACHABLE', host: '127.1.2.3' }];
    const evidence = createFakeEvidence({ lines, capacities: async () => [], nodeAt: () => 'node-2' });
    const responses = only('/web', { tasksRunning: 0, tasks, unreachableStrategy } as never);
    expect((await diagnoseApps(responses, evidence))[0]?.sentence).toMatch(sentence);
  });

  it.each([
    [0, false],
    [300, true],
  ])('with a removed node that Marathon awaits for %i s, hopeless is %s', async (inactiveAfterSeconds, hopeless) => {
    const tasks = [{ ...appOf('/web').tasks![0]!, state: 'TASK_UNREACHABLE', host: '127.1.2.3' }];
    const evidence = createFakeEvidence({ lines, capacities: async () => [], hasLeft: () => true });
    const responses = only('/web', { tasksRunning: 0, tasks, unreachableStrategy: { inactiveAfterSeconds } } as never);
    expect(await diagnoseApps(responses, evidence)).toMatchObject([{ hopeless }]);
  });

  it('ignores the crash of a stopped instance that keeps its data', async () => {
    expect(await find(only('/crash', { instances: 0, tasksRunning: 0 }))).toEqual([]);
  });

  it('is absent for an app that runs, whatever failed before', async () => {
    expect(await find(only('/web'))).toEqual([]);
    const [task] = appOf('/web').tasks!;
    const lastTaskFailure = { ...appOf('/crash').lastTaskFailure!, taskId: task!.id, version: '2099' };
    expect(await find(only('/web', { lastTaskFailure, deployments: [{ id: 'scaling' }] }))).toEqual([]);
  });
});

it('an instance that is being replaced is not called unhealthy', () => {
  const ill = appOf('/ill');
  expect(unhealthyTasks(ill)).toHaveLength(1);
  const newer = { ...ill.versionInfo, lastConfigChangeAt: '2099-01-01T00:00:00.000Z' };
  expect(unhealthyTasks({ ...ill, versionInfo: newer })).toEqual([]);
  expect(unhealthyTasks({ ...ill, tasksHealthy: 1 })).toEqual([]);
});

describe('the diagnosis of a pod', () => {
  const resources = { cpus: 0.5, mem: 32, disk: 0, gpus: 0 };
  const spec = { version: 'new', scaling: { instances: 1 }, role: '*', containers: [{ resources }, { resources }] };
  const pod = (containers: object[], terminationHistory: object[] = []) =>
    ({
      id: '/mail',
      spec,
      instances: [{ containers, specReference: 'new' }],
      terminationHistory,
    }) as unknown as PodStatus;
  const queued = (steps: DeclinedOfferStep[]) =>
    ({
      pod: { id: '/mail' },
      delay: { timeLeftSeconds: 7 },
      processedOffersSummary: { unusedOffersCount: steps.length, rejectSummaryLastOffers: steps },
    }) as unknown as QueuePodItem;
  const why = async (status: PodStatus, steps: DeclinedOfferStep[] = []) =>
    (
      await diagnoseApps(
        { apps: [], pods: [status], queue: [queued(steps)], deployments: [] },
        createFakeEvidence({ capacities, lines: async () => ['no mail'] }),
      )
    ).map(({ sentence }) => sentence);

  it('names the container that ended', async () => {
    const termination = { exitCode: 4, message: 'Command exited with status 4' };
    const smtp = { name: 'smtp', status: 'TASK_FAILED', containerId: 'mail.instance-1.smtp.3', termination };
    expect(await why(pod([{ name: 'web', status: 'TASK_RUNNING' }, smtp]))).toEqual([
      'smtp exited with 4 (start 3, next try in 7 s): `no mail`',
    ]);
  });

  it('explains an upgrade while an earlier instance still runs', async () => {
    const containers = [{ name: 'smtp', status: 'TASK_RUNNING' }];
    const earlier = { id: 'a', status: 'STABLE', specReference: 'old', containers };
    const next = { id: 'b', status: 'DEGRADED', specReference: 'new', containers };
    const upgrade = (instances: object[], instanceID?: string) => {
      const crashed = [{ containerId: `mail.${instanceID}.smtp.2`, lastKnownState: 'TASK_FAILED' }];
      const history = instanceID ? [{ instanceID, message: 'Command exited with status 3', containers: crashed }] : [];
      return { ...pod([], history), instances } as PodStatus;
    };
    expect(await why(upgrade([earlier, next], 'b'))).toEqual([expect.stringMatching(/^smtp exited with 3.*`no mail`/)]);
    expect(await why(upgrade([earlier]), [{ reason: 'InsufficientMemory', declined: 1, processed: 1 }])).toHaveLength(
      1,
    );
    expect(await why(upgrade([earlier, next], 'a'))).toEqual([]);
    expect(await why(upgrade([earlier, { ...next, status: 'STABLE' }], 'b'))).toEqual([]);
  });

  it('ignores a container that exited with 0, unless all did', async () => {
    const termination = { exitCode: 0, message: 'Command exited with status 0' };
    const setup = { name: 'setup', status: 'TASK_FINISHED', containerId: 'mail.instance-1.setup.1', termination };
    expect(await why(pod([setup, { name: 'web', status: 'TASK_RUNNING' }]))).toEqual([]);
    expect(await why(pod([setup, { name: 'web', status: 'TASK_STARTING' }]))).toEqual([
      expect.not.stringContaining('exited'),
    ]);
    expect(await why(pod([setup]))).toEqual([expect.stringContaining('setup exited with 0')]);
  });

  it('names the container that failed, not those that were stopped with it or are restarting', async () => {
    const end = (name: string, state: string, message: string) => ({
      name,
      status: state,
      containerId: `mail.instance-1.${name}.1`,
      termination: { message },
    });
    const message = 'Failed to launch container: no such image';
    const containers = [end('web', 'TASK_KILLED', 'Killed'), end('smtp', 'TASK_FAILED', message)];
    const told = [`smtp ${message} (next try in 7 s): \`no mail\``];
    expect(await why(pod(containers))).toEqual(told);
    const history = { message, containers: [{ containerId: 'mail.instance-1.smtp.1', lastKnownState: 'TASK_FAILED' }] };
    expect(await why(pod([{ name: 'smtp', status: 'TASK_STARTING' }], [history]))).toEqual(told);
  });

  it('names the lost node that has its data', async () => {
    const status = pod([{ name: 'web', status: 'TASK_UNREACHABLE' }]);
    const [instance] = status.instances;
    const lost = { ...instance, agentHostname: '10.0.0.9', localVolumes: [{ containerPath: 'data' }] };
    expect(await why({ ...status, instances: [lost] } as unknown as PodStatus)).toEqual([
      "its data is on 10.0.0.9, which Mesos can't reach",
    ]);
    const answers = { apps: [], pods: [{ ...status, instances: [lost] }], queue: [], deployments: [] };
    const [left] = await diagnoseApps(answers as never, createFakeEvidence({ capacities, hasLeft: () => true }));
    expect(left!.sentence).toMatch(/^its data is on 10\.0\.0\.9, which has left the cluster: /);
  });

  it('is absent if the lost node only had a surplus instance', async () => {
    const status = pod([{ name: 'web', status: 'TASK_RUNNING' }]);
    const places = async () => () => ({ name: 'node-1', address: '10.0.0.1', down: true });
    const among = (instances: number) => {
      const scaled = { ...status, spec: { ...spec, scaling: { instances } } } as unknown as PodStatus;
      return diagnoseApps(
        { apps: [], pods: [scaled], queue: [], deployments: [] },
        createFakeEvidence({ capacities, lines, createNodeFinder: places }),
      );
    };
    expect(await among(1)).toHaveLength(1);
    expect(await among(0)).toEqual([]);
  });

  it('ignores a container that was lost with its node', async () => {
    const message = 'Unreachable agent re-reregistered';
    const history = { message, containers: [{ containerId: 'mail.instance-1.web.1', lastKnownState: 'TASK_GONE' }] };
    expect(await why(pod([{ status: 'TASK_STAGING' }], [history]))).toEqual(['waiting for an offer of a node']);
  });

  it('ignores a container that was stopped on purpose', async () => {
    const stopped = { name: 'web', status: 'TASK_KILLED', containerId: 'mail.instance-1.web.1', termination: {} };
    expect(await why(pod([stopped]))).toEqual(['waiting for an offer of a node']);
  });

  it('adds up the resources of all its containers', async () => {
    expect(
      await why(pod([{ status: 'TASK_STAGING' }]), [{ reason: 'InsufficientCpus', declined: 2, processed: 2 }]),
    ).toEqual(['waiting: no node has 1 cpus free']);
  });

  it('is absent while all containers run', async () => {
    expect(await why(pod([{ status: 'TASK_RUNNING' }]))).toEqual([]);
  });
});
