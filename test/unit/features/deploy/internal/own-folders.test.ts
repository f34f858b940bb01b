import { existsSync } from 'node:fs';
import { mkdir, mkdtemp, realpath, rm, symlink, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { noProgress } from '#support/logging/progress';
import { allApps, type Definitions, toDefinitions } from '../../../../../src/features/definitions/definition.ts';
import { listMounts } from '../../../../../src/features/definitions/mounts.ts';
import { useOwnFolders } from '../../../../../src/features/deploy/internal/own-folders.ts';
import type { ClusterDestination } from '../../../../../src/features/targets/destination.ts';
import type { DockerFeatures } from '../../../../../src/runtime/types.ts';

/** Creates the checkout `shop`, the folder `uploads` beside it, and a temporary cluster. */
async function createProject(docker?: Partial<DockerFeatures>) {
  const top = await realpath(await mkdtemp(join(tmpdir(), 'own-folders-')));
  onTestFinished(() => rm(top, { recursive: true }));
  const at = (path: string) => join(top, path);
  for (const path of ['shop/.git', 'shop/web', 'uploads', 'state/devcluster/t'])
    await mkdir(at(path), { recursive: true });
  const warnings: string[] = [];
  const progress = { ...noProgress, warn: (text: string) => void warnings.push(text) };
  const context = { env: { XDG_STATE_HOME: at('state') }, cwd: at('shop'), progress, signal: AbortSignal.any([]) };
  const cluster = {
    record: { configFile: at('shop/web/devcluster.yml'), config: { apps: [at('shop/apps')] } },
    plan: { name: 't', nodes: [{ allocation: { dataDir: '/docker/volumes/node/_data' } }] },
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
  const deploy = async (definitions: Definitions, { isConfigured = false, isDryRun = false } = {}) => {
    const run = { context, cluster, options: { paths: [], isConfigured }, isDryRun };
    const apps = (await useOwnFolders(run, [definitions])).flatMap(allApps);
    return apps.flatMap(({ definition }) => listMounts(definition)).map(({ source }) => source);
  };
  const own = (path: string) => join(at('state/devcluster/t/host-folders'), at(path));
  return { at, own, app, file, deploy, warnings };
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
