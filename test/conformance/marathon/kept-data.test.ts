/** @module-tag extended */
// A deployment never removes an app with data. The commands run against the embedded Marathon, with a fake master.
import { mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import { startAll } from '#marathon/test/conformance/harness';
import { ifFound } from '#support/errors';
import { createMarathonClient } from '../../../src/clients/marathon.ts';
import { fetchDeployedDefinitions } from '../../../src/clients/workloads.ts';
import { createProject, startCommand } from '../../unit/cli/recorded-cluster.ts';
import { recordClusterAt, runCommand } from '../../unit/cli/stubbed-cluster.ts';

const defineApp = (id: string, fields: object = {}) => ({ id, cmd: 'serve', cpus: 0.1, instances: 0, ...fields });
const container = { type: 'MESOS', volumes: [{ containerPath: 'data', mode: 'RW', persistent: { size: 10 } }] };
const defineDatabase = (id: string, fields: object = {}) => defineApp(id, { container, ...fields });
const definePod = (id: string) => ({
  id,
  scaling: { kind: 'fixed', instances: 0 },
  volumes: [{ name: 'data', persistent: { size: 10 } }],
  containers: [
    {
      name: 'main',
      resources: { cpus: 0.1, mem: 32 },
      exec: { command: { shell: 'serve' } },
      volumeMounts: [{ name: 'data', mountPath: 'data' }],
    },
  ],
});
const [web, db] = [defineApp('web'), defineDatabase('db')];
const warning =
  '/shop/db still runs, but this project no longer lists it. To remove it, run `devcluster remove /shop/db`.';

/** Deploys the group /shop with these members. */
async function startShop(members: object, flags: Record<string, string> = {}) {
  const servers = await startAll(flags);
  onTestFinished(() => servers.close());
  const marathon = createMarathonClient({ urls: [servers.marathon.url] });
  const project = await createProject({
    'devcluster.yml': { name: 'test', nodes: 1, strict: false, apps: ['shop.json'] },
  });
  Object.assign(project.env, { XDG_CONFIG_HOME: project.env.HOME });
  // Definitions are read relative to the process's folder.
  const initialFolder = process.cwd();
  process.chdir(project.cwd);
  onTestFinished(() => process.chdir(initialFolder));
  await recordClusterAt(project, servers.marathon.url);
  const write = (fields: object, file = 'shop.json') =>
    writeFile(join(project.cwd, file), JSON.stringify({ id: '/shop', enforceRole: true, ...fields }));
  const run = async (line: string, code = 0) => {
    const result = await runCommand(project, line.split(' '));
    expect(result.code, result.stderr).toBe(code);
    return result;
  };
  const readVersions = async () =>
    Object.fromEntries([...(await fetchDeployedDefinitions(marathon))].map(([id, { version }]) => [id, version]));
  /** The app never runs on a node that the cluster knows, so a command that waits for it fails. */
  const scaleUp = async (id: string) => {
    const { deploymentId } = await marathon.patchApp(id, { instances: 1 });
    await ifFound(marathon.cancelDeployment(deploymentId, { force: true }));
  };
  await write(members);
  await run('deploy');
  return { url: servers.marathon.url, marathon, project, write, run, readVersions, scaleUp };
}

describe("a group's definition", () => {
  const back = { id: 'back', apps: [defineApp('cache')], groups: [{ id: 'store', apps: [db] }] };
  it.each<[string, string, object, object]>([
    ['a stopped app', '/shop/db', { apps: [web, db] }, { apps: [] }],
    ['a pod', '/shop/db', { apps: [web], pods: [definePod('db')] }, { apps: [], pods: [] }],
    ['an app whose groups vanish', '/shop/back/store/db', { groups: [back] }, { groups: [] }],
    [
      'a pod whose group vanishes',
      '/shop/back/db',
      { groups: [{ ...back, groups: [], pods: [definePod('db')] }] },
      { groups: [] },
    ],
    [
      'an app that depends on a removed one',
      '/shop/db',
      { apps: [web, { ...db, dependencies: ['/shop/web'] }] },
      { apps: [] },
    ],
    ['an app whose role is no longer enforced', '/shop/db', { apps: [web, db] }, { enforceRole: false, apps: [] }],
  ])('leaves %s with data unchanged, and removes the rest', async (_, id, before, after) => {
    const { write, run, readVersions } = await startShop(before);
    const version = (await readVersions())[id];
    await write(after);
    await run('deploy');
    expect(await readVersions()).toEqual({ [id]: version });
  });

  it('leaves an app with data its role when the group begins to enforce another', async () => {
    const { marathon, write, run } = await startShop({ enforceRole: false, apps: [db] }, { mesos_role: 'shared' });
    const { version } = await marathon.app('/shop/db');
    await write({ apps: [web] });
    await run('deploy');
    expect(await marathon.apps()).toMatchObject([{ role: 'shared', version }, { role: 'shop' }]);
  });

  it.each([
    ['a pod', { apps: [], pods: [definePod('db')] }],
    ['a group', { apps: [], groups: [{ id: 'db', apps: [web] }] }],
  ])('is rejected if it gives the id of an app with data to %s', async (_, members) => {
    const { write, run, readVersions } = await startShop({ apps: [web, db] });
    const versions = await readVersions();
    await write(members);
    const { stderr } = await run('deploy', 2);
    expect(stderr).toMatch(/\/shop\/db would be both.*never removes an app with data.*`devcluster remove \/shop\/db`/s);
    expect(await readVersions()).toEqual(versions);
  });
});

describe('an app that stays for its data', () => {
  it.each(['diff', 'deploy', 'deploy --rollback'])("gets one warning from `%s`, and isn't waited for", async (line) => {
    const { write, run, scaleUp } = await startShop({ apps: [web, db] });
    await scaleUp('/shop/db');
    await write({ apps: [web] });
    const { stdout, stderr } = await run(line);
    expect(stderr.match(/.*still runs.*/g)).toEqual([expect.stringContaining(warning)]);
    expect(stdout).not.toContain('/shop/db');
  });

  it('gets no warning while it is stopped', async () => {
    const { write, run } = await startShop({ apps: [web, db] });
    await write({ apps: [web] });
    expect((await run('deploy')).stderr).not.toContain('/shop/db');
  });

  it("gets a warning if the project doesn't list the group's file", async () => {
    const { write, run, scaleUp } = await startShop({ apps: [web, db] });
    await scaleUp('/shop/db');
    await write({ id: '/', enforceRole: undefined, groups: [] }, 'root.json');
    expect((await run('deploy root.json')).stderr).toContain("/shop/db still runs, but its group's definition no");
  });

  it('is named if its new id claims its VIP or its host port', async () => {
    const ports = { requirePorts: true, portDefinitions: [{ port: 5432, labels: { VIP_0: '/db:5432' } }] };
    const { write, run, scaleUp } = await startShop({ apps: [defineDatabase('db', ports)] });
    await scaleUp('/shop/db');
    await write({ apps: [defineDatabase('store', { ...ports, instances: 1 })] });
    expect((await run('diff')).stderr).toMatch(
      /\/shop\/db has the VIP db\..*\n.*\/shop\/db has the host port 5432 too.*\n.*Run `devcluster remove \/shop\/db`/,
    );
  });

  it.each([[[]], [['--target', 'URL', '--yes']]])("doesn't hold up `deploy --watch` with %j", async (options) => {
    const { url, project, write, readVersions } = await startShop({ apps: [web, db] });
    await write({ apps: [defineApp('site')] });
    startCommand(project, 'deploy', 'shop.json', '--watch', ...options.map((each) => each.replace('URL', url)));
    await expect.poll(async () => Object.keys(await readVersions()).sort()).toEqual(['/shop/db', '/shop/site']);
  });

  it('outlives `samples deploy`, but not `samples remove`', async () => {
    const { marathon, run, readVersions } = await startShop({ apps: [] });
    await marathon.putApp(defineDatabase('/samples/db', { role: 'samples' }));
    await run('samples deploy --no-wait');
    expect(await readVersions()).toHaveProperty(['/samples/db']);
    await run('samples remove --no-wait');
    expect(await readVersions()).toEqual({});
  });

  it("outlives an entry's upgrade", async () => {
    const { project, write, run, readVersions } = await startShop({ apps: [] });
    await mkdir(join(project.cwd, 'stack'));
    await writeFile(join(project.cwd, 'stack/README.md'), '---\nsummary: A store\n---\n');
    for (const apps of [[web, { ...db, role: 'catalog' }], [web]]) {
      await write({ id: 'stack', enforceRole: undefined, apps }, 'stack/process.yml');
      await run('catalog add ./stack');
    }
    expect(await readVersions()).toHaveProperty(['/catalog/stack/db']);
  });
});

it('a target loses an app with data that its group lacks', async () => {
  const { url, write, run, readVersions } = await startShop({ apps: [web, db] });
  await write({ apps: [web] });
  const { stderr } = await run(`deploy shop.json --target ${url} --yes`);
  expect(stderr).toContain("/shop/db is removed, and its data can't be restored");
  expect(Object.keys(await readVersions())).toEqual(['/shop/web']);
});
