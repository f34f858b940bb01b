import { execFileSync, spawnSync } from 'node:child_process';
import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import type { PlannedRecord } from '../../src/cluster/state/record.ts';
import { fromStoredNames } from '../../src/cluster/state/stored-names.ts';
import type { StatusDocument } from '../../src/cluster/status.ts';
import { openEngine } from '../../src/runtime/docker/engine/engine.ts';
import { canMountFolder } from '../../src/runtime/docker/mount-check.ts';
import { createHealthChecks } from '../integration/health-checks.ts';
import { skipped } from '../support/skipped.ts';
import { removeAfterTest } from './cleanup.ts';
import { createDockerWorkspace, type DockerWorkspace } from './cluster.ts';
import { engineAnswers, testEngine } from './test-engine.ts';
import { httpServer, makeTinyImage, tinyImage } from './tiny-image.ts';

const program = spawnSync('docker', ['version']).status === 0;
const none = skipped((await engineAnswers()) && program, "a developer's day in Docker", 'no docker program or engine');
const planted = 'pl4nted-in-docker';

describe.skipIf(none)("a developer's day in Docker", () => {
  let workspace: DockerWorkspace;
  const git = (...args: string[]) =>
    execFileSync('git', ['-C', workspace.folder, '-c', 'user.name=t', '-c', 'user.email=t@localhost', ...args], {
      encoding: 'utf8',
    }).trim();
  const write = (name: string, content: string) => writeFile(join(workspace.folder, name), content);
  /** Of its own for each run, since images are shared by all of the engine's users. */
  const image = () => `devcluster-test/${workspace.cluster}`;
  const deploy = (...args: string[]) => workspace.run('deploy', '--image', image(), ...args);
  const listTasks = async () =>
    (await workspace.run('apps', '--tasks', '--json').json<{ tasks: { id: string }[] }[]>()).flatMap((app) =>
      app.tasks.map(({ id }) => id),
    );

  beforeAll(async () => {
    workspace = await createDockerWorkspace();
    await makeTinyImage(testEngine);
    await workspace.run('up', '--nodes', '1', '--no-samples', '--json').json();
  });

  afterAll(async () => {
    await workspace?.close();
    if (workspace)
      for (const tag of execFileSync('docker', ['images', '--format', '{{.Repository}}:{{.Tag}}', image()], {
        encoding: 'utf8',
      })
        .split('\n')
        .filter(Boolean))
        spawnSync('docker', ['rmi', '--force', tag]);
    expect((await workspace?.remains()) ?? []).toEqual([]);
  });

  /** `deploy` builds the source into an image named by the commit, and runs it with its secrets. */
  async function deployFirstCommit(): Promise<void> {
    const { ended } = workspace.with({ input: planted }).spawn('secret', 'set', '/team/db');
    expect((await ended).code).toBe(0);
    git('init', '-q');
    await write('.gitignore', 'state\nconfig\n');
    await write('.dockerignore', 'state\nconfig\n');
    await write('word', 'first\n');
    await write('Dockerfile', `FROM ${tinyImage}\nCOPY word /word\n`);
    const app = {
      id: '/shop/web',
      cmd: `echo "got \${#DB} $(cat /keys/db | wc -c) $(cat /word)" || true; ${httpServer(8080, 'hello')}`,
      cpus: 0.1,
      mem: 32,
      env: { DB: '{{secret.team/db}}' },
      networks: [{ mode: 'container/bridge' }],
      container: {
        type: 'DOCKER',
        docker: { image: '{{image}}' },
        portMappings: [{ containerPort: 8080, hostPort: 0 }],
        volumes: [{ containerPath: '/keys/db', secret: '{{secret.team/db}}' }],
      },
      healthChecks: [{ protocol: 'HTTP', path: '/', intervalSeconds: 1 }],
    };
    await write('marathon.json', JSON.stringify(app));
    git('add', '.');
    git('commit', '-qm', 'first');
    const { code, stdout, stderr } = await deploy();
    expect(code, stdout + stderr).toBe(0);
    const commit = git('rev-parse', 'HEAD');
    expect(stderr).toContain(`image ${image()}:${commit} built`);
    expect(await workspace.run('history', '/shop/web', '--json').json()).toMatchObject([
      { commit, image: `${image()}:${commit}` },
    ]);
    const inside = await workspace.spawn('exec', 'app:/shop/web', '--', 'sh', '-c', `echo \${#DB}; cat /word /keys/db`);
    expect(inside.stdout).toBe(`${planted.length}\nfirst\n${planted}`);
    const { endpoints } = await workspace.run('status', '--json').json<StatusDocument>();
    for (const path of ['/v2/apps', '/v2/tasks'])
      expect(await (await fetch(endpoints!.marathon + path)).text()).not.toContain(planted);
  }

  /** `deploy` doesn't rebuild an existing image, and tags uncommitted content by its hash. */
  async function deployUncommittedEdit(): Promise<void> {
    expect((await deploy()).stderr).toContain('already exists');
    await write('word', 'second\n');
    expect((await deploy()).stderr).toMatch(/image \S+-dirty\.[0-9a-f]{12} built/);
    const inside = await workspace.spawn('exec', 'app:/shop/web', '--', 'cat', '/word');
    expect(inside.stdout).toBe('second\n');
  }

  /** `deploy` restarts nothing when what runs is committed, but builds an image with that name. */
  async function commitWhatRuns(): Promise<void> {
    const before = await listTasks();
    git('commit', '-qam', 'second');
    const commit = git('rev-parse', 'HEAD');
    const { code, stdout, stderr } = await deploy('--build');
    expect(code, stdout + stderr).toBe(0);
    expect(stderr).toContain(`image ${image()}:${commit} built`);
    expect(await listTasks()).toEqual(before);
    expect(await workspace.run('diff', '--image', image(), '--json').json()).toMatchObject({
      changes: [{ id: '/shop/web', change: 'none' }],
    });
  }

  /** `status` warns of a changed secret, and `deploy` replaces the task. */
  async function changeSecret(): Promise<void> {
    const before = await listTasks();
    const warning = '/shop/web: the secret team/db has changed since its task started';
    await workspace.with({ input: 'changed' }).spawn('secret', 'set', '/team/db');
    expect((await workspace.run('status', '/shop/web')).stderr).toContain(warning);
    expect((await deploy()).stderr).toContain('one of its secrets has changed');
    expect((await workspace.run('status', '/shop/web')).stderr).not.toContain(warning);
    expect(await listTasks()).not.toEqual(before);
  }

  it('follows a repository through a commit, an edit, its commit and a changed secret', async () => {
    removeAfterTest(workspace, '/shop');
    await deployFirstCommit();
    await deployUncommittedEdit();
    await commitWhatRuns();
    await changeSecret();
  });

  it('runs source in its own folder, and says so if the engine has another one there', async () => {
    removeAfterTest(workspace, '/mounted');
    await write('greeting', 'from my folder\n');
    const mounted = (hostPath: string) => ({
      id: '/mounted',
      cmd: 'cd /app && cat greeting; trap exit TERM; sleep 1000 & wait',
      cpus: 0.1,
      mem: 32,
      healthChecks: createHealthChecks(),
      container: {
        type: 'DOCKER',
        docker: { image: tinyImage },
        volumes: [{ hostPath, containerPath: '/app', mode: 'RW' }],
      },
    });
    await write('mounted.json', JSON.stringify(mounted('{{folder}}')));
    const { code, stderr } = await workspace.run('deploy', 'mounted.json');
    expect(code, stderr).toBe(0);
    expect(stderr).not.toContain("can't see");
    expect((await workspace.spawn('exec', 'app:/mounted', '--', 'cat', '/app/greeting')).stdout).toBe(
      'from my folder\n',
    );
    // For the engine, this is a folder of its own process.
    const here = `/proc/self/task/${process.pid}`;
    const record = await readFile(join(workspace.stateHome, 'devcluster', workspace.cluster, 'cluster.json'), 'utf8');
    const { plan } = fromStoredNames(JSON.parse(record)) as PlannedRecord;
    const engine = openEngine(workspace.environment);
    expect(await engine.with((docker) => canMountFolder(docker, plan, here))).toBe(false);
    expect(await engine.with((docker) => canMountFolder(docker, plan, workspace.folder))).toBe(true);
  });
});
