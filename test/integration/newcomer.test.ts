import { execFileSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import { mkdir, readFile, rm, symlink, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { afterAll, afterEach, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { parse } from 'yaml';
import { block, commandsOf } from '../support/manual.ts';
import { copyProductionExample } from '../support/production-example.ts';
import { skipped, skippedWithout } from '../support/skipped.ts';
import { openReaderShell } from './reader-shell.ts';
import { bin, createWorkspace, type Workspace } from './workspace.ts';

const root = join(import.meta.dirname, '../..');

/** Creates the project of the guide "Your first app", with devcluster installed in it. */
async function createProject(): Promise<Workspace> {
  const workspace = await createWorkspace();
  const pathOf = (name: string) => join(workspace.folder, name);
  await mkdir(pathOf('node_modules/.bin'), { recursive: true });
  await symlink(root, pathOf('node_modules/devcluster'));
  await symlink(bin, pathOf('node_modules/.bin/devcluster'));
  const scripts = { start: 'node server.js', 'test:e2e': 'echo at $DEVCLUSTER_URL_LIBRARY_WEB' };
  await writeFile(pathOf('package.json'), JSON.stringify({ scripts }));
  await writeFile(pathOf('devcluster.yml'), block('oneNodeConfig').replace('shop', workspace.cluster));
  await writeFile(pathOf('server.js'), block('helloServer'));
  await writeFile(pathOf('marathon.json'), block('helloDefinition'));
  return workspace;
}

/** A definition in which a block of members replaces those of the same names. */
const edited = (definition: string, members: string) =>
  JSON.stringify({ ...JSON.parse(definition), ...JSON.parse(`{${members.trim().replace(/,$/, '')}}`) });

it('README and the tour lead from a clone to a changed app, and back', async () => {
  const workspace = await createWorkspace();
  onTestFinished(() => workspace.close());
  const clone = join(workspace.folder, 'devcluster');
  execFileSync('git', ['-c', 'safe.directory=*', 'clone', '--quiet', root, clone]);
  for (const folder of ['node_modules', 'dist']) await symlink(join(root, folder), join(clone, folder));
  const { follow } = openReaderShell(workspace, { cwd: clone });

  const [start = ''] = commandsOf(block('start'));
  openReaderShell(workspace, { cwd: clone, realNpx: true }).replay(block('startTour').replace('devcluster up', start));
  await writeFile(join(clone, 'my-app.json'), block('firstApp'));
  const outputOf = follow(block('firstCommands'));
  expect(outputOf('deploy')).toContain('deployed: /my-app');
  expect(outputOf('open')).toContain('http://');
  expect(outputOf('apps')).toMatch(/^\/my-app +2\/2 +2 healthy/m);
  expect(outputOf('logs')).toContain('/health');
  expect(outputOf('rollback')).toContain('roll /my-app back to');
  expect(outputOf('start node-2')).toContain('node-2 is ready');
  expect(follow(block('endTour'))('down')).toContain('is removed');

  await workspace.run('up', '--no-samples', '--json').json();
  expect(follow(block('openAndDown'))('open')).toContain('http://');
  expect(workspace.leftovers()).toEqual([]);
});

it.skipIf(skippedWithout('python3', "a team's script"))(
  "a team's onboarding script starts the cluster with its apps and secrets",
  async () => {
    const workspace = await createProject();
    onTestFinished(() => workspace.close());
    const config = `nodes: 1\nsamples: false\napps: [marathon.json]\n${block('teamConfig')}`;
    await writeFile(join(workspace.folder, 'devcluster.yml'), config);
    await writeFile(join(workspace.folder, 'setup.sh'), commandsOf(block('setupScript')).join('\n'));
    openReaderShell(workspace).replay(block('runSetup').replace('$ ', '$ API_KEY=example '));
    expect(await workspace.run('apps', '--json').json()).toMatchObject([{ id: '/hello', tasksHealthy: 1 }]);
    expect(await workspace.run('secret', 'list', '--json').json()).toMatchObject([{ name: 'API_KEY' }]);
    expect(await readFile(join(workspace.folder, '.env.cluster'), 'utf8')).toMatch(/^MARATHON_URL=http:/m);
  },
);

describe.skipIf(skippedWithout('python3', 'the first guide'))('in the first guide', { tags: ['release'] }, () => {
  async function beginGuide() {
    const workspace = await createProject();
    onTestFinished(() => workspace.close());
    const shell = openReaderShell(workspace);
    shell.replay(block('startOneNode'));
    return { shell, folder: workspace.folder };
  }

  function endGuide(shell: ReturnType<typeof openReaderShell>): void {
    shell.replay(block('removeFirstCluster'));
    expect(JSON.parse(shell.run('devcluster list --json'))).toEqual([]);
  }

  it('the app is deployed, changed and rolled back', async () => {
    const { shell, folder } = await beginGuide();
    // The workspace also holds the cluster's state, which isn't a part of the reader's project.
    await writeFile(join(folder, '.gitignore'), '*\n!marathon.json\n!server.js\n');
    const identity = 'git() { command git -c user.name=t -c user.email=t@localhost "$@"; }';
    shell.run(`set -e; ${identity}\n${block('createRepository').replace(/^mkdir .*\n/, '')}`);
    shell.replay(block('deployHello'));
    await writeFile(join(folder, 'marathon.json'), block('helloDefinition').replace('"hello"', '"good morning"'));
    shell.replay(block('changeHello'));
    endGuide(shell);
  });

  it.skipIf(skipped(existsSync('/usr/lib/postgresql'), 'the database of the first app', 'install postgresql'))(
    'a task reaches the database at the URL that the guide shows',
    async () => {
      const { shell } = await beginGuide();
      shell.replay(block('addDatabase'));
      const url = /in the cluster +(\S+)/.exec(block('addDatabase'))?.[1];
      expect(shell.run(`devcluster job run -- psql ${url} -Atc 'select 42'`)).toMatch(/^42$/m);
      endGuide(shell);
    },
  );
});

describe.skipIf(skippedWithout('python3', 'the guides'))(
  'in a project that has devcluster installed',
  { tags: ['release'] },
  () => {
    let workspace: Workspace;
    let shell: ReturnType<typeof openReaderShell>;
    const save = (name: string, text: string) => writeFile(join(workspace.folder, name), text);

    beforeAll(async () => {
      workspace = await createProject();
      shell = openReaderShell(workspace);
      shell.replay(block('startOneNode'));
    });
    // No example may leave a further cluster behind.
    afterEach(async () => {
      expect(await workspace.run('list', '--json').json()).toMatchObject([{ name: workspace.cluster }]);
    });
    afterAll(() => workspace.close());

    it("testing.md's scripts start and remove a cluster", async () => {
      await save('script.mjs', block('startAndStop'));
      shell.run('node script.mjs');
      await save(
        'script.mjs',
        `import { startCluster } from 'devcluster';\n${block('seedAndClock')}await cluster.stop();`,
      );
      shell.run('node script.mjs');
      shell.follow(block('pruneTests'));
    });

    it("`run` gives a command an app's URL", async () => {
      const folder = join(workspace.folder, 'with-web');
      await mkdir(folder);
      await writeFile(join(folder, 'devcluster.yml'), 'nodes: 1\napps: [marathon.json]\n');
      await writeFile(join(folder, 'server.js'), block('helloServer'));
      await writeFile(join(folder, 'marathon.json'), edited(block('helloDefinition'), '"id": "/web"'));
      openReaderShell(workspace, { cwd: folder }).replay(block('callWithRun'));
    });

    it("troubleshooting.md's checks pass, and its large app and crashing app are explained", async () => {
      shell.follow(block('firstChecks'));
      await save('large.json', block('largeDefinition'));
      shell.replay(block('waitingApp'));
      await save('crash.json', block('crashDefinition'));
      shell.replay(block('crashingApp'));
      shell.replay(block('crashOutput'));
      await workspace.run('remove', '/crash', '--yes', '--json').json();
    });

    it("GitLab's script runs the project's tests with the cluster that `init --from` describes", async () => {
      const project = await createProject();
      onTestFinished(() => project.close());
      await rm(join(project.folder, 'devcluster.yml'));
      await copyProductionExample(project);
      const { run, follow } = openReaderShell(project, { realNpx: true });
      run('devcluster init --from marathon');
      const script: string[] = parse(block('gitlab')).test.script;
      expect(follow(script.join('\n'))('run')).toMatch(/^at http:/m);
    });
  },
);
