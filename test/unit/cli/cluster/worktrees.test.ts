/** @module-tag extended */
// What commands do in several checkouts of a project, with clusters that only exist as records.
import { realpathSync } from 'node:fs';
import { copyFile, mkdir, rm, symlink, utimes, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { noProgress } from '#support/logging/progress';
import { resolveScope } from '../../../../src/cli/cluster/configuration.ts';
import { resolveProjectName } from '../../../../src/cli/cluster/open-cluster.ts';
import { findNameConflict } from '../../../../src/cli/cluster/wrong-cluster.ts';
import type { CommandContext } from '../../../../src/cli/table/spec.ts';
import type { ClusterContext } from '../../../../src/cluster/context.ts';
import { listOtherProjects, recordCheckout } from '../../../../src/cluster/state/checkouts.ts';
import { type ClusterRecord, createRecordStore } from '../../../../src/cluster/state/record.ts';
import { prepareRun } from '../../../../src/cluster/up/prepare.ts';
import { loadConfig } from '../../../../src/config/load.ts';
import { startStubServer } from '../../../support/stub-server.ts';
import { commitAndAddWorktrees, noGit, runGit } from '../../../support/worktrees.ts';
import { init } from '../init-repository.ts';
import { createProject, type Project } from '../recorded-cluster.ts';
import { type Responses, respondWith, runCommand, runningApp, stubCluster } from '../stubbed-cluster.ts';

const separate = { worktrees: 'separate' };

/** Creates the project `test`, with the worktrees `../fix` and `in/x`. */
async function createCheckouts(settings: object = {}) {
  const project = await createProject({
    'devcluster.yml': { name: 'test', nodes: 1, ...settings },
    'marathon.json': { id: '/web', cmd: 'serve' },
  });
  const at = (path: string): Project => ({ ...project, cwd: join(realpathSync(project.cwd), path) });
  commitAndAddWorktrees(project.cwd, '../fix', 'in/x');
  const records = createRecordStore(project.env);
  const up = async (path: string, responses?: Responses) => (await stubCluster(at(path), responses)).record;
  return { at, records, up };
}

function contextOf(project: Project, globals: object = {}): CommandContext {
  return { ...project, globals, progress: noProgress } as unknown as CommandContext;
}

async function findOtherCheckouts(context: CommandContext, record: ClusterRecord): Promise<string[]> {
  return listOtherProjects(record, await resolveScope(context), context.cwd);
}

describe.skipIf(noGit)("the project's name", () => {
  it("is the main checkout's for a worktree's cluster, before and after that exists", async () => {
    const { at, up } = await createCheckouts(separate);
    expect(await resolveProjectName(contextOf(at('../fix')))).toBe('test');
    await up('../fix');
    expect(await resolveProjectName(contextOf(at('../fix')))).toBe('test');
    expect(await resolveProjectName(contextOf(at('..'), { cluster: 'test-fix' }))).toBe('test');
  });

  it('is the name of any other cluster that is selected in a worktree', async () => {
    const { at } = await createCheckouts(separate);
    expect(await resolveProjectName(contextOf(at('../fix'), { cluster: 'other' }))).toBe('other');
  });

  it("stays that of another project whose cluster has the worktree's name", async () => {
    const { at, up } = await createCheckouts(separate);
    await writeFile(join(at('..').cwd, 'devcluster.yml'), '{ name: test-fix, nodes: 1 }');
    const record = await up('..');
    expect(findNameConflict(await resolveScope(contextOf(at('../fix'))), record)).toMatchObject({
      warning: `'test-fix' belongs to the project in ${at('..').cwd}`,
    });
    await up('../fix');
    expect(await resolveProjectName(contextOf(at('../fix')))).toBe('test-fix');
  });
});

describe.skipIf(noGit)('the other checkouts of a cluster', () => {
  it('include one from before the last `up` and `down --keep-data`', async () => {
    const { at, records, up } = await createCheckouts();
    await records.write({ ...(await up('.')), phase: 'kept' });
    expect(await findOtherCheckouts(contextOf(at('../fix')), await up('../fix'))).toEqual([at('.').cwd]);
  });

  it('include the only folder in a record of 0.6.0', async () => {
    const { at, records, up } = await createCheckouts();
    await records.write({ ...(await up('.')), configFolders: undefined });
    expect(await findOtherCheckouts(contextOf(at('../fix')), await up('../fix'))).toEqual([at('.').cwd]);
  });

  it('include the checkout around a worktree that has no file of its own', async () => {
    const { at, up } = await createCheckouts();
    const record = await up('.');
    await rm(join(at('in/x').cwd, 'devcluster.yml'));
    expect(await findOtherCheckouts(contextOf(at('in/x')), record)).toEqual([at('.').cwd]);
  });

  it('exclude other folders of the same working tree, unless the command finds another file', async () => {
    const { at, up } = await createCheckouts();
    for (const folder of ['ci', 'docs']) await mkdir(at(folder).cwd);
    await copyFile(at('devcluster.yml').cwd, at('ci/devcluster.yml').cwd);
    const record = await up('ci');
    expect(await findOtherCheckouts(contextOf(at('docs')), record)).toEqual([at('ci').cwd]);
    for (const path of ['.', 'in/x']) await rm(join(at(path).cwd, 'devcluster.yml'));
    expect(await findOtherCheckouts(contextOf(at('docs')), record)).toEqual([]);
    expect(await findOtherCheckouts(contextOf(at('in/x')), record)).toEqual([at('ci').cwd]);
  });

  it.each([
    ['shared', ['.'], ['in/x']],
    ['separate', [], ['in/x']],
  ])('include a worktree that has used the file above it, with `worktrees: %s`', async (worktrees, inside, outside) => {
    const { at, up } = await createCheckouts({ worktrees });
    await rm(join(at('in/x').cwd, 'devcluster.yml'));
    const record = await up('in/x');
    const toFolders = (paths: string[]) => paths.map((path) => at(path).cwd);
    expect(await findOtherCheckouts(contextOf(at('in/x')), record)).toEqual(toFolders(inside));
    expect(await findOtherCheckouts(contextOf(at('.')), record)).toEqual(toFolders(outside));
  });

  it("exclude the main checkout once a worktree's own cluster gets a copy of its file", async () => {
    const { at, up } = await createCheckouts(separate);
    await rm(at('in/x/devcluster.yml').cwd);
    await up('in/x');
    await copyFile(at('devcluster.yml').cwd, at('in/x/devcluster.yml').cwd);
    expect(await findOtherCheckouts(contextOf(at('in/x')), await up('in/x'))).toEqual([]);
  });

  it("include the main checkout if it has run `up` on a nested worktree's own cluster", async () => {
    const { at, up } = await createCheckouts(separate);
    const stored = await up('in/x');
    const loaded = await loadConfig({ cwd: at('.').cwd, env: { DEVCLUSTER_NAME: stored.name } });
    const record = { ...stored, ...recordCheckout(loaded, stored) };
    expect(await findOtherCheckouts(contextOf(at('in/x')), record)).toEqual([at('.').cwd]);
  });

  it("exclude the folder that 0.7.0 has recorded for a worktree's cluster without a file", async () => {
    const { at, records, up } = await createCheckouts(separate);
    await rm(at('in/x/devcluster.yml').cwd);
    const old = { ...(await up('in/x')), nestedWorktree: undefined, configFolders: [at('.').cwd] };
    await records.write(old);
    expect(await findOtherCheckouts(contextOf(at('in/x')), (await records.read(old.name))!)).toEqual([]);
    expect(await findOtherCheckouts(contextOf(at('in/x')), await up('in/x'))).toEqual([]);
  });

  it('include a worktree that was moved, and not a newer one with its name', async () => {
    const { at, up } = await createCheckouts();
    await utimes(at('.git/worktrees/fix/commondir').cwd, 1, 1);
    const record = await up('../fix');
    runGit(at('.').cwd, 'worktree', 'move', '../fix', '../moved');
    expect(await findOtherCheckouts(contextOf(at('.')), record)).toEqual([at('../moved').cwd]);
    runGit(at('.').cwd, 'worktree', 'remove', '../moved');
    runGit(at('.').cwd, 'worktree', 'add', '--detach', '../later/fix');
    expect(await findOtherCheckouts(contextOf(at('.')), record)).toEqual([]);
  });

  it('exclude folders that are gone, and links to the present one', async () => {
    const { at } = await createCheckouts();
    await symlink(at('.').cwd, at('../link').cwd);
    const record = { configFolders: [at('../gone').cwd, at('../link').cwd] } as unknown as ClusterRecord;
    expect(await findOtherCheckouts(contextOf(at('.')), record)).toEqual([]);
  });

  it('exclude the innermost folder around the working directory if no file can be read', async () => {
    const { at, up } = await createCheckouts();
    await up('.');
    const record = await up('in/x');
    expect(await findOtherCheckouts(contextOf(at('in/x'), { config: 'none.yml', cluster: 'test' }), record)).toEqual([
      at('.').cwd,
    ]);
  });
});

it.skipIf(noGit)("a worktree without its cluster isn't sent to the main checkout's", async () => {
  const { at, up } = await createCheckouts(separate);
  await up('.');
  const { stderr } = await runCommand(at('../fix'), ['apps']);
  expect(stderr).toContain('This worktree has its own cluster');
  expect(stderr).not.toContain('-c');
});

describe.skipIf(noGit)('`deploy`', () => {
  const deploy = async (project: Project, ...args: string[]) =>
    (await runCommand(project, ['deploy', ...args], { onOutput: (_, interrupt) => interrupt() })).stderr;

  it.each([[[]], [['--watch']]])('with %j warns in a second worktree, and recommends the key', async (args) => {
    const { at, up } = await createCheckouts();
    await up('.');
    expect(await deploy(at('../fix'), ...args)).toContain(
      `warning: 'test' belongs to the project in ${at('.').cwd}. To give this worktree its own cluster, add \`worktrees: separate\` to devcluster.yml\n`,
    );
  });

  it("doesn't recommend the key in the main checkout", async () => {
    const { at, up } = await createCheckouts();
    await up('../fix');
    expect(await deploy(at('.'))).toContain(`warning: 'test' belongs to the project in ${at('../fix').cwd}\n`);
  });

  it("doesn't warn in the cluster's own folder, with -c, or for a target", async () => {
    const { at, up } = await createCheckouts();
    await up('.');
    const target = await startStubServer(respondWith({}));
    for (const [path, ...args] of [['.'], ['../fix', '-c', 'test'], ['../fix', '--target', target]])
      expect((await runCommand(at(path!), ['deploy', '--dry-run', ...args])).stderr).not.toContain('belongs to');
  });
});

describe.skipIf(noGit)('a command that replaces or deletes data', () => {
  const lines = ['trash empty', 'trash restore /db', 'remove /web', 'snapshot restore --file none.tar'];
  const run = async (project: Project, line: string, env: object = {}) =>
    (
      await runCommand({ ...project, env: { ...project.env, ...env } }, line.split(' '), {
        onOutput: (_, stop) => stop(),
      })
    ).stderr;
  const withWeb = { '/v2/apps/web': { app: runningApp('/web') }, '/v2/apps': { apps: [runningApp('/web')] } };

  it.each(lines)("names its cluster, and warns if that is another checkout's: %s", async (line) => {
    const { at, up } = await createCheckouts(separate);
    await up('.', withWeb);
    await rm(join(at('in/x').cwd, 'devcluster.yml'));
    expect(await run(at('.'), line)).toMatch(/^Using the cluster 'test'\.\n/);
    for (const [path, own] of [
      ['../fix', 'test-fix'],
      ['in/x', 'test-x'],
    ])
      expect(await run(at(path!), line, { DEVCLUSTER_NAME: 'test' })).toContain(
        `warning: DEVCLUSTER_NAME selects 'test', not '${own}' of the configuration file. 'test' belongs to the project in ${at('.').cwd}\n`,
      );
    expect(await run(at('..'), `${line} -c test`)).toContain(`Using the cluster 'test' of ${at('.').cwd}.\n`);
  });
});

describe.skipIf(noGit)('a worktree without a file of its own', () => {
  it.each([
    [{ apps: ['marathon.json'] }, 'The definitions are read from'],
    [{ apps: [{ command: 'cat marathon.json' }] }, 'The command of `apps` runs from'],
  ])('warns that %j uses the main checkout, which does not', async (settings, step) => {
    const { at, up } = await createCheckouts({ ...separate, ...settings });
    for (const name of ['devcluster.yml', 'marathon.json']) await rm(join(at('in/x').cwd, name));
    for (const path of ['.', 'in/x']) await up(path);
    const { stderr } = await runCommand(at('in/x'), ['diff']);
    expect(stderr).toContain(`warning: ${step} ${at('.').cwd}`);
    expect(stderr).toContain(`To run the code here, copy ${at('devcluster.yml').cwd} to ${at('in/x').cwd}.`);
    expect((await runCommand(at('.'), ['diff'])).stderr).not.toContain('checkout');
  });
});

describe.skipIf(noGit)("a worktree's cluster", () => {
  // The cluster has another runtime, so nothing is started.
  const tryUp = async (project: Project) => (await runCommand(project, ['up', '--runtime', 'docker'])).stderr;

  it.each(['../fix', '../later/fix'])('is taken over by a new worktree in %s with one warning', async (path) => {
    const { at, up } = await createCheckouts(separate);
    await utimes(at('.git/worktrees/fix/commondir').cwd, 1, 1);
    await up('../fix');
    runGit(at('.').cwd, 'worktree', 'remove', '../fix');
    runGit(at('.').cwd, 'worktree', 'add', '--detach', path);
    expect(await tryUp(at(path))).toContain(
      `'test-fix' has the apps and data of the removed worktree ${at('../fix').cwd}\n`,
    );
    await up(path);
    expect(await tryUp(at(path))).not.toContain('warning');
  });

  it('that is shared names a removed worktree only to a checkout that is new to it', async () => {
    const { at, up } = await createCheckouts();
    for (const path of ['.', '../fix']) await up(path);
    runGit(at('.').cwd, 'worktree', 'remove', '../fix');
    expect(await tryUp(at('in/x'))).toContain(
      `'test' has the apps and data of the project that was in ${at('../fix').cwd}\n`,
    );
    expect(await tryUp(at('.'))).not.toContain('warning');
  });

  it('stays its own after a move', async () => {
    const { at, up } = await createCheckouts(separate);
    await up('../fix');
    runGit(at('.').cwd, 'worktree', 'move', '../fix', '../moved');
    expect(await tryUp(at('../moved'))).not.toContain('warning');
  });

  it.each([
    ['../uploads', '../uploads', true],
    ['in/x', '.', false],
    ['in/x', 'in/x/data', true],
  ])("that writes to %s, while the main checkout's mounts %s, warns: %s", async (own, other, warns) => {
    const { at, up } = await createCheckouts(separate);
    const mount = (path: string) => ({
      container: { type: 'MESOS', volumes: [{ hostPath: at(path).cwd, containerPath: 'files', mode: 'RW' }] },
    });
    await up('.', { '/v2/apps': { apps: [runningApp('/web', mount(other))] } });
    await up('in/x', { '/v2/info': { version: '1.8.0', marathon_config: {} } });
    const file = at('in/x/marathon.json').cwd;
    await writeFile(file, JSON.stringify({ id: '/web', cmd: 'serve', ...mount(own) }));
    const { code, stderr } = await runCommand(at('in/x'), ['deploy', '--dry-run', file]);
    expect([code, stderr.includes("of the running cluster 'test' mounts")], stderr).toEqual([0, warns]);
  });

  it.each([
    [{}, true],
    [{ wasTemporary: true }, false],
  ] as const)('that writes to a Docker volume of a cluster with %j warns: %s', async (fields, warns) => {
    const { at, records, up } = await createCheckouts(separate);
    const external = { name: 'uploads', provider: 'dvdi', options: { 'dvdi/driver': 'local' } };
    const mount = { container: { type: 'MESOS', volumes: [{ external, containerPath: 'files', mode: 'RW' }] } };
    await records.write({ ...(await up('.', { '/v2/apps': { apps: [runningApp('/web', mount)] } })), ...fields });
    await up('in/x', { '/v2/info': { version: '1.8.0', marathon_config: {} } });
    const file = at('in/x/marathon.json').cwd;
    await writeFile(file, JSON.stringify({ id: '/web', cmd: 'serve', ...mount }));
    const { stderr } = await runCommand(at('in/x'), ['deploy', '--dry-run', file]);
    expect(stderr.includes('can write to the Docker volume uploads'), stderr).toBe(warns);
  });

  it('ignores fixed ports in later `up`s too', async () => {
    const { up } = await createCheckouts({ ...separate, ports: { marathon: 18080 } });
    await up('../fix');
    expect((await up('../fix')).config.ports).toEqual({});
  });

  it("gets new addresses for its kept data if the apps' fixed ports have changed", async () => {
    const { at, records, up } = await createCheckouts(separate);
    await records.write({ ...(await up('../fix')), phase: 'kept' });
    const network = { fixedPorts: [8080] };
    await writeFile(
      join(at('../fix').cwd, 'devcluster.yml'),
      JSON.stringify({ name: 'test', nodes: 1, ...separate, network }),
    );
    const context = { records, detectDocker: async () => undefined, progress: noProgress } as unknown as ClusterContext;
    const loaded = await loadConfig({ cwd: at('../fix').cwd, env: {} });
    expect((await prepareRun(context, { loaded, keepFailed: false, wait: false })).record.needsNewAddresses).toBe(true);
  });

  it('is listed with its folder, also after a move', async () => {
    const { at, up } = await createCheckouts(separate);
    for (const path of ['.', '../fix']) await up(path);
    runGit(at('.').cwd, 'worktree', 'move', '../fix', '../moved');
    const { stdout } = await runCommand(at('.'), ['list']);
    expect(stdout.match(/\S+$/gm)).toEqual(['FOLDER', at('.').cwd, at('../moved').cwd]);
  });

  it('is named by `prune` only once its worktree is removed, and stays', async () => {
    const { at, records, up } = await createCheckouts(separate);
    for (const path of ['.', '../fix', 'in/x']) await up(path);
    runGit(at('.').cwd, 'worktree', 'move', 'in/x', '../moved');
    await rm(at('../fix').cwd, { recursive: true });
    expect((await runCommand(at('.'), ['prune', '--yes'])).stdout).toBe(
      `Nothing was removed.\ntest-fix: its worktree ${at('../fix').cwd} is gone; \`devcluster down -c test-fix\` removes the cluster.\n`,
    );
    expect(await records.names()).toEqual(['test', 'test-fix', 'test-x']);
  });
});

it.each([[['--yes']], [['--from', '.']]])('`init` with %j writes the key as a comment', async (args) => {
  const { text, config } = await init({ 'marathon.json': { id: '/web', cmd: 'serve' } }, ...args);
  expect(text).toContain('\n# worktrees: separate');
  expect(config.worktrees).toBeUndefined();
});
