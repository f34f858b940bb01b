import { execFileSync, spawn } from 'node:child_process';
import { readdirSync, readFileSync } from 'node:fs';
import { mkdir, rename, writeFile } from 'node:fs/promises';
import { createServer, request, type Server } from 'node:http';
import { join, sep } from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';
import type { StatusDocument } from '../../src/cluster/status.ts';
import { until } from '../support/eventually.ts';
import { noFileViews } from '../support/file-views.ts';
import { skipped } from '../support/skipped.ts';
import { noTerminal, openTerminal, type Terminal, withoutEscapes } from '../support/terminal.ts';
import type { Result } from './shell.ts';
import { bin, createWorkspace, type Workspace } from './workspace.ts';

/** The day's secret: it may be known to the app, and be seen nowhere else. */
const planted = `pl4nted-${process.pid}-jewel`;
const piped = `p1ped-${process.pid}-jewel`;

const arrowDown = '\u001b[B';

const missing = noTerminal();
let workspace: Workspace;
let project: string;
/** All that was printed on this day, except in terminals. */
const printed: string[] = [];
const terminals: Terminal[] = [];
const listOutputs = () => [...printed, ...terminals.map(({ shown }) => shown)];

beforeAll(async () => {
  workspace = await createWorkspace();
  project = join(workspace.folder, 'project');
  await mkdir(project);
});
afterAll(() => workspace.close());

async function note(result: Promise<Result>): Promise<Result> {
  const { code, stdout, stderr } = await result;
  printed.push(stdout, stderr);
  return { code, stdout, stderr };
}

/** A command in the project's folder, run in this process. */
const run = (...args: string[]) => note(workspace.with({ folder: project }).run(...args));

/** The same as a process in a pipe. */
const spawned = (...args: string[]) => note(withInput(undefined, args));
async function withInput(input: string | undefined, args: readonly string[]): Promise<Result> {
  const child = spawn(process.execPath, [bin, ...args], {
    cwd: project,
    env: workspace.environment as NodeJS.ProcessEnv,
    stdio: [input === undefined ? 'ignore' : 'pipe', 'pipe', 'pipe'],
  });
  let stdout = '';
  let stderr = '';
  child.stdin?.end(input);
  child.stdout?.on('data', (chunk) => {
    stdout += chunk;
  });
  child.stderr?.on('data', (chunk) => {
    stderr += chunk;
  });
  const code = await new Promise<number>((resolve) => child.on('close', (status) => resolve(status ?? -1)));
  return { code, stdout, stderr };
}

function documentOf<T>({ code, stdout, stderr }: Result): T {
  expect(code, stdout + stderr).toBe(0);
  return JSON.parse(stdout) as T;
}
const json = async <T>(...args: string[]) => documentOf<T>(await run(...args, '--json'));

const failure = ({ stdout }: Result) =>
  (JSON.parse(stdout) as { error: { code: string; message: string; hint: string } }).error;

/** A command on a terminal, as a user types it. */
function terminal(args: readonly string[], columns = 80): Terminal {
  const { NO_COLOR: _, ...env } = workspace.environment;
  const opened = openTerminal([process.execPath, bin, ...args], { cwd: project, env, columns });
  terminals.push(opened);
  return opened;
}

const git = (...args: string[]) =>
  execFileSync('git', ['-C', project, '-c', 'user.name=t', '-c', 'user.email=t@localhost', ...args], {
    encoding: 'utf8',
  }).trim();

/** The project's app; it answers with a word, and shows whether it was given its secrets. */
function definition(word: string, more: object = {}): string {
  const serve =
    'const keys=process.env.PASSWORD.length+":"+require("fs").readFileSync("keys/db","utf8").length;' +
    'console.log("serving",process.env.WORD,keys);' +
    'require("http").createServer((q,s)=>s.end(process.env.WORD+" "+keys)).listen(process.env.PORT0,process.env.HOST)';
  return JSON.stringify(
    {
      id: '/shop/web',
      cmd: `exec '${process.execPath}' -e '${serve}'`,
      portDefinitions: [{ port: 0, name: 'http' }],
      env: { WORD: word, PASSWORD: '{{secret.DB_PASSWORD}}', COMMIT: '{{git.commit}}', CLUSTER: '{{cluster.name}}' },
      container: { type: 'MESOS', volumes: [{ containerPath: 'keys/db', secret: '{{secret.PIPED}}' }] },
      cpus: 0.1,
      mem: 32,
      healthChecks: [{ protocol: 'HTTP', path: '/', intervalSeconds: 1 }],
      ...more,
    },
    undefined,
    2,
  );
}

const write = (name: string, content: string) => writeFile(join(project, name), content);

async function response(): Promise<string> {
  const [app] = await json<{ tasks: { host: string; ports: number[] }[] }[]>('apps');
  const { host, ports } = app!.tasks[0]!;
  return (await fetch(`http://${host}:${ports[0]}/`)).text();
}

const isSkipped = skipped(missing === undefined, "a developer's day", missing ?? '');

it.skipIf(isSkipped)("a developer's day leads from `init` to `down`", async () => {
  await writeConfiguration();
  await startCluster();
  await setSecrets();
  await deployInvalidDefinitions();
  await deploySource();
  await changeAndRollBack();
  await deployBadVersion();
  await changeLockedApp();
  await inspectRunningApp();
  await followEvents();
  await useTarget();
  await useNarrowOutputs();
  await describeCluster();
  await searchForSecrets();
  await removeCluster();
});

/** `init` asks questions and writes the configuration. */
async function writeConfiguration(): Promise<void> {
  const init = terminal(['init']);
  for (const [question, answer] of [
    ['Name of the cluster:', ''],
    ['How many nodes?', arrowDown],
    ['Where should it run?', ''],
    ['Which programs?', ''],
    ['Deploy the sample apps?', 'n'],
  ] as const) {
    await init.sees(question);
    init.type(`${answer}\r`);
  }
  await init.sees('Wrote devcluster.yml.');
  expect(await init.ended).toBe(0);
  expect(await json('generate', 'config')).toMatchObject({ name: workspace.cluster, samples: false });
  expect((await run('init', '--json')).code).toBe(6);
}

/** `up` starts the cluster, with progress on a terminal. */
async function startCluster(): Promise<void> {
  const up = terminal(['up']);
  await up.sees('Try next:');
  await up.sees(`Cluster '${workspace.cluster}' is ready`);
  expect(await up.ended).toBe(0);
  expect(withoutEscapes(up.shown)).toMatch(/Marathon +http:\S+/);
  await up.screen.expectTidy();
}

/** Secrets are typed invisibly, or piped, and never shown. */
async function setSecrets(): Promise<void> {
  const set = terminal(['secret', 'set', 'DB_PASSWORD']);
  await set.sees('Value of DB_PASSWORD:');
  set.type(`${planted}\r`);
  await set.sees("The secret 'DB_PASSWORD' is set.");
  expect(await set.ended).toBe(0);
  expect((await note(withInput(`${piped}\n`, ['secret', 'set', 'PIPED']))).code).toBe(0);
  await write('.env', 'OTHER="x y"\nTOKEN=abc\n');
  expect(documentOf(await spawned('secret', 'import', '.env', '--json'))).toEqual({ imported: ['OTHER', 'TOKEN'] });
  expect(await json('secret', 'list')).toContainEqual(expect.objectContaining({ from: 'devcluster secret' }));
  expect((await json<{ name: string }[]>('secret', 'list')).map(({ name }) => name)).toEqual([
    'DB_PASSWORD',
    'OTHER',
    'PIPED',
    'TOKEN',
  ]);
  expect((await spawned('secret', 'remove', 'TOKEN')).code).toBe(0);
  expect((await spawned('secret', 'set', 'DB_PASSWORD', planted)).code).toBe(2);
}

/** A missing secret in the definition is reported with its position. */
async function deployInvalidDefinitions(): Promise<void> {
  await write('marathon.json', definition('first'));
  const outside = await run('deploy', '--json');
  expect([outside.code, failure(outside).code]).toEqual([2, 'NOT_A_REPOSITORY']);
  await write('broken.json', '{\n  "id": "/x",\n  "cmd": "true",,\n}');
  const broken = await run('deploy', 'broken.json');
  expect(broken.code).toBe(2);
  expect(broken.stderr).toContain('broken.json is not JSON, line 3, column 17: a name in double quotes is expected');
  expect(broken.stderr).toContain('> 3 |   "cmd": "true",');
  await write('lacking.json', '{"id":"/x","cmd":"{{env.NO_SUCH_VARIABLE}}"}');
  expect((await run('deploy', 'lacking.json')).stderr).toContain('lacking.json, at /cmd');
  await write('lacking.json', '{"id":"/x","cmd":"true","env":{"A":"{{secret.NONE}}"}}');
  expect((await run('deploy', 'lacking.json')).stderr).toContain("there is no secret 'NONE'");
  await write('image.json', '{"id":"/x","container":{"type":"DOCKER","docker":{"image":"{{image}}"}}}');
  const image = await run('deploy', 'image.json', '--json');
  expect([image.code, failure(image).code]).toEqual([3, 'NO_CONTAINERS']);
}

/** The source is deployed, and the running app shows its commit. */
async function deploySource(): Promise<void> {
  git('init', '-q', '-b', 'main');
  await write('.gitignore', '.env\n*.json\n!marathon.json\nbundle.tgz\ndevcluster-*/\n');
  git('add', '.');
  git('commit', '-qm', 'first');
  const deploy = terminal(['deploy']);
  await deploy.sees('deployed: /shop/web');
  expect(await deploy.ended).toBe(0);
  expect(await response()).toBe(`first ${planted.length}:${piped.length}`);
  expect((await run('diff')).stdout).toContain('/shop/web stays as it is');
  expect(await json('diff')).toMatchObject({ changed: false });
  const [version] = await json<{ commit: string; branch: string }[]>('history', '/shop/web');
  expect(version).toMatchObject({ commit: git('rev-parse', 'HEAD'), branch: 'main', current: true });
}

/** A change is shown before it is made, and reverted by its commit. */
async function changeAndRollBack(): Promise<void> {
  const first = git('rev-parse', 'HEAD');
  await write('marathon.json', definition('second', { instances: 2 }));
  const { stdout } = await run('deploy', '--dry-run');
  expect(stdout).toContain('~ /shop/web changes');
  expect(stdout).toContain('~ env.WORD: "first" → "second"');
  expect(stdout).toContain('~ instances: 1 → 2');
  expect(stdout).toMatch(/labels\.devcluster\.commit: "[0-9a-f]{7}" → "[0-9a-f]{7}-dirty\.[0-9a-f]{12}"/);
  expect(await response()).toContain('first');
  git('commit', '-qam', 'second');
  const deployed = await run('deploy');
  expect(deployed.code, deployed.stderr).toBe(0);
  expect(deployed.stderr).toMatch(/\/shop\/web [0-9a-f]{8} on node-\d: running/);
  expect(await response()).toContain('second');
  expect((await spawned('rollback', 'shop/web', '--to', first.slice(0, 8))).code).toBe(0);
  expect(await response()).toContain('first');
  const history = (await run('history', '/shop/web')).stdout.split('\n');
  expect(history[1]).toMatch(/^\* +\S+ +[0-9a-f]{7} +.*env\.WORD/);
  expect((await run('rollback', 'shop/web', '--to', 'ffffffff')).code).toBe(5);
}

/** A bad version is explained by its output, and rolled back. */
async function deployBadVersion(): Promise<void> {
  const bad = { cmd: 'echo cannot find my database >&2; exit 1', backoffSeconds: 0 };
  await write('marathon.json', definition('bad', bad));
  const result = await run('deploy', '--rollback', '--json');
  expect(result.code).toBe(7);
  expect(failure(result)).toMatchObject({ code: 'ROLLED_BACK' });
  expect(failure(result).message).toContain(': `cannot find my database`');
  expect(await response()).toContain('first');
  git('checkout', '-q', 'marathon.json');
}

/** An app that another command deploys is locked until that command ends. */
async function changeLockedApp(): Promise<void> {
  const neverHealthy = { protocol: 'TCP', gracePeriodSeconds: 3600 };
  await write(
    'big.json',
    JSON.stringify({ id: '/big', cmd: 'exec sleep 100000', cpus: 0.1, healthChecks: [neverHealthy] }),
  );
  const { child, ended } = workspace.spawn('deploy', join(project, 'big.json'));
  const waits = new Promise<void>((resolve) => {
    child.stderr?.on('data', (text) => `${text}`.includes(': running') && resolve());
  });
  await Promise.race([waits, ended]);
  const locked = await run('scale', '/big', '2', '--json');
  expect(locked.code).toBe(6);
  expect(failure(locked).message).toMatch(/Locked by deployment [0-9a-f-]{36}/);
  expect(failure(locked).hint).toContain('--force');
  child.kill('SIGINT');
  const left = await ended;
  expect(left.code).toBe(130);
  expect(left.stderr).toContain("'deploy /big' goes on without this command");
  expect((await run('remove', '/big')).code).toBe(0);
}

/** `logs`, `exec` and `open` show what is running. */
async function inspectRunningApp(): Promise<void> {
  expect((await spawned('logs', '/shop/web', '--tail', '1')).stdout).toMatch(
    /^shop_web\.[0-9a-f]{8} {2}serving first/m,
  );
  const inside = await spawned('exec', '/shop/web', '--', 'sh', '-c', 'basename "$PWD" >&2; echo "$WORD"; ls keys');
  expect(inside.stdout).toBe('first\ndb\n');
  const finds = () => spawned('exec', 'app:/shop/web', '--', 'getent', 'hosts', 'web.shop.marathon.mesos');
  // Mesos-DNS looks for new tasks every second.
  if (!noFileViews) await until(finds, ({ code }) => code === 0);
  expect((await spawned('exec', 'node-1', '--', 'sh', '-c', 'exit 7')).code).toBe(7);
  expect((await run('open', '/shop/web')).stdout).toMatch(
    /^http:\/\/(127\.[\d.]+:\d+|web\.shop\..+\.localhost:\d+\/)\n$/,
  );
  await write('crash.json', '{"id":"/crash","cmd":"echo seen $RANDOM; exit 4","cpus":0.1,"mem":16}');
  await run('deploy', 'crash.json', '--no-wait');
  await until(
    () => spawned('logs', 'app:/crash'),
    ({ stdout }) => stdout.includes('seen'),
  );
  await run('remove', '/crash', '--force');
}

/** Events and status are followed as things happen. */
async function followEvents(): Promise<void> {
  const events = terminal(['events', '--app', '/shop']);
  const status = terminal(['status', '--watch']);
  await status.sees('1 task running');
  const { child, ended } = workspace.spawn('events', '--json', '--type', 'deployment_success');
  const heard = new Promise<string>((resolve) => child.stdout?.once('data', (chunk) => resolve(String(chunk))));
  // Events before a subscription are lost, so the change is repeated until every listener has got one.
  let over = false;
  const changes = (async () => {
    for (let instances = 2; !over; instances = 3 - instances) await run('scale', '/shop/web', String(instances));
  })();
  await Promise.all([events.sees('deployment_success'), heard]);
  over = true;
  await changes;
  await json('scale', '/shop/web', '2');
  await status.sees('2 tasks running');
  expect(JSON.parse((await heard).split('\n')[0]!)).toMatchObject({ eventType: 'deployment_success' });
  for (const each of [events, status]) {
    each.type('\u0003');
    expect(await each.ended).toBe(130);
  }
  child.kill('SIGINT');
  expect((await ended).code).toBe(130);
}

/** Another Marathon can be a target, and changes there need a confirmation. */
async function useTarget(): Promise<void> {
  const { endpoints } = await json<StatusDocument>('status');
  const gate = await openGate(endpoints!.marathon!, 'anna', 'op3n');
  const url = `http://127.0.0.1:${gate.port}`;
  const unauthorised = await run('apps', '--target', url, '--json');
  expect([unauthorised.code, failure(unauthorised).code]).toEqual([3, 'MARATHON_REFUSED']);
  const silent = await spawned('target', 'add', 'shared', url, '--user', 'anna', '--json');
  expect([silent.code, failure(silent).code]).toEqual([2, 'NOTHING_GIVEN']);
  const add = await note(withInput('op3n\n', ['target', 'add', 'shared', url, '--user', 'anna']));
  expect([add.code, add.stderr]).toEqual([0, '']);
  expect(await json('target', 'list')).toMatchObject([{ name: 'shared', url, auth: 'user anna', current: false }]);
  expect((await spawned('apps', '--target', 'shared')).stdout).toContain('/shop/web');
  const refused = await run('scale', '/shop/web', '1', '--target', 'shared', '--json');
  expect([refused.code, failure(refused).code]).toEqual([2, 'NEEDS_CONSENT']);
  const asked = terminal(['scale', '/shop/web', '3', '--target', 'shared']);
  await asked.sees('Scale /shop/web to 3 on shared, which others may use?');
  asked.type('y\r');
  await asked.sees('deployed: /shop/web');
  expect(await asked.ended).toBe(0);
  expect((await spawned('target', 'use', 'shared')).code).toBe(0);
  expect((await spawned('scale', '/shop/web', '1', '--yes')).stderr).toContain(`on shared (${url})`);
  expect((await run('target', 'use', 'local')).code).toBe(0);
  gate.close();
  const unreachable = await run('apps', '--target', 'shared');
  expect(unreachable.code).toBe(3);
  expect(unreachable.stderr).toContain(`Is ${url} right`);
  expect(listOutputs().join('')).not.toContain('op3n');
}

/** Closed pipes and very narrow terminals cause no errors. */
async function useNarrowOutputs(): Promise<void> {
  const script = `"$0" "$1" logs marathon | head -1; echo "\${PIPESTATUS[*]}"`;
  const out = execFileSync('bash', ['-c', script, process.execPath, bin], {
    env: workspace.environment as NodeJS.ProcessEnv,
    encoding: 'utf8',
  });
  expect(out.trimEnd().split('\n').at(-1)).toBe('0 0');
  const status = terminal(['status', '--watch'], 20);
  await status.sees('Ctrl-C ends');
  status.type('\u0003');
  expect(await status.ended).toBe(130);
  const widths = withoutEscapes(status.shown)
    .split(/\r?\n/)
    .map((line) => line.length);
  expect(Math.max(...widths)).toBeLessThanOrEqual(20);
  const up = terminal(['up'], 20);
  expect(await up.ended).toBe(0);
}

/** Completion, Ansible, support bundles and onboarding describe the cluster. */
async function describeCluster(): Promise<void> {
  // Completion doesn't wait for a busy Marathon.
  const completeNames = async () => (await run('completion', '--names', 'exec')).stdout.split('\n');
  await expect.poll(completeNames).toEqual(expect.arrayContaining(['/shop/web', 'node-1']));
  const inventory = await json<{ all: { hosts: object; children: Record<string, { hosts: object }> } }>(
    'generate',
    'inventory',
  );
  expect(Object.keys(inventory.all.hosts)).toEqual(['node-1']);
  expect(Object.keys(inventory.all.children.mesos_master!.hosts)).toEqual(['node-1']);
  const { files } = await json<{ files: string[] }>('support-bundle', '-o', 'bundle.tgz');
  expect(files).toEqual(
    expect.arrayContaining(['status.json', 'record.json', 'logs/node-1.log', 'marathon/apps.json']),
  );
  execFileSync('tar', ['-xzf', 'bundle.tgz'], { cwd: project });
  const onboard = documentOf<{ steps: { step: string; state: string }[] }>(await spawned('onboard', '--yes', '--json'));
  expect(onboard.steps.map(({ step, state }) => [step, state])).toEqual([
    ['doctor', 'done'],
    ['init', 'skipped'],
    ['up', 'done'],
    ['deploy', 'done'],
  ]);
  await mkdir(join(workspace.stateHome, 'devcluster', 'lost'));
  const asked = await run('prune', '--json');
  expect([asked.code, failure(asked).code]).toEqual([2, 'NEEDS_CONSENT']);
  expect(failure(asked).message).toContain('lost: it has a folder, but no record');
  expect(await json('prune', '--yes')).toMatchObject({ removed: ['lost'], failed: [] });
  await json('up', '-c', 'moved', '--nodes', '1', '--no-samples');
  await rename(join(workspace.stateHome, 'devcluster', 'moved'), join(workspace.folder, 'moved'));
  expect((await run('prune')).stderr).toMatch(/moved: its record is gone, but not \d+ process/);
  expect(await json('prune', '--yes')).toMatchObject({ removed: ['moved'], failed: [] });
}

/** No secret has leaked to anything but the app. */
async function searchForSecrets(): Promise<void> {
  const { endpoints } = await json<StatusDocument>('status');
  const texts: [string, string][] = [
    ...listOutputs().map((text): [string, string] => ['what commands printed', text]),
    ['process list', execFileSync('ps', ['-eo', 'args'], { encoding: 'utf8' })],
    ['logs', (await run('logs')).stdout],
  ];
  for (const path of ['/v2/apps', '/v2/apps/shop/web/versions', '/v2/groups', '/v2/tasks', '/v2/queue', '/v2/info'])
    texts.push([path, await (await fetch(endpoints!.marathon + path)).text()]);
  for (const path of ['/state', '/flags', '/tasks'])
    texts.push([path, await (await fetch(endpoints!.mesos + path)).text()]);
  for (const file of filesBelow(workspace.folder)) texts.push([file, contentOf(file)]);
  const secretFiles = `${sep}secrets${sep}`;
  const found = texts.filter(
    ([where, text]) => !where.includes(secretFiles) && (text.includes(planted) || text.includes(piped)),
  );
  expect(found.map(([where]) => where)).toEqual([]);
  // The search itself contains what it searches for.
  expect(texts.some(([where, text]) => where.includes(secretFiles) && text === planted)).toBe(true);
}

/** `down --delete-data` leaves nothing behind. */
async function removeCluster(): Promise<void> {
  expect((await run('remove', '/shop')).code).toBe(0);
  expect((await run('down', '--delete-data')).stdout).toContain('is removed');
  expect(workspace.leftovers()).toEqual([]);
}

function filesBelow(folder: string): string[] {
  return readdirSync(folder, { withFileTypes: true }).flatMap((entry) => {
    const path = join(folder, entry.name);
    if (entry.isDirectory()) return filesBelow(path);
    return entry.isFile() ? [path] : [];
  });
}

/** What is there at this moment: a running cluster's files come and go. */
function contentOf(file: string): string {
  try {
    return readFileSync(file, 'latin1');
  } catch {
    return '';
  }
}

/** A proxy in front of a Marathon that lets in one user only. */
async function openGate(to: string, user: string, password: string): Promise<{ port: number; close(): void }> {
  const expected = `Basic ${Buffer.from(`${user}:${password}`).toString('base64')}`;
  const server: Server = createServer((incoming, response) => {
    if (incoming.headers.authorization !== expected) {
      response.writeHead(401, { 'Content-Type': 'application/json' }).end('{"message":"who are you?"}');
      return;
    }
    const { host: _, authorization: __, ...headers } = incoming.headers;
    const passed = request(to + incoming.url, { method: incoming.method, headers }, (reply) => {
      response.writeHead(reply.statusCode ?? 500, reply.headers);
      reply.pipe(response);
    });
    passed.on('error', () => response.destroy());
    response.on('close', () => passed.destroy());
    incoming.pipe(passed);
  });
  await new Promise<void>((resolve) => server.listen(0, '0.0.0.0', resolve));
  const { port } = server.address() as { port: number };
  return {
    port,
    close() {
      server.closeAllConnections();
      server.close();
    },
  };
}
