// Runs the workflows of docs/testing/ci.md on a checkout of examples/stack, on this machine or in a job's container.
// Nothing is downloaded: the checkout has the results of `npm ci`, and the container borrows this machine's programs.
import { existsSync, readFileSync, realpathSync } from 'node:fs';
import { mkdir, rm, symlink, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { execa } from 'execa';
import { expect, onTestFinished } from 'vitest';
import { findSharedLibraries, loaderCache } from '../../src/runtime/docker/images/libraries.ts';
import { deadlineMs } from '../support/deadline.ts';
import { packInto } from '../support/packed-package.ts';
import { createDockerWorkspace, type DockerWorkspace, nodeImage } from './cluster.ts';
import { makePostgresImage } from './guide-images.ts';
import { removeClustersBelow } from './job-container.ts';
import { writeFiles } from './job-project.ts';
import { applyExcerpt } from './manual/page.ts';
import { copyStackExample, removeStackImages } from './stack-example.ts';
import { socketPath, testEngine } from './test-engine.ts';
import { tinyImage } from './tiny-image.ts';

const packageFolder = join(import.meta.dirname, '../..');
const jobVariables = { CI: 'true', NO_COLOR: '1', npm_config_update_notifier: 'false' };

type Files = Record<string, string>;

export interface RecipeRunner {
  /** Runs commands in one shell, and fails the test at the first that fails. @returns their output */
  runScript(commands: readonly string[]): Promise<string>;
}

export interface RecipeJob extends RecipeRunner {
  /** The value of `CI_JOB_ID`. */
  id: string;
  /** Ends all processes of the job's container, and keeps its files. */
  restart(): Promise<void>;
}

export function listGithubCommands(steps: readonly { run?: string }[]): string[] {
  return steps.flatMap(({ run }) => run ?? []);
}

/** Imitates a runner without a container, which has `docker` and owns its checkout. */
export async function createRecipeRunner(files: Files): Promise<RecipeRunner> {
  const { workspace, checkout } = await createCheckout(files);
  const env = { ...workspace.environment, ...jobVariables };
  return { runScript: (commands) => runShell(['env'], commands, { cwd: checkout, env }) };
}

/**
 * Imitates a runner whose checkout has devcluster's packed file, but no project of npm. A global installation goes to a
 * folder of the test, where `pip` only provides this machine's pytest.
 */
export async function createPythonRunner(pytest: string): Promise<RecipeRunner> {
  const { workspace, checkout } = await createCheckout({});
  for (const name of ['package.json', 'node_modules']) await rm(join(checkout, name), { recursive: true });
  await packInto(checkout);
  const prefix = join(workspace.folder, 'global');
  await mkdir(join(prefix, 'bin'), { recursive: true });
  const pip = `#!/bin/sh\n[ "$*" = 'install pytest' ] && ln -s "$(command -v ${pytest})" '${prefix}/bin/pytest'\n`;
  await writeFile(join(prefix, 'bin/pip'), pip, { mode: 0o755 });
  const npmSettings = { npm_config_prefix: prefix, npm_config_offline: 'true' };
  const env = { ...workspace.environment, ...jobVariables, ...npmSettings, PATH: `${prefix}/bin:${process.env.PATH}` };
  return { runScript: (commands) => runShell(['env'], commands, { cwd: checkout, env }) };
}

/**
 * Imitates a job that runs as root in a `node` image, with Docker's socket but without the `docker` command.
 * @param owner the user id of the checkout's owner
 */
export async function createRecipeJob({ files = {}, owner }: { files?: Files; owner: number }): Promise<RecipeJob> {
  const { workspace, checkout } = await createCheckout(files);
  const name = `devcluster-test-recipe-${workspace.cluster}`;
  const home = `/home/${name}`;
  const project = `/job/${workspace.cluster}`;
  const tools = join(workspace.folder, 'tools');
  const borrowed = [...(await createJobTools(tools)), packageFolder, '/usr', '/etc/alternatives', loaderCache];
  const variables = { HOME: home, PATH: '/job/tools', GITHUB_WORKSPACE: project, CI_JOB_ID: workspace.cluster };
  onTestFinished(async () => {
    await testEngine.removeAll(name);
    await removeClustersBelow(home);
  });
  await execa('docker', [
    ...['run', '--detach', '--stop-signal=KILL', `--name=${name}`, `--label=${name}`, `--workdir=${project}`],
    ...[...new Set(borrowed)].filter(existsSync).map((path) => `--volume=${path}:${path}:ro`),
    ...[`--volume=${checkout}:/source/${workspace.cluster}:ro`, `--volume=${tools}:/source/tools:ro`],
    `--volume=${socketPath}:/var/run/docker.sock`,
    ...Object.entries({ ...jobVariables, ...variables }).map(([key, value]) => `--env=${key}=${value}`),
    ...[tinyImage, '/bin/sleep', 'infinity'],
  ]);
  const runScript = (commands: readonly string[]) => runShell(['docker', 'exec', name], commands);
  // The job works on copies, so that it leaves no files of root on this machine.
  await runScript([
    'PATH=/usr/bin:/bin',
    'mkdir -p /tmp "$HOME"',
    'cp -a /source/. /job',
    `chown -R ${owner} ${project}`,
  ]);
  return { id: workspace.cluster, runScript, restart: async () => void (await execa('docker', ['restart', name])) };
}

async function createCheckout(files: Files): Promise<{ workspace: DockerWorkspace; checkout: string }> {
  const workspace = await createDockerWorkspace();
  onTestFinished(async () => {
    await workspace.close();
    removeStackImages(workspace.cluster);
  });
  const checkout = join(workspace.folder, workspace.cluster);
  const baseImage = await nodeImage(workspace);
  await makePostgresImage(testEngine);
  copyStackExample(checkout, workspace.cluster, baseImage);
  const adapt = (text: string) => text.replace('node:26-alpine', baseImage).replace('120_000', `${deadlineMs}`);
  const toContent = (name: string, text: string) =>
    text.includes('# add this line') ? applyExcerpt(readFileSync(join(checkout, name), 'utf8'), text) : adapt(text);
  const limits = { testTimeout: deadlineMs, hookTimeout: deadlineMs };
  await writeFiles(checkout, {
    ...Object.fromEntries(Object.entries(files).map(([name, text]) => [name, toContent(name, text)])),
    'vitest.config.js': `export default ${JSON.stringify({ test: limits })};`,
    '.gitignore': '/node_modules\ntest-results\n',
  });
  const commit = 'git -c user.name=t -c user.email=t@localhost commit -qm Start';
  await runShell(['env'], ['git init -q', 'git add .', commit], { cwd: checkout });
  return { workspace, checkout };
}

/**
 * Fills the only folder of the job's PATH. Its `apt-get` adds `docker` there if it is asked for that package.
 * @returns the paths of this machine that the programs need
 */
async function createJobTools(folder: string): Promise<string[]> {
  const locate = async (name: string) => realpathSync((await execa('sh', ['-c', `command -v ${name}`])).stdout);
  await mkdir(folder);
  await symlink(process.execPath, join(folder, 'node'));
  for (const name of ['sh', 'git', 'npm', 'npx']) await symlink(await locate(name), join(folder, name));
  const docker = await locate('docker');
  const aptGet = `#!/bin/sh\ncase "$* " in install*' docker-cli '*) /bin/ln -s '${docker}' /job/tools/docker;; esac\n`;
  await writeFile(join(folder, 'apt-get'), aptGet, { mode: 0o755 });
  const { files } = await findSharedLibraries([process.execPath, docker].map((path) => ({ source: path, path })));
  // The job has all of /usr already.
  const libraries = files.map(({ path }) => path).filter((path) => !realpathSync(dirname(path)).startsWith('/usr/'));
  return [process.execPath, docker, ...libraries, dirname(dirname(await locate('npm')))];
}

async function runShell(
  [program, ...prefix]: readonly [string, ...string[]],
  commands: readonly string[],
  options: { cwd?: string; env?: Record<string, string | undefined> } = {},
): Promise<string> {
  const script = commands.filter((command) => command !== 'npm ci').join('\n');
  const settings = { ...options, all: true, reject: false, stdin: 'ignore' } as const;
  const { exitCode, all } = await execa(program, [...prefix, '/bin/sh', '-exc', script], settings);
  expect(exitCode, all).toBe(0);
  return all;
}
