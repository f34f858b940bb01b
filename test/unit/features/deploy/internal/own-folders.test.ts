import { existsSync } from 'node:fs';
import { mkdir, mkdtemp, realpath, rm, symlink, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import { findCheckout } from '#support/files/checkout';
import { toRecordedWorktree } from '#support/files/git-worktree';
import { noProgress } from '#support/logging/progress';
import { allApps, type Definitions, toDefinitions } from '../../../../../src/features/definitions/definition.ts';
import { listMounts } from '../../../../../src/features/definitions/mounts.ts';
import { useOwnFolders } from '../../../../../src/features/deploy/internal/own-folders.ts';
import { createOwnVolumes } from '../../../../../src/features/deploy/internal/own-volumes.ts';
import type { ClusterDestination } from '../../../../../src/features/targets/destination.ts';
import type { DockerFeatures } from '../../../../../src/runtime/types.ts';
import { commitAndAddWorktrees, noGit, runGit } from '../../../../support/worktrees.ts';

/** Creates the checkout `shop`, the folder `uploads` beside it, and a cluster, which is temporary by default. */
async function createProject(docker?: Partial<DockerFeatures>, fields: object = { wasTemporary: true }) {
  const top = await realpath(await mkdtemp(join(tmpdir(), 'own-folders-')));
  onTestFinished(() => rm(top, { recursive: true }));
  const at = (path: string) => join(top, path);
  for (const path of ['shop/.git', 'shop/web', 'uploads', 'state/devcluster/t'])
    await mkdir(at(path), { recursive: true });
  const warnings: string[] = [];
  const notes: string[] = [];
  const progress = {
    ...noProgress,
    warn: (text: string) => void warnings.push(text),
    note: (text: string) => void notes.push(text),
  };
  const context = { env: { XDG_STATE_HOME: at('state') }, cwd: at('shop'), progress, signal: AbortSignal.any([]) };
  const cluster = {
    record: { ...fields, name: 't', configFile: at('shop/web/devcluster.yml'), config: { apps: [at('shop/apps')] } },
    plan: {
      name: 't',
      runtime: docker ? 'docker' : 'process',
      nodes: [{ allocation: { dataDir: '/docker/volumes/node/_data' } }],
    },
    runtime: { docker },
  } as unknown as ClusterDestination['cluster'];
  const app = (id: string, path: string, mode = 'RW') => ({
    id,
    container: { docker: { image: 'web' }, volumes: [{ hostPath: path.startsWith('/') ? path : at(path), mode }] },
  });
  const file = (name: string, ...apps: ReturnType<typeof app>[]) => ({
    ...toDefinitions(name, apps),
    sources: at('shop'),
  });
  const deploy = async (
    definitions: Definitions | Definitions[],
    { isConfigured = false, isDryRun = false, isSave = false } = {},
  ) => {
    const save = isSave && { save: { outdatedIds: [], ownerIds: [], watchedIds: new Set<string>() } };
    const run = { context, cluster, options: { paths: [], isConfigured, ...save }, isDryRun };
    const apps = (await useOwnFolders(run, [definitions].flat())).flatMap(allApps);
    return apps.flatMap(({ definition }) => listMounts(definition)).map(({ source }) => source);
  };
  const own = (path: string) => join(at('state/devcluster/t/host-folders'), at(path));
  return { at, own, app, file, deploy, warnings, notes, context, cluster };
}

it.each([
  ['a folder', 'uploads', 'uploads'],
  ['a missing folder', 'not/yet', 'not/yet'],
  ['a link out of the checkout', 'shop/out', 'uploads'],
  ['a missing folder behind such a link', 'shop/out/not/yet', 'uploads/not/yet'],
  ['a folder around the checkout', '.', '.'],
])('replaces %s', async (_, path, real) => {
  const { at, own, app, file, deploy } = await createProject();
  await symlink(at('uploads'), at('shop/out'));
  expect(await deploy(file('apps/web.json', app('/web', path)))).toEqual([own(real)]);
  expect(existsSync(own(real))).toBe(true);
});

it.each([
  ['a read-only folder', 'uploads', 'RO'],
  ['the checkout', 'shop', 'RW'],
  ['a missing folder in the checkout', 'shop/not/yet', 'RW'],
  ['a link into the checkout', 'in', 'RW'],
  ['a file', 'uploads/list', 'RW'],
  ["the kernel's folders", '/sys/fs', 'RW'],
])('shares %s', async (_, path, mode) => {
  const { at, app, file, deploy, warnings } = await createProject();
  await symlink(at('shop/web'), at('in'));
  await writeFile(at('uploads/list'), '');
  const web = app('/web', path, mode);
  expect([await deploy(file('apps/web.json', web)), warnings]).toEqual([[web.container.volumes[0]!.hostPath], []]);
});

it("gives the writer's folder to later readers of it or of a subfolder, and names it once", async () => {
  const { at, own, app, file, deploy, warnings } = await createProject();
  const writers = file('apps/web.json', app('/web', 'uploads'), app('/worker', 'uploads'));
  await deploy(writers);
  await deploy(writers);
  const readers = [app('/same', 'uploads', 'RO'), app('/below', 'uploads/small', 'RO'), app('/above', '.', 'RO')];
  expect(await deploy(file('apps/cdn.json', ...readers))).toEqual([own('uploads'), own('uploads/small'), at('.')]);
  expect(warnings).toEqual([expect.stringContaining(`/web, /worker an empty folder in place of ${at('uploads')},`)]);
});

it("shares the folders of a test's own files and objects", async () => {
  const { at, app, file, deploy } = await createProject();
  await deploy(file('apps/web.json', app('/web', 'uploads')));
  const probe = app('/probe', 'uploads');
  expect(await deploy(file('test/probe.json', probe))).toEqual([at('uploads')]);
  expect(await deploy(toDefinitions('definition', probe), { isConfigured: true })).toEqual([at('uploads')]);
});

it("keeps the own folder of a project's app that a test deploys again", async () => {
  const { own, app, file, deploy } = await createProject();
  await deploy(file('web.json', app('/web', 'uploads')), { isConfigured: true });
  for (const path of ['uploads', own('uploads')])
    expect(await deploy(toDefinitions('definition', app('/web', path)))).toEqual([own('uploads')]);
});

it('creates nothing in a preview', async () => {
  const { own, app, file, deploy } = await createProject();
  expect(await deploy(file('apps/web.json', app('/web', 'uploads')), { isDryRun: true })).toEqual([own('uploads')]);
  expect(existsSync(own('uploads'))).toBe(false);
});

it("asks the daemon's machine what a path is, and who owns it", async () => {
  const created: unknown[] = [];
  const { at, app, file, deploy } = await createProject({
    inspectHostPath: async (_, path) => ({ isFolder: !path.endsWith('.sock'), owner: '70:70' }),
    createOwnFolders: async (_, folders) => void created.push(...folders),
  });
  expect(await deploy(file('apps/web.json', app('/web', 'remote'), app('/proxy', 'remote.sock')))).toEqual([
    `/docker/volumes/devcluster-t.volume._host-folders/_data${at('remote')}`,
    at('remote.sock'),
  ]);
  expect(created).toEqual([{ path: at('remote'), owner: '70:70' }]);
});

describe("a worktree's cluster", () => {
  const worktree = { hasOwnMounts: true };

  it('replaces the folders of any file, and names each once in a note', async () => {
    const { at, own, app, file, deploy, warnings, notes } = await createProject(undefined, worktree);
    const other = file('other/web.json', app('/web', 'uploads'));
    expect([await deploy(other), await deploy(other)]).toEqual([[own('uploads')], [own('uploads')]]);
    const note = `This worktree's cluster gives /web an empty folder in place of ${at('uploads')}.`;
    expect([notes, warnings]).toEqual([[expect.stringContaining(note)], []]);
  });

  it('remembers the folders of deployments that run at once', async () => {
    const { app, file, deploy, notes } = await createProject(undefined, worktree);
    const files = [file('a.json', app('/a', 'a')), file('b.json', app('/b', 'b'))];
    await Promise.all(files.map((each) => deploy(each)));
    await deploy(files);
    expect(notes).toHaveLength(2);
  });

  it("replaces a folder even if another file of the command is from that folder's repository", async () => {
    const { at, own, app, file, deploy } = await createProject(undefined, worktree);
    await mkdir(at('uploads/.git'));
    const tool = { ...file('tool.json', app('/tool', 'uploads')), sources: at('uploads') };
    expect(await deploy([file('web.json', app('/web', 'uploads')), tool])).toEqual([own('uploads'), at('uploads')]);
  });

  it.skipIf(noGit)('replaces a folder of the main checkout after the worktree has moved out of it', async () => {
    const { at, own, app, file, deploy, cluster } = await createProject(undefined, worktree);
    commitAndAddWorktrees(at('shop'), 'fix');
    cluster.record.worktree = toRecordedWorktree(findCheckout(at('shop/fix')).worktree!);
    cluster.record.projectFolder = at('shop/fix');
    Object.assign(cluster.record, { configFolder: at('shop/fix'), configFile: at('shop/fix/devcluster.yml') });
    runGit(at('shop'), 'worktree', 'move', 'fix', '../moved');
    const web = { ...file('web.json', app('/web', 'shop/data'), app('/code', 'moved')), sources: at('moved') };
    expect(await deploy(web)).toEqual([own('shop/data'), at('moved')]);
  });

  it('creates folders for a save only if one is new', async () => {
    const created: unknown[] = [];
    const createOwnFolders = async (_: string, folders: unknown) => void created.push(folders);
    const { app, file, deploy } = await createProject(
      { inspectHostPath: async () => undefined, createOwnFolders },
      worktree,
    );
    for (const path of ['a', 'a', 'b']) await deploy(file('web.json', app('/web', path)), { isSave: true });
    expect(created).toHaveLength(2);
  });

  it.each([
    [worktree, ['devcluster-t.volume.rows'], 1],
    [{ wasTemporary: true }, ['devcluster-t.volume.rows'], 0],
    [{ worktreeOf: 'shop' }, [], 0],
  ])('with %j creates the volumes %j, with %d notes', async (fields, expected, noteCount) => {
    const volumes: string[] = [];
    const createOwnVolume = async (cluster: string, name: string) =>
      void volumes.push(`devcluster-${cluster}.volume.${name}`);
    const { context, cluster, notes } = await createProject(
      { listOwnVolumes: async () => volumes, createOwnVolume },
      fields,
    );
    const db = { id: '/db', container: { docker: { image: 'db', parameters: [{ key: 'v', value: 'rows:/rows' }] } } };
    const create = () => createOwnVolumes(context, { cluster } as ClusterDestination, [toDefinitions('db.json', db)]);
    await create();
    await create();
    expect([volumes, notes.length]).toEqual([expected, noteCount]);
  });
});
