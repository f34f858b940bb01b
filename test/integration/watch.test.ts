/** @module-tag release */
import { execFileSync } from 'node:child_process';
import { existsSync, mkdirSync, renameSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { afterAll, beforeAll, expect, it, type TestContext } from 'vitest';
import { observeTasks } from '../support/twelve-apps.ts';
import { startServices } from './cleanup.ts';
import { sleepAfter } from './health-checks.ts';
import { createWorkspace, type Workspace } from './workspace.ts';

let workspace: Workspace;

beforeAll(async () => {
  workspace = await createWorkspace();
  // Only a lenient cluster takes a group with a pod.
  writeFileSync(join(workspace.folder, 'lenient.yml'), 'strict: false');
  await workspace.run('up', '--config', 'lenient.yml', '--nodes', '1', '--no-samples', '--json').json();
});
afterAll(() => workspace.close());

const defineApp = (name: string, cmd = 'cat {{folder}}/page.txt', fields: object = {}) =>
  JSON.stringify({ id: `/${name}`, ...sleepAfter(cmd), cpus: 0.01, mem: 16, ...fields });

/** Starts `deploy --watch` in a new repository with these files. */
function watchProject({ onTestFinished }: TestContext, name: string, files: Record<string, string>, ...args: string[]) {
  const folder = join(workspace.folder, name);
  const write = (file: string, content: string) => {
    mkdirSync(dirname(join(folder, file)), { recursive: true });
    writeFileSync(join(folder, file), content);
  };
  for (const [file, content] of Object.entries(files)) write(file, content);
  execFileSync('git', ['init', '-q', folder]);
  const { child, ended } = workspace.with({ folder, cluster: workspace.cluster }).spawn('deploy', '--watch', ...args);
  let output = '';
  for (const stream of [child.stdout!, child.stderr!]) stream.on('data', (chunk) => (output += chunk));
  onTestFinished(async () => {
    child.kill('SIGINT');
    await ended;
  });
  return { folder, write, child, ended, output: () => output };
}

it('deploys a save when Marathon is back', async (context) => {
  const { write, output } = watchProject(context, 'away', { 'marathon.json': defineApp('away'), 'page.txt': 'one\n' });
  await expect.poll(output).toContain('deploy /away in');
  context.onTestFinished(() => startServices(workspace));
  await workspace.run('stop', 'node-1/marathon');
  write('page.txt', 'two\n');
  await expect.poll(output).toContain('Marathon does not answer');
  await workspace.run('start');
  await expect.poll(output).toMatch(/^away\.\w+ {2}two$/m);
  expect(output().match(/^(saved|error): /gm)).toEqual(['saved: ', 'error: ']);
});

it.for(['list', 'group'])('undoes no scale, stop or update of the other apps of a %s', async (name, context) => {
  const defineMember = (id: string, fields = {}) => JSON.parse(defineApp(`${name}/${id}`, undefined, fields));
  const define = (mem: number) => {
    const apps = [...['scaled', 'stopped', 'updated'].map((id) => defineMember(id)), defineMember('edited', { mem })];
    const containers = [
      { name: 'main', exec: { command: { shell: 'exec sleep 999' } }, resources: { cpus: 0.01, mem: 16 } },
    ];
    return JSON.stringify(name === 'list' ? apps : { id: '/group', apps, pods: [{ id: 'pod', containers }] });
  };
  const { write, output } = watchProject(context, name, { 'marathon.json': define(16), 'page.txt': 'one\n' }, '--json');
  const run = (...args: string[]) => workspace.run(...args, '--json').json();
  context.onTestFinished(async () => void (await run('remove', `/${name}`, '--force', '--yes')));
  const countEvents = () => output().match(/^\{"deployment"/gm)?.length;
  const listReplacedBy = (file: string, content: string) =>
    observeTasks(workspace, async () => {
      const count = countEvents()!;
      write(file, content);
      await expect.poll(countEvents).toBe(count + 1);
    });
  await expect.poll(countEvents).toBe(1);
  await run('scale', `/${name}/scaled`, '2');
  await run('stop', `/${name}/stopped`);
  await run('update', `/${name}/updated`, '--set', 'mem=24');
  if (name === 'group') await run('scale', '/group/pod', '2');
  const edited = [`/${name}/edited`];
  expect(await listReplacedBy('marathon.json', define(32))).toEqual({ started: edited, ended: edited });
  expect(await listReplacedBy('marathon.json', `${define(32)}\n`)).toEqual({ started: [], ended: [] });
  expect((await listReplacedBy('page.txt', 'two\n')).started).toHaveLength(4);
});

it.for([
  ['crashes', 'cmd=exit 1'],
  ['unplaced', 'constraints=[["hostname","IS","none"]]'],
] as const)('repairs an app that an update has broken at the first save (%s)', async ([name, setting], context) => {
  const definition = defineApp(name, 'true', { backoffSeconds: 0 });
  const { write, output } = watchProject(context, name, { 'marathon.json': definition });
  const listResults = () => output().match(/[✔✖](?= deploy)/g);
  await expect.poll(listResults).toEqual(['✔']);
  expect((await workspace.run('update', `/${name}`, '--set', setting)).code).toBe(7);
  write('marathon.json', definition);
  await expect.poll(listResults).toEqual(['✔', '✔']);
});

it('keeps the scale of an app that runs although its further instances find no node', async (context) => {
  const crowded = defineApp('crowded', 'true', { constraints: [['hostname', 'UNIQUE']] });
  const define = (mem: number) => `[${crowded}, ${defineApp('neighbour', 'true', { mem })}]`;
  const { write, output } = watchProject(context, 'crowded', { 'marathon.json': define(32) });
  context.onTestFinished(async () => void (await workspace.run('remove', '/crowded', '--force', '--yes')));
  const readStatus = () => workspace.run('status', '/crowded', '--json').json();
  await expect.poll(output).toMatch(/✔ deploy/);
  await workspace.run('scale', '/crowded', '5', '--no-wait', '--json').json();
  await expect.poll(readStatus).toMatchObject({ trouble: { kind: 'unplaced' } });
  write('marathon.json', define(48));
  await expect.poll(output).toMatch(/saved: marathon.json.*✔ deploy/s);
  expect(await readStatus()).toMatchObject({ instances: 5 });
});

// These two tests mostly wait: for the backoff between five crashes, and for the folder to return.
it.concurrent("quotes a crashed app's trace in the error, and still deploys the saves of another app", async (context) => {
  const { expect } = context;
  const files = {
    'crash/marathon.json': defineApp('crash', 'seq -f frame-%g 3 >&2; exit 1', { healthChecks: [] }),
    'sound/marathon.json': defineApp('sound'),
    'sound/page.txt': 'one\n',
  };
  const { write, output } = watchProject(context, 'crash', files, 'crash', 'sound');
  context.onTestFinished(
    async () => void (await workspace.run('remove', '/crash', '--force', '--yes', '--json').json()),
  );
  await expect.poll(output).toMatch(/error: The deployment of \/crash fails:\n\/crash: exited with 1.*\nhint: /s);
  expect(output()).toMatch(/^crash\.\w+! frame-2$/m);
  // The error has the trace too, since stdout may go elsewhere.
  expect(output()).toMatch(/^ +frame-2$/m);
  await expect.poll(output).toMatch(/^sound\.\w+ {2}one$/m);
  write('sound/page.txt', 'two\n');
  await expect.poll(output).toMatch(/^sound\.\w+ {2}two$/m);
  expect(output().match(/^error: /gm)).toHaveLength(1);
});

it.concurrent('ends with an error when its folder is moved', async (context) => {
  const { expect } = context;
  const { folder, ended, output } = watchProject(context, 'moved', { 'marathon.json': defineApp('moved', 'true') });
  await expect.poll(output).toContain('deploy /moved in');
  renameSync(folder, `${folder}-elsewhere`);
  await expect.poll(output).toContain(`${folder} was moved or removed`);
  expect((await ended).code).toBe(3);
});

it('goes on when a copy replaces its folder', async (context) => {
  const { folder, write, output } = watchProject(context, 'copy', {
    'marathon.json': defineApp('copy'),
    'page.txt': 'one\n',
  });
  await expect.poll(output).toContain('deploy /copy in');
  execFileSync('sh', ['-c', 'cp -a "$0" "$0.new"; mv "$0" "$0.old"; mv "$0.new" "$0"', folder]);
  write('page.txt', 'two\n');
  await expect.poll(output).toMatch(/^copy\.\w+ {2}two$/m);
});

it('follows a definition in a folder that git ignores', async (context) => {
  const files = { '.gitignore': 'made\n', 'made/web.json': defineApp('made', 'echo one') };
  const { write, output } = watchProject(context, 'made', files, 'made');
  await expect.poll(output).toContain('deploy /made in');
  write('made/web.json', defineApp('made', 'echo two'));
  await expect.poll(output).toMatch(/^made\.\w+ {2}two$/m);
});

it('lets a command of the project clean up after Ctrl-C', async (context) => {
  const { folder, child, ended } = watchProject(context, 'cleans', {
    '.gitignore': 'half-written\n',
    'devcluster.yml': 'apps: [{ command: sh make.sh }]',
    'make.sh': `trap 'sleep 0.3; echo deleting; rm half-written; exit' TERM; touch half-written; sleep 1000 & wait`,
  });
  const isLeft = () => existsSync(join(folder, 'half-written'));
  await expect.poll(isLeft).toBe(true);
  child.kill('SIGINT');
  expect((await ended).code).toBe(130);
  await expect.poll(isLeft).toBe(false);
});

it("deploys again when an input outside the project's folder is saved", async (context) => {
  const library = join(workspace.folder, 'shared/library.txt');
  mkdirSync(dirname(library));
  writeFileSync(library, 'one');
  const build = { app: '/built', before: 'true', inputs: ['../shared/*.txt'] };
  const { output } = watchProject(context, 'outer', {
    'devcluster.yml': JSON.stringify({ apps: ['web.json'], build: [build] }),
    'web.json': defineApp('outer', 'true'),
  });
  await expect.poll(output).toContain('deploy /outer in');
  writeFileSync(library, 'two');
  await expect.poll(output).toContain('saved: ../shared/library.txt');
});
