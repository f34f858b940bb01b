// Small programs that were written against a release, and that a later one once broke. They need a cluster in Docker.
import assert from 'node:assert/strict';
import { execFileSync, spawnSync } from 'node:child_process';
import { copyFileSync, mkdirSync, symlinkSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { findProgram } from '../support/find-program.mjs';

export const behavioursRelease = '3dd9372';

const docker = (...args) => execFileSync('docker', args, { encoding: 'utf8' }).trim();

/** Makes an image with BusyBox, and a network as a compose project has one. Returns undefined without busybox. */
export function createWorkbench(folder) {
  const busybox = findProgram('busybox');
  if (!busybox) return undefined;
  const files = join(folder, 'image');
  for (const name of ['bin', 'tmp']) mkdirSync(join(files, name), { recursive: true });
  copyFileSync(busybox, join(files, 'bin/busybox'));
  for (const library of spawnSync('ldd', [busybox], { encoding: 'utf8' }).stdout?.match(/\/\S+/g) ?? []) {
    mkdirSync(join(files, dirname(library)), { recursive: true });
    copyFileSync(library, join(files, library));
  }
  for (const name of ['sh', 'env', 'sleep', 'timeout', 'httpd', 'wget', 'touch'])
    symlinkSync('busybox', join(files, 'bin', name));
  execFileSync('tar', ['-C', files, '-cf', `${files}.tar`, '.']);
  const [image, network] = [`devcluster-test/busybox:${process.pid}`, `released-compose-${process.pid}`];
  docker('import', `${files}.tar`, image);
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

export const behaviours = {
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
