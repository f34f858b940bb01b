import { describe, expect, it } from 'vitest';
import { type ActivityEntry, killedByCheckMessage, matchesQuery } from '#protocols/marathon/activity';
import type { TaskInspection } from '#protocols/mesos/task-inspection';
import { collectIncidents } from '../../../../src/features/incidents/collect.ts';
import { isProblem } from '../../../../src/features/incidents/state.ts';
import { formatIncident } from '../../../../src/features/incidents/text.ts';
import { createApp, createSeenEvidence, createTask, listenOn, startedAt, taskId, write } from '../failing-apps.ts';
import type { FakeSources } from '../fake-evidence.ts';

const now = startedAt + 3_600_000;
const secondsAgo = (seconds: number) => now - seconds * 1000;
const healthy = { healthCheckResults: [{ alive: true }] };
const inContainer = createTask({ ...healthy, ipAddresses: [{ ipAddress: '172.17.0.9' }] });
const createWeb = (fields: object = {}) => createApp({ tasks: [inContainer], deployments: [], ...fields });
const api = createApp({ id: '/shop/api', tasks: [] });

interface Scene extends FakeSources {
  workloads?: object[];
  /** `null` stands for a Marathon without an activity log. */
  entries?: object[] | null;
  seen?: Partial<TaskInspection>;
  inspectionTimeoutMs?: number;
}

function collect({
  workloads = [createWeb(), api],
  entries = [],
  seen = {},
  inspectionTimeoutMs = 60_000,
  ...evidence
}: Scene) {
  const at = new Date(secondsAgo(5)).toISOString();
  const common = { id: 1, revision: 1, app: '/web', version: '2', taskId, count: 1, at, firstAt: at };
  const log = entries?.map((entry, id) => ({ ...common, id, ...entry }) as ActivityEntry);
  const marathon = {
    workloads: async () => workloads as never,
    activity: async (query: object) => log && ({ entries: log.filter((entry) => matchesQuery(entry, query)) } as never),
  };
  return collectIncidents(
    { marathon, evidence: createSeenEvidence(seen, evidence) },
    { since: secondsAgo(600), inspectionTimeoutMs },
  );
}

const listTexts = async (scene: Scene) => (await collect(scene)).map((incident) => formatIncident(incident, now));

/** Lists each incident's first line, marked as in `apps`. */
const listMarkedTexts = async (scene: Scene) =>
  (await collect(scene)).map(
    (incident) => `${isProblem(incident) ? '!' : '·'} ${formatIncident(incident, now).split('\n')[0]}`,
  );

describe('a task that ends', () => {
  const crash = { type: 'crash', message: 'Container exited with status 1', line: "KeyError: 'DB_URL'" };

  it('is reported with its exit code, its error and the edit that a rule finds', async () => {
    expect(await listTexts({ entries: [{ ...crash, count: 3 }], seen: write(crash.line) })).toEqual([
      "/web: exited with 1: `KeyError: 'DB_URL'` (3 times, last 5 s ago)\n  Fix: Set DB_URL in `env`; a task doesn't inherit your shell's variables.",
    ]);
  });

  it("is reported without a line that an earlier release's agent has taken for its error", async () => {
    expect((await listTexts({ entries: [{ ...crash, line: 'Node.js v20.1.0' }] }))[0]).not.toContain('Node.js');
  });

  it('is no problem if it has exited with 0, or has crashed during a snapshot for another reason than memory', async () => {
    const entries = [
      { type: 'crash', message: 'Command exited with status 0' },
      { ...crash, whileStopped: '/db' },
      {
        type: 'crash',
        message: 'Container exited with status 137: it used more memory than its limit',
        whileStopped: '/db',
      },
    ];
    expect(await listMarkedTexts({ entries })).toEqual([
      '· /web: exited with 0 (5 s ago)',
      "· /web: exited with 1 while devcluster had stopped /db: `KeyError: 'DB_URL'` (5 s ago)",
      expect.stringMatching(/^! \/web: exited with 137/),
    ]);
  });

  it('is reported with its `mem` if it was killed for memory', async () => {
    const message = 'Container exited with status 137: it used more memory than its limit';
    expect(await listTexts({ entries: [{ ...crash, message }] })).toEqual([
      '/web: exited with 137 (out of memory; its mem is 32 MB) (5 s ago)\n  Fix: Raise `mem`, or give the program a smaller heap.',
    ]);
  });

  it('is reported with a hint if it may have been killed for memory', async () => {
    const entries = [{ type: 'crash', message: 'Container exited with status 137', mayBeOutOfMemory: true }];
    expect(await listMarkedTexts({ entries })).toEqual(['! /web: exited with 137, perhaps out of memory (5 s ago)']);
  });

  it('is reported with the check that has failed, and without an earlier error', async () => {
    const entries = [
      { type: 'unhealthy', message: '' },
      { type: 'crash', message: killedByCheckMessage },
      { type: 'unhealthy', message: 'HTTP status 404', firstAt: new Date(now).toISOString() },
    ];
    expect(
      (await listTexts({ entries, seen: write(crash.line), checkFailure: async () => 'got HTTP status 503' })).sort(),
    ).toEqual([
      '/web: killed for failing its health check: GET /health returns 503 (5 s ago)',
      '/web: unhealthy: GET /health returns 404 (5 s ago)',
      '/web: unhealthy: GET /health returns 503 (5 s ago)',
    ]);
  });

  it.each([
    ['of an earlier version', { version: '1' }],
    ['from more than ten minutes ago', { at: new Date(secondsAgo(601)).toISOString() }],
  ])('is left out if it is %s', async (_, fields) => {
    expect(await listTexts({ entries: [{ ...crash, ...fields }] })).toEqual([]);
  });

  it("is known from the app's last failure if Marathon has no activity log", async () => {
    const timestamp = new Date(secondsAgo(5)).toISOString();
    const lastTaskFailure = {
      taskId,
      state: 'TASK_FAILED',
      message: crash.message,
      version: '2',
      host: 'a',
      timestamp,
    };
    expect(await listTexts({ entries: null, workloads: [createWeb({ lastTaskFailure })] })).toEqual([
      '/web: exited with 1 (5 s ago)\n  `devcluster logs /web --finished` has its output.',
    ]);
  });
});

it('says when an unhealthy task has recovered', async () => {
  const entries = [{ type: 'unhealthy', message: 'timeout', recoveredAt: new Date(secondsAgo(2)).toISOString() }];
  expect(await listTexts({ entries })).toEqual([
    '/web: unhealthy: GET /health: timeout (5 s ago; healthy again 2 s ago)',
  ]);
});

describe('failed requests', () => {
  const failure = {
    taskId,
    status: 500,
    portIndex: 0,
    count: 2,
    firstAt: secondsAgo(9),
    lastAt: secondsAgo(5),
    request: 'GET /a',
    route: 'GET /a',
    durationMs: 20,
  };
  const toFailure = (fields: object) => {
    const { count, firstAt, lastAt } = { ...failure, ...fields };
    return { ...failure, spans: [{ count, firstAt, lastAt }], ...fields };
  };
  const failWith = (...all: object[]) => ({ failedRequests: async () => all.map(toFailure) });
  const cutOff = { status: 502, gatewayFailure: 'invalid-response' };

  const toSpan = (first: number, last: number, fields: object = {}) => ({
    count: 1,
    firstAt: secondsAgo(first),
    lastAt: secondsAgo(last),
    ...fields,
  });

  it("are no problem if they are intended, and don't hide those that aren't", async () => {
    expect(
      await listMarkedTexts(failWith({ status: 501 }, { status: 503, hasRetryAfter: true }, { status: 503 })),
    ).toEqual([
      '· /web: GET /a returned 501 (2 times, last 5 s ago)',
      '· /web: GET /a returned 503 (2 times, last 5 s ago)',
      '! /web: GET /a returned 503 (2 times, last 5 s ago)',
    ]);
  });

  it.each([
    [29, 'returned 503 while it started ('],
    [30, 'returned 503 ('],
  ])("with a 503, %i s after the task's start, say `%s`", async (seconds, text) => {
    const task = { ...inContainer, startedAt: new Date(secondsAgo(5 + seconds)).toISOString() };
    const scene = { ...failWith({ status: 503 }), workloads: [createWeb({ tasks: [task] })] };
    expect(await listTexts(scene)).toEqual([expect.stringContaining(text)]);
  });

  it('are over once the route has succeeded after the last failure in any proxy', async () => {
    const recovered = { spans: [toSpan(9, 8, { succeededAt: secondsAgo(7) })] };
    expect(await listMarkedTexts(failWith(recovered))).toEqual([
      '· /web: GET /a returned 500 (8 s ago; works again 7 s ago)',
    ]);
    expect(await listMarkedTexts(failWith(recovered, {}))).toEqual([
      '! /web: GET /a returned 500 (3 times, last 5 s ago)',
    ]);
  });

  describe('around a snapshot', () => {
    const toTime = (seconds: number) => new Date(secondsAgo(seconds)).toISOString();
    const stop = (app: string) => [
      { type: 'scaling', app, instances: 0, interimVersion: '3', at: toTime(50) },
      { type: 'deployment', app, instances: 1, at: toTime(40), endedAt: toTime(30) },
    ];

    it('are listed apart from the real ones of the same route', async () => {
      const spans = [toSpan(60, 55), toSpan(49, 31, { count: 7 }), toSpan(20, 20)];
      expect(await listMarkedTexts({ ...failWith({ spans }), entries: stop('/db') })).toEqual([
        '· /web: GET /a returned 500 while devcluster had stopped /db (7 times, last 31 s ago)',
        '! /web: GET /a returned 500 (2 times, last 20 s ago)',
      ]);
    });

    it.each([
      ['began before it', toSpan(51, 45), stop('/db')],
      ['outlast it', toSpan(45, 27), stop('/db')],
      ['come from the stopped app after its restart', toSpan(35, 35), stop('/web')],
      ['follow a stop by the user', toSpan(45, 45), [{ type: 'scaling', app: '/db', instances: 0, at: toTime(50) }]],
    ])('are a problem if they %s', async (_, span, entries) => {
      expect(await listMarkedTexts({ ...failWith({ spans: [span] }), entries })).toEqual([
        expect.stringMatching(/^! /),
      ]);
    });
  });

  it("get their error without waiting for the task's sockets", async () => {
    const output = { isRunning: true, network: 'own', ...write() } as const;
    const failureOutput = async () => ({ lines: ['TypeError: no cart'] });
    const inspect = (_: string, only?: string) =>
      only === 'output' ? Promise.resolve(output) : new Promise<never>(() => {});
    expect(await listTexts({ ...failWith({}), inspect, failureOutput })).toEqual([
      expect.stringContaining('TypeError: no cart'),
    ]);
  });

  it.each([
    ['takes too long', () => new Promise<never>(() => {}), 0],
    ['fails', () => Promise.reject(new Error('timed out')), 60_000],
  ])('are marked if their inspection %s', async (_, inspect, inspectionTimeoutMs) => {
    expect(await collect({ ...failWith({}), inspect, inspectionTimeoutMs })).toMatchObject([
      { isInspectionIncomplete: true },
    ]);
  });

  it("are marked, and not yet said to lack an error, if their task's output can't be read", async () => {
    const [incident] = await collect({ ...failWith({}), failureOutput: () => Promise.reject(new Error('timed out')) });
    expect([incident?.isInspectionIncomplete, incident?.observations]).toEqual([true, undefined]);
  });

  it('are marked if they are beyond the limit of inspections', async () => {
    const tasks = Array.from({ length: 32 }, (_, i) => createTask({ ...healthy, id: `${taskId}${i}` }));
    const scene = { ...failWith(...tasks.map(({ id }) => ({ taskId: id }))), workloads: [createWeb({ tasks })] };
    expect((await collect(scene)).filter((each) => each.isInspectionIncomplete)).toHaveLength(2);
  });

  it('are added up over the proxies, and have the error that the task wrote', async () => {
    const failureOutput = async () => ({ lines: ["TypeError: Cannot read properties of undefined (reading 'cart')"] });
    expect(await listTexts({ ...failWith({}, { request: 'POST /b', lastAt: secondsAgo(1) }), failureOutput })).toEqual([
      "/web: POST /b returned 500 (4 times, last 1 s ago)\n  It wrote: `TypeError: Cannot read properties of undefined (reading 'cart')`",
    ]);
  });

  it('are listed by route, each with the error of its own time or else the command for the output', async () => {
    const second = { request: 'GET /b', route: 'GET /b', lastAt: secondsAgo(3) };
    const failures = failWith({}, second, { ...cutOff, lastAt: secondsAgo(1) });
    const writtenAt = secondsAgo(3) - 10;
    const failureOutput: Scene['failureOutput'] = async (_, period) => ({
      lines: period && period.from <= writtenAt && writtenAt <= period.to ? ['TypeError: no cart'] : [],
    });
    const seen = write('Error: connect ECONNREFUSED 127.0.0.1:5432');
    expect(await listTexts({ ...failures, failureOutput, seen })).toEqual([
      '/web: GET /a returned 500 (2 times, last 5 s ago)\n  `devcluster logs /web` has its output.',
      '/web: GET /b returned 500 (2 times, last 3 s ago)\n  It wrote: `TypeError: no cart`',
      '/web: GET /a got 502: the task sent no valid response (2 times, last 1 s ago)',
    ]);
  });

  it("quote nothing if the agent doesn't know when the task wrote its lines", async () => {
    expect(await listTexts({ ...failWith({}), seen: write('TypeError: no cart') })).toEqual([
      '/web: GET /a returned 500 (2 times, last 5 s ago)\n  `devcluster logs /web` has its output.',
    ]);
  });

  it.each([
    ['is being stopped', { tasks: [createTask({ state: 'TASK_KILLING' })] }],
    ['has been stopped', { tasks: [] }],
    ['is of an earlier version', { tasks: [createTask({ version: '1' })] }],
    ['is a relay of `intercept`', { intercepted: true }],
  ])('are no incident if their task %s', async (_, fields) => {
    expect(await listTexts({ ...failWith(cutOff), workloads: [createWeb(fields)] })).toEqual([]);
  });

  it('stay an incident if their task has crashed', async () => {
    const entries = [{ type: 'crash', message: 'Container exited with status 1' }];
    const texts = await listTexts({
      ...failWith({ ...cutOff, count: 1 }),
      entries,
      workloads: [createWeb({ tasks: [] })],
    });
    expect(texts).toContain('/web: GET /a got 502: the task sent no valid response (5 s ago)');
  });

  it("name the label that leads to a task's closed port", async () => {
    const portMappings = [9000, 8080].map((containerPort) => ({ containerPort, hostPort: 0 }));
    const web = createWeb({ container: { portMappings }, labels: { HAPROXY_0_VHOST: 'shop' } });
    const [text] = await listTexts({ ...failWith(cutOff), workloads: [web], seen: listenOn('0.0.0.0:8080') });
    expect(text).toContain('It listens on 0.0.0.0:8080, but its URL leads to containerPort, which is 9000.');
    expect(text).toContain('Fix: Rename the label HAPROXY_0_VHOST to HAPROXY_1_VHOST');
  });

  it.each(['devcluster', 'logs', 'returned', 'output', '/web'])('read the same if a secret is "%s"', async (secret) => {
    const scene = failWith({ request: 'GET /a' });
    expect(await listTexts({ ...scene, secrets: async () => [secret] })).toEqual(await listTexts(scene));
  });

  it('show no secret that is escaped in their path', async () => {
    const scene = { ...failWith({ request: 'GET /hook/Qw%2Ber%2F12%3D' }), secrets: async () => ['Qw+er/12='] };
    expect(await listTexts(scene)).toEqual([expect.stringContaining('GET /hook/(secret) returned')]);
  });

  it.each([
    ['the value of a variable that is named like a secret', 'Walnut%2dFerry-7'],
    ['a token of a known format', `ghp_${'a1'.repeat(10)}`],
  ])("don't show %s in their path", async (_, segment) => {
    const workloads = [createWeb({ env: { HOOK_TOKEN: 'Walnut-Ferry-7' } })];
    const texts = await listTexts({ ...failWith({ request: `GET /hook/${segment}` }), workloads });
    expect(texts).toEqual([expect.stringMatching(/GET \/hook\/\((secret|removed)\) returned/)]);
  });

  it("show no secret in their path, and can't move the cursor", async () => {
    const [text] = await listTexts({
      ...failWith({ request: 'GET /hook/s3cr3t-Token\u001b[2J\r\n' }),
      secrets: async () => ['s3cr3t-Token'],
    });
    expect(text).toMatch(/^\/web: GET \/hook\/[ -~]+\n[ -~]+$/);
    expect(text).not.toContain('s3cr3t');
  });
});

describe('a failed look-up', () => {
  const lookUp = (name: string, fields: object = {}) => ({
    failedLookups: async () => [{ name, client: '172.17.0.9', lastAt: secondsAgo(5), ...fields }],
  });

  it("of another system's name gets the right name, and an alias", async () => {
    const [text] = await listTexts(lookUp('api'));
    expect(text).toMatch(
      /^\/web: looked up `api`, which didn't resolve .*\n.*use the name api\.shop\.marathon\.mesos\. Or add `api: /,
    );
  });

  const projectApps = async () => [
    { id: '/shop/api', hosts: ['shop.example.com'] },
    { id: '/shop/apis', hosts: ['apis.example.com'] },
  ];

  it.each(['apis.shop.marathon.mesos', '_apis.shop._tcp.marathon.mesos', 'apis.example.com'])(
    "of %s, a name of the project's undeployed app, gets the command that deploys it",
    async (name) => {
      expect(await listTexts({ ...lookUp(name), projectApps })).toEqual([
        expect.stringMatching(
          /Fix: The project's \/shop\/apis isn't deployed\. Run `devcluster deploy \/shop\/apis`\.$/,
        ),
      ]);
    },
  );

  it.each(['_api.shop._tcp.marathon.mesos', 'shop.example.com'])(
    'of %s is over once its app is deployed',
    async (name) => {
      expect(await listTexts({ ...lookUp(name), projectApps })).toEqual([]);
    },
  );

  it('of a misspelt name gets the right name, and no alias', async () => {
    const [text] = await listTexts(lookUp('shop-api.marathon.mesos'));
    expect(text).toMatch(/use the name api\.shop\.marathon\.mesos\.$/);
  });

  it.each([
    ["an app's right name, while that app restarts", 'api.shop.marathon.mesos', {}],
    ['an outside host', 'api.stripe.com', {}],
    ["a library's probe", 'metadata', {}],
    ['another container', 'api', { client: '172.17.0.10' }],
  ])('is no incident for %s', async (_, name, fields) => {
    expect(await listTexts(lookUp(name, fields))).toEqual([]);
  });

  it.each([
    ['api', -1, 0],
    ['api', 1, 1],
    ['mail.marathon.mesos', 29, 0],
    ['mail.marathon.mesos', 30, 1],
  ])("of %s, %i s after the task's start, makes %i incidents", async (name, seconds, count) => {
    const task = { ...inContainer, startedAt: new Date(secondsAgo(5 + seconds)).toISOString() };
    expect(await listTexts({ ...lookUp(name), workloads: [createWeb({ tasks: [task] }), api] })).toHaveLength(count);
  });

  it.each([
    [{ env: { URL: 'http://api:8080' } }, [], 1],
    [{}, ['Error: getaddrinfo ENOTFOUND api'], 1],
    [{}, ['socket.gaierror: [Errno -2] Name or service not known'], 1],
    [{ env: { ROLE: 'api' } }, ['GET /api 200'], 0],
  ])('in a shared network, with %j and the output %j, makes %i incidents', async (fields, lines, count) => {
    const workloads = [createWeb({ tasks: [createTask(healthy)], ...fields }), api];
    expect(
      await listTexts({ ...lookUp('api', { client: '127.0.0.1' }), workloads, seen: write(...lines) }),
    ).toHaveLength(count);
  });

  it("isn't blamed on a task whose error without a name may be about another name", async () => {
    const failedLookups = async () =>
      ['api', 'example.com'].map((name) => ({ name, client: '127.0.0.1', lastAt: secondsAgo(5) }));
    const scene = { failedLookups, workloads: [createWeb({ tasks: [createTask(healthy)] }), api] };
    const error = 'socket.gaierror: [Errno -2] Name or service not known';
    expect(await listTexts({ ...scene, seen: write(error) })).toEqual([]);
    expect(await listTexts({ ...scene, seen: write('    urlopen("http://api/")', error) })).toHaveLength(1);
  });

  it('in a shared network makes the output of 30 tasks be read, however many there are', async () => {
    const tasks = Array.from({ length: 150 }, (_, i) => createTask({ ...healthy, id: `${taskId}${i}` }));
    const reads: unknown[] = [];
    const inspect = async (_: string, only?: string) => void reads.push(only);
    await listTexts({ ...lookUp('api', { client: '127.0.0.1' }), workloads: [createWeb({ tasks }), api], inspect });
    expect(reads).toEqual(Array(30).fill('output'));
  });
});

describe('a task that uses more than its `mem`', () => {
  const memoryExcesses = async () => [{ taskId, usedMb: 200 }];

  it('is reported with both figures', async () => {
    expect(await listTexts({ memoryExcesses })).toEqual([
      expect.stringMatching(/^\/web: uses 200 MB, but its mem is 32 MB; /),
    ]);
  });

  it.each([256, 'unlimited'])('is no incident with a limit of %s in `resourceLimits`', async (mem) => {
    expect(await listTexts({ memoryExcesses, workloads: [createWeb({ resourceLimits: { mem } })] })).toEqual([]);
  });

  it('is compared with the sum of the containers in a pod', async () => {
    const containers = ['a', 'b'].map((name) => ({ name, resources: { mem: 32 } }));
    const instance = {
      id: 'i',
      specReference: '::versions/2',
      containers: [{ containerId: taskId, status: 'TASK_RUNNING' }],
    };
    const pod = { id: '/pod', spec: { id: '/pod', version: '2', containers }, instances: [instance] };
    expect(await listTexts({ memoryExcesses, workloads: [pod] })).toEqual([
      expect.stringMatching(/its mem is 64 MB.*`resources\.mem`/s),
    ]);
  });
});

it("doesn't read the apps if the servers have recorded nothing", async () => {
  const marathon = {
    activity: async () => ({ entries: [], partial: false }),
    workloads: () => Promise.reject(new Error('read')),
  };
  expect(await collectIncidents({ marathon, evidence: createSeenEvidence({}) })).toEqual([]);
});
