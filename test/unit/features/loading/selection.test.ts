// What the ids of `up`, `deploy` and `diff` select from a project.
import { existsSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import { noProgress } from '#support/logging/progress';
import { createSelectionReporter } from '../../../../src/cli/deploying/selection-text.ts';
import { allApps } from '../../../../src/features/definitions/definition.ts';
import { orderByDependencies } from '../../../../src/features/definitions/deployment-order.ts';
import { withPosition } from '../../../../src/features/definitions/internal/rejection.ts';
import { loadDefinitions } from '../../../../src/features/loading/load.ts';
import type { SelectionOptions } from '../../../../src/features/loading/selection.ts';

const app = (id: string, fields: object = {}) => ({ id, cmd: 'sleep 9', ...fields });
const pod = (id: string, fields: object = {}) => ({
  id,
  containers: [{ name: 'main', resources: { cpus: 0.1, mem: 32 }, exec: { command: { shell: 'sleep 9' } }, ...fields }],
});

interface Options extends Partial<Pick<SelectionOptions, 'files' | 'deployedInstances'>> {
  aliases?: Record<string, string>;
  local?: object;
  containers?: boolean;
}

function createProject(files: Record<string, unknown>) {
  const cwd = mkdtempSync(join(tmpdir(), 'selection-'));
  onTestFinished(() => rmSync(cwd, { recursive: true }));
  const paths = Object.entries(files).map(([name, content]) => {
    writeFileSync(join(cwd, name), typeof content === 'string' ? content : JSON.stringify(content, undefined, 1));
    return join(cwd, name);
  });
  const lines: string[] = [];
  const record = (text: string) => void lines.push(...text.replaceAll(`${cwd}/`, '').split('\n'));
  const progress = { ...noProgress, note: record, warn: record };
  const context = { cwd, env: { PATH: process.env.PATH }, progress, signal: new AbortController().signal };
  const report = createSelectionReporter({ progress });
  async function select(ids: string[], { aliases = {}, local = {}, containers = false, ...more }: Options = {}) {
    const selection = { ids, report, network: { domain: 'mesos', aliases }, ...more };
    const { definitions } = await loadDefinitions(context, {
      paths,
      cluster: { name: 'dev' },
      containers,
      image: { build: 'missing' },
      local: { apps: [], ...local },
      selection,
    });
    return { definitions, ids: definitions.flatMap(allApps).map(({ id }) => id) };
  }
  return { context, paths, lines, report, select };
}

describe('a selection', () => {
  const shop = {
    'shop.json': {
      id: '/shop',
      apps: [
        app('cart'),
        app('web', { env: { API_URL: 'http://api.shop.marathon.mesos/v1' } }),
        app('api', { dependencies: ['../db'] }),
      ],
    },
    'db.json': [app('/db', { cmd: 'serve --notify http://web.shop.marathon.mesos' }), app('/mail')],
  };

  it('has what the named app needs, directly or not, and says why', async () => {
    const { select, lines } = createProject(shop);
    expect((await select(['shop/web'])).ids).toEqual(['/shop/web', '/shop/api', '/db']);
    expect(lines).toEqual([
      '/shop/api: named in API_URL of /shop/web',
      '/db: a dependency of /shop/api',
      '2 other apps of the project are left out.',
    ]);
  });

  it('never has a group, even if it is named, so that nothing is removed', async () => {
    const { definitions, ids } = await createProject(shop).select(['/shop']);
    expect(ids).toEqual(['/shop/cart', '/shop/web', '/shop/api', '/db']);
    expect(definitions.flatMap(({ groups }) => groups)).toEqual([]);
  });

  it('leaves a needed app alone if it is deployed, but has what that one lacks', async () => {
    const { select, lines } = createProject(shop);
    const deployedInstances = new Map(Object.entries({ '/shop/web': 1, '/shop/api': 0 }));
    expect((await select(['/shop/web'], { deployedInstances })).ids).toEqual(['/shop/web', '/db']);
    expect(lines[0]).toMatch(/deployed but stopped, and `devcluster start \/shop\/api` starts it/);
  });

  it('is reported once, however often it is made', async () => {
    const { select, lines } = createProject(shop);
    await select(['/shop/web']);
    await select(['/shop/web']);
    expect(lines).toHaveLength(3);
  });

  it('keeps a file that is named beside the ids whole', async () => {
    const { select, paths } = createProject(shop);
    const { definitions, ids } = await select(['/mail'], { files: [paths[0]] });
    expect(ids).toEqual(['/db', '/mail', '/shop/cart', '/shop/web', '/shop/api']);
    expect(definitions.flatMap(({ groups }) => groups)).toHaveLength(1);
  });

  it.each([
    ['/shop/wbe', 'Did you mean /shop/web?'],
    ['web', 'Did you mean /shop/web?'],
    ['/shpo', 'Did you mean /shop?'],
    ['/elsewhere', 'The project has /shop/cart, /shop/web, /shop/api, /db, /mail.'],
  ])('rejects the unknown id %s', async (id, hint) => {
    await expect(createProject(shop).select([id])).rejects.toMatchObject({ kind: 'usage', hint });
  });

  it("doesn't take an empty argument for the whole project", async () => {
    await expect(createProject(shop).select([''])).rejects.toMatchObject({ kind: 'usage' });
  });
});

describe('an app is needed for', () => {
  const port = { port: 10001, labels: { VIP_0: '/orders:80' } };
  const labels = { HAPROXY_GROUP: 'external', HAPROXY_0_VHOST: 'api.example.com' };
  const api = app('/shop/api', { portDefinitions: [port], labels });

  it.each([
    ['its name with a dash', { cmd: 'curl api-shop.marathon.mesos' }],
    ["its agents' name", { args: ['--api', 'api.shop.marathon.slave.mesos:80'], cmd: undefined }],
    ['its SRV record', { env: { API: '_http._api.shop._tcp.marathon.mesos' } }],
    ['its name in DC/OS', { env: { API: 'api-shop.marathon.autoip.dcos.thisdcos.directory' } }],
    ['its VIP', { env: { API: 'orders.marathon.l4lb.thisdcos.directory:80' } }],
    ['its virtual host', { env: { API: 'https://api.example.com/' } }],
    ['its service port', { env: { API: 'marathon-lb.marathon.mesos:10001' } }],
    ['an alias', { env: { API_HOST: 'orders.internal' } }],
    ['a name that a template completes', { env: { API: 'http://api.shop.marathon.{{#if cluster}}mesos{{/if}}' } }],
    ['a dependency on its group', { dependencies: ['/shop'] }],
  ])('%s', async (_, fields) => {
    const { select } = createProject({ 'apps.json': [app('/web', fields), api, app('/api')] });
    const aliases = { 'Orders.internal': '/shop/api' };
    expect((await select(['/web'], { aliases })).ids).toEqual(['/web', '/shop/api']);
  });

  it('an https:// alias, whose address may only be in the code', async () => {
    const { select, lines } = createProject({ 'apps.json': [app('/web'), app('/mock'), app('/other')] });
    expect((await select(['/web'], { aliases: { 'https://pay.test': 'mock' } })).ids).toEqual(['/web', '/mock']);
    expect(lines).toContain('/mock: stands in for https://pay.test');
  });

  it("a pod's address in another pod", async () => {
    const web = pod('/web', { environment: { API: 'http://api.marathon.mesos' } });
    expect((await createProject({ 'a.json': [web, pod('/api'), pod('/x')] }).select(['/web'])).ids).toEqual([
      '/web',
      '/api',
    ]);
  });

  it('an address that a patch sets, and not for one that it replaces', async () => {
    const web = app('/web', { env: { API: 'http://old.marathon.mesos' } });
    const { select } = createProject({ 'apps.json': [web, app('/old'), app('/new')] });
    const patches = [{ app: '/web', set: { 'env.API': 'http://new.marathon.mesos' } }];
    expect((await select(['/web'], { local: { patches } })).ids).toEqual(['/web', '/new']);
  });
});

describe('a selected member of a group', () => {
  const front = { id: 'front', dependencies: ['/infra'], apps: [app('cart'), app('web')], pods: [pod('pod')] };
  const files = {
    'shop.json': { id: '/shop', enforceRole: true, groups: [front] },
    'infra.json': [app('/infra/db'), app('/other')],
  };

  it("gets the group's role, and comes after the group's dependencies", async () => {
    const { definitions } = await createProject(files).select(['/shop/front/web', '/shop/front/pod']);
    const batches = orderByDependencies(definitions).map(({ apps }) => apps.map(({ id, role }) => [id, role]));
    expect(batches).toEqual([[['/infra/db', undefined]], [['/shop/front/web', 'shop']], [['/shop/front/pod', 'shop']]]);
  });

  it('gets both from a group that another file defines', async () => {
    const group = { id: '/shop', enforceRole: true, dependencies: ['/infra'], groups: [] };
    const { select } = createProject({ 'web.json': app('/shop/web'), 'shop.json': group, 'db.json': app('/infra/db') });
    const batches = orderByDependencies((await select(['/shop/web'])).definitions);
    expect(batches.map(({ apps }) => apps)).toEqual([[app('/infra/db')], [app('/shop/web', { role: 'shop' })]]);
  });

  it('has its own line and path in errors', async () => {
    const [file] = (await createProject(files).select(['/shop/front/web'])).definitions;
    const lines = JSON.stringify(files['shop.json'], undefined, 1).split('\n');
    expect(withPosition({ path: '/cmd', errors: [] }, { file: file!, kind: 'apps', index: 0 })).toMatchObject({
      path: '/groups(0)/apps(1)/cmd',
      line: lines.findIndex((line) => line.includes('"web"')) + 2,
    });
  });
});

describe('outside the selection', () => {
  const variables = { TOKEN: { env: 'UNSET_TOKEN' } };
  const faults: [string, object, string][] = [
    ['an undefined value', { env: { A: '{{env.UNSET}}' } }, 'TEMPLATE_ERROR'],
    ['a variable that the shell lacks', { env: { A: '$TOKEN' } }, 'VARIABLE_NOT_SET'],
    ['an image without Docker', { container: { type: 'DOCKER', docker: { image: 'nginx' } } }, 'NO_CONTAINERS'],
  ];

  it.each(faults)('%s in the same group is no error', async (_, fields, code) => {
    const { select } = createProject({ 'shop.json': { id: '/shop', apps: [app('other', fields), app('web')] } });
    expect((await select(['/shop/web'], { local: { variables } })).ids).toEqual(['/shop/web']);
    await expect(select(['/shop/other'], { local: { variables } })).rejects.toMatchObject({ code });
  });

  it('a broken file is a warning, unless it may define the named id', async () => {
    const { select, lines } = createProject({ 'web.json': app('/web'), 'api.json': '{"id": "/api",,}' });
    expect((await select(['/web'])).ids).toEqual(['/web']);
    expect(lines).toEqual([expect.stringMatching(/^The apps of api.json are left out, even if they are needed: /)]);
    await expect(select(['/api'])).rejects.toThrow(/api.json is not JSON/);
  });

  it('nothing is built', async () => {
    const other = app('/other', { container: { type: 'DOCKER', docker: { image: 'other' } } });
    const { select, context } = createProject({ 'apps.json': [app('/web'), other] });
    const build = [{ app: '/other', before: 'touch built' }];
    expect((await select(['/web'], { containers: true, local: { build } })).ids).toEqual(['/web']);
    expect(existsSync(join(context.cwd, 'built'))).toBe(false);
  });
});
