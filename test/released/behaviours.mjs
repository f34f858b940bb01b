// Small programs that were written against a release. They need a cluster in Docker.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { findProgram } from '../support/find-program.mjs';
import { packBusybox } from './busybox.mjs';

const docker = (...args) => execFileSync('docker', args, { encoding: 'utf8' }).trim();

/** Makes an image with BusyBox, and a network as a compose project has one. Returns undefined without busybox. */
export function createWorkbench(folder) {
  const busybox = findProgram('busybox');
  if (!busybox) return undefined;
  const [image, network] = [`devcluster-test/busybox:${process.pid}`, `released-compose-${process.pid}`];
  docker('import', packBusybox(busybox, folder), image);
  docker('network', 'create', network);
  return {
    folder,
    image,
    network,
    close() {
      docker('network', 'rm', network);
      docker('rmi', image);
    },
  };
}

async function deploy(devcluster, { folder }, app) {
  writeFileSync(join(folder, 'app.json'), JSON.stringify({ cpus: 0.1, mem: 32, ...app }));
  await devcluster(['deploy', 'app.json']);
}

async function until(what, find) {
  for (let tries = 0; tries < 300; tries++) {
    const found = await find();
    if (found) return found;
    await sleep(200);
  }
  throw new Error(`there is no ${what}`);
}

const programsOf020 = {
  async 'a container in a named network reaches a task at the reported address'(devcluster, workbench) {
    const { image, network } = workbench;
    await deploy(devcluster, workbench, {
      id: '/named',
      cmd: 'echo hello >/tmp/index.html; exec httpd -f -p 8000 -h /tmp',
      networks: [{ mode: 'container', name: network }],
      container: { type: 'DOCKER', docker: { image }, portMappings: [{ containerPort: 8000, hostPort: 0 }] },
    });
    const { MARATHON_URL: marathon } = await devcluster(['env']);
    const { app } = await (await fetch(`${marathon}/v2/apps/named`)).json();
    const { ipAddress } = app.tasks[0].ipAddresses[0];
    const fetchPage = `timeout 5 wget -qO- http://${ipAddress}:8000/; exit $?`;
    assert.equal(docker('run', '--rm', '--network', network, image, 'sh', '-c', fetchPage), 'hello');
    const reply = await until('DNS record', () => devcluster(['dns', 'named.marathon.mesos']).catch(() => undefined));
    assert.ok(JSON.stringify(reply).includes(`"${ipAddress}"`), `Mesos-DNS reports ${JSON.stringify(reply)}`);
  },

  async "a task in BusyBox's shell gets SIGINT"(devcluster, workbench) {
    await deploy(devcluster, workbench, {
      id: '/interrupted',
      cmd: 'timeout -s INT 1 sleep 4; echo $? >/tmp/status; exec sleep 1000',
      container: { type: 'MESOS', docker: { image: workbench.image } },
    });
    const script = 'until [ -s /tmp/status ]; do sleep 0.1; done; read status </tmp/status; echo $status';
    assert.equal(await devcluster(['exec', 'app:/interrupted', '--', 'sh', '-c', script]), '130\n');
  },

  async 'a job with an image keeps its output when its agent restarts'(devcluster, { image }) {
    const script = 'echo before; until [ -e /tmp/go ]; do sleep 0.1; done; echo after';
    const job = devcluster(['job', 'run', '--image', image, '--', 'sh', '-c', script]);
    job.catch(() => {});
    const findJob = () =>
      /^(\w+) job\./m.exec(
        docker('ps', '--filter', `ancestor=${image}`, '--format', '{{.ID}} {{.Label "devcluster.task"}}'),
      )?.[1];
    const container = await until('container of the job', findJob);
    await devcluster(['restart', 'mesos-agent']);
    docker('exec', container, 'touch', '/tmp/go');
    assert.equal((await job).stdout, 'before\nafter\n');
  },
};

/** Kills the task of a new app, and returns the conditions that Marathon announces, up to the first `Running`. */
async function listConditionsAfterKill(devcluster, workbench, id) {
  await deploy(devcluster, workbench, { id, cmd: 'exec sleep 1000' });
  const { MARATHON_URL: marathon } = await devcluster(['env']);
  const events = await fetch(`${marathon}/v2/events?event_type=instance_changed_event`, {
    headers: { Accept: 'text/event-stream' },
    signal: AbortSignal.timeout(120_000),
  });
  await fetch(`${marathon}/v2/apps${id}/tasks`, { method: 'DELETE' });
  let text = '';
  for await (const chunk of events.body) {
    text += Buffer.from(chunk);
    const all = [...text.matchAll(/^data: (.*)\r?\n/gm)].map(([, json]) => JSON.parse(json));
    const conditions = all.filter(({ runSpecId }) => runSpecId === id).map(({ condition }) => condition);
    if (conditions.includes('Running')) return conditions.slice(0, conditions.indexOf('Running') + 1);
  }
  throw new Error('the event stream has ended');
}

const programsOf030 = {
  async "the first `Running` after a kill is the replacement's"(devcluster, workbench) {
    const conditions = await listConditionsAfterKill(devcluster, workbench, '/replaced');
    assert.ok(conditions.includes('Killed'), `Marathon announces ${conditions.join(', ')}`);
  },

  async 'a task reaches the first address of a task in a named network'(devcluster, workbench) {
    const { image, network } = workbench;
    await deploy(devcluster, workbench, {
      id: '/backend',
      cmd: 'echo hello >/tmp/index.html; exec httpd -f -p 8000 -h /tmp',
      networks: [{ mode: 'container', name: network }],
      container: { type: 'DOCKER', docker: { image }, portMappings: [{ containerPort: 8000 }] },
    });
    const script = `
      const { tasks } = await (await fetch('http://marathon.mesos:8080/v2/apps/backend/tasks')).json();
      const page = await fetch('http://' + tasks[0].ipAddresses[0].ipAddress + ':8000/');
      process.stdout.write(await page.text());`;
    const { stdout } = await devcluster(['job', 'run', '--', 'node', '--input-type=module', '-e', script]);
    assert.equal(stdout, 'hello\n');
  },

  async 'a set-up script sets a quota, a weight and a maintenance schedule, twice'(devcluster) {
    const { MESOS_MASTER_URL: master } = await devcluster(['env']);
    const window = { machine_ids: [{ hostname: 'node-1' }], unavailability: { start: { nanoseconds: 1 } } };
    const requests = [
      ['POST', '/quota', { role: 'data', guarantee: [{ name: 'cpus', type: 'SCALAR', scalar: { value: 500 } }] }],
      ['PUT', '/weights', [{ role: 'data', weight: 2 }]],
      ['POST', '/maintenance/schedule', { windows: [window] }],
    ];
    for (const [method, path, body] of [...requests, ...requests]) {
      const response = await fetch(`${master}${path}`, { method, body: JSON.stringify(body) });
      assert.equal(response.status, 200, `${method} ${path}: ${await response.text()}`);
    }
  },
};

const programsOf040 = {
  async 'a kill is announced before the task ends'(devcluster, workbench) {
    const [first] = await listConditionsAfterKill(devcluster, workbench, '/announced');
    assert.notEqual(first, 'Killed');
  },

  async '`build` runs an app from the checkout, and again after an edit'(devcluster, { folder, image }) {
    const context = join(folder, 'context');
    mkdirSync(context);
    writeFileSync(join(context, 'Dockerfile'), `FROM ${image}\nARG WORD\nENV WORD=$WORD\nCOPY made /made\n`);
    const build = [{ app: '/built', context, args: { WORD: 'argument' }, before: 'cat context/source >context/made' }];
    writeFileSync(join(folder, 'build.yml'), JSON.stringify({ build }));
    const container = { type: 'DOCKER', docker: { image: 'registry.invalid/built', forcePullImage: true } };
    const app = { id: '/built', cmd: 'exec sleep 1000', cpus: 0.1, mem: 32, container, taskKillGracePeriodSeconds: 0 };
    writeFileSync(join(folder, 'built.json'), JSON.stringify(app));
    for (const text of ['first', 'second']) {
      writeFileSync(join(context, 'source'), `${text}\n`);
      const { deployments } = await devcluster(['deploy', 'built.json', '--config', 'build.yml']);
      assert.deepEqual(deployments[0].apps, ['/built']);
      const script = 'read made </made; echo $made $WORD';
      assert.equal(await devcluster(['exec', 'app:/built', '--', 'sh', '-c', script]), `${text} argument\n`);
    }
  },

  async '`variables` fill in a template, also from the shell'(devcluster, { folder }) {
    const variables = { COUNT: 2, FOLDER: { env: 'HOME' } };
    writeFileSync(join(folder, 'variables.yml'), JSON.stringify({ variables }));
    const template = '{"id":"/filled","cmd":"exec sleep 1000","cpus":0.1,"instances":@COUNT@,"env":{"A":"$FOLDER"}}';
    writeFileSync(join(folder, 'filled.json.tmpl'), template);
    await devcluster(['deploy', 'filled.json.tmpl', '--config', 'variables.yml']);
    const { MARATHON_URL: marathon } = await devcluster(['env']);
    const { app } = await (await fetch(`${marathon}/v2/apps/filled`)).json();
    assert.deepEqual([app.tasksRunning, app.env], [2, { A: folder }]);
  },

  async "`intercept` leads an app's URL to a command, and exits with its code"(devcluster, workbench) {
    await deploy(devcluster, workbench, { id: '/caught', cmd: 'exec sleep 1000', env: { WHO: 'the command' } });
    const { named } = await devcluster(['open', '/caught']);
    const { host, port } = new URL(named);
    const script = `
      http.createServer((_, response) => response.end(process.env.WHO)).listen(process.env.PORT0, process.env.HOST);
      const ask = () => http.get({ host: '127.0.0.1', port: ${port}, headers: { host: '${host}' } }, (response) => {
        if (response.statusCode !== 200) return response.resume(), setTimeout(ask, 200);
        response.pipe(fs.createWriteStream('response')).on('close', () => process.exit(42));
      });
      ask();`;
    await assert.rejects(devcluster(['intercept', '/caught', '--', process.execPath, '-e', script]), { exitCode: 42 });
    assert.equal(readFileSync(join(workbench.folder, 'response'), 'utf8'), 'the command');
  },
};

/** The programs by the commit of the release that they were written against. */
export const behaviours = { '3dd9372': programsOf020, ad66f07: programsOf030, '3add970': programsOf040 };
