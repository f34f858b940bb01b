/** @module-tag release */
import { existsSync } from 'node:fs';
import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import Docker from 'dockerode';
import { afterAll, beforeAll, describe, expect, it, onTestFinished, vi } from 'vitest';
import { type Component, components, componentTable } from '#protocols/devcluster/components';
import { stopTimesPath } from '#protocols/marathon/stop-times';
import { httpCall, httpJson } from '#support/http/client';
import type { Result } from '../integration/shell.ts';
import { createWorkspace, type Workspace } from '../integration/workspace.ts';
import { deadlineMs } from '../support/deadline.ts';
import { attemptTimeoutMs } from '../support/local-urls.ts';
import { readMarathonNotFound } from '../support/recorded-not-found.ts';
import { skipped } from '../support/skipped.ts';
import { removeAfterTest, repairAfterFailures } from './cleanup.ts';
import { nodeImage } from './cluster.ts';
import { type Flags, given, hasOneRole, imagesFile, type References, toImageSettings } from './given-images.ts';
import { layersOf } from './images/build.ts';
import { hasZooKeeper, images, testImages } from './images/definitions.ts';
import { hasRegistry, publish, type Registry, startRegistry } from './registry.ts';
import { engineAnswers } from './test-engine.ts';
import { checkPodRestart, checkStalledEntry } from './upstream-upgrades.ts';

const answers = await engineAnswers();
if (given && !answers)
  throw new Error(`${imagesFile} can't be tried: no Docker engine answers. Start one, or set DOCKER_HOST.`);
const none = skipped(
  answers && (given !== undefined || (hasRegistry() && hasZooKeeper())),
  'the real engine',
  'it needs a Docker engine, and docker-registry and zookeeper of Debian or --images',
);

interface Status {
  state: string;
  engine: string;
  endpoints: { mesos: string; marathon: string; console: string };
  nodes: {
    name: string;
    address: string;
    services: {
      component: Component;
      ready: boolean;
      leader: boolean;
      engine: string;
      image: string;
      version: string;
    }[];
  }[];
  mesos: { leader: string; agents: number };
}
type App = { id: string; tasksRunning: number; tasks: { id: string; host: string; ports: number[] }[] };

/**
 * On a busy machine programs may not run for seconds, and agents are stopped and started here: development timing would
 * consider them dead.
 */
const patience: Flags = {
  'mesos-master': { agent_ping_timeout: '15secs', max_agent_ping_timeouts: 5 },
  'mesos-agent': { zk_session_timeout: '10secs' },
  marathon: { zk_session_timeout: 10_000 },
};

/** Like `eventually`, with pauses that leave the machine to the programs that are starting. */
const slowly = <T>(check: () => Promise<T>) => vi.waitFor(check, { timeout: deadlineMs, interval: 250 });

/** Components that the images leave out are embedded. */
const isReal = (component: Component) =>
  !componentTable[component].own && (given === undefined || given[component] !== undefined);
const realMesos = isReal('mesos-agent');
const withoutStandIns = skipped(given === undefined, 'what needs the stand-ins', 'other images are given');
const withoutMesos = skipped(realMesos, 'what needs real masters and agents', 'the images that are given have none');
const withoutGiven = skipped(
  given !== undefined && realMesos,
  'a Docker app that serves by what the image of Mesos has',
  'no image of Mesos is given, and the stand-ins have other Docker tests',
);

const withoutRoles = skipped(!given || !hasOneRole(given), 'an app with a role', 'the given Mesos is older than 1.9');

const withoutUpgrade = skipped(
  given === undefined || Object.keys(given.upgrade ?? {}).length > 0,
  'an upgrade to other images',
  'none are given to upgrade to',
);

/** Everything runs in containers of their own, from images that were pulled by reference. */
describe.skipIf(none)('a cluster of real programs', () => {
  const docker = new Docker();
  let registry: Registry | undefined;
  let workspace: Workspace;
  let references: References;
  let made: Result;
  let hasConsole: boolean;

  const configure = async (extra: References = {}) => {
    const settings = toImageSettings({ ...references, ...extra }, patience);
    await writeFile(
      join(workspace.folder, 'devcluster.yml'),
      // Every published port costs the engine time, and few are used here.
      JSON.stringify({
        ...settings,
        // One test deploys an entry that stalls.
        strict: false,
        samples: false,
        nodes: [{ ports: 8 }, { ports: 8 }, { ports: 8 }],
        components: { ...settings.components, ...(!hasConsole && { console: false }) },
      }),
    );
  };
  const container = (node: string, component: Component) =>
    docker.getContainer(`devcluster-${workspace.cluster}-${node}-${component}`);
  const servicesOf = (status: Status, component: Component) =>
    status.nodes.flatMap(({ services }) => services.filter((service) => service.component === component));
  const app = (id: string) =>
    slowly(async () => (await workspace.run('apps', '--json').json<App[]>()).find((each) => each.id === id));
  const deploy = async (id: string) => {
    const definition = { id, cmd: 'echo begins; exec sleep 3600', instances: 3, cpus: 0.1, mem: 32 };
    await writeFile(
      join(workspace.folder, `${id.slice(1)}.json`),
      JSON.stringify({ ...definition, constraints: [['node', 'UNIQUE']] }),
    );
    return workspace.run('deploy', `${id.slice(1)}.json`, '--json').json<{ deployments: { state: string }[] }>();
  };

  beforeAll(async () => {
    if (given) references = given;
    else {
      registry = await startRegistry();
      const used = images.filter(({ tag }) => tag !== testImages.dockerCli);
      await publish(registry, used, await layersOf(used));
      const at = (name: string) => `${registry!.host}/${name}`;
      references = {
        zookeeper: at(testImages.zookeeper),
        'mesos-master': at(testImages.mesos),
        'mesos-agent': at(testImages.mesos),
        marathon: at(testImages.marathon),
        'mesos-dns': at(testImages.mesosDnsFork),
        upgrade: { 'mesos-master': at(testImages.mesosNext), 'mesos-agent': at(testImages.mesosNext) },
      };
    }
  });

  afterAll(async () => {
    await removePulledImages();
    await registry?.close();
  });

  async function removePulledImages(): Promise<void> {
    if (!registry) return;
    for (const { tag } of images)
      await docker
        .getImage(`${registry.host}/${tag}`)
        .remove()
        .catch(() => {});
  }

  async function startCluster({ withConsole = true } = {}): Promise<void> {
    hasConsole = withConsole;
    workspace = await createWorkspace({ env: { DEVCLUSTER_RUNTIME: 'docker' } });
    await nodeImage(workspace);
    await configure();
    made = await workspace.spawn('up', '--json', '--verbose');
    expect(made.code, made.stdout + made.stderr).toBe(0);
  }

  async function expectDownToLeaveNothing(): Promise<void> {
    await workspace.spawn('down', '--delete-data', '--json').json();
    const filters = { label: [`devcluster.cluster=${workspace.cluster}`] };
    expect(await docker.listContainers({ all: true, filters })).toEqual([]);
    expect(await docker.listNetworks({ filters })).toEqual([]);
    expect((await docker.listVolumes({ filters })).Volumes ?? []).toEqual([]);
    expect(existsSync(join(workspace.stateHome, 'devcluster', workspace.cluster))).toBe(false);
  }

  describe('with three nodes', () => {
    beforeAll(async () => {
      // `up` only pins the images that it pulls.
      await removePulledImages();
      await startCluster();
    });
    afterAll(() => expectDownToLeaveNothing().finally(workspace.close));
    repairAfterFailures(() => workspace);

    it('runs from the pulled images, which are pinned, and has leaders', async () => {
      const status = await workspace.run('status', '--json').json<Status>();
      const engine = components.every((each) => isReal(each) || componentTable[each].own) ? 'mesos' : 'mixed';
      expect(status).toMatchObject({ state: 'running', engine, mesos: { agents: 3 } });
      for (const component of components) {
        const services = servicesOf(status, component);
        expect(services.map(({ ready, engine, image }) => ({ ready, engine, image }))).toEqual(
          services.map(() =>
            isReal(component)
              ? { ready: true, engine: 'mesos', image: references[component] }
              : { ready: true, engine: 'embedded' },
          ),
        );
      }
      for (const component of ['zookeeper', 'mesos-master', 'marathon'] as const)
        expect(servicesOf(status, component).filter(({ leader }) => leader)).toHaveLength(1);
      // An image that was built on this machine has no digest to be pinned by.
      const lock = await readFile(join(workspace.folder, 'devcluster.lock'), 'utf8').catch(() => '{"images":{}}');
      const { images: pinned } = JSON.parse(lock);
      const listed = await workspace
        .run('images', 'list', '--json')
        .json<{ images: { reference: string; digest: string; pinned: string }[] }>();
      for (const { reference, digest } of listed.images) expect(pinned[reference] ?? digest).toBe(digest);
      if (!given)
        expect(Object.keys(pinned).sort()).toEqual([...new Set(components.flatMap((c) => references[c] ?? []))].sort());
    });

    it('reports with --verbose how its start-up time was spent', () => {
      expect(JSON.parse(made.stdout)).toMatchObject({ state: 'running' });
      const lines = made.stderr.split('\n');
      const figures = (id: string) => expect.stringMatching(new RegExp(`^  ${id} +[\\d.]+ +[\\d.]+ +[\\d.]+$`));
      for (const component of components.filter((each) => each !== 'load-balancer'))
        for (const node of ['node-1', 'node-2', 'node-3'])
          expect(lines).toContainEqual(figures(`${node}/${component}`));
      expect(lines).toContainEqual(expect.stringMatching(/^The slowest chain: [\d.]+ s \(node-\d\/[a-z-]+ [\d.]+/));
      expect(lines).toContainEqual(expect.stringMatching(/^devcluster's own: [\d.]+ s \(planning [\d.]+, first start/));
    });

    it.skipIf(withoutMesos)('gives an agent the processes, rights and paths without which its tasks fail', async () => {
      const { HostConfig, Mounts, Config } = await container('node-1', 'mesos-agent').inspect();
      expect(HostConfig).toMatchObject({ PidMode: 'host', CapAdd: ['CAP_SYS_ADMIN', 'CAP_SYS_PTRACE'].map(plain) });
      expect(HostConfig.SecurityOpt).toContain('apparmor=unconfined');
      const workDir = Config.Cmd?.find((word) => word.startsWith('--work_dir='))?.slice('--work_dir='.length) ?? '';
      const volume = Mounts.find(({ Type, Destination }) => Type === 'volume' && workDir.startsWith(Destination));
      expect(volume?.Source).toBe(volume?.Destination);
      expect(Config.Cmd).toEqual(
        expect.arrayContaining(['--docker_kill_orphans=false', '--launcher=posix', '--docker=/etc/devcluster/docker']),
      );
    });

    it.skipIf(!isReal('marathon'))("limits Marathon's open files to a number that Java 8 can allocate", async () => {
      const { HostConfig } = await container('node-1', 'marathon').inspect();
      expect(HostConfig.Ulimits).toEqual([{ Name: 'nofile', Soft: 16_384, Hard: 16_384 }]);
    });

    it.skipIf(!isReal('marathon'))("has a Marathon without devcluster's routes, and a console that copes", async () => {
      const { endpoints } = await workspace.run('status', '--json').json<Status>();
      const { status, json } = await httpJson(`${endpoints.marathon}${stopTimesPath}`);
      expect({ status, body: json }).toEqual(readMarathonNotFound());
      expect((await httpJson(`${endpoints.console}/api/incident-facts`)).status).toBe(200);
    });

    it("runs an app whose tasks survive a restart of their agent's process", async () => {
      removeAfterTest(workspace, '/steady');
      const { deployments } = await deploy('/steady');
      expect(deployments).toMatchObject([{ state: 'success' }]);
      const before = await app('/steady');
      expect(before?.tasksRunning).toBe(3);
      const ofContainer = async () =>
        realMesos ? (await container('node-2', 'mesos-agent').inspect()).State.Pid : undefined;
      const pid = await ofContainer();
      await workspace.spawn('restart', 'node-2/mesos-agent', '--json').json();
      expect(await ofContainer()).toBe(pid);
      const after = await app('/steady');
      expect(after?.tasks.map(({ id }) => id).sort()).toEqual(before?.tasks.map(({ id }) => id).sort());
      expect(after?.tasksRunning).toBe(3);
    });

    it("keeps a stopped agent and its tasks down until 'up' starts it again", async () => {
      removeAfterTest(workspace, '/patient');
      await deploy('/patient');
      await workspace.spawn('stop', 'node-3/mesos-agent', '--json').json();
      const agents = async () => {
        const status = await workspace.run('status', '--json').json<Status>();
        return servicesOf(status, 'mesos-agent').map(({ ready }) => ready);
      };
      expect(await agents()).toEqual([true, true, false]);
      const before = (await app('/patient'))?.tasks.map(({ id }) => id).sort();
      await workspace.spawn('up', '--json').json();
      expect(await agents()).toEqual([true, true, true]);
      expect((await app('/patient'))?.tasks.map(({ id }) => id).sort()).toEqual(before);
    });

    it.skipIf(withoutMesos)('elects another leader when one ends, and restarts the program', async () => {
      const before = await workspace.run('status', '--json').json<Status>();
      const leader = before.nodes.find(({ services }) =>
        services.some((s) => s.component === 'mesos-master' && s.leader),
      );
      const startedAt = (await container(leader!.name, 'mesos-master').inspect()).State.StartedAt;
      // Killed by a request of the engine's, it would not be started again.
      const kill = await container(leader!.name, 'mesos-master').exec({ Cmd: ['/bin/sh', '-c', 'kill -9 -1'] });
      await kill.start({ Detach: true });
      await slowly(async () => {
        expect((await container(leader!.name, 'mesos-master').inspect()).State.StartedAt).not.toBe(startedAt);
        const after = await workspace.run('status', '--json').json<Status>();
        expect(after).toMatchObject({ state: 'running', mesos: { agents: 3 } });
        const masters = servicesOf(after, 'mesos-master');
        expect(masters.map(({ ready }) => ready)).toEqual([true, true, true]);
        expect(masters.filter((master) => master.leader)).toHaveLength(1);
      });
    });

    it.skipIf(withoutGiven)('runs a Docker app that is healthy and reachable, also by name', async () => {
      removeAfterTest(workspace, '/boxed');
      const serve = `$s=IO::Socket::INET->new(LocalPort=>8000,Listen=>5,ReuseAddr=>1);while($c=$s->accept){<$c>;print $c "HTTP/1.0 200 OK\\r\\n\\r\\nfrom perl";close $c}`;
      const definition = {
        id: '/boxed',
        cmd: `exec perl -MIO::Socket::INET -e '${serve}'`,
        instances: 2,
        cpus: 0.1,
        mem: 32,
        constraints: [['node', 'UNIQUE']],
        container: {
          type: 'DOCKER',
          docker: { image: references['mesos-agent'] },
          portMappings: [{ containerPort: 8000, hostPort: 0 }],
        },
        networks: [{ mode: 'container/bridge' }],
        healthChecks: [{ protocol: 'MESOS_TCP', portIndex: 0, intervalSeconds: 1 }],
      };
      await writeFile(join(workspace.folder, 'boxed.json'), JSON.stringify(definition));
      await workspace.run('deploy', 'boxed.json', '--json').json();
      const boxed = await app('/boxed');
      expect(boxed?.tasks).toHaveLength(2);
      for (const { host, ports } of boxed?.tasks ?? [])
        for (const address of ['127.0.0.1', host])
          await slowly(async () => {
            const reply = await httpCall(`http://${address}:${ports[0]}/`, { timeoutMs: attemptTimeoutMs });
            expect(reply.body.toString()).toBe('from perl');
          });
      await slowly(async () => {
        const { answers } = await workspace
          .spawn('dns', 'boxed.marathon.mesos', '--json')
          .json<{ answers: unknown[] }>();
        expect(answers).toHaveLength(2);
      });
    });

    it.skipIf(withoutMesos || withoutRoles)(
      "keeps a Docker app's persistent volume when its task restarts",
      async () => {
        removeAfterTest(workspace, '/data/stateful');
        const definition = {
          id: '/data/stateful',
          role: 'data',
          // It counts the starts that the volume has seen, by its absolute path and through the sandbox.
          cmd: 'echo start >>/state/log; echo "starts: $(grep -c . /state/log) $(grep -c . $MESOS_SANDBOX/data/log)"; trap exit TERM; sleep 3600 & wait',
          cpus: 0.1,
          mem: 32,
          taskKillGracePeriodSeconds: 1,
          container: {
            type: 'DOCKER',
            docker: { image: references['mesos-agent'] },
            volumes: [
              { containerPath: 'data', mode: 'RW', persistent: { size: 16 } },
              { containerPath: '/state', hostPath: 'data', mode: 'RW' },
            ],
          },
          upgradeStrategy: { minimumHealthCapacity: 0, maximumOverCapacity: 0 },
        };
        await writeFile(join(workspace.folder, 'stateful.json'), JSON.stringify(definition));
        const logs = async () => (await workspace.spawn('logs', '/data/stateful')).stdout;
        await workspace.run('deploy', 'stateful.json', '--json').json();
        await slowly(async () => expect(await logs()).toContain('starts: 1 1'));
        await workspace.run('restart-app', '/data/stateful', '--json').json();
        await slowly(async () => expect(await logs()).toContain('starts: 2 2'));
      },
    );

    it('restarts a pod, which the next deployment leaves alone', () => checkPodRestart(workspace));

    it.skipIf(!isReal('marathon') || withoutRoles)(
      'explains a stalled restart, and gives the entry a new check with its data',
      () => checkStalledEntry(workspace),
    );

    it.skipIf(withoutGiven)(
      "changes a group with subgroups, and removes apps that aren't listed any more",
      async () => {
        removeAfterTest(workspace, '/tree');
        const app = (id: string, more = {}) => ({ id, cmd: 'exec sleep 3600', cpus: 0.1, mem: 32, ...more });
        const deployTree = async (groups: object[]) => {
          await writeFile(join(workspace.folder, 'tree.json'), JSON.stringify({ id: '/tree', groups }));
          await workspace.run('deploy', 'tree.json', '--json').json();
          const apps = await workspace.run('apps', '--json').json<(App & { instances: number })[]>();
          return apps.filter(({ id }) => id.startsWith('/tree/')).map(({ id, instances }) => `${id} ${instances}`);
        };
        await deployTree([
          { id: 'a', apps: [app('one'), app('two')] },
          { id: 'b', apps: [app('three')] },
        ]);
        const apps = await deployTree([{ id: 'a', apps: [app('one', { instances: 2 }), app('four')] }]);
        expect(apps.sort()).toEqual(['/tree/a/four 1', '/tree/a/one 2']);
      },
    );
  });

  async function upgradeImages(): Promise<void> {
    const upgrade = references.upgrade ?? {};
    const orphan = await docker.createContainer({
      Image: references['mesos-agent']!,
      Entrypoint: ['sh', '-c', 'trap "exit 7" TERM; sleep 3600 & wait'],
      Labels: { 'devcluster.cluster': workspace.cluster, 'devcluster.node': 'node-1', 'devcluster.kind': 'task' },
    });
    await orphan.start();
    await configure(upgrade);
    await workspace.spawn('up', '--json').json();
    // A Docker task loses its executor with the agent's container, so it gets SIGTERM before its successor starts.
    expect((await orphan.inspect()).State).toMatchObject({ Running: false, ExitCode: 7 });
    const status = await workspace.run('status', '--json').json<Status>();
    for (const [component, image] of Object.entries(upgrade))
      expect(servicesOf(status, component as Component).map((service) => service.image)).toEqual(
        servicesOf(status, component as Component).map(() => image),
      );
    await slowly(async () => expect((await app('/kept'))?.tasksRunning).toBe(3));
  }

  const upgradeTitle = withoutUpgrade ? '' : 'updates its images node by node, keeps its apps, and ';
  it(`${upgradeTitle}leaves nothing behind`, async () => {
    onTestFinished(() => workspace?.close());
    await startCluster({ withConsole: false });
    await deploy('/kept');
    // Without a console, the nodes run no embedded server in whose container a command could run.
    expect(await workspace.spawn('exec', 'node-1', '--', 'ls')).toMatchObject({
      code: 0,
      stdout: expect.stringContaining('mesos-agent'),
    });
    if (!withoutUpgrade) await upgradeImages();
    await expectDownToLeaveNothing();
  });

  it.skipIf(withoutStandIns)('says what is missing if the image of agents has no docker command', async () => {
    const other = await createWorkspace({ env: { DEVCLUSTER_RUNTIME: 'docker' } });
    try {
      const at = (name: string) => `${registry!.host}/${name}`;
      await writeFile(
        join(other.folder, 'devcluster.yml'),
        JSON.stringify({
          nodes: 1,
          samples: false,
          components: {
            'mesos-master': { engine: 'mesos', image: at(testImages.mesos) },
            'mesos-agent': { engine: 'mesos', image: at(testImages.mesosBare) },
          },
        }),
      );
      const { code, stdout } = await other.spawn('up', '--json');
      const { error } = JSON.parse(stdout);
      expect({ code, error: error.code }).toEqual({ code: 3, error: 'NO_DOCKER_CLI' });
      expect(error.message).toContain('Failed to get docker version');
      const left = await docker.listContainers({
        all: true,
        filters: { label: [`devcluster.cluster=${other.cluster}`] },
      });
      expect(left).toEqual([]);
    } finally {
      await other.close();
    }
  });

  it.skipIf(withoutStandIns)(
    'mixes with embedded servers, and waits for a Marathon that starts slowly and starts again when it ends',
    async () => {
      const other = await createWorkspace({ env: { DEVCLUSTER_RUNTIME: 'docker' } });
      let up: ReturnType<Workspace['spawn']> | undefined;
      try {
        const mesos = { engine: 'mesos', image: references['mesos-agent']! };
        const env = { HOLD_UNTIL: '/tmp/go', JAVA_OPTS: '-Xmx256m' };
        await writeFile(
          join(other.folder, 'devcluster.yml'),
          JSON.stringify({
            engine: 'embedded',
            nodes: [{ ports: 4 }],
            samples: false,
            components: {
              'mesos-master': { ...mesos, flags: patience['mesos-master'] },
              'mesos-agent': { ...mesos, flags: patience['mesos-agent'] },
              marathon: { engine: 'mesos', image: references.marathon!, env, flags: patience.marathon },
            },
          }),
        );
        up = other.spawn('up', '--json', '--verbose');
        let said = '';
        up.child.stderr?.on('data', (chunk) => {
          said += chunk;
        });
        await expect.poll(() => said).toContain('✔ Mesos agents');
        await expect.poll(() => said).toContain('Marathon: node-1/marathon: it does not listen yet');
        expect(said).not.toContain('✔ Marathon');
        const program = docker.getContainer(`devcluster-${other.cluster}-node-1-marathon`);
        const run = async (command: string) => {
          const exec = await program.exec({ Cmd: ['/bin/sh', '-c', command] });
          await exec.start({ Detach: true });
        };
        // Its container may not have been started yet.
        await slowly(() => run('touch /tmp/go'));
        const { code, stdout, stderr } = await up.ended;
        expect(code, stdout + stderr).toBe(0);
        const status: Status = JSON.parse(stdout);
        expect(status).toMatchObject({ state: 'running', engine: 'mixed' });
        expect(
          Object.fromEntries(status.nodes[0]!.services.map(({ component, engine }) => [component, engine])),
        ).toEqual({
          zookeeper: 'embedded',
          'mesos-master': 'mesos',
          'mesos-agent': 'mesos',
          marathon: 'mesos',
          'mesos-dns': 'embedded',
          console: 'embedded',
        });
        // The image's own user; the user's own heap, whose limit isn't known.
        const { Config, HostConfig, State } = await program.inspect();
        expect({ user: Config.User, memory: HostConfig.Memory }).toEqual({ user: 'nobody', memory: 0 });
        expect(Config.Env).toContain('JAVA_OPTS=-Xmx256m');
        // As a leader that lost its leadership ends.
        await run('kill -9 -1');
        await slowly(async () => {
          expect((await program.inspect()).State.StartedAt).not.toBe(State.StartedAt);
          expect(await other.run('status', '--json').json<Status>()).toMatchObject({ state: 'running' });
        });
      } finally {
        up?.child.kill('SIGINT');
        await up?.ended;
        await other.close();
      }
    },
  );

  it("isn't created if images are missing and may not be pulled", async () => {
    const other = await createWorkspace({ env: { DEVCLUSTER_RUNTIME: 'docker' } });
    try {
      const image = 'devcluster-test/that-nobody-has:1';
      await writeFile(
        join(other.folder, 'devcluster.yml'),
        JSON.stringify({ nodes: 1, samples: false, components: { zookeeper: { engine: 'mesos', image } } }),
      );
      const { code, stdout } = await other.spawn('up', '--pull', 'never', '--json');
      expect({ code, error: JSON.parse(stdout).error }).toMatchObject({
        code: 3,
        error: { code: 'IMAGES_MISSING', details: { missing: [image] } },
      });
      const filters = { label: [`devcluster.cluster=${other.cluster}`] };
      expect(await docker.listContainers({ all: true, filters })).toEqual([]);
      expect(await docker.listNetworks({ filters })).toEqual([]);
    } finally {
      await other.close();
    }
  });
});

/** Engines name a capability with or without its prefix. */
function plain(capability: string): unknown {
  return expect.stringMatching(new RegExp(`^(CAP_)?${capability.replace('CAP_', '')}$`));
}
