// Tries every orderly way to stop a node on databases that need more than the 3 s which any task gets.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, beforeEach, expect, it, onTestFinished } from 'vitest';
import { createContainerCheck, createHealthChecks } from './health-checks.ts';
import type { Workspace } from './workspace.ts';

/** The database is a child of the task's shell, which itself ends at once on SIGTERM. */
const asChild = (script: string) => `(${script}) & wait`;
const runDatabase = (folder: string) =>
  `trap 'sleep 4; printf "saved " >>${folder}/log; exit' TERM; printf "started " >>${folder}/log; sleep 9999 & wait`;

const resources = { cpus: 0.1, mem: 32 };
const volume = { containerPath: 'data', mode: 'RW', persistent: { size: 10 } };
const app = {
  ...resources,
  id: '/data/command',
  role: 'data',
  cmd: asChild(runDatabase('data')),
  constraints: [['node', 'IS', 'node-2']],
  container: { type: 'MESOS', volumes: [volume] },
  healthChecks: createHealthChecks(),
};
const pod = {
  id: '/data/pod',
  role: 'data',
  scheduling: { placement: { constraints: [{ fieldName: 'node', operator: 'IS', value: 'node-2' }] } },
  volumes: [{ name: 'data', persistent: volume.persistent }],
  containers: [
    {
      name: 'main',
      resources,
      exec: { command: { shell: runDatabase('data') } },
      volumeMounts: [{ name: 'data', mountPath: 'data' }],
      // A command that waited for the whole period would exceed the test's timeout.
      lifecycle: { killGracePeriodSeconds: 3600 },
      healthCheck: createContainerCheck(),
    },
    {
      name: 'sidecar',
      resources,
      exec: { command: { shell: "trap 'sleep 2; exit' TERM; sleep 9999 & wait" } },
      healthCheck: createContainerCheck(),
    },
  ],
};
const createImageApp = (image: string) => ({
  ...app,
  id: '/data/image',
  cmd: runDatabase('/data'),
  container: {
    type: 'DOCKER',
    docker: { image },
    volumes: [volume, { containerPath: '/data', hostPath: 'data', mode: 'RW' }],
  },
});

const settings = { samples: false, nodes: [{ control: true }, { control: false }] };
const changedAgents = { components: { 'mesos-agent': { env: { CHANGED: 'yes' } } } };

/** A step is a command line, or other settings for the following commands. */
type Way = [name: string, steps: (string | object)[]];

/** In Docker, these ways stop, kill, disconnect or remove containers. */
const waysOfBothRuntimes: Way[] = [
  ['stop', ['stop', 'start']],
  ['down --keep-data', ['down --keep-data', 'up']],
  ['down --all --keep-data with the node paused', ['node pause node-2', 'down --all --keep-data', 'up']],
  ['stop with the node cut off', ['node partition node-2', 'stop', 'start']],
  ['stop after that of the agent', ['stop node-2/mesos-agent', 'stop', 'start']],
  ['an up that restarts the node', [changedAgents, 'up', {}]],
];

/** These ways ask the same of the runtime as `stop` does, so Docker doesn't repeat them. */
const otherWays: Way[] = [
  ['stop of the node', ['stop node-2', 'start node-2']],
  ['restart', ['restart']],
  ['restart of the node', ['restart node-2']],
  ['an up that drops the node', [{ nodes: [{ control: true }] }, 'up', {}, 'up']],
];

/** @param image with an image, a third database runs in a container of its own */
export function testNodeStops(openWorkspace: () => Promise<Workspace>, image?: string): void {
  const databases = [app, pod, ...(image ? [createImageApp(image)] : [])];
  let workspace: Workspace;
  const write = (file: string, content: object) => writeFileSync(join(workspace.folder, file), JSON.stringify(content));
  const run = async (line: string) => {
    const { code, stderr } = await workspace.run(...line.split(' '));
    expect(code, stderr).toBe(0);
    return stderr;
  };
  const deploy = (definition: object) => {
    write('app.json', definition);
    return run('deploy app.json');
  };
  const readLogs = async () => {
    const script = 'for log in mesos-agent/volumes/roles/data/*/log; do cat "$log"; echo; done';
    return (await workspace.spawn('exec', 'node-2', '--', 'sh', '-c', script)).stdout.split('\n').filter(Boolean);
  };
  const expectAllWrites = () =>
    expect.poll(readLogs).toEqual(databases.map(() => expect.stringMatching(/^(started saved )*started $/)));

  beforeAll(async () => {
    workspace = await openWorkspace();
    write('devcluster.yml', settings);
    await run('up');
    for (const database of databases) await deploy(database);
  });
  beforeEach(() => expectAllWrites());
  afterAll(() => workspace?.close());

  it.each([...waysOfBothRuntimes, ...(image ? [] : otherWays)])('keeps every write in %s', async (_way, steps) => {
    let output = '';
    for (const step of steps) {
      if (typeof step === 'string') output += await run(step);
      else write('devcluster.yml', { ...settings, ...step });
    }
    await expectAllWrites();
    expect(output).not.toMatch(/(command|pod|image) was killed/);
    // Local tasks outlive the restart of their node's host.
    const wereTasksStopped = image !== undefined || !steps.includes(changedAgents);
    for (const { id } of databases)
      expect(output.split(`✔ Stopping ${id} on node-2`).length - 1, output).toBe(wereTasksStopped ? 1 : 0);
  });

  it('names the tasks that it had to kill, and no others', async () => {
    const stubborn = {
      cmd: "trap '' TERM; : >$MESOS_SANDBOX/ready; sleep 9999",
      taskKillGracePeriodSeconds: 1,
      healthChecks: createHealthChecks('test -e $MESOS_SANDBOX/ready'),
    };
    const apps = databases
      .filter((each) => each !== pod)
      .map((each) => ({ ...each, ...stubborn, id: `${each.id}-stubborn` }));
    onTestFinished(async () => {
      await run('start');
      await Promise.all(apps.map(({ id }) => run(`remove ${id} --yes --no-wait`)));
    });
    for (const each of apps) await deploy(each);
    const output = await run('stop');
    expect(output.match(/\S+ was killed on .* after SIGTERM/g)?.sort()).toEqual(
      apps.map(({ id }) => `${id} was killed on node-2, since it hadn't stopped 3 s after SIGTERM`),
    );
  });
}
