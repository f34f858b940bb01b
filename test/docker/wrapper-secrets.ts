// The tests of secrets with the real docker wrapper, sidecar and engine. They share the cluster of real-agent.test.ts.

import { randomUUID } from 'node:crypto';
import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { beforeAll, expect, it, onTestFinished } from 'vitest';
import { nodeHostPaths } from '#protocols/devcluster/node-host-paths';
import type { Workspace } from '../integration/workspace.ts';
import { eventually } from '../support/eventually.ts';
import { testImages } from './images/definitions.ts';
import { testEngine } from './test-engine.ts';

const [first, second, discarded] = ['2026-01-01T10:00:00.001Z', '2026-01-02T10:00:00.002Z', '2025-01-01T10:00:00.000Z'];
const value = 'tulips "in" $March\n--and=May';
const withSecrets = {
  env: { KEY: { secret: 'key' }, PLAIN: 'plain' },
  secrets: { key: { source: '/SHOP_KEY' } },
  container: {
    type: 'DOCKER',
    docker: { image: testImages.mesosBare },
    volumes: ['/keys/a', 'keys/b'].map((containerPath) => ({ containerPath, secret: 'key' })),
  },
};
const dockerVariables = ['PATH', 'LD_PRELOAD', 'DOCKER_HOST', 'DOCKER_API_VERSION'];
const versions = [
  { id: '/shop/web', version: first, ...withSecrets },
  { id: '/changed', version: first, ...withSecrets },
  { id: '/changed', version: second },
  { id: '/upgraded', version: first, ...withSecrets },
  { id: '/plain', version: first },
  { id: '/lacking', version: first, ...withSecrets, secrets: { key: { source: 'absent' } } },
  {
    id: '/odd',
    version: first,
    ...withSecrets,
    env: Object.fromEntries(dockerVariables.map((name) => [name, { secret: 'key' }])),
  },
];
const printKey = 'printf %s "$KEY"';

export function testWrapperSecrets(getWorkspace: () => Workspace): void {
  const containerOf = (part: string) => `devcluster-${getWorkspace().cluster}-node-2-${part}`;
  const inAgent = (script: string, ...args: string[]) =>
    testEngine.exec(containerOf('mesos-agent'), ['sh', '-c', script, 'sh', ...args]);
  const inSecretsFolder = (script: string) =>
    inAgent(`eval "$(grep ^task_secrets= /tmp/docker)"; cd "$task_secrets" && ${script}`);
  const inspect = (...args: string[]) => inAgent('/tmp/docker inspect "$@"', ...args);

  /** Calls the wrapper as the executor does. */
  function runTask(id: string, version: string, script: string) {
    const name = `mesos-${randomUUID()}`;
    onTestFinished(async () => void (await testEngine.call('DELETE', `/containers/${name}?force=1&v=1`)));
    const variables = [`MARATHON_APP_ID=${id}`, `MARATHON_APP_VERSION=${version}`, 'MESOS_SANDBOX=/mnt/mesos/sandbox'];
    const ended = inAgent(
      `/tmp/docker -H unix:///var/run/docker.sock run "$@" 2>/tmp/${name}; echo " exit $?"`,
      ...variables.flatMap((variable) => ['-e', variable]),
      ...[
        '--net',
        'host',
        '--entrypoint',
        '/bin/sh',
        '--name',
        name,
        '--user=1234',
        testImages.mesosBare,
        '-c',
        script,
      ],
    ).then((output) => output.trim());
    return { name, ended, readStderr: () => inAgent(`cat /tmp/${name}`) };
  }

  async function pauseSidecar(): Promise<void> {
    await testEngine.call('POST', `/containers/${containerOf('host')}/pause`);
    onTestFinished(async () => void (await testEngine.call('POST', `/containers/${containerOf('host')}/unpause`)));
  }

  beforeAll(async () => {
    const workspace = getWorkspace();
    await writeFile(join(workspace.folder, 'secrets.env'), `SHOP_KEY='${value}'\n`);
    await workspace.run('secret', 'import', 'secrets.env', '--json').json();
    const program = await readFile(new URL('fake-marathon.cjs', import.meta.url), 'utf8');
    await inAgent('node -e "$1" "$2" >/tmp/marathon-url 2>/dev/null &', program, JSON.stringify(versions));
    await eventually(async () => expect(await inAgent('cat /tmp/marathon-url')).toContain('http'));
    // The cluster's own Marathon is embedded, so a copy of the wrapper gets the fake's address.
    await inAgent(
      'sed "s|^marathons=.*|marathons=$(cat /tmp/marathon-url)|" /etc/devcluster/docker >/tmp/docker; chmod +x /tmp/docker',
    );
  });

  it('gives a task that is not root its variables and files, and passes on its exit code', async () => {
    const task = runTask('/shop/web', first, `${printKey}; cat /keys/a "$MESOS_SANDBOX/keys/b"; exit 7`);
    expect(await task.ended, await task.ended.then(task.readStderr)).toBe(`${value.repeat(3)} exit 7`);
  });

  it("uses the task's own version, or the current one if Marathon has discarded that", async () => {
    expect(await runTask('/changed', first, printKey).ended).toBe(`${value} exit 0`);
    expect(await runTask('/changed', second, printKey).ended).toBe('exit 0');
    expect(await runTask('/shop/web', discarded, printKey).ended).toBe(`${value} exit 0`);
  });

  it('passes variables that would change the docker command to the task alone', async () => {
    const task = runTask('/odd', first, `printf %s ${dockerVariables.map((name) => `"$${name}"`).join('')}`);
    expect(await task.ended).toBe(`${value.repeat(dockerVariables.length)} exit 0`);
  });

  it("finds a task's secrets although the node's holder lacks the lookup", async () => {
    const holder = `devcluster-${getWorkspace().cluster}-node-2`;
    await testEngine.exec(holder, ['mv', nodeHostPaths.host, '/tmp/program']);
    onTestFinished(async () => void (await testEngine.exec(holder, ['mv', '/tmp/program', nodeHostPaths.host])));
    expect(await runTask('/upgraded', first, printKey).ended).toBe(`${value} exit 0`);
  });

  it('fails a task with the name of its missing secret', async () => {
    const task = runTask('/lacking', first, 'echo started');
    expect(await task.ended).toBe('exit 125');
    expect(await task.readStderr()).toContain("The secret 'absent' can't be resolved: it does not exist");
  });

  it("keeps a task's files in a private folder, and deletes them when the task ends", async () => {
    const task = runTask('/shop/web', first, 'exec sleep 600');
    await expect.poll(() => inspect(task.name)).toContain('"Running":true');
    await runTask('/shop/web', first, 'true').ended;
    const countFolders = async () => (await inSecretsFolder('ls files')).split('\n').length - 1;
    await expect.poll(countFolders).toBe(1);
    expect(await inSecretsFolder('ls -ldn .')).toMatch(/^drwx------\S* +\d+ 0 /);
    await testEngine.call('POST', `/containers/${task.name}/kill`);
    await expect.poll(countFolders).toBe(0);
  });

  it('hides the values from inspect, and runs a task without secrets, while the sidecar is unresponsive', async () => {
    const task = runTask('/shop/web', first, 'true');
    await task.ended;
    await pauseSidecar();
    for (const output of [await inspect('--type=container', task.name), await inspect(task.name)]) {
      expect(JSON.parse(output)).toMatchObject([
        { Name: `/${task.name}`, State: { Pid: 0 }, Config: { User: '1234' } },
      ]);
      expect(output).not.toContain('tulips');
    }
    const plain = runTask('/plain', first, 'printf started');
    expect(await plain.ended).toBe('started exit 0');
    const { json } = await testEngine.call<{ Config: object }>('GET', `/containers/${plain.name}/json`);
    expect(JSON.parse(await inspect('--type=container', plain.name))).toMatchObject([{ Config: json.Config }]);
  });

  it("gives the secrets to the embedded Marathon's tasks and to their jobs", async () => {
    const workspace = getWorkspace();
    const app = { id: '/keyed', cmd: 'test -n "$KEY" && exec sleep 600', cpus: 0.1, mem: 32, ...withSecrets };
    await writeFile(join(workspace.folder, 'keyed.json'), JSON.stringify(app));
    onTestFinished(async () => {
      await workspace.run('remove', '/keyed', '--yes');
      await testEngine
        .withLabel(`devcluster.cluster=${workspace.cluster}`, 'DEVCLUSTER_SECRETS')
        .then((ids) => Promise.all(ids.map((id) => testEngine.call('DELETE', `/containers/${id}?force=1&v=1`))));
    });
    await workspace.run('deploy', 'keyed.json', '--json').json();
    const job = workspace.spawn(
      'job',
      'run',
      '--json',
      '--app',
      '/keyed',
      '--',
      'sh',
      '-c',
      `${printKey}; cat /keys/a`,
    );
    expect(await job.json()).toMatchObject({ stdout: expect.stringContaining(value.repeat(2)) });
  });
}
