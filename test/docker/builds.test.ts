import { execSync } from 'node:child_process';
import { mkdir, readFile, writeFile } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { joinCluster, type TestRun } from '../../src/fixture/index.ts';
import { createHealthChecks } from '../integration/health-checks.ts';
import { skipped } from '../support/skipped.ts';
import { removeAfterTest } from './cleanup.ts';
import { createDockerWorkspace, type DockerWorkspace } from './cluster.ts';
import { engineAnswers, testEngine } from './test-engine.ts';
import { makeTinyImage, tinyImage } from './tiny-image.ts';

const none = skipped(await engineAnswers(), 'images built from a checkout', 'no Docker engine answers');

describe.skipIf(none)('images built from a checkout', () => {
  let workspace: DockerWorkspace;
  let ownImage: string;

  const shell = (script: string) => execSync(`set -e; ${script}`, { cwd: workspace.folder, stdio: 'pipe' });
  const write = async (files: Record<string, unknown>) => {
    for (const [name, content] of Object.entries(files)) {
      await mkdir(dirname(join(workspace.folder, name)), { recursive: true });
      await writeFile(join(workspace.folder, name), typeof content === 'string' ? content : JSON.stringify(content));
    }
  };
  const app = (id: string, image: string, forcePullImage = true) => ({
    id,
    cpus: 0.1,
    mem: 32,
    cmd: 'trap "exit 0" TERM; sleep 1000 & wait',
    container: { type: 'DOCKER', docker: { image, forcePullImage } },
    healthChecks: createHealthChecks(),
  });
  const read = async (id: string) => (await workspace.spawn('exec', id, '--', 'cat', '/page')).stdout;
  const listTasks = async () =>
    (await workspace.run('apps', '--json').json<{ tasks: { id: string }[] }[]>())
      .flatMap(({ tasks }) => tasks.map(({ id }) => id))
      .sort();
  const listNames = (pattern: string) =>
    `${execSync(`docker images --format '{{.Repository}}:{{.Tag}}' '${pattern}'`)}`.match(/\S+/g) ?? [];
  const listBuiltNames = () =>
    ['tool', 'web/docker/web/development'].flatMap((path) =>
      listNames(`devcluster/${basename(workspace.folder).toLowerCase()}/${path}`),
    );
  const configuration = (word: string) => ({
    apps: ['marathon.json'],
    build: [
      {
        app: '/web',
        context: 'web',
        dockerfile: '../docker/web',
        target: 'development',
        args: { WORD: word },
        before: 'mkdir -p web/out; cmp -s source web/out/page || cp source web/out/page',
      },
    ],
  });

  beforeAll(async () => {
    workspace = await createDockerWorkspace();
    ownImage = `devcluster-test/${workspace.cluster}:latest`;
    await makeTinyImage(testEngine);
    await write({
      'devcluster.yml': configuration('one'),
      'marathon.json': app('/web', 'registry.invalid/web:1'),
      'docker/web': `FROM ${tinyImage} AS development\nARG WORD\nCOPY out/page /page\nRUN echo " $WORD" >>/page\nFROM development\nRUN exit 1\n`,
      'web/README': '',
      source: 'first',
      'tool/Dockerfile': `FROM ${tinyImage}\nRUN echo tool >/page\n`,
      'tool/marathon.json': app('/tool', '{{image}}'),
      '.gitignore': 'out\n',
    });
    shell('git init -q; git add .; git -c user.name=t -c user.email=t@localhost commit -qm first');
    await workspace.run('up', '--nodes', '1', '--no-samples', '--json').json();
  });
  afterAll(async () => {
    await workspace?.close();
    execSync(`docker rmi ${[...listBuiltNames(), ...listNames(ownImage)].join(' ')}`, { stdio: 'pipe' });
  });

  it('run after `up`, and follow its changes until a build fails', async () => {
    removeAfterTest(workspace, '/tool');
    // They are built with their command, stage and arguments, and run whatever forcePullImage says.
    expect(await read('/web')).toBe('first one\n');
    await workspace.run('deploy', 'tool', '--json').json();
    expect(await read('/tool')).toBe('tool\n');

    // They aren't built again while nothing changes.
    const firstTasks = await listTasks();
    expect((await workspace.run('deploy')).stderr).toMatch(/^\$ mkdir -p web\/out.*already exists/s);
    expect(await listTasks()).toEqual(firstTasks);

    // They follow their command's ignored output, and their arguments.
    await write({ source: 'second' });
    await workspace.run('diff', '--json').json();
    expect(await readFile(join(workspace.folder, 'web/out/page'), 'utf8')).toBe('first');
    await workspace.run('deploy', '--json').json();
    expect(await read('/web')).toBe('second one\n');
    await write({ 'devcluster.yml': configuration('two') });
    await workspace.run('deploy', '--json').json();
    expect(await read('/web')).toBe('second two\n');

    // A failed build shows its end, and leaves the running app alone.
    const before = await listTasks();
    const dockerfile = await readFile(join(workspace.folder, 'docker/web'), 'utf8');
    onTestFinished(() => write({ 'docker/web': dockerfile }));
    await write({ 'docker/web': `FROM ${tinyImage} AS development\nRUN echo no-such-$((6 * 7)); exit 1\n` });
    const { code, stderr } = await workspace.run('deploy');
    expect([code, stderr]).toEqual([7, expect.stringMatching(/no-such-42.*The build context is \//s)]);
    expect(await listTasks()).toEqual(before);
  });

  it("have Docker's reason in the error and the events if it refuses their start", async () => {
    removeAfterTest(workspace, '/refused');
    const docker = { image: tinyImage, parameters: [{ key: 'device', value: '/dev/nosuchdevice' }] };
    await write({ 'out/refused.json': { ...app('/refused', tinyImage), container: { type: 'DOCKER', docker } } });
    const reason = /exited with 12\d.*: `Error response from daemon: .*nosuchdevice/;
    const { code, stderr } = await workspace.run('deploy', 'out/refused.json');
    expect([code, stderr]).toEqual([7, expect.stringMatching(reason)]);
    const readEvents = async () => (await workspace.run('events', '--since', '1h', '--app', '/refused')).stdout;
    await expect.poll(readEvents).toMatch(reason);
  });

  it('leave no temporary tag after Ctrl-C', async () => {
    // This `docker` interrupts devcluster when the image has got its temporary tag.
    const docker = `${execSync('command -v docker')}`.trim();
    const script = `#!/bin/sh\n${docker} "$@" || exit\n[ "$1 $2" != "build --tag" ] || { kill -INT $PPID; exec sleep 100000; }`;
    const programs = join(workspace.folder, 'out');
    await mkdir(programs, { recursive: true });
    await writeFile(join(programs, 'docker'), script, { mode: 0o755 });
    const { spawn } = workspace.with({ env: { PATH: `${programs}:${process.env.PATH}` } });
    expect((await spawn('deploy', '--build')).code).toBe(130);
    const own = listBuiltNames();
    expect(own).toContainEqual(expect.stringContaining('/web/'));
    expect(own.filter((tag) => tag.includes('-building'))).toEqual([]);
  });

  it('are built beside devcluster.yml for tests that run in another folder', async () => {
    const run = { workers: 'namespace', name: workspace.cluster, options: { stateHome: workspace.stateHome } };
    const cluster = await joinCluster({ run: run as TestRun, worker: 'one' });
    onTestFinished(() => cluster.stop());
    expect(await cluster.deploy({ ...app('web', 'registry.invalid/web:1'), instances: 0 })).toMatchObject([
      { state: 'success' },
    ]);
  });

  it("replace the tasks after `docker build` under the definition's own tag", async () => {
    removeAfterTest(workspace, '/own');
    const build = (word: string) =>
      shell(`printf 'FROM ${tinyImage}\\nRUN echo ${word} >/page' | docker build --quiet --tag ${ownImage} -`);
    await write({ 'own.json': app('/own', ownImage, false) });
    build('first');
    await workspace.run('deploy', 'own.json', '--json').json();
    build('first');
    expect((await workspace.run('diff', 'own.json')).stdout).toContain('/own stays as it is');
    build('second');
    expect((await workspace.run('deploy', 'own.json')).stderr).toContain(`${ownImage} has changed`);
    expect(await read('/own')).toBe('second\n');
  });
});
