/** @module-tag extended */
// What commands do in several checkouts of a project, with clusters that only exist as records.
import { realpathSync } from 'node:fs';
import { readFile, rm, utimes, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { readLinkedWorktree } from '#support/files/git-worktree';
import { noProgress } from '#support/logging/progress';
import { resolveScope } from '../../../../src/cli/cluster/configuration.ts';
import { resolveProjectName } from '../../../../src/cli/cluster/open-cluster.ts';
import { claimCluster } from '../../../../src/cli/cluster/owner.ts';
import type { CommandContext } from '../../../../src/cli/table/spec.ts';
import type { ClusterContext } from '../../../../src/cluster/context.ts';
import { createRecordStore } from '../../../../src/cluster/state/record.ts';
import { prepareRun } from '../../../../src/cluster/up/prepare.ts';
import { loadConfig } from '../../../../src/config/load.ts';
import { identifyProject } from '../../../../src/features/project/owner.ts';
import { commitAndAddWorktrees, noGit, runGit } from '../../../support/worktrees.ts';
import { createProject, type Project } from '../recorded-cluster.ts';
import { type Responses, runCommand, runningApp, stubCluster } from '../stubbed-cluster.ts';

const shared = { worktrees: 'shared' };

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

/** Returns the cluster that a command selects in a folder, or the code of its refusal. */
async function select(project: Project, env: object = {}): Promise<string> {
  const { stdout } = await runCommand({ ...project, env: { ...project.env, ...env } }, ['trash', 'empty', '--json']);
  const isRefused = JSON.parse(stdout).error?.code === 'OTHER_PROJECT';
  return isRefused ? 'OTHER_PROJECT' : (await resolveScope(contextOf(project))).cluster;
}

describe.skipIf(noGit)("the project's name", () => {
  it("is the main checkout's for a worktree's cluster, before and after that exists", async () => {
    const { at, up } = await createCheckouts();
    expect(await resolveProjectName(contextOf(at('../fix')))).toBe('test');
    await up('../fix');
    expect(await resolveProjectName(contextOf(at('../fix')))).toBe('test');
    expect(await resolveProjectName(contextOf(at('..'), { cluster: 'test-fix' }))).toBe('test');
  });

  it('is the name of any other cluster that is selected in a worktree', async () => {
    const { at } = await createCheckouts();
    expect(await resolveProjectName(contextOf(at('../fix'), { cluster: 'other' }))).toBe('other');
  });

  it("stays that of another project whose cluster has the worktree's name", async () => {
    const { at, up } = await createCheckouts();
    await writeFile(join(at('..').cwd, 'devcluster.yml'), '{ name: test-fix, nodes: 1 }');
    await up('..');
    expect(await select(at('../fix'))).toBe('OTHER_PROJECT');
    expect(await resolveProjectName(contextOf(at('../fix')))).toBe('test-fix');
  });
});

describe.skipIf(noGit)('a linked worktree', () => {
  it('has its own cluster by default, also without a file of its own', async () => {
    const { at, up } = await createCheckouts();
    await up('.');
    await rm(at('in/x/devcluster.yml').cwd);
    expect([await select(at('../fix')), await select(at('in/x'))]).toEqual(['test-fix', 'test-x']);
  });

  it("is refused the main checkout's cluster by DEVCLUSTER_NAME", async () => {
    const { at, up } = await createCheckouts();
    await up('.');
    expect(await select(at('../fix'), { DEVCLUSTER_NAME: 'test' })).toBe('OTHER_PROJECT');
  });

  it.each([
    ['.', '../fix'],
    ['../fix', '.'],
  ])('shares the cluster from %s with %s, without a warning, if the file says so', async (first, second) => {
    const { at, up } = await createCheckouts(shared);
    await up(first);
    expect((await runCommand(at(second), ['trash', 'empty'])).stderr).not.toContain('belongs to');
    expect(await select(at(second))).toBe('test');
  });

  it('gives a new shared cluster to the main checkout whose secrets wait for it', async () => {
    const { at } = await createCheckouts(shared);
    const [main, worktree] = await Promise.all(['.', '../fix'].map((path) => resolveScope(contextOf(at(path)))));
    expect(claimCluster({ progress: noProgress }, worktree!, identifyProject(main!))?.projectFolder).toBe(at('.').cwd);
  });

  it('leaves a shared cluster to the main checkout', async () => {
    const { at, up } = await createCheckouts(shared);
    for (const path of ['../fix', '.']) await up(path);
    expect((await up('in/x')).projectFolder).toBe(at('.').cwd);
  });
});

describe.skipIf(noGit)('a cluster that worktrees have shared in 0.15.0', () => {
  /** Leaves the record as that release has written it after an `up` in each of the folders. */
  async function shareCluster(...paths: string[]) {
    const { at, records, up } = await createCheckouts();
    await up('.');
    const file = join(records.paths.cluster('test').folder, 'cluster.json');
    const { projectFolder: _, repository, writtenBy, ...record } = JSON.parse(await readFile(file, 'utf8'));
    const configFolders = paths.map((path) => at(path).cwd);
    const configFolder = configFolders.at(-1)!;
    const stored = {
      ...record,
      writtenBy: { ...writtenBy, version: '0.15.0' },
      repository: { ...repository, folder: configFolder, path: undefined },
      configFolder,
      configFile: join(configFolder, 'devcluster.yml'),
      configFolders,
      sharingWorktrees: configFolders.flatMap((folder) => readLinkedWorktree(folder) ?? []),
    };
    await writeFile(file, JSON.stringify(stored));
    return { at, up, selectIn: (...folders: string[]) => Promise.all(folders.map((each) => select(at(each)))) };
  }

  it('belongs to the main checkout if that has used it', async () => {
    const { selectIn } = await shareCluster('.', '../fix');
    expect(await selectIn('.', '../fix')).toEqual(['test', 'test-fix']);
  });

  it('stays with the main checkout after the worktree of the last `up` is removed', async () => {
    const { at, selectIn } = await shareCluster('.', '../fix');
    runGit(at('.').cwd, 'worktree', 'remove', '../fix');
    runGit(at('..').cwd, 'clone', at('.').cwd, 'clone');
    expect(await selectIn('.', '../clone')).toEqual(['test', 'OTHER_PROJECT']);
  });

  it('otherwise stays with the worktree of the last `up`', async () => {
    const { selectIn } = await shareCluster('in/x', '../fix');
    expect(await selectIn('../fix', 'in/x', '.')).toEqual(['test', 'test-x', 'OTHER_PROJECT']);
  });

  it('follows that worktree when it is moved', async () => {
    const { at, selectIn } = await shareCluster('../fix');
    runGit(at('.').cwd, 'worktree', 'move', '../fix', '../moved');
    expect(await selectIn('../moved', '.')).toEqual(['test', 'OTHER_PROJECT']);
  });

  it('goes to the main checkout once that worktree is removed', async () => {
    const { at, selectIn } = await shareCluster('../fix');
    runGit(at('.').cwd, 'worktree', 'remove', '../fix');
    expect(await selectIn('.')).toEqual(['test']);
  });

  it("doesn't take the place of a cluster that the worktree has of its own", async () => {
    const { up, selectIn } = await shareCluster('../fix');
    await up('../fix');
    expect(await selectIn('../fix')).toEqual(['test-fix']);
  });
});

it.skipIf(noGit)("a worktree without its cluster isn't sent to the main checkout's", async () => {
  const { at, up } = await createCheckouts();
  await up('.');
  const { stderr } = await runCommand(at('../fix'), ['apps']);
  expect(stderr).toContain('This worktree has its own cluster');
  expect(stderr).not.toContain('-c');
});

describe.skipIf(noGit)('a command that replaces or deletes data', () => {
  const lines = ['trash empty', 'trash restore /db', 'remove /web', 'snapshot restore --file none.tar'];
  const run = async (project: Project, line: string) =>
    (
      await runCommand(project, line.split(' '), {
        onOutput: (_, stop) => stop(),
      })
    ).stderr;
  const withWeb = { '/v2/apps/web': { app: runningApp('/web') }, '/v2/apps': { apps: [runningApp('/web')] } };

  it.each(lines)('names its cluster, and its owner if that is elsewhere: %s', async (line) => {
    const { at, up } = await createCheckouts();
    await up('.', withWeb);
    expect(await run(at('.'), line)).toMatch(/^Using the cluster 'test'\.\n/);
    expect(await run(at('..'), `${line} -c test`)).toContain(`Using the cluster 'test' of ${at('.').cwd}.\n`);
  });
});

describe.skipIf(noGit)('a worktree without a file of its own', () => {
  it.each([
    [{ apps: ['marathon.json'] }, 'The definitions are read from'],
    [{ apps: [{ command: 'cat marathon.json' }] }, 'The command of `apps` runs from'],
  ])('warns that %j uses the main checkout, which does not', async (settings, step) => {
    const { at, up } = await createCheckouts(settings);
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

  it.each(['../fix', '../later/fix'])('is taken over by a new worktree in %s, which says so once', async (path) => {
    const { at, up } = await createCheckouts();
    await utimes(at('.git/worktrees/fix/commondir').cwd, 1, 1);
    await up('../fix');
    runGit(at('.').cwd, 'worktree', 'remove', '../fix');
    runGit(at('.').cwd, 'worktree', 'add', '--detach', path);
    expect(await tryUp(at(path))).toContain(
      `This folder takes over 'test-fix', with the apps and data of the project that was in ${at('../fix').cwd}.\n`,
    );
    await up(path);
    expect(await tryUp(at(path))).not.toMatch(/warning|takes over/);
  });

  it('stays its own after a move', async () => {
    const { at, up } = await createCheckouts();
    await up('../fix');
    runGit(at('.').cwd, 'worktree', 'move', '../fix', '../moved');
    expect(await tryUp(at('../moved'))).not.toMatch(/warning|takes over/);
  });

  it.each([
    ['../uploads', '../uploads', undefined, true],
    ['../uploads', '../uploads', true, false],
    ['../uploads', '..', true, false],
    ['in/x', '.', true, false],
    ['in/x', 'in/x/data', true, true],
  ] as const)(
    "that writes to %s, while the main checkout's mounts %s, with own mounts: %s, warns: %s",
    async (own, other, hasOwnMounts, warns) => {
      const { at, records, up } = await createCheckouts();
      const mount = (path: string) => ({
        container: { type: 'MESOS', volumes: [{ hostPath: at(path).cwd, containerPath: 'files', mode: 'RW' }] },
      });
      await up('.', { '/v2/apps': { apps: [runningApp('/web', mount(other))] } });
      await records.write({
        ...(await up('in/x', { '/v2/info': { version: '1.8.0', marathon_config: {} } })),
        hasOwnMounts,
      });
      const file = at('in/x/marathon.json').cwd;
      await writeFile(file, JSON.stringify({ id: '/web', cmd: 'serve', ...mount(own) }));
      const { code, stderr } = await runCommand(at('in/x'), ['deploy', '--dry-run', file]);
      expect([code, stderr.includes("of the running cluster 'test' mounts")], stderr).toEqual([0, warns]);
    },
  );

  it.each([
    [{}, undefined, true],
    [{}, true, false],
    [{ wasTemporary: true }, undefined, false],
  ] as const)(
    'that writes to a Docker volume of a cluster with %j, with own mounts: %s, warns: %s',
    async (fields, hasOwnMounts, warns) => {
      const { at, records, up } = await createCheckouts();
      const external = { name: 'uploads', provider: 'dvdi', options: { 'dvdi/driver': 'local' } };
      const mount = { container: { type: 'MESOS', volumes: [{ external, containerPath: 'files', mode: 'RW' }] } };
      await records.write({ ...(await up('.', { '/v2/apps': { apps: [runningApp('/web', mount)] } })), ...fields });
      await records.write({
        ...(await up('in/x', { '/v2/info': { version: '1.8.0', marathon_config: {} } })),
        hasOwnMounts,
      });
      const file = at('in/x/marathon.json').cwd;
      await writeFile(file, JSON.stringify({ id: '/web', cmd: 'serve', ...mount }));
      const { stderr } = await runCommand(at('in/x'), ['deploy', '--dry-run', file]);
      expect(stderr.includes('can write to the Docker volume uploads'), stderr).toBe(warns);
    },
  );

  it('ignores fixed ports in later `up`s too', async () => {
    const { up } = await createCheckouts({ ports: { marathon: 18080 } });
    await up('../fix');
    expect((await up('../fix')).config.ports).toEqual({});
  });

  it("gets new addresses for its kept data if the apps' fixed ports have changed", async () => {
    const { at, records, up } = await createCheckouts();
    await records.write({ ...(await up('../fix')), phase: 'kept' });
    const network = { fixedPorts: [8080] };
    await writeFile(join(at('../fix').cwd, 'devcluster.yml'), JSON.stringify({ name: 'test', nodes: 1, network }));
    const context = { records, detectDocker: async () => undefined, progress: noProgress } as unknown as ClusterContext;
    const loaded = await loadConfig({ cwd: at('../fix').cwd, env: {} });
    expect((await prepareRun(context, { loaded, keepFailed: false, wait: false })).record.needsNewAddresses).toBe(true);
  });

  it('is listed with its folder, also after a move', async () => {
    const { at, up } = await createCheckouts();
    for (const path of ['.', '../fix']) await up(path);
    runGit(at('.').cwd, 'worktree', 'move', '../fix', '../moved');
    const { stdout } = await runCommand(at('.'), ['list']);
    expect(stdout.match(/\S+$/gm)).toEqual(['FOLDER', at('.').cwd, at('../moved').cwd]);
  });

  it('is named by `prune` only once its worktree is removed, and stays', async () => {
    const { at, records, up } = await createCheckouts();
    for (const path of ['.', '../fix', 'in/x']) await up(path);
    runGit(at('.').cwd, 'worktree', 'move', 'in/x', '../moved');
    await rm(at('../fix').cwd, { recursive: true });
    expect((await runCommand(at('.'), ['prune', '--yes'])).stdout).toBe(
      `Nothing was removed.\ntest-fix: its worktree ${at('../fix').cwd} is gone; \`devcluster down -c test-fix\` removes the cluster, and keeps any data unless you add --delete-data.\n`,
    );
    expect(await records.names()).toEqual(['test', 'test-fix', 'test-x']);
  });
});
