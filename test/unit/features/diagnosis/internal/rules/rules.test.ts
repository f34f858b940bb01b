// The reasons that the rules give for everyday mistakes, and the sound apps that they leave alone.

import { describe, expect, it, vi } from 'vitest';
import type { ProgramFile } from '#protocols/mesos/task-inspection';
import { classifyProbe, type HttpCheck } from '../../../../../../src/features/diagnosis/check-failure.ts';
import { formatReason } from '../../../../../../src/features/diagnosis/text.ts';
import { block } from '../../../../../support/manual.ts';
import {
  createApp,
  createTask,
  diagnose,
  endedWith,
  failingCheck,
  formatDiagnosisOf,
  listenOn,
  oldTask,
  startedAt,
  write,
} from '../../../failing-apps.ts';

const unhealthy = createApp(failingCheck());
const crash = (fields: object = {}) => createApp({ ...endedWith('Container exited with status 1'), ...fields });
const onHost = { container: undefined, portDefinitions: [{ port: 10_000 }] };

describe('an upgrade whose old task still serves', () => {
  const upgrade = (tasks: object[]) => createApp({ tasksRunning: 2, tasksHealthy: 1, tasks: [oldTask, ...tasks] });
  const faultOf = async ({ port }: HttpCheck) =>
    port === 31_000 ? ({ type: 'status', status: 404 } as const) : undefined;

  it("has the new task's reason, as a first deployment does", async () => {
    const reason = await formatDiagnosisOf(upgrade([createTask()]), {}, { faultOf });
    expect(reason).toContain('GET /health returns 404');
    expect(reason).toBe(await formatDiagnosisOf(createApp(), {}, { faultOf }));
  });

  it('is explained although Marathon lists no results for the new task', async () => {
    expect(
      await formatDiagnosisOf(upgrade([createTask({ healthCheckResults: undefined })]), {}, { faultOf }),
    ).toContain('404');
  });

  it('is unhealthy once the new task has failed a check', async () => {
    expect(await formatDiagnosisOf(upgrade(failingCheck('HTTP status 404').tasks), {}, { ageMs: 0 })).toBe(
      "unhealthy: GET /health returns 404\n  Fix: Set the health check's `path` to one that the program serves, or make it serve /health.",
    );
  });

  it('has no reason while the new task is young, or once it is healthy', async () => {
    expect(await formatDiagnosisOf(upgrade([createTask()]), {}, { ageMs: 4999 })).toBe('');
    expect(await formatDiagnosisOf(upgrade([createTask({ healthCheckResults: [{ alive: true }] })]))).toBe('');
  });

  it.each([
    [
      1,
      'Its old tasks hold port 31001, and none may stop before a new one runs.\n  Fix: Set `upgradeStrategy.minimumHealthCapacity` to 0,',
    ],
    [0, 'free\n  Fix: Let Marathon choose the host port'],
  ])(
    'with a fixed port and a minimumHealthCapacity of %d says who has the port',
    async (minimumHealthCapacity, text) => {
      const container = { portMappings: [{ containerPort: 80, hostPort: 31_001 }] };
      const app = { ...upgrade([]), container, upgradeStrategy: { minimumHealthCapacity } };
      const rejectSummaryLastOffers = [{ reason: 'InsufficientPorts', declined: 1, processed: 1 }];
      const queue = [{ app, processedOffersSummary: { rejectSummaryLastOffers, unusedOffersCount: 1 } }];
      expect(await formatDiagnosisOf(app, {}, { queue })).toContain(text);
    },
  );
});

describe("a pod's container", () => {
  const createPod = (reason: string) => {
    const healthCheck = { http: { endpoint: 'http', path: '/status' }, gracePeriodSeconds: 30 };
    const container = {
      name: 'metrics',
      resources: { mem: 32 },
      endpoints: [{ name: 'http', containerPort: 9100 }],
      healthCheck,
    };
    const createInstance = (version: string, value: string) => ({
      specReference: `/v2/pods/web::versions/${version}`,
      containers: [
        {
          name: 'metrics',
          containerId: `web.instance-${version}.metrics.1`,
          status: 'TASK_RUNNING',
          statusSince: new Date(startedAt).toISOString(),
          conditions: [{ name: 'healthy', value, reason }],
        },
      ],
    });
    const spec = { id: '/web', version: '2', scaling: { instances: 1 }, containers: [container] };
    return {
      id: '/web',
      spec,
      instances: [createInstance('1', 'true'), createInstance('2', 'false')],
      terminationHistory: [],
    };
  };

  it('is named with the result of its check', async () => {
    const checkFailure = async (id: string) => (id.includes('-2.') ? 'got HTTP status 404' : undefined);
    expect(await formatDiagnosisOf(createPod('health-unreported-by-mesos'), {}, { checkFailure })).toBe(
      'not healthy yet: GET /status of metrics returns 404',
    );
  });

  it('is inspected although an earlier one waits for it at localhost', async () => {
    const pod = createPod('health-unreported-by-mesos');
    const { containers } = pod.instances[1]!;
    pod.spec.containers.unshift({ ...pod.spec.containers[0]!, name: 'web' });
    containers.unshift({ ...containers[0]!, name: 'web', containerId: 'web.instance-2.web.1' });
    const inspect = async (id: string) => ({
      isRunning: true,
      network: 'own' as const,
      ...(id.includes('metrics') ? listenOn('0.0.0.0:3000') : write('127.0.0.1: Connection refused')),
    });
    const reason = await formatDiagnosisOf(pod, {}, { inspect });
    expect(reason).toContain('The container metrics listens on 0.0.0.0:3000');
    expect(reason).not.toContain('own container');
  });

  it('is named with its port', async () => {
    expect(await formatDiagnosisOf(createPod('health-reported-by-mesos'), listenOn('0.0.0.0:9101'))).toContain(
      'The container metrics listens on 0.0.0.0:9101, but containerPort is 9100.\n  The container metrics failed its health check after its grace period of 30 s.\n  Fix: Set containerPort to 9101',
    );
  });
});

describe('where a task listens', () => {
  it.each([
    ['127.0.0.1:8080', 'It listens on 127.0.0.1:8080, which nothing outside', 'Make the program listen on 0.0.0.0.'],
    ['::1:8080', 'It listens on [::1]:8080, which nothing outside', 'Make the program listen on 0.0.0.0.'],
    [':::3000', 'It listens on [::]:3000, but containerPort is 8080.', 'Set containerPort to 3000'],
    [
      '127.0.0.1:5000',
      "It listens on 127.0.0.1:5000, but containerPort is 8080. Its callers can't reach 127.0.0.1 either.",
      'Make the program listen on 0.0.0.0:8080',
    ],
    ['0.0.0.0:31000', 'but containerPort is 8080.', "$PORT and $PORT0 are the node's ports."],
    ['0.0.0.0:5005', "It has no open port yet but its debugger's", 'raise `gracePeriodSeconds`'],
  ])('%s is a fact at once, and gets its edit after the grace period', async (address, fact, edit) => {
    const starting = await formatDiagnosisOf(createApp(), listenOn(address));
    expect(starting).toContain(fact);
    expect(starting).not.toContain('Fix');
    expect(await formatDiagnosisOf(unhealthy, listenOn(address))).toContain(edit);
  });

  it.each([['0.0.0.0:8080'], [':::8080'], ['127.0.0.1:9000', '172.17.0.9:8080']])(
    '%s is right',
    async (...addresses) => {
      expect(await diagnose(createApp(), listenOn(...addresses))).not.toHaveProperty('observations');
    },
  );

  it('is compared with $HOST and $PORT0 for a local process', async () => {
    const app = createApp({ ...onHost, tasks: [{ ...failingCheck().tasks[0], host: '127.5.0.1' }] });
    const explainAt = (address: string) => formatDiagnosisOf(app, { network: 'machine', ...listenOn(address) });
    expect(await explainAt('0.0.0.0:3000')).toContain(
      'but $PORT0 is 31000.\n  It failed its health check after its grace period of 30 s.\n  Fix: Make the program listen on $HOST:$PORT0, which Marathon assigns to each task. In production, a check of Mesos also needs it at 127.0.0.1.',
    );
    expect(await explainAt('127.0.0.1:31000')).toContain('but is called at $HOST, which is 127.5.0.1');
    expect(await explainAt('127.5.0.1:31000')).not.toContain('It listens');
  });

  it("is given in the container's numbers, also without an inspection", async () => {
    const faultOf = async (check: HttpCheck) => classifyProbe(check, { isRefused: true });
    expect(await formatDiagnosisOf(createApp(), {}, { faultOf })).toContain('nothing listens on container port 8080 (');
  });

  it('reads as in the manual', async () => {
    const diagnosis = await formatDiagnosisOf(createApp(failingCheck('connection refused')), listenOn('0.0.0.0:3000'));
    expect(`/web: ${diagnosis}\n`).toBe(block('wrongPortReason'));
  });

  it.each([
    [{ env: { JAVA_TOOL_OPTIONS: '-agentlib:jdwp=transport=dt_socket,server=y,address=*:8000' } }, []],
    [{ cmd: 'java -Dcom.sun.management.jmxremote.port=8000 -jar app.jar' }, []],
    [{ cmd: 'node --inspect=0.0.0.0:8000 server.js' }, []],
    [{}, ['Listening for transport dt_socket at address: 8000']],
  ])("is no wrong port if it is a debugger's, as in %j %j", async (fields, stdout) => {
    const seen = { ...listenOn('0.0.0.0:8000'), output: { stdout, stderr: [] } };
    const text = await formatDiagnosisOf({ ...unhealthy, ...fields }, seen);
    expect(text).not.toMatch(/It listens on|Set containerPort/);
    expect(text).toContain('raise `gracePeriodSeconds`');
  });

  it('gets its edit as a condition when the task has been starting for 30 s', async () => {
    const diagnoseAfter = (ageMs: number) => diagnose(createApp(), listenOn(':::3000'), { ageMs });
    expect(formatReason((await diagnoseAfter(29_000))!)).not.toContain('Set containerPort');
    const diagnosis = (await diagnoseAfter(30_000))!;
    expect(formatReason(diagnosis)).toMatch(/\n {2}If this doesn't change: Set containerPort to 3000/);
    expect(diagnosis.observations?.[0]).not.toHaveProperty('remedy');
  });

  it("doesn't explain a crash", async () => {
    expect(await formatDiagnosisOf(crash(), { isRunning: false, ...listenOn('0.0.0.0:3000') })).toBe('exited with 1');
  });

  it("isn't looked at in a task's first seconds", async () => {
    const inspect = vi.fn();
    await formatDiagnosisOf(createApp(), {}, { inspect, ageMs: 4999 });
    expect(inspect).not.toHaveBeenCalled();
  });
});

describe('a health check', () => {
  it("is repeated by the agent if the host machine can't reach the task", async () => {
    const probe = async (_: string, port: number) => ({ status: port === 8080 ? 401 : 200 });
    expect(await formatDiagnosisOf(createApp(), listenOn('0.0.0.0:8080'), { probe })).toContain(
      'It returns 401 for GET /health.',
    );
  });

  it('is the one that the task has yet to pass', async () => {
    const healthChecks = [{ protocol: 'TCP' }, { protocol: 'HTTP', path: '/second' }];
    const tasks = [createTask({ healthCheckResults: [{ alive: true }] })];
    expect(await formatDiagnosisOf(createApp({ healthChecks, tasks }))).toContain('GET /second');
  });

  it.each([
    [{ protocol: 'HTTP', port: 8080 }, 'refused', '0.0.0.0:8080', "Replace the check's `port` by `portIndex`"],
    [{ protocol: 'HTTPS' }, 'write EPROTO', '0.0.0.0:8080', "Use HTTP as the check's `protocol`"],
    [
      { protocol: 'COMMAND', command: { value: 'curl localhost:8080' } },
      '',
      '0.0.0.0:3000',
      'Set containerPort to 3000',
    ],
  ])("%j that can't reach the program gets its edit", async (check, result, address, edit) => {
    expect(
      await formatDiagnosisOf(createApp({ ...failingCheck(result), healthChecks: [check] }), listenOn(address)),
    ).toContain(edit);
  });

  it('names a program that the image lacks', async () => {
    const checkFailure = async () => 'exited with 127: /bin/sh: 1: curl: not found';
    expect(await formatDiagnosisOf(createApp(failingCheck('')), {}, { checkFailure })).toContain(
      'Install `curl` in the image',
    );
  });

  it("doesn't blame the grace period if the task has passed the check before", async () => {
    const result = { alive: false, lastSuccess: '2026-01-01T00:00:01Z', lastFailure: '2026-01-01T00:00:15Z' };
    const app = createApp({ tasks: [createTask({ healthCheckResults: [result] })] });
    expect(await formatDiagnosisOf(app)).toMatch(/^unhealthy(?!.*grace)/s);
  });

  it('blames the grace period only while the app is being deployed', async () => {
    const killed = endedWith('Task was killed since health check failed. Reason: refused', 'TASK_KILLED');
    expect(await formatDiagnosisOf(createApp(killed))).toContain(
      'after its grace period of 30 s, and was killed for that.',
    );
    expect(await formatDiagnosisOf(createApp({ ...killed, deployments: [] }))).not.toContain('grace');
  });
});

describe("a program that can't start or stay", () => {
  it.each<[Partial<ProgramFile>, string]>([
    [{ hasCrlf: true, missingInterpreter: '/bin/sh' }, '`/start` has CRLF line endings'],
    [{ missingInterpreter: '/bin/bash' }, "`/start` needs `/bin/bash`, which its image doesn't have"],
    [{ isExecutable: false }, 'chmod +x'],
    [{ type: 'missing' }, 'Its container has no file `/start`'],
    [{ type: 'text' }, "doesn't begin with `#!`"],
    [{ type: 'text', hasByteOrderMark: true }, 'has a byte order mark'],
    [{ type: 'binary', architectures: { file: 'arm64', node: 'amd64' } }, 'Build it for amd64'],
  ])('with the file %j is explained', async (fields, text) => {
    const program = { argv: ['/start'], file: { path: '/start', type: 'script' as const, ...fields } };
    expect(
      await formatDiagnosisOf(crash(endedWith('Container exited with status 127')), {
        program,
        ...write('exec /start: exec format error'),
      }),
    ).toContain(text);
  });

  it("isn't blamed for a missing #! if a shell has run it", async () => {
    const program = { argv: ['sh', '-c', '/start'], file: { path: '/start', type: 'text' as const } };
    expect(await formatDiagnosisOf(crash(), { program })).toBe('exited with 1');
  });

  it.each([
    [{ cmd: '--port 80' }, ['/bin/sh', '-c', '--port 80'], 'move them from `cmd` to `args`'],
    [{ args: ['web', '-v'] }, ['/bin/web', 'web', '-v'], 'so it ran `/bin/web web -v`.\n  Fix: Remove the words'],
    [
      { args: ['-p', '$PORT0'] },
      ['/bin/web', '-p', '$PORT0'],
      'got `$PORT0` as it is written, since no shell expands `args`',
    ],
  ])('with %j is told how its command came about', async (fields, argv, text) => {
    expect(await formatDiagnosisOf(crash(fields), { program: { argv, entrypoint: ['/bin/web'] } })).toContain(text);
  });

  it("isn't sent to an ENTRYPOINT that only wraps the command", async () => {
    const program = {
      argv: [],
      entrypoint: ['docker-entrypoint.sh'],
      file: { path: 'pyhton', type: 'missing' as const },
    };
    const app = crash({ cmd: 'pyhton app.py', ...endedWith('Container exited with status 127') });
    expect(await formatDiagnosisOf(app, { program })).toContain("Fix: Correct the program's name");
  });

  it('may use variables in the script of a shell', async () => {
    expect(await formatDiagnosisOf(crash({ args: ['sh', '-c', 'web $PORT0'] }))).toBe('exited with 1');
  });

  it('is told that env expands nothing, if its output shows that', async () => {
    const app = crash({ env: { LISTEN: '$PORT0' } });
    expect(await formatDiagnosisOf(app, write('bad port $PORT0'))).toContain(
      'LISTEN contains `$PORT0` as it is written',
    );
    expect(await formatDiagnosisOf(app)).toBe('exited with 1');
  });

  it('is told that env expands nothing, if it has no port or takes one for NaN', async () => {
    const env = { PORT: '$PORT0' };
    const fact = 'PORT contains `$PORT0` as it is written';
    expect(await formatDiagnosisOf(createApp({ env }), listenOn())).toContain(fact);
    expect(
      await formatDiagnosisOf(crash({ env }), write('RangeError: options.port should be >= 0. Received NaN.')),
    ).toContain(fact);
    expect(await formatDiagnosisOf(createApp({ env }), listenOn('0.0.0.0:8080'))).not.toContain(fact);
  });

  it('is told what went into the background', async () => {
    const app = createApp({ tasksRunning: 0, tasks: [createTask({ state: 'TASK_FINISHED' })] });
    expect(await formatDiagnosisOf(app, { backgroundProcesses: ['nginx'] })).toContain(
      '`nginx` went into the background',
    );
    expect(await formatDiagnosisOf(app)).toContain('If it starts a server, run that in the foreground');
  });

  it('is told of a child that was killed for memory', async () => {
    expect(await formatDiagnosisOf(createApp(), { wasOutOfMemory: true })).toContain(
      'killed at the memory limit of 32 MB',
    );
  });

  it('is told to set a variable only if it lacks it', async () => {
    const seen = write("KeyError: 'DATABASE_URL'");
    expect(await formatDiagnosisOf(crash(), seen)).toContain('Fix: Set DATABASE_URL in `env`');
    expect(await formatDiagnosisOf(crash({ env: { DATABASE_URL: 'x' } }), seen)).not.toContain('Fix');
  });
});

describe('a connection to localhost', () => {
  const app = crash({ env: { DB: 'postgresql://localhost:5432/shop', CACHE: 'localhost:6379' } });
  const refused = write('Error: connect ECONNREFUSED 127.0.0.1:5432');

  it('is led to the app that has the port, or else to the catalog', async () => {
    const peers = [createApp({ id: '/shop/db', container: { portMappings: [{ containerPort: 5432 }] } })];
    expect(await formatDiagnosisOf(app, refused, { peers })).toContain(
      'localhost:5432, which is its own container.\n  Fix: In DB, replace localhost by db.shop.marathon.mesos (/shop/db).',
    );
    expect(await formatDiagnosisOf(app, refused)).toContain('catalog add postgres');
  });

  it("is only led to a bridge container's own port, or to the catalog, by a patch", async () => {
    const container = { portMappings: [{ containerPort: 5432 }] };
    const peers = [createApp({ id: '/db', networks: [{ mode: 'container/bridge' }], container })];
    expect(await formatDiagnosisOf(app, refused, { peers })).toMatch(/In production, a bridge .* with `patches`/);
    expect(await formatDiagnosisOf(app, refused)).toMatch(/Production has no \/catalog\/postgres, .* with `patches`/);
  });

  it("is right for a local process, and for the app's own port", async () => {
    expect(await formatDiagnosisOf(app, { ...refused, network: 'machine' })).not.toContain('container');
    expect(await formatDiagnosisOf(app, write('localhost:8080 refused'))).not.toContain('container');
  });
});

it.each([
  [5433, 'Fix: In DB, replace 5433 by 5432.'],
  [5432, undefined],
])("compares a refused port %i with the other app's", async (port, edit) => {
  const peers = [createApp({ id: '/shop/db', container: { portMappings: [{ containerPort: 5432 }] } })];
  const app = crash({ env: { DB: `postgresql://me@db.shop.marathon.mesos:${port}/shop` } });
  const reason = await formatDiagnosisOf(app, write(`Error: connect ECONNREFUSED 10.0.0.9:${port}`), { peers });
  expect(/Fix.*/.exec(reason)?.[0]).toBe(edit);
});

describe('a failed look-up', () => {
  const peers = [createApp({ id: '/shop/db', env: { QUEUE: 'queue.example' } })];
  const explainLookup = (name: string, fields: object = {}, seen: object = {}) => {
    const failedLookups = async () => [{ name, client: '172.17.0.9', lastAt: startedAt + 10, ...fields }];
    return formatDiagnosisOf(crash(), { endedAt: startedAt + 20, ...seen }, { peers, failedLookups });
  };

  it('of a stopped app is given the command that starts it', async () => {
    const failedLookups = async () => [{ name: 'db.marathon.mesos', client: '172.17.0.9', lastAt: startedAt + 10 }];
    const sources = { peers: [createApp({ id: '/db', instances: 0 })], failedLookups };
    expect(await formatDiagnosisOf(crash(), { endedAt: startedAt + 20 }, sources)).toContain('devcluster start /db');
  });

  it.each([
    ['shop-db.marathon.mesos', 'To reach /shop/db, use the name db.shop.marathon.mesos.'],
    ['db', 'add `db: /shop/db` to `network.aliases`'],
    ['db-shop.marathon.mesos', 'list /shop/db in `dependencies`'],
    ['broker.kafka.l4lb.thisdcos.directory', 'catalog add kafka`, add `broker.kafka.l4lb.thisdcos.directory: kafka`'],
    ['redis.catalog.marathon.mesos', 'catalog add redis`.'],
    ['billing.marathon.mesos', 'add `billing.marathon.mesos: /APP`'],
  ])('of %s is given what would answer', async (name, edit) => {
    const reason = await explainLookup(name);
    expect(reason).toContain(`It looked up \`${name}\`, which didn't resolve.`);
    expect(reason).toContain(edit);
  });

  it("of the project's undeployed app gets the command that deploys it, whatever else has failed", async () => {
    const failedLookups = async () =>
      ['statsd', 'dbs.shop.marathon.mesos'].map((name) => ({ name, client: '172.17.0.9', lastAt: startedAt + 10 }));
    const projectApps = async () => [{ id: '/shop/dbs', hosts: [] }];
    const reason = await formatDiagnosisOf(crash(), { endedAt: startedAt + 20 }, { peers, failedLookups, projectApps });
    expect(reason).toContain("Fix: The project's /shop/dbs isn't deployed. Run `devcluster deploy /shop/dbs`.");
  });

  it.each([{ client: '172.17.0.8' }, { lastAt: startedAt - 1 }, { lastAt: startedAt + 21 }])(
    "with %j is somebody else's",
    async (fields) => {
      expect(await explainLookup('db', fields)).toBe('exited with 1');
    },
  );

  it("doesn't reveal a name from the user's shell", async () => {
    const app = crash({ env: { HOST: 'Hush.example' }, labels: { 'devcluster.masked': '[["env","HOST"]]' } });
    const failedLookups = async () => [{ name: 'hush.example', client: '172.17.0.9', lastAt: startedAt + 10 }];
    const reason = await formatDiagnosisOf(app, { endedAt: startedAt + 20 }, { failedLookups });
    expect(reason).toContain('It looked up `(secret)`');
    expect(reason).not.toMatch(/hush/i);
  });

  it("from a shared address is only the task's if its output says so", async () => {
    const explainShared = (name: string, ...lines: string[]) =>
      explainLookup(name, { client: '127.0.0.1' }, { network: 'machine', addresses: [], ...write(...lines) });
    expect(await explainShared('mail.example')).toBe('exited with 1');
    expect(await explainShared('mail.example', 'Name or service not known')).toContain('it or another program looked');
    expect(await explainShared('mail.example', 'getaddrinfo ENOTFOUND mail.example')).toContain('It looked up');
    expect(await explainShared('queue.example', 'Name or service not known')).not.toContain('looked up');
  });

  it.each([
    ['there is no other app', [], true],
    ['the other app is stopped', [{ instances: 0, tasks: [] }], true],
    ['the other app runs on another node', [{ tasks: [createTask({ host: '10.0.0.2' })] }], true],
    ['the other app is between two tasks', [{ tasks: [] }], false],
  ])('from a shared address is evidence for a crash, or not, if %s', async (_, others, isEvidence) => {
    const failedLookups = async () => [{ name: 'mail.example', client: '127.0.0.1', lastAt: startedAt + 10 }];
    const sources = { failedLookups, peers: others.map((fields) => createApp({ id: '/other', ...fields })) };
    const reason = await formatDiagnosisOf(crash(), { network: 'machine', addresses: [] }, sources);
    expect(reason.includes('looked up `mail.example`')).toBe(isEvidence);
  });

  it.each([
    ['127.0.0.1', { network: 'machine' as const, addresses: [] }],
    ['172.17.0.9', {}],
  ])('from %s is only blamed on a task that exits with 0 if it has the name', async (client, seen) => {
    const failedLookups = async () => [{ name: 'statsd', client, lastAt: startedAt + 10 }];
    const explain = (env: object) => {
      const worker = createApp({ ...endedWith('Command exited with status 0', 'TASK_FINISHED'), env });
      return formatDiagnosisOf(worker, seen, { failedLookups });
    };
    expect(await explain({})).not.toContain('statsd');
    expect(await explain({ METRICS: 'statsd:8125' })).toContain('looked up `statsd`');
  });
});

describe("a task's output", () => {
  const frames = Array.from({ length: 50 }, (_, i) => `\tat shop.Main.call(Main.java:${i})`);

  it('is quoted while the task runs, also from an agent without inspections', async () => {
    const inspect = async () => undefined;
    expect(
      await formatDiagnosisOf(createApp(), write('waiting for db'), { inspect, secrets: async () => [] }),
    ).toContain('It last wrote: `waiting for db`');
  });

  it.each([
    [
      'the JVM',
      ['shop.StartException: no pool', ...frames, 'Caused by: a.B: c', ...frames, 'Caused by: ROOT', ...frames],
    ],
    [
      'Node.js',
      ['Error: no pool', '    at start (/app.js:1:1) {', '  [cause]: ROOT', '      at connect (node:net:1:1)', '}'],
    ],
    [
      'Python',
      [
        'Traceback (most recent call last):',
        '  File "a.py", line 1',
        'OSError: ROOT',
        '',
        'The above exception was the direct cause of the following exception:',
        '',
        'Traceback (most recent call last):',
        '  File "a.py", line 3',
        'RuntimeError: no pool',
      ],
    ],
  ])('of %s is reduced to its error and its root cause', async (_, lines) => {
    const reason = await formatDiagnosisOf(crash(), write(...lines));
    expect(reason).toMatch(/no pool`\s+Root cause: `(OSError: )?ROOT`$/);
    expect(reason).not.toContain('Main.java');
  });

  it.each([
    ['runs', createApp],
    ['has ended', crash],
  ])('loses secrets before it is cut, if the task %s', async (_, create) => {
    const app = create({ cmd: 'login open-sesame', labels: { 'devcluster.shell': JSON.stringify([['cmd', 6, 17]]) } });
    for (const secret of ['open-sesame', 'open-the-vault']) {
      const seen = write('Error: no', `Caused by: ${'x'.repeat(494)}${secret}`);
      const json = JSON.stringify(await diagnose(app, seen, { secrets: async () => ['open-the-vault'] }));
      expect(json).toContain('…');
      expect(json).not.toContain('open-');
    }
  });

  it("isn't quoted while the task runs on a target, whose secrets aren't known", async () => {
    expect(await formatDiagnosisOf(createApp(), write('hush'), { inspect: async () => undefined })).not.toContain(
      'hush',
    );
  });

  it.each([
    ['https://bob:pw12345@hooks.example/hush', 'https://bob:(removed)@hooks.example/hush'],
    ['AccountKey=hush;token=abc', 'AccountKey=hush;token=(removed)'],
    ['hush\r', 'hush'],
  ])("loses the shell's value %j, although the agent has changed it", async (value, changed) => {
    const app = createApp({ env: { V: value }, labels: { 'devcluster.masked': '[["env","V"]]' } });
    expect(await formatDiagnosisOf(app, write(`got ${changed} now`))).toContain('`got (removed) now`');
  });

  it('is not an error that the running program has long got past', async () => {
    const lines = ['Error reporting enabled', ...Array(20).fill('loading'), 'waiting for a lock'];
    expect(await formatDiagnosisOf(createApp(), write(...lines))).toContain('It last wrote: `waiting for a lock`');
  });

  it.each([
    [[], 'exited with 1'],
    [['FATAL no database', 'closing'], 'exited with 1: `FATAL no database`'],
  ])('is quoted from the lines of its end, %j, and not from older ones', async (lines, reason) => {
    const failureOutput = async () => ({ lines });
    expect(await formatDiagnosisOf(crash(), write('Error: handled'), { failureOutput })).toBe(reason);
  });

  it("is the agent's note on a misspelt program, although the task itself has written nothing", async () => {
    const note = "Failed to execute 'nod': no such program";
    const sources = { lines: async () => [note], failureOutput: async () => ({ lines: [] }) };
    expect(await formatDiagnosisOf(crash({ cmd: undefined, args: ['nod'] }), {}, sources)).toContain(note);
  });

  it('has no error from before its last passed check', async () => {
    const [lastSuccess, lastFailure] = [1000, 2000].map((ms) => new Date(startedAt + ms).toISOString());
    const app = createApp({
      tasks: [createTask({ healthCheckResults: [{ alive: false, lastSuccess, lastFailure }] })],
    });
    const failureOutput = async () => ({ lines: [] });
    expect(await formatDiagnosisOf(app, write('Error: handled'), { failureOutput })).not.toContain('handled');
  });

  it('stays text', async () => {
    expect(await formatDiagnosisOf(createApp(), write('\x1b[2J\x1b]0;title\x07a `b`'))).toContain(
      "It last wrote: `a 'b'`",
    );
  });
});

it('keeps the diagnosis, and reports why, if the agent fails', async () => {
  const onFailure = vi.fn();
  const inspect = () => Promise.reject(new Error('timeout'));
  expect(await formatDiagnosisOf(crash(), {}, { inspect, onFailure })).toBe('exited with 1');
  expect(onFailure.mock.calls).toEqual([[expect.stringContaining('inspection'), new Error('timeout')]]);
});
