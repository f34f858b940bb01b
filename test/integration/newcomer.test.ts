import { mkdir, readFile, rm, symlink, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { afterAll, afterEach, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { parse } from 'yaml';
import { block, commandsOf } from '../support/manual.ts';
import { copyProductionExample } from '../support/production-example.ts';
import { skippedWithout } from '../support/skipped.ts';
import { openReaderShell } from './reader-shell.ts';
import { bin, createWorkspace, type Workspace } from './workspace.ts';

const root = join(import.meta.dirname, '../..');

const samplesAndServers = `Apps:
  /samples/hello     http://hello.samples.dev-anna.localhost:29686/
  /samples/shop/api  http://api.shop.samples.dev-anna.localhost:29686/
  /samples/shop/db   http://db.shop.samples.dev-anna.localhost:29686/
  /samples/shop/web  http://web.shop.samples.dev-anna.localhost:29686/
  /samples/worker
Servers:
  Console    http://127.239.57.1:8090
  Marathon   http://127.239.57.3:8080  led by node-3
  Mesos      http://127.239.57.3:5050  led by node-3
  Mesos-DNS  http://127.239.57.1:8123  DNS at 127.239.57.1:53
  ZooKeeper  127.239.57.1:2181,127.239.57.2:2181,127.239.57.3:2181
`;

/** Creates the project of the guide "Your first app", with devcluster installed in it. */
async function createProject({ nodes = 1 } = {}): Promise<Workspace> {
  const workspace = await createWorkspace();
  const pathOf = (name: string) => join(workspace.folder, name);
  await mkdir(pathOf('node_modules/.bin'), { recursive: true });
  await symlink(root, pathOf('node_modules/devcluster'));
  await symlink(bin, pathOf('node_modules/.bin/devcluster'));
  const scripts = { start: 'node server.js', 'test:e2e': 'echo at $DEVCLUSTER_URL_LIBRARY_WEB' };
  await writeFile(pathOf('package.json'), JSON.stringify({ scripts }));
  const config = block('shopConfig').replace('shop', workspace.cluster);
  await writeFile(pathOf('devcluster.yml'), `${config}nodes: ${nodes}\n`);
  await writeFile(pathOf('server.js'), block('helloServer'));
  await writeFile(pathOf('marathon.json'), block('helloDefinition'));
  return workspace;
}

/** A definition in which a block of members replaces those of the same names. */
const edited = (definition: string, members: string) =>
  JSON.stringify({ ...JSON.parse(definition), ...JSON.parse(`{${members.trim().replace(/,$/, '')}}`) });

it('README leads from a clone to a cluster with the samples, and back', async () => {
  const workspace = await createWorkspace();
  onTestFinished(() => workspace.close());
  const [cloneCommand = '', changeFolder, ...start] = commandsOf(block('start'));
  // git refuses a checkout that belongs to another user.
  openReaderShell(workspace).run(cloneCommand.replace('git', "git -c 'safe.directory=*'").replace('URL', `'${root}'`));
  expect(changeFolder).toBe('cd devcluster');
  const clone = join(workspace.folder, 'devcluster');
  for (const folder of ['node_modules', 'dist']) await symlink(join(root, folder), join(clone, folder));

  openReaderShell(workspace, { cwd: clone, realNpx: true }).replay(`$ ${start.join(' && ')}\n${samplesAndServers}`);
  expect(openReaderShell(workspace, { cwd: clone }).follow(block('openAndDown'))('open')).toContain('http://');
  expect(workspace.leftovers()).toEqual([]);
});

it.skipIf(skippedWithout('python3', 'the first guide'))(
  'the first app is deployed, changed and rolled back, and outlives a node',
  async () => {
    const workspace = await createProject({ nodes: 3 });
    onTestFinished(() => workspace.close());
    const { folder } = workspace;
    const shell = openReaderShell(workspace);
    // The workspace also holds the cluster's state, which isn't a part of the reader's project.
    await writeFile(join(folder, '.gitignore'), '*\n!marathon.json\n!server.js\n');
    const identity = 'git() { command git -c user.name=t -c user.email=t@localhost "$@"; }';
    shell.run(`set -e; ${identity}\n${block('createRepository').replace(/^mkdir .*\n/, '')}`);
    shell.replay(block('startShop'));
    shell.replay(block('deployHello'));
    await writeFile(join(folder, 'marathon.json'), block('helloDefinition').replace('"hello"', '"good morning"'));
    shell.replay(block('changeHello'));
    expect(shell.follow(block('killNode'))('start node-2')).toContain('node-2 is ready');
    shell.replay(block('removeFirstCluster'));
    expect(JSON.parse(shell.run('devcluster list --json'))).toEqual([]);
    expect(workspace.leftovers()).toEqual([]);
  },
);

it.skipIf(skippedWithout('python3', "a team's script"))(
  "a team's onboarding script starts the cluster with its apps and secrets",
  async () => {
    const workspace = await createProject();
    onTestFinished(() => workspace.close());
    const config = `nodes: 1\nsamples: false\napps: [marathon.json]\nsecrets: { API_KEY: { env: API_KEY } }\n`;
    await writeFile(join(workspace.folder, 'devcluster.yml'), config);
    await writeFile(join(workspace.folder, 'setup.sh'), commandsOf(block('setupScript')).join('\n'));
    openReaderShell(workspace).replay(block('runSetup').replace('$ ', '$ API_KEY=example '));
    expect(await workspace.run('apps', '--json').json()).toMatchObject([{ id: '/hello', tasksHealthy: 2 }]);
    expect(await workspace.run('secret', 'list', '--json').json()).toMatchObject([{ name: 'API_KEY' }]);
    expect(await readFile(join(workspace.folder, '.env.cluster'), 'utf8')).toMatch(/^MARATHON_URL=http:/m);
  },
);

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
      shell.run('devcluster up');
    });
    // No example may leave a further cluster behind.
    afterEach(async () => {
      expect(await workspace.run('list', '--json').json()).toMatchObject([{ name: workspace.cluster }]);
    });
    afterAll(() => workspace.close());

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
      shell.follow(block('supportBundle'));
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
