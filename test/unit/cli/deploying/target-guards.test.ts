// What keeps commands from changing a target by accident. The target is on loopback, records changes, and refuses them.
import { mkdir, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { catalogLabels } from '../../../../src/features/catalog/installed.ts';
import { targetsFile } from '../../../../src/features/targets/targets.ts';
import { startStubServer } from '../../../support/stub-server.ts';
import { createProject, type Project } from '../recorded-cluster.ts';
import { respondWith, runCommand, runningApp } from '../stubbed-cluster.ts';

async function useTarget(variables: object = {}) {
  const app = runningApp('/shop/web');
  const entry = runningApp('/catalog/cache', { labels: { [catalogLabels.entry]: 'cache' } });
  const group = { id: '/shop', apps: [app], groups: [], pods: [] };
  const respond = respondWith({
    '/v2/info': { name: 'marathon', version: '1.11.0', marathon_config: {} },
    '/v2/apps': { apps: [app, entry] },
    '/v2/apps/shop/web': { app },
    '/v2/groups/shop': group,
    '/v2/groups': { id: '/', apps: [], groups: [group], pods: [] },
  });
  const changes: string[] = [];
  const url = await startStubServer((path, method) => {
    if (method === 'GET') return respond(path);
    changes.push(`${method} ${path}`);
    return { status: 403, json: { message: 'only recorded' } };
  });
  const project = await createProject({
    'mail.json': { id: '/mail', cmd: 'serve' },
    'shop.json': { id: '/shop', apps: [{ id: 'api', cmd: 'serve' }] },
  });
  Object.assign(project.env, { XDG_CONFIG_HOME: project.env.HOME }, variables);
  await runCommand(project, ['target', 'add', 'shared', url]);
  await runCommand(project, ['target', 'use', 'shared']);
  return { project, changes };
}

const toArguments = ({ cwd }: Project, line: string): string[] =>
  line.split(' ').map((word) => (word.endsWith('.json') ? join(cwd, word) : word));

describe('a change of a target on loopback', () => {
  it.each([
    'remove /shop/web',
    'remove /shop',
    'remove /shop/web --target shared',
    'deploy mail.json',
    'deploy shop.json',
    'scale /shop/web 2',
    'update /shop/web --set mem=64',
    'restart-app /shop/web',
    'catalog remove cache',
  ])('by `%s` needs --yes', async (line) => {
    const { project, changes } = await useTarget();
    const args = [...toArguments(project, line), '--no-wait', '--json'];
    expect((await runCommand(project, args)).stdout).toContain('NEEDS_CONSENT');
    expect(changes).toEqual([]);
    const { stdout } = await runCommand(project, [...args, '--yes']);
    expect(changes, stdout).toHaveLength(1);
  });
});

describe('`target use`', () => {
  const runIn = (project: Project, folder: string, ...args: string[]) =>
    runCommand({ ...project, cwd: join(project.cwd, folder) }, [...args, '--json']);
  const reachesTarget = async (project: Project, folder: string) =>
    (await runIn(project, folder, 'apps')).stdout.includes('/shop/web');

  it('holds in a whole checkout, and in no other one', async () => {
    const { project } = await useTarget();
    for (const folder of ['a/.git', 'a/ops', 'a/src', 'a/clone/.git', 'b/.git'])
      await mkdir(join(project.cwd, folder), { recursive: true });
    await runIn(project, 'a/ops', 'target', 'use', 'shared');
    for (const folder of ['a', 'a/src']) expect(await reachesTarget(project, folder), folder).toBe(true);
    for (const folder of ['a/clone', 'b']) expect(await reachesTarget(project, folder), folder).toBe(false);
  });

  it('holds outside git only in its own folder, where alone it is listed and undone', async () => {
    const { project } = await useTarget();
    await mkdir(join(project.cwd, 'other'));
    expect(await reachesTarget(project, 'other')).toBe(false);
    expect(JSON.parse((await runIn(project, 'other', 'target', 'list')).stdout)).toMatchObject([{ current: false }]);
    await runIn(project, 'other', 'target', 'use', 'local');
    expect(await reachesTarget(project, '.')).toBe(true);
    expect(JSON.parse((await runIn(project, '.', 'target', 'list')).stdout)).toMatchObject([{ current: true }]);
  });

  it('ends in every folder when its target is removed', async () => {
    const { project } = await useTarget();
    await mkdir(join(project.cwd, 'other'));
    await runIn(project, 'other', 'target', 'remove', 'shared');
    expect((await runIn(project, '.', 'apps')).stdout).toContain('NO_SUCH_CLUSTER');
  });

  it("of 0.13.0 doesn't apply, but its target stays", async () => {
    const { project } = await useTarget();
    const file = targetsFile(project.env);
    const { targets } = JSON.parse(await readFile(file, 'utf8'));
    await writeFile(file, JSON.stringify({ targets, current: 'shared', currentSince: new Date().toISOString() }));
    expect(await reachesTarget(project, '.')).toBe(false);
    expect((await runIn(project, '.', 'apps', '--target', 'shared')).stdout).toContain('/shop/web');
  });
});

describe('an empty --target', () => {
  const line = ['apps', '--json', '--target', ''];

  it("means the user's own cluster with DEVCLUSTER_TARGET=local", async () => {
    const { project } = await useTarget({ DEVCLUSTER_TARGET: 'local' });
    expect((await runCommand(project, line)).stdout).toContain('NO_SUCH_CLUSTER');
  });

  it("doesn't lead to a target that DEVCLUSTER_TARGET names", async () => {
    const { project } = await useTarget({ DEVCLUSTER_TARGET: 'shared' });
    await runCommand(project, ['target', 'use', 'local']);
    expect((await runCommand(project, line)).stdout).toContain('NO_SUCH_CLUSTER');
  });
});
