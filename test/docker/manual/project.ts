// The copy of examples/stack in which the pages run, with stand-ins for everything that a reader downloads.
import { execFileSync } from 'node:child_process';
import { cpSync, mkdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { bin } from '../../integration/workspace.ts';
import { createDockerWorkspace, nodeImage } from '../cluster.ts';
import { makePostgresImage, postgresVersion, standInVersion } from '../guide-images.ts';
import { testEngine } from '../test-engine.ts';
import { applyExcerpt } from './page.ts';

const root = join(import.meta.dirname, '../../..');
export const driver = join(root, 'test/runners/node_modules/postgres');

/** The place in which a reader types a page's commands. */
export interface ProjectFolder {
  /** The reader's home folder, which has the project in `notes`. */
  home: string;
  folder: string;
  cluster: string;
  environment: Record<string, string | undefined>;
  /** Rewrites a file or a command, so that it downloads nothing and opens no fixed port. */
  useStandIns(text: string): string;
  writeFile(path: string, content: string): void;
  /** Checks that a file has an excerpt's lines, and adds the lines that the excerpt marks as new. */
  editFile(path: string, excerpt: string): void;
  /** Runs a script in the project's folder, and returns its output. */
  runShell(script: string): string;
}

export interface Project extends ProjectFolder {
  /** Returns to a fresh copy after `up`, and returns what `up` has printed. */
  reset(): Promise<string>;
  close(): Promise<void>;
}

/** The fields of `devcluster apps --json` that a reset needs. */
interface App {
  id: string;
  version: string;
  tasksHealthy: number;
  tasks: { id: string }[];
}

const databaseId = '/catalog/postgres';

/** Returns a text that changes whenever /web is changed, restarted or removed. */
function describeWeb(apps: readonly App[]): string {
  const web = apps.find(({ id }) => id === '/web');
  return JSON.stringify([web?.version, web?.tasksHealthy, web?.tasks.map(({ id }) => id)]);
}

export const gitIdentity = {
  GIT_AUTHOR_NAME: 'anna',
  GIT_AUTHOR_EMAIL: 'anna@example.com',
  GIT_COMMITTER_NAME: 'anna',
  GIT_COMMITTER_EMAIL: 'anna@example.com',
  GIT_CONFIG_GLOBAL: '/dev/null',
};

/** Node.js finds the driver in a parent folder, both in the image and on this machine, so the project needs no copy. */
function buildBaseImage(home: string, from: string, tag: string): void {
  const context = join(home, 'node_modules');
  cpSync(driver, join(context, 'postgres'), { recursive: true });
  const input = `FROM ${from}\nLABEL devcluster.test.base=${tag}\nCOPY postgres /node_modules/postgres\n`;
  execFileSync('docker', ['build', '--quiet', `--tag=${tag}`, '--file=-', context], { input, stdio: 'pipe' });
}

/** Lists the base image, and the images that were built on it, which inherit its label. */
function listImages(baseImage: string): string[] {
  const filters = [`--filter=label=devcluster.test.base=${baseImage}`, '--filter=dangling=false'];
  const listed = execFileSync('docker', ['images', ...filters, '--format={{.Repository}}:{{.Tag}}']);
  return `${listed}`.split('\n').filter(Boolean);
}

/** The containers of ended tasks may still refer to these images. */
function removeImages(names: readonly string[]): void {
  if (names.length > 0) execFileSync('docker', ['rmi', '--force', ...names], { stdio: 'pipe' });
}

export async function createProject(): Promise<Project> {
  const workspace = await createDockerWorkspace(gitIdentity);
  const { folder: home, cluster } = workspace;
  const folder = join(home, 'notes');
  const { run } = workspace.with({ folder });
  const baseImage = `devcluster-test/node:${cluster}`;
  await makePostgresImage(testEngine);
  buildBaseImage(home, await nodeImage(workspace), baseImage);
  mkdirSync(join(home, 'bin'));
  symlinkSync(bin, join(home, 'bin/devcluster'));
  mkdirSync(folder);
  const environment = { ...workspace.environment, PATH: `${home}/bin:${process.env.PATH}`, no_proxy: '*' };
  /** What Marathon had of /web after the last `up`. */
  let freshWeb: string | undefined;

  const useStandIns = (text: string): string =>
    text
      .replaceAll('node:26-alpine', baseImage)
      .replace(/^RUN npm install\n/m, '')
      .replace('sudo -u nobody', 'setpriv --reuid=nobody')
      .replace('{database: notes}', `{database: notes, version: ${standInVersion}}`)
      .replace(/^npm ci\n/m, '')
      .replace(/--inspect(?= )/, '--inspect=0');

  function writeFile(path: string, content: string): void {
    mkdirSync(dirname(join(folder, path)), { recursive: true });
    writeFileSync(join(folder, path), useStandIns(content));
  }

  const runShell = (script: string) => `${execFileSync('sh', ['-c', script], { cwd: folder, env: environment })}`;

  function copyExample(): void {
    const filter = (path: string) => !path.endsWith('node_modules');
    cpSync(join(root, 'examples/stack'), folder, { recursive: true, filter });
    for (const path of ['devcluster.yml', 'web/Dockerfile']) writeFile(path, readFileSync(join(folder, path), 'utf8'));
    runShell('git init -qb main && git add . && git commit -qm Start && git update-ref refs/start HEAD');
  }

  async function runCommand(...args: string[]): Promise<string> {
    const { code, stdout, stderr } = await run(...args);
    if (code !== 0) throw new Error(`devcluster ${args.join(' ')} exited with ${code}:\n${stderr}${stdout}`);
    return stdout;
  }

  async function runSql(statements: string): Promise<void> {
    const { POSTGRES_URL } = await run('env', '--json').json<{ POSTGRES_URL: string }>();
    const psql = `/usr/lib/postgresql/${postgresVersion}/bin/psql`;
    execFileSync(psql, [POSTGRES_URL, '-c', statements], { stdio: 'pipe' });
  }

  const listApps = () => run('apps', '--json').json<App[]>();

  /**
   * Removes all data, the snapshots, the secrets and the apps, which is quicker than a new cluster. The database stays,
   * and so does /web if the page has left it alone.
   */
  async function emptyCluster(): Promise<void> {
    const apps = await listApps();
    const keepsDatabase = apps.some(({ id, tasksHealthy }) => id === databaseId && tasksHealthy === 1);
    const keepsWeb = keepsDatabase && describeWeb(apps) === freshWeb;
    const isKept = ({ id }: App) => (id === databaseId && keepsDatabase) || (id === '/web' && keepsWeb);
    // Groups are removed as a whole, except for the database's.
    const ids = apps.filter((app) => !isKept(app)).map(({ id }) => /^(\/catalog)?\/[^/]+/.exec(id)![0]);
    for (const id of new Set(ids)) await runCommand('remove', id, '--force', '--yes');
    // The migration only runs when /web is deployed, so an app that stays needs its table.
    if (keepsWeb) await runSql('truncate notes restart identity');
    else if (keepsDatabase) await runSql('drop schema public cascade; create schema public');
    await runCommand('trash', 'empty', '--yes');
    const { snapshots } = await run('snapshot', 'list', '--json').json<{ snapshots: { name: string }[] }>();
    for (const { name } of snapshots) await runCommand('snapshot', 'remove', name, '--yes');
    const secrets = await run('secret', 'list', '--json').json<{ name: string }[]>();
    for (const { name } of secrets) await runCommand('secret', 'remove', name, '--yes');
  }

  copyExample();
  return {
    home,
    folder,
    cluster,
    environment,
    useStandIns,
    writeFile,
    runShell,
    editFile(path, excerpt) {
      writeFile(path, applyExcerpt(useStandIns(readFileSync(join(folder, path), 'utf8')), useStandIns(excerpt)));
    },
    async reset() {
      // Git leaves unchanged files alone, so their image isn't built again.
      runShell('git reset -q --hard refs/start && git clean -qfdx');
      if (freshWeb !== undefined) await emptyCluster();
      // Several pages make the same edit, and each may show that its image is built.
      removeImages(listImages(baseImage).filter((name) => name.includes('-dirty.')));
      const output = await runCommand('up');
      freshWeb = describeWeb(await listApps());
      return output;
    },
    async close() {
      await workspace.close();
      removeImages(listImages(baseImage));
    },
  };
}
