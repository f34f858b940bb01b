import { execFileSync, spawnSync } from 'node:child_process';
import { mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { httpCall } from '#support/http/client';
import { until } from '../support/eventually.ts';
import { skipped } from '../support/skipped.ts';
import { createDockerWorkspace, type DockerWorkspace } from './cluster.ts';
import { engineAnswers, testEngine } from './test-engine.ts';
import { httpServer, makeTinyImage, tinyImage } from './tiny-image.ts';

const hasProgram = spawnSync('docker', ['version']).status === 0;
const none = skipped((await engineAnswers()) && hasProgram, 'deploy --watch in Docker', 'no docker program or engine');

/** As PID 1 without a handler, this server ignores SIGTERM. */
const serverScript = (word: string) => httpServer(8080, `${word}$ENV{SUFFIX}`).replace(/\$SIG\{TERM\} = .*?\};/, '');

/** The command stands for a compiler: it rejects a broken source, and writes into a folder that git ignores. */
const config = (suffix: string) => `
apps: [marathon.json]
build:
  - app: /web
    context: out
    dockerfile: ../docker/Dockerfile
    args: { SUFFIX: "${suffix}" }
    before: "! grep -q broken src/server.sh && mkdir -p out && cp src/server.sh out/"
`;
const dockerfile = `FROM ${tinyImage}\nARG SUFFIX\nENV SUFFIX=$SUFFIX\nCOPY server.sh /\nCMD ["sh", "/server.sh"]\n`;

const app = {
  id: '/web',
  cpus: 0.1,
  mem: 32,
  networks: [{ mode: 'container/bridge' }],
  container: {
    type: 'DOCKER',
    docker: { image: 'registry.invalid/web:1' },
    portMappings: [{ containerPort: 8080, hostPort: 0 }],
  },
  healthChecks: [{ protocol: 'HTTP', path: '/' }],
  // No replaced task ends during the test, so each one would answer forever or hold back the next save.
  taskKillGracePeriodSeconds: 3600,
};

describe.skipIf(none)('deploy --watch in Docker', () => {
  let workspace: DockerWorkspace;
  /** The images' names begin with that of the repository's folder. */
  const project = () => join(workspace.folder, workspace.cluster);
  const write = (name: string, content: string) => {
    const file = join(project(), name);
    mkdirSync(dirname(file), { recursive: true });
    writeFileSync(file, content);
  };
  const git = (...args: string[]) =>
    execFileSync('git', ['-C', project(), '-c', 'user.name=t', '-c', 'user.email=t@localhost', ...args]);

  const startWatch = () => {
    const { child, ended } = workspace.with({ folder: project() }).spawn('deploy', '--watch');
    const watch = {
      stderr: '',
      async stop() {
        child.kill('SIGINT');
        await ended;
      },
    };
    child.stderr!.on('data', (chunk) => (watch.stderr += chunk));
    return watch;
  };
  const expectResponse = async (text: string) => {
    const open = async () => (await workspace.run('open', '/web', '--json')).stdout;
    const { host, port } = new URL(JSON.parse(await until(open, (json) => json.includes('named'))).named);
    const fetchText = async () => `${(await httpCall(`http://127.0.0.1:${port}/`, { headers: { Host: host } })).body}`;
    await until(fetchText, (body) => body === text);
  };

  beforeEach(async () => {
    workspace = await createDockerWorkspace();
    await makeTinyImage(testEngine);
    await workspace.spawn('up', '--nodes', '1', '--no-samples', '--json').json();
    write('.gitignore', 'out\n');
    git('init', '-q');
    git('add', '.');
    git('commit', '-qm', 'first');
  });

  afterEach(async () => {
    await workspace?.close();
    if (!workspace) return;
    const filters = ['', '/*'].map((end) => `--filter=reference=devcluster/${workspace.cluster}${end}`);
    const own = `${execFileSync('docker', ['images', '--format={{.Repository}}:{{.Tag}}', ...filters])}`.match(/\S+/g);
    if (own) spawnSync('docker', ['rmi', '--force', ...own]);
  });

  it('follows the sources, the Dockerfile and the settings of `build`, but not its output', async ({
    onTestFinished,
  }) => {
    write('marathon.json', JSON.stringify(app));
    write('devcluster.yml', config('-a'));
    write('docker/Dockerfile', dockerfile);
    write('src/server.sh', 'broken');
    const watch = startWatch();
    onTestFinished(watch.stop);
    await expect.poll(() => watch.stderr).toContain('error:');
    write('src/server.sh', serverScript('built'));
    await expectResponse('built-a');
    write('devcluster.yml', config('-b'));
    await expectResponse('built-b');
    write('docker/Dockerfile', dockerfile.replace('=$SUFFIX', '=$SUFFIX-c'));
    await expectResponse('built-b-c');
    expect(watch.stderr).not.toMatch(/^saved: .*\bout\//m);
  });

  it('mounts live folders, so that their saves run no build, `before` or job', async ({ onTestFinished }) => {
    const devcluster = (...args: string[]) => workspace.with({ folder: project() }).spawn(...args);
    const writeConfig = (live: object, before = 'echo >> ../before.log') => {
      const item = { app: '/web', before, live: { folders: { out: '/app' }, ...live } };
      write('devcluster.yml', JSON.stringify({ build: [item], prepare: [{ app: '/web', run: '! ls /app/late' }] }));
    };
    const countBefores = () => readFileSync(join(project(), '../before.log'), 'utf8').length;
    const countDeployments = () => watch.stderr.split('✔ deploy /web').length - 1;
    const readTask = async () => (await devcluster('exec', '/web', '--', 'sh', '-c', 'echo $MESOS_TASK_ID')).stdout;
    write('marathon.json', JSON.stringify({ ...app, taskKillGracePeriodSeconds: 0 }));
    write('Dockerfile', `FROM ${tinyImage}\nCOPY out /app\nCMD ["sh", "/app/server.sh"]\n`);
    write('out/server.sh', httpServer(8080, 'first'));
    writeConfig({});
    const watch = startWatch();
    onTestFinished(watch.stop);
    await expect.poll(countDeployments).toBe(1);
    expect(watch.stderr).toContain('/web has live folders: out at /app');

    // The job would fail if it saw this file, in a new image or in the mount.
    write('out/late', '');
    write('out/server.sh', httpServer(8080, 'restarted'));
    await expectResponse('restarted');
    rmSync(join(project(), 'out'), { recursive: true });
    write('out/server.sh', httpServer(8080, 'recreated'));
    await expectResponse('recreated');
    expect([countBefores(), watch.stderr.includes('error')], watch.stderr).toEqual([1, false]);

    // This command reads its response for each request.
    write('out/word', 'old');
    writeConfig({ cmd: httpServer(8080, '@{[`cat /app/word`]}') });
    await expectResponse('old');
    await until(
      async () => (await devcluster('status', '/web', '--check')).code,
      (code) => code === 0,
    );
    const unchanged = [await readTask(), countBefores()];
    write('out/word', 'reloaded');
    await expectResponse('reloaded');
    await expect.poll(() => watch.stderr).toContain('/web sees the save in its live folder');
    expect([await readTask(), countBefores()]).toEqual(unchanged);

    // The output of `before` in a live folder is no save.
    write('template.sh', httpServer(8080, 'compiled'));
    writeConfig({}, 'echo >> ../before.log; rm -rf out; mkdir out; cp template.sh out/server.sh');
    await expectResponse('compiled');
    const runs = countBefores();
    write('template.sh', httpServer(8080, 'compiled-again'));
    await expectResponse('compiled-again');
    expect(countBefores()).toBe(runs + 1);

    await watch.stop();
    writeConfig({});
    // The new task responds before the deployment has ended the old one, about which `status` rightly warns.
    await expect.poll(async () => (await devcluster('status')).stderr).toContain('/web is live');
    write('out/server.sh', httpServer(8080, 'built'));
    expect((await devcluster('deploy')).code).toBe(0);
    await expectResponse('built');
    expect((await devcluster('status')).stderr).not.toContain('is live');
  });
});
