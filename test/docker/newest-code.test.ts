/** @module-tag release */
// Whatever happens to a repository, its task has the files that a build without a cache gives.
import { execFile, execFileSync } from 'node:child_process';
import { appendFileSync, mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { createHealthChecks } from '../integration/health-checks.ts';
import { createRandomRepository } from '../support/repository-steps.ts';
import { skipped } from '../support/skipped.ts';
import { createDockerWorkspace, type DockerWorkspace } from './cluster.ts';
import { engineAnswers, testEngine } from './test-engine.ts';
import { makeTinyImage, tinyImage } from './tiny-image.ts';

const none = skipped(await engineAnswers(), 'random changes of an image', 'no Docker engine answers');
const firstSeed = Number(process.env.DEVCLUSTER_TEST_SEED ?? 1);
const stepCount = Number(process.env.DEVCLUSTER_TEST_STEPS ?? 3);

/**
 * Prints each path below its argument with its mode, and its content or the target of its link. The classic builder's own cache
 * misses a new target of a link that leads nowhere, so such targets are left out.
 */
const listFiles = [
  '-e',
  `sub list { for my $path (@_) {
    printf "%s %o %s\\n", $path, (lstat $path)[2], -l $path && -e $path ? readlink $path : do { open my $file, "<", $path; unpack "H*", join "", <$file> };
    list(map { "$path/$_" } sort grep { !/^\\.\\.?$/ } do { opendir my $folder, $path; readdir $folder }) if !-l $path && -d $path;
  } } chdir shift or die $!; list(".")`,
];

const run = async (program: string, ...args: string[]) => (await promisify(execFile)(program, args)).stdout.trim();
const docker = (...args: string[]) => run('docker', ...args);

describe.skipIf(none)('random changes of a repository', () => {
  let workspace: DockerWorkspace;
  const referenceBase = () => `devcluster/${workspace.cluster}/reference:base`;

  beforeAll(async () => {
    workspace = await createDockerWorkspace();
    await makeTinyImage(testEngine);
    execFileSync('docker', ['build', '--tag', referenceBase(), '-'], {
      input: `FROM ${tinyImage}\nENV A=1`,
      stdio: 'pipe',
    });
    await workspace.run('up', '--nodes', '1', '--no-samples', '--json').json();
  });
  afterAll(async () => {
    await workspace?.close();
    const names = await docker('images', '--format', '{{.Repository}}:{{.Tag}}', `devcluster/${workspace.cluster}*/*`);
    if (names) await docker('rmi', ...names.split('\n'));
  });

  function createProject(seed: number, naming: '{{image}}' | 'build') {
    const folder = join(workspace.folder, `${workspace.cluster}-${seed}`);
    const context = join(folder, 'web');
    const id = `/web${seed}`;
    const image = naming === 'build' ? 'registry.invalid/web:1' : naming;
    const cmd = 'trap "exit 0" TERM; sleep 1000 & wait';
    const container = { type: 'DOCKER', docker: { image } };
    const app = JSON.stringify({ id, cmd, cpus: 0.1, mem: 32, container, healthChecks: createHealthChecks() });
    mkdirSync(context, { recursive: true });
    writeFileSync(join(context, 'Dockerfile'), `ARG BASE=${tinyImage}\nFROM $BASE\nCOPY . /app\n`);
    writeFileSync(join(context, 'marathon.json'), app);
    const build = naming === 'build' ? [{ app: id, context: 'web' }] : [];
    writeFileSync(join(folder, 'devcluster.yml'), JSON.stringify({ apps: ['web/marathon.json'], build }));
    const reference = `devcluster/${workspace.cluster}/reference:${seed}`;
    const filesByContext = new Map<string, string>();
    const filesByTask = new Map<string, string>();
    async function buildReference() {
      await docker('rmi', reference).catch(() => {});
      // The other base keeps this build's layer, with its own times, out of the cache that `deploy` uses.
      await docker('build', '--no-cache', `--build-arg=BASE=${referenceBase()}`, '--tag', reference, context);
      return docker('run', '--rm', '--network', 'none', reference, 'perl', ...listFiles, '/app');
    }
    return {
      ...createRandomRepository(folder, seed, 'web'),
      folder,
      shell: workspace.with({ folder, cluster: workspace.cluster }),
      saveDefinition: () => writeFileSync(join(context, 'marathon.json'), app),
      /** Many steps only change git's state, and the same context always gives the same files. */
      async readExpectedFiles() {
        const contextFiles = await run('perl', ...listFiles, context);
        if (!filesByContext.has(contextFiles)) filesByContext.set(contextFiles, await buildReference());
        return filesByContext.get(contextFiles)!;
      },
      /** Docker lists the newest container first. */
      async readTask() {
        const [task = ''] = await testEngine.withLabel(`devcluster.cluster=${workspace.cluster}`, 'devcluster.task');
        if (!filesByTask.has(task)) filesByTask.set(task, await docker('exec', task, 'perl', ...listFiles, '/app'));
        return { task, files: filesByTask.get(task)! };
      },
    };
  }

  it.for([
    { seed: firstSeed, naming: '{{image}}' },
    { seed: firstSeed + 1, naming: 'build' },
  ] as const)('replace the task of $naming exactly if its files differ', async (each) => {
    const project = createProject(each.seed, each.naming);
    const steps = [`seed ${each.seed}`];
    let previous: { task: string; files: string } | undefined;
    for (; steps.length <= stepCount + 1; steps.push(project.applyStep())) {
      const deploy = project.shell.run('deploy', '--json');
      await deploy.json();
      // An earlier commit keeps its image if the ignored files are another commit's, as version-images.test.ts shows.
      if ((await deploy).stderr.includes('are still those of')) {
        previous = await project.readTask();
        await project.shell.run('deploy', '--build', '--json').json();
      }
      const [current, expected] = await Promise.all([project.readTask(), project.readExpectedFiles()]);
      expect(current.files, steps.join('\n')).toBe(expected);
      expect(current.task === previous?.task, steps.join('\n')).toBe(current.files === previous?.files);
      previous = current;
    }
  });

  it('are announced by diff, and undone by rollback, also under the same tag', async () => {
    const project = createProject(0, '{{image}}');
    const saveIgnored = (text: string) => writeFileSync(join(project.folder, 'web/local.txt'), text);
    appendFileSync(join(project.folder, '.git/info/exclude'), 'local.txt\n');
    saveIgnored('good');
    await project.shell.run('deploy', '--json').json();
    const good = await project.readTask();
    saveIgnored('bad');
    expect((await project.shell.run('diff')).stderr).toContain('will be built again');
    await project.shell.run('deploy', '--json').json();
    const bad = await project.readTask();
    await project.shell.run('rollback', '/web0', '--json').json();
    expect((await project.readTask()).files).toBe(good.files);
    await project.shell.run('deploy', '--json').json();
    expect((await project.readTask()).files).toBe(bad.files);
    expect(bad.files).not.toBe(good.files);
  });

  it('reach the task with the next save under --watch', async () => {
    const project = createProject(firstSeed + 2, '{{image}}');
    const startWatch = () => project.shell.spawn('deploy', '--watch');
    let watch = startWatch();
    const stopWatch = () => {
      watch.child.kill('SIGINT');
      return watch.ended;
    };
    onTestFinished(async () => void (await stopWatch()));
    for (const steps = [`seed ${firstSeed + 2}`]; steps.length <= stepCount; steps.push(project.applyStep())) {
      if (steps.at(-1)!.includes('fresh clone')) {
        await stopWatch();
        watch = startWatch();
      }
      // Names with a dot and ignored files aren't watched, so their changes wait for a save.
      project.saveDefinition();
      const readFiles = async () => (await project.readTask()).files;
      await expect.poll(readFiles, { message: steps.join('\n') }).toBe(await project.readExpectedFiles());
    }
  });
});
