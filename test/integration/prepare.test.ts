// The jobs of `prepare` and of `job run --app`.
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { hashJson } from '../../src/features/builds/build-inputs.ts';
import { until } from '../support/eventually.ts';
import { noTerminal, openTerminal } from '../support/terminal.ts';
import { commitAndAddWorktrees, noGit, runGit } from '../support/worktrees.ts';
import { removeApps } from './cleanup.ts';
import { createHealthChecks } from './health-checks.ts';
import { volumeApp } from './volume-apps.ts';
import { bin, createWorkspace, processesNaming, type Workspace } from './workspace.ts';

let workspace: Workspace;
let marathon: string;
const settings = { nodes: 1, samples: false };

beforeAll(async () => {
  workspace = await createWorkspace();
  await workspace.run('up', '--nodes', '1', '--no-samples', '--json').json();
  marathon = /MARATHON_URL\W+(http[^'"\s]+)/.exec((await workspace.run('env')).stdout)![1]!;
  writeFileSync(join(workspace.folder, '.env'), 'WORD=tulips-in-march\nSTORE=mysql://hidden.invalid/shop');
  await workspace.run('secret', 'import', '.env', '--json').json();
});
afterAll(() => workspace.close());

const checkWith = (value: string) => [{ protocol: 'COMMAND', command: { value }, intervalSeconds: 1, delaySeconds: 0 }];
const defineApp = (id: string, fields: object = {}) => ({
  id,
  cmd: 'exec sleep 1000',
  cpus: 0.01,
  mem: 16,
  healthChecks: createHealthChecks(),
  ...fields,
});

/** Creates a project whose migration logs the app's variable `V`, and then runs `script`. */
function createProject(script = 'true', item: { onSave?: boolean } = {}) {
  const parent = mkdtempSync(join(workspace.folder, 'p'));
  const [folder, log, id] = [join(parent, 'project'), join(parent, 'log'), `/${basename(parent).toLowerCase()}`];
  const write = (name: string, value: object) => writeFileSync(join(folder, name), JSON.stringify(value));
  const configure = (run: string, app = id) =>
    write('devcluster.yml', { prepare: [{ app, run: `echo $V >>../log; ${run}`, ...item }] });
  const save = (env: object) => write('marathon.json', defineApp(id, { env }));
  mkdirSync(folder);
  configure(script);
  save({ V: '1' });
  const { run, spawn } = workspace.with({ folder, cluster: workspace.cluster });
  const readLog = async () => (existsSync(log) ? readFileSync(log, 'utf8').trim().split('\n').join(' ') : '');
  return {
    ...{ id, parent, write, configure, save, run, spawn, readLog },
    deploy: (...args: string[]) => run('deploy', ...args, '--json').json(),
    waitForLog: (expected: string) => until(readLog, (text) => text === expected),
    readVersion: async () =>
      ((await (await fetch(`${marathon}/v2/apps${id}`)).json()) as { app?: { env: { V: string } } }).app?.env.V,
  };
}

describe('prepare', () => {
  it('runs for a new or changed app, another command and a new entry of the catalog, and not otherwise', async () => {
    const { id, parent, deploy, save, configure, run, readLog } = createProject();
    await deploy();
    await deploy();
    save({ V: '2' });
    await deploy();
    configure(':');
    await deploy();
    expect(await readLog()).toBe('1 2 2');
    mkdirSync(join(parent, 'store'));
    writeFileSync(join(parent, 'store/README.md'), '---\nsummary: A store\nurl: store://{{host}}:1\n---\n');
    writeFileSync(join(parent, 'store/process.yml'), JSON.stringify(defineApp('store')));
    await run('catalog', 'add', '../store', '--json').json();
    await deploy();
    expect((await run('rollback', id)).stderr).toContain("the database's schema stays");
    expect(await readLog()).toBe('1 2 2 2');
  });

  it("runs each time for an app whose folder can't be compared", async () => {
    const { save, deploy, readLog } = createProject();
    save({ V: '1', CODE: '{{folder}}' });
    await deploy();
    await deploy();
    expect(await readLog()).toBe('1 1');
  });

  it.skipIf(noGit)(
    "runs when the project's files have changed, also during the job, but not for a commit",
    async () => {
      const { parent, deploy, write, save, readLog } = createProject('echo tables > schema.txt');
      const git = (...args: string[]) => runGit(join(parent, 'project'), ...args);
      save({ V: '1' });
      writeFileSync(join(parent, 'project/.gitignore'), '*.log\n');
      git('init');
      git('add', '.');
      git('commit', '-m', 'first');
      await deploy();
      await deploy();
      write('debug.log', {});
      await deploy();
      expect(await readLog()).toBe('1 1');
      write('migration-2.json', {});
      await deploy();
      git('add', '.');
      git('commit', '-m', 'second');
      await deploy();
      expect(await readLog()).toBe('1 1 1');
    },
  );

  it.skipIf(noGit)('runs for --prepare, and its own output makes it run only three times under --watch', async () => {
    const { id, parent, deploy, save, spawn, readLog } = createProject('date +%N > stamp', { onSave: true });
    save({ V: '1', CODE: '{{folder}}' });
    commitAndAddWorktrees(join(parent, 'project'));
    const watching = spawn('deploy', '--watch');
    await watching.waitForOutput(new RegExp(`seems to write stamp[^]*✔ deploy ${id}`));
    watching.child.kill('SIGINT');
    await watching;
    expect(await readLog()).toBe('1 1 1');

    const plain = createProject();
    await plain.deploy();
    await plain.deploy('--prepare');
    expect(await plain.readLog()).toBe('1 1');
    await deploy();
    expect(await readLog()).toBe('1 1 1 1');
  });

  it.skipIf(noGit).each(['exec sleep 1000', 'cd {{folder}} && exec sleep 1000'])(
    "isn't due after writing a tracked file that .gitignore lists, but after an edit of it: %s",
    async (cmd) => {
      const { id, parent, write, deploy, readLog } = createProject('echo dumped >>schema.sql');
      const folder = join(parent, 'project');
      write('marathon.json', defineApp(id, { cmd, env: { V: '1' } }));
      write('schema.sql', {});
      commitAndAddWorktrees(folder);
      writeFileSync(join(folder, '.gitignore'), 'schema.sql');
      for (let i = 0; i < 3; i++) await deploy();
      expect(await readLog()).toBe('1');
      write('schema.sql', {});
      await deploy();
      await deploy();
      expect(await readLog()).toBe('1 1');
    },
  );

  it('runs when a dependency is created anew or restored, but not when it restarts or stops', async () => {
    const { id, write, deploy, run, readLog } = createProject();
    const database = `/data${id}`;
    // A restored volume would count for the other tests' apps too.
    onTestFinished(() => removeApps(workspace, (each) => each === database));
    write('db.json', volumeApp(database));
    write('marathon.json', defineApp(id, { dependencies: [database], env: { V: '1' } }));
    const deployAfter = async (...command: string[]) => {
      await run(...command, '--json').json();
      await deploy('marathon.json');
      return readLog();
    };
    expect(await deployAfter('deploy', 'db.json')).toBe('1');
    expect(await deployAfter('restart-app', database)).toBe('1');
    expect(await deployAfter('scale', database, '0')).toBe('1');
    expect(await deployAfter('remove', database)).toBe('1');
    expect(await deployAfter('deploy', 'db.json')).toBe('1 1');
    expect(await deployAfter('trash', 'restore', database)).toBe('1 1 1');
    expect(await deployAfter('apps')).toBe('1 1 1');
    await run('snapshot', 'save', 'old', '--json').json();
    const due = new RegExp(
      `warning: \`prepare\` of .*${id}.* is due.* \`devcluster -c \\S+ deploy --prepare\` runs it`,
    );
    expect((await run('snapshot', 'restore', 'old')).stderr).toMatch(due);
    await run('remove', database, '--json').json();
    expect((await run('trash', 'restore', database)).stderr).toMatch(due);
  });

  it('runs for a definition that was deployed by another command since', async () => {
    const { id, deploy, save, run, readLog } = createProject();
    await deploy();
    await run('update', id, '--set', 'env.V=2', '--json').json();
    save({ V: '2' });
    await deploy();
    expect(await readLog()).toBe('1 2');
  });

  it("runs when one of the app's secrets has changed, and not for another secret", async () => {
    const { id, save, deploy, readLog } = createProject();
    const name = `URL_${id.slice(1).toUpperCase()}`;
    const store = async (line: string) => {
      writeFileSync(join(workspace.folder, '.env'), line);
      await workspace.run('secret', 'import', '.env', '--json').json();
    };
    save({ V: `{{secret.${name}}}` });
    for (const line of [`${name}=one`, `${name}=one`, `OTHER_${name}=x`, `${name}=two`]) {
      await store(line);
      await deploy();
    }
    expect(await readLog()).toBe('one two');
  });

  it('runs once more if its record has no state', async () => {
    const { id, write, deploy, readLog } = createProject();
    write('marathon.json', defineApp(id, { env: { V: '1' } }));
    await deploy();
    rmSync(join(workspace.stateHome, 'devcluster', workspace.cluster, 'prepare/state', hashJson(id)));
    await deploy();
    await deploy();
    expect(await readLog()).toBe('1 1');
  });

  it('never runs in a diff, in a dry run or for a target', async () => {
    const { deploy, run, readLog, readVersion } = createProject();
    await run('diff', '--json').json();
    await deploy('--dry-run');
    await deploy('--target', marathon, '--yes');
    expect([await readLog(), await readVersion()]).toEqual(['', '1']);
  });

  it('leaves the app as it was if it fails, is quoted without secrets, and runs again', async () => {
    const { deploy, save, run, readLog, readVersion } = createProject(
      '[ $V = 1 ] || { echo no table for $W >&2; exit 3; }',
    );
    await deploy();
    save({ V: '2', W: '{{secret.WORD}}' });
    expect(await run('deploy')).toMatchObject({
      code: 7,
      stderr: expect.stringContaining('exited with 3\n  no table for (removed)\n'),
    });
    expect(await readVersion()).toBe('1');
    save({ V: '1' });
    await deploy();
    expect(await readLog()).toBe('1 2 1');
  });

  it("refuses an outside database, and doesn't print a secret's host", async () => {
    const { save, run, readLog, readVersion } = createProject();
    save({ V: '1', PGHOST: 'db.invalid', STORE: '{{secret.STORE}}' });
    const { error } = JSON.parse((await run('deploy', '--yes', '--json')).stdout);
    expect(error.code).toBe('OUTSIDE_DATABASE');
    expect(error.message).toMatch(/PGHOST names db\.invalid, .*\n {2}STORE names a secret host/);
    expect([await readLog(), await readVersion()]).toEqual(['', undefined]);
  });

  it('follows a dependency of the same list, and refuses one of the same group', async () => {
    const { id, parent, write, configure, run, deploy } = createProject();
    const database = defineApp(`${id}/db`, { healthChecks: checkWith(`touch ${parent}/healthy`) });
    const apps = [defineApp(`${id}/web`, { dependencies: [database.id] }), database];
    configure('test -e ../healthy', `${id}/web`);
    write('marathon.json', { id, apps });
    expect((await run('deploy')).stderr).toContain(`needs ${id}/db, which is in the same group`);
    write('marathon.json', apps);
    await deploy();
  });

  const untilReleased = 'until [ -e ../released ]; do sleep 0.05; done; echo end >>../log';

  it.each([[[]], [['--watch']]])('is killed by Ctrl-C during deploy %j', async (flags) => {
    const { id, configure, spawn, waitForLog, readVersion } = createProject();
    configure(`${untilReleased} # job${id}`);
    const { child, ended } = spawn('deploy', ...flags);
    await waitForLog('1');
    expect(processesNaming(`job${id}`)).not.toEqual([]);
    child.kill('SIGINT');
    expect([(await ended).code, processesNaming(`job${id}`), await readVersion()]).toEqual([130, [], undefined]);
  });

  it.skipIf(noTerminal())(
    'runs under --watch at the start and on the key p, and for a save only with `onSave`',
    async () => {
      const { id, parent, write, save, deploy, readLog, readVersion } = createProject();
      const log = (name: string) => `echo ${name}$V >>../log`;
      const prepare = [
        { app: id, run: log('compile'), onSave: true },
        { app: id, run: log('migrate') },
      ];
      write('devcluster.yml', { prepare });
      const options = { cwd: join(parent, 'project'), env: workspace.environment, columns: 200 };
      const terminal = openTerminal([process.execPath, bin, 'deploy', '--watch'], options);
      onTestFinished(terminal.kill);
      await terminal.sees(/Saves skip `echo migrate.*press p.*onSave:\s+true/s);
      await terminal.sees(`deploy ${id} in`);
      save({ V: '2' });
      await terminal.sees('saved: marathon.json');
      expect([await readLog(), await readVersion()]).toEqual(['compile1 migrate1 compile2', '2']);
      terminal.type('p');
      await until(readLog, (text) => text === 'compile1 migrate1 compile2 compile2 migrate2');
      await terminal.sees('the due jobs have run');
      save({ V: '3' });
      await terminal.sees('saved: marathon.json');
      await deploy();
      expect(await readLog()).toMatch(/migrate2 compile3 compile3 migrate3$/);
      terminal.type('\u0003');
      expect(await terminal.ended).toBe(130);
      const forced = openTerminal([process.execPath, bin, 'deploy', '--prepare'], options);
      await forced.sees(`prepared: ${id}`);
      expect(await forced.ended).toBe(0);
    },
  );

  it("isn't tried again by a save after it has failed at the start of --watch", async () => {
    const { id, spawn, save, readLog, readVersion } = createProject('exit 1');
    const watch = spawn('deploy', '--watch');
    onTestFinished(async () => void (watch.child.kill('SIGINT') && (await watch.ended)));
    await watch.waitForOutput('It runs again on the key p');
    save({ V: '2' });
    await watch.waitForOutput(new RegExp(`a save doesn't run it again[^]*✔ deploy ${id}`));
    expect([await readLog(), await readVersion()]).toEqual(['1', '2']);
  });

  it("doesn't migrate at the start of --watch if a file was saved before it could", async () => {
    const { id, parent, write, save, spawn, readLog } = createProject();
    const prepare = [
      { app: id, run: 'test -e mended', onSave: true },
      { app: id, run: 'echo migrated >>../log' },
    ];
    save({ CODE: '{{folder}}' });
    write('devcluster.yml', { prepare });
    const watch = spawn('deploy', '--watch');
    onTestFinished(async () => void (watch.child.kill('SIGINT') && (await watch.ended)));
    await watch.waitForOutput(`Preparing ${id} failed`);
    writeFileSync(join(parent, 'project/mended'), '');
    await watch.waitForOutput(new RegExp(`${id} hasn't migrated[^]*✔ deploy ${id}`));
    expect(await readLog()).toBe('');
  });

  it("doesn't migrate after a file was saved during an earlier item", async () => {
    const { id, parent, write, save, spawn, readLog, waitForLog } = createProject();
    const prepare = [
      { app: id, run: `echo compile >>../log; ${untilReleased}`, onSave: true },
      { app: id, run: 'echo migrated >>../log' },
    ];
    save({ CODE: '{{folder}}' });
    write('devcluster.yml', { prepare });
    const watch = spawn('deploy', '--watch');
    onTestFinished(async () => void (watch.child.kill('SIGINT') && (await watch.ended)));
    await waitForLog('compile');
    writeFileSync(join(parent, 'project/empty.sql'), '');
    await watch.waitForOutput(`${id} hasn't migrated`);
    writeFileSync(join(parent, 'released'), '');
    await watch.waitForOutput(`✔ deploy ${id}`);
    expect(await readLog()).not.toContain('migrated');
  });

  it("doesn't migrate once its database is healthy if a save was seen, but couldn't be planned", async () => {
    const { id, parent, write, spawn, readLog, readVersion } = createProject();
    const [db, other, code] = [`${id}-db`, `${id}-other`, join(parent, 'project/other/main.sh')];
    mkdirSync(join(parent, 'project/other'));
    writeFileSync(code, 'sleep 600');
    write('other.json', defineApp(other, { cmd: 'sh {{folder}}/other/main.sh' }));
    write('db.json', defineApp(db, { healthChecks: checkWith(`test -e ${parent}/healthy`) }));
    write('marathon.json', defineApp(id, { env: { V: '1' }, dependencies: [db] }));
    const watch = spawn('deploy', 'other.json', 'db.json', 'marathon.json', '--watch');
    onTestFinished(async () => void (watch.child.kill('SIGINT') && (await watch.ended)));
    await watch.waitForOutput(`✔ deploy ${other}`);
    writeFileSync(join(parent, 'project/devcluster.yml'), 'prepare: [');
    writeFileSync(code, 'sleep 601');
    await watch.waitForOutput(`${id} hasn't migrated`);
    writeFileSync(join(parent, 'healthy'), '');
    await watch.waitForOutput(`✔ deploy ${db}`);
    write('devcluster.yml', { prepare: [{ app: id, run: 'echo $V >>../log; true' }] });
    await until(readVersion, (version) => version === '1');
    expect(await readLog()).toBe('');
  });

  it("doesn't migrate while a new file may still be the output of a running command", async () => {
    const { id, parent, write, run, spawn, readLog, readVersion } = createProject();
    const db = `${id}-db`;
    const command = `if test -e ../slow; then touch ../running; ${untilReleased}; fi; cat db.json`;
    write('db.json', defineApp(db, { healthChecks: checkWith(`test -e ${parent}/healthy`) }));
    write('marathon.json', defineApp(id, { env: { V: '1', CODE: '{{folder}}' }, dependencies: [db] }));
    const settings = { apps: [{ command }, 'marathon.json'], prepare: [{ app: id, run: 'echo migrated >>../log' }] };
    write('devcluster.yml', settings);
    const watch = spawn('deploy', '--watch');
    onTestFinished(async () => void (watch.child.kill('SIGINT') && (await watch.ended)));
    await until(async () => (await fetch(`${marathon}/v2/apps${db}`)).ok, Boolean);
    writeFileSync(join(parent, 'slow'), '');
    write('devcluster.yml', { ...settings, samples: false });
    await until(async () => existsSync(join(parent, 'running')), Boolean);
    writeFileSync(join(parent, 'project/empty.sql'), '');
    writeFileSync(join(parent, 'healthy'), '');
    await watch.waitForOutput(`✔ deploy ${db}`);
    // Another command takes longer than the migration needs to begin.
    await run('apps');
    writeFileSync(join(parent, 'released'), '');
    await until(readVersion, (version) => version === '1');
    expect(await readLog()).not.toContain('migrated');
  });

  it("keeps its app back if it fails after a save of another app's code", async () => {
    const { id, parent, write, spawn, waitForLog, readVersion } = createProject(`${untilReleased}; exit 1`);
    const [other, code] = [`${id}-other`, join(parent, 'project/other/main.sh')];
    mkdirSync(join(parent, 'project/other'));
    writeFileSync(code, 'sleep 600');
    write('other.json', defineApp(other, { cmd: 'sh {{folder}}/other/main.sh' }));
    const watch = spawn('deploy', 'other.json', 'marathon.json', '--watch');
    onTestFinished(async () => void (watch.child.kill('SIGINT') && (await watch.ended)));
    await waitForLog('1');
    await watch.waitForOutput(`✔ deploy ${other}`);
    writeFileSync(code, 'sleep 601');
    await watch.waitForOutput(new RegExp(`saved: other/main.sh[^]*✔ \\w+ ${other}`));
    writeFileSync(join(parent, 'released'), '');
    await watch.waitForOutput(`Preparing ${id} failed`);
    expect(await readVersion()).toBeUndefined();
  });

  it('is named by an `up` that has done nothing else', async () => {
    const { id, write, run } = createProject();
    write('devcluster.yml', { ...settings, apps: ['marathon.json'] });
    await run('up', '--json').json();
    write('devcluster.yml', { ...settings, apps: ['marathon.json'], prepare: [{ app: id, run: 'true' }] });
    expect((await run('up')).stdout).toContain(`is ready; \`prepare\` of ${id} has run`);
  });

  it('makes a newer save and another command wait', async () => {
    const { parent, spawn, save, waitForLog, readLog, readVersion } = createProject(untilReleased, { onSave: true });
    const watch = spawn('deploy', '--watch');
    onTestFinished(async () => void (watch.child.kill('SIGINT') && (await watch.ended)));
    await waitForLog('1');
    save({ V: '2' });
    const other = spawn('deploy');
    await other.waitForOutput('waits for another command');
    other.child.kill('SIGINT');
    await other.ended;
    writeFileSync(join(parent, 'released'), '');
    await until(readVersion, (version) => version === '2');
    expect(await readLog()).toBe('1 end 2 end');
  });
});

it("job run --app has the app's variables, but needs consent for an outside database, and refuses a target", async () => {
  const { id, write, save, deploy, spawn } = createProject();
  write('devcluster.yml', { prepare: [] });
  save({ W: '{{secret.WORD}}', DB_HOST: 'db.invalid' });
  await deploy();
  const runJob = (...flags: string[]) =>
    spawn(
      'job',
      'run',
      '--app',
      id,
      '--json',
      ...flags,
      '--',
      'sh',
      '-c',
      'test -e devcluster.yml && echo $W $DB_HOST $PORT0',
    );
  expect((await runJob().ended).stdout).toContain('OUTSIDE_DATABASE');
  expect(await runJob('--yes').json()).toMatchObject({ stdout: 'tulips-in-march db.invalid\n' });
  expect(await runJob('--env', 'DB_HOST=localhost').json()).toMatchObject({ stdout: 'tulips-in-march localhost\n' });
  expect((await runJob('--yes', '--target', marathon).ended).code).toBe(2);
});

it('starts files at once, but an app only after its dependencies', async () => {
  const { id, parent, write, spawn } = createProject();
  // Each of the two only gets healthy once the other one runs.
  const waitFor = (own: string, other: string) => ({
    healthChecks: checkWith(`cd ${parent}; touch ${own}; test -e ${other}`),
  });
  write('last.json', defineApp(`${id}-last`, { dependencies: [`${id}-a`] }));
  write('a.json', defineApp(`${id}-a`, waitFor('a', 'b')));
  write('b.json', { id, apps: [defineApp('b', waitFor('b', 'a'))] });
  const prepare = [{ app: `${id}-last`, run: 'cp ../b ../prepared' }];
  write('devcluster.yml', { ...settings, prepare, apps: ['b.json', 'last.json', 'a.json'] });
  await spawn('up', '--json').json();
  expect(existsSync(join(parent, 'prepared'))).toBe(true);
});
