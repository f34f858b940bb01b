// Uses the installed devcluster as an ordinary user. run.mjs copies this file into its machine, and runs it there.
// The steps are one scenario on one cluster, since the machine is about ten times slower than its host.
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { hostname, userInfo } from 'node:os';
import { setTimeout as sleep } from 'node:timers/promises';

const timeoutSeconds = 600;
const timeout = `--timeout ${timeoutSeconds}`;
const image = 'laptop/busybox:1';
/** A container's first process ignores SIGTERM unless it has a handler, and a snapshot would then warn of a kill. */
const idle = 'trap exit TERM; sleep 100000 & wait';

// This machine's kernel has no nftables for IP, so its Docker can't isolate a cluster.
process.env.DEVCLUSTER_ALLOWED = 'all';

const tryCommand = (command) => spawnSync(command, { shell: true, encoding: 'utf8', timeout: 2000 * timeoutSeconds });

function runCommand(command) {
  const { status, stdout, stderr } = tryCommand(command);
  assert.equal(status, 0, `\`${command}\` exited with ${status}:\n${stdout}${stderr}`);
  return stdout.trim();
}

async function waitForOutput(command, pattern) {
  const deadline = Date.now() + 1000 * timeoutSeconds;
  for (;;) {
    const { stdout } = tryCommand(`${command} 2>&1`);
    if (pattern.test(stdout)) return stdout;
    assert.ok(Date.now() < deadline, `\`${command}\` doesn't print ${pattern}:\n${stdout}`);
    await sleep(3000);
  }
}

function deploy(definition, options = timeout) {
  writeFileSync('app.json', JSON.stringify(definition));
  runCommand(`devcluster deploy ${options} app.json`);
}

const createApp = (fields) => ({ cpus: 0.1, mem: 32, container: { type: 'DOCKER', docker: { image } }, ...fields });

const findTaskContainer = () => runCommand('docker ps --quiet --no-trunc --filter label=devcluster.kind=task');

/** Lists what a cluster creates, apart from its images, which stay for the next cluster. */
const listResources = () => ({
  containers: runCommand('docker ps --all --format {{.Names}}'),
  volumes: runCommand('docker volume ls --quiet'),
  networks: runCommand('docker network ls --format {{.Name}}'),
  ports: runCommand("ss -Hltun | awk '{ print $1, $5 }' | sort"),
  processes: tryCommand("pgrep --full --list-full '[d]evcluster'").stdout,
  folders: tryCommand('ls ~/.local/state/devcluster').stdout,
});

function prepareMachine() {
  assert.equal(`${userInfo().username}@${hostname()}`, 'dev@laptop', 'This file only runs in the machine of run.mjs.');
  assert.equal(runCommand('id --groups --name'), 'dev docker');
  assert.equal(runCommand("docker info --format '{{.CgroupVersion}} {{.CgroupDriver}}'"), '2 systemd');
  runCommand('sudo useradd other');
  runCommand('mkdir -p ~/image/bin && cp /bin/busybox ~/image/bin && ~/image/bin/busybox --install ~/image/bin');
  runCommand(`tar -C ~/image --owner 0 --group 0 -c . | docker import - ${image}`);
}

function checkUp() {
  runCommand(`devcluster up --nodes 1 --no-samples ${timeout}`);
  assert.match(runCommand('docker ps --format {{.Names}}'), /-node-1$/m);
}

function checkAdmission() {
  const { host: loopback } = new URL(runCommand('eval "$(devcluster env)" && echo "$MARATHON_URL"'));
  assert.match(loopback, /^127\./);
  const node = runCommand("docker ps --quiet --filter 'name=-node-1$'");
  const address = runCommand(
    `docker inspect --format '{{range .NetworkSettings.Networks}}{{.IPAddress}}{{end}}' ${node}`,
  );
  for (const host of [loopback, `${address}:8080`]) {
    const request = `curl --silent --max-time 60 --output /dev/null --write-out %{http_code} http://${host}/v2/apps`;
    assert.equal(runCommand(request), '200', `The owner isn't served at ${host}.`);
    const { status, stdout, stderr } = tryCommand(`sudo --user other ${request}`);
    // These are curl's codes for a connection that the server has closed or reset. A very early reset gives 7.
    const isRefused = stdout === '403' || (stdout === '000' && [7, 52, 55, 56].includes(status));
    assert.ok(isRefused, `At ${host}, another user gets HTTP ${stdout}, and curl exits with ${status}. ${stderr}`);
    assert.equal(runCommand(request), '200', `The owner is no longer served at ${host}.`);
  }
}

async function checkLimits() {
  const cmd = 'trap exit TERM; while :; do :; done';
  deploy(createApp({ id: '/busy', cmd, mem: 48, resourceLimits: { cpus: 0.2 } }));
  const cgroup = `/sys/fs/cgroup/system.slice/docker-${findTaskContainer()}.scope`;
  assert.equal(Number(readFileSync(`${cgroup}/memory.max`, 'utf8')), 48 * 2 ** 20);
  assert.equal(readFileSync(`${cgroup}/cpu.max`, 'utf8'), '20000 100000\n');
  await waitForOutput(`cat ${cgroup}/cpu.stat`, /nr_throttled [1-9]/);
  runCommand(`devcluster remove ${timeout} /busy`);
}

/** Docker misses some of these kills on cgroup v2, and `status` then says "perhaps". */
async function checkMemoryKills() {
  const cmd = 'dd if=/dev/zero of=/dev/null bs=200M count=1';
  const resources = { cpus: 0.1, mem: 32 };
  const container = {
    name: 'main',
    resources,
    image: { kind: 'DOCKER', id: image },
    exec: { command: { shell: cmd } },
  };
  const app = createApp({ id: '/greedy', cmd, backoffSeconds: 300 });
  const pod = { id: '/greedy-pod', containers: [container], scheduling: { backoff: { backoff: 300 } } };
  for (const definition of [app, pod]) {
    deploy(definition, '--no-wait');
    const status = await waitForOutput(`devcluster status ${definition.id}`, /exited with|ended by/);
    assert.match(status, /out of memory/);
    runCommand(`devcluster remove --force ${timeout} ${definition.id}`);
  }
}

const runInStore = (script) => runCommand(`devcluster exec /files/store -- sh -c '${script}'`);

function checkVolume() {
  const docker = { image, parameters: [{ key: 'user', value: '999:999' }] };
  const volumes = [
    { containerPath: 'data', mode: 'RW', persistent: { size: 10 } },
    { containerPath: '/data', hostPath: 'data', mode: 'RW' },
  ];
  deploy(createApp({ id: '/files/store', role: 'files', cmd: idle, container: { type: 'DOCKER', docker, volumes } }));
  // A new volume belongs to root, so this does what the entry point of a database's image does.
  runCommand(`docker exec --user 0 ${findTaskContainer()} chown 999:999 /data`);
  assert.equal(runInStore('umask 077 && mkdir /data/own && echo saved >/data/own/note && id -u'), '999');
}

function checkSnapshot() {
  assert.doesNotMatch(runCommand(`devcluster snapshot save ${timeout} first 2>&1`), /killed|warning/i);
  runInStore('echo changed >/data/own/note');
  assert.doesNotMatch(runCommand(`devcluster snapshot restore ${timeout} first 2>&1`), /killed|warning/i);
  assert.equal(runInStore('cat /data/own/note && stat -c "%u:%g %a" /data/own/note'), 'saved\n999:999 600');
}

function checkDown(resourcesBefore) {
  runCommand('devcluster down --delete-data');
  assert.deepEqual(listResources(), resourcesBefore);
  assert.equal(runCommand('find ~ ! -user dev'), '');
}

async function runStep(title, check) {
  try {
    await check();
    console.log(`✔ ${title}`);
  } catch (error) {
    console.log(`✖ ${title}\n${error.message}`);
    process.exit(1);
  }
}

await runStep('the user is in the group docker, on cgroup v2 with systemd', prepareMachine);
const resourcesBefore = listResources();
await runStep('up starts a cluster in Docker', checkUp);
await runStep("Marathon serves the owner and refuses another user, at loopback and the node's address", checkAdmission);
await runStep("the kernel limits an app's memory and CPU", checkLimits);
await runStep('an app and a pod are killed at their memory limit, and status says so', checkMemoryKills);
await runStep('an app with another uid writes to its volume', checkVolume);
await runStep('a snapshot restores that data with its owner, and kills nothing', checkSnapshot);
await runStep('down leaves nothing', () => checkDown(resourcesBefore));
