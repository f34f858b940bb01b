import { expect, it } from 'vitest';
import { applyDefaults } from '../../../../src/config/defaults.ts';
import type { OperationContext } from '../../../../src/features/context.ts';
import { toDefinitions } from '../../../../src/features/definitions/definition.ts';
import { deployDefinitions } from '../../../../src/features/deploy/deploy.ts';
import { watchVips } from '../../../../src/features/deploy/moved-vips.ts';
import { buildDestination } from '../../../support/builders.ts';
import { buildRequest } from '../../../support/planned-batches.ts';
import { recordProgress } from '../recorded-progress.ts';
import { emptyState } from '../scripted-marathon.ts';

const vip = 'stock.marathon.l4lb.thisdcos.directory';
const env = { XDG_STATE_HOME: '/nonexistent' };
const bridge = [{ mode: 'container/bridge' }];

/** A task that was launched in the given minute, at an address that ends in `address`. */
const task = (minute: number, address = minute) => ({
  id: `task-${minute}`,
  host: '10.0.0.11',
  ipAddresses: [{ ipAddress: `10.0.0.${address}` }],
  stagedAt: `2030-01-01T00:0${minute}:00.000Z`,
  startedAt: `2030-01-01T00:0${minute}:01.000Z`,
});
const stock = (tasks: object[], { port = 7300, hostPort = 0 } = {}) => ({
  id: '/stock',
  networks: bridge,
  container: { portMappings: [{ containerPort: 7300, hostPort, labels: { VIP_0: `stock:${port}` } }] },
  tasks,
});
const caller = (id: string, fields: object, minute = 2) => ({ id, ...fields, tasks: [task(minute)] });
const till = (minute?: number) => caller('/till', { env: { STOCK: `http://${vip}:7300/` } }, minute);
const pod = (id: string, container: object, minute: number) => ({
  id,
  spec: { id, networks: bridge, containers: [container] },
  instances: [
    { id: `${id}-${minute}`, networks: [{ addresses: [`10.0.0.${minute}`] }], statusSince: task(minute).stagedAt },
  ],
});

/** Returns the warnings of a deployment that turns the apps and pods `before` into those `after`. */
async function listWarnings(before: object[], after: object[], settings: object = {}, error?: Error) {
  const warnings: string[] = [];
  const progress = { steps: () => [], warn: (text: string) => warnings.push(text) };
  const context = { env, progress, signal: new AbortController().signal } as unknown as OperationContext;
  let running = before;
  const marathon = {
    ...emptyState,
    apps: async () => [],
    appsWithTasks: async () => running.filter((each) => !('spec' in each)),
    pods: async () => running.filter((each): boolean => 'spec' in each),
    async putApp() {
      running = after;
      if (error) throw error;
      return { deploymentId: 'd', version: '' };
    },
  };
  const config = applyDefaults({ platform: 'dcos', ...settings }, 'test');
  const cluster = { record: { name: 'test', config }, plan: { name: 'test', nodes: [] } };
  const destination = buildDestination({
    name: 'test',
    marathon,
    cluster,
    ownDeployments: { begin: () => {} },
  });
  const files = [toDefinitions('stock.json', { id: 'stock', cmd: 'serve' })];
  const options = { timeoutSeconds: 60, wait: false, force: true };
  const deployment = deployDefinitions(context, destination, buildRequest(files), options);
  await (error ? expect(deployment).rejects.toThrow(error.message) : deployment);
  return warnings;
}

const replaceStock = (others: object[], settings?: object, error?: Error) =>
  listWarnings([stock([task(1)]), ...others], [stock([task(5)]), ...others], settings, error);

it('names the callers of a VIP whose task was replaced, and the command that restarts them', async () => {
  const others = [till(), caller('/web', { cmd: `echo\n${vip}.` }), caller('/other', { cmd: `curl old-${vip}` })];
  expect(await replaceStock(others)).toEqual([
    expect.stringMatching(
      /^\/till, \/web may still call 10\.0\.0\.1, .* stock\.marathon.*`devcluster restart-app \/till && devcluster restart-app \/web`$/,
    ),
  ]);
});

it.each([
  ["a shell's default", caller('/till', { args: [`\${STOCK:-stock.internal}`] })],
  ['an alias', caller('/till', { args: ['stock.internal:7300'] })],
  ['a dependency', caller('/till', { dependencies: ['/stock'] })],
  ["a pod's variable", pod('/till', { environment: { STOCK: vip } }, 2)],
])('finds a caller by %s', async (_, app) => {
  const warnings = await replaceStock([app], { network: { aliases: { 'stock.internal': vip } } });
  expect(warnings).toEqual([expect.stringContaining('restart-app /till`')]);
});

it("finds a caller that depends on the group of the VIP's owner", async () => {
  const listApps = (minute: number) => [
    { ...stock([task(minute)]), id: '/store/stock' },
    caller('/till', { dependencies: ['/store'] }),
  ];
  expect(await listWarnings(listApps(1), listApps(5))).toEqual([expect.stringContaining('restart-app /till`')]);
});

it('warns without names if no definition shows who uses the VIP', async () => {
  expect(await replaceStock([caller('/nginx', {})])).toEqual([expect.stringContaining('restart-app APP')]);
});

it('warns after a failed deployment that has replaced the task', async () => {
  expect(await replaceStock([till()], {}, new Error('failed'))).toEqual([expect.stringContaining('/till')]);
});

it("warns of a pod's VIP", async () => {
  const container = { endpoints: [{ containerPort: 7300, labels: { VIP_0: 'stock:7300' } }] };
  const warnings = await listWarnings([pod('/stock', container, 1), till()], [pod('/stock', container, 5), till()]);
  expect(warnings).toEqual([expect.stringContaining('/till')]);
});

it('warns of a caller that was restarted before the VIP moved', async () => {
  expect(await listWarnings([stock([task(1)]), till()], [stock([task(5)]), till(4)])).toHaveLength(1);
});

const [translated, fixed] = [{ port: 9000 }, { port: 9000, hostPort: 9000 }];

it.each([
  ['nothing has changed', [stock([task(1)]), till()], [stock([task(1)]), till()]],
  ['the app is new', [till()], [stock([task(5)]), till()]],
  ['the app was scaled up', [stock([task(1)]), till()], [stock([task(1), task(5)]), till()]],
  ['the app was scaled down', [stock([task(1), task(3)]), till()], [stock([task(1)]), till()]],
  ['the oldest task was removed', [stock([task(1), task(3)]), till()], [stock([task(3)]), till()]],
  ['the new task has the same address', [stock([task(1)]), till()], [stock([task(5, 1)]), till()]],
  ['the caller was restarted afterwards', [stock([task(1)]), till()], [stock([task(5)]), till(6)]],
  ['no other app runs', [stock([task(1)])], [stock([task(5)])]],
  ['the balancer serves the VIP', [stock([task(1)], translated), till()], [stock([task(5)], translated), till()]],
  ['the VIP stays at its agent', [stock([task(1)], fixed), till()], [stock([task(5)], fixed), till()]],
])('is silent if %s', async (_, before, after) => {
  expect(await listWarnings(before, after, { loadBalancer: true })).toEqual([]);
});

it('warns of a caller that was restarted before the last new task started', async () => {
  expect(await listWarnings([stock([task(1)]), till()], [stock([task(3), task(5)]), till(4)])).toHaveLength(1);
});

it('warns if only one of several tasks was replaced', async () => {
  const [before, after] = [
    [task(1), task(3)],
    [task(3), task(5)],
  ];
  expect(await listWarnings([stock(before), till()], [stock(after), till()])).toEqual([
    expect.stringContaining('/till may still call 10.0.0.1, which'),
  ]);
});

it('finds a caller that depends on one of several owners, among other apps', async () => {
  const others = [{ ...stock([task(3)]), id: '/spare' }, caller('/till', { dependencies: ['/db', '/stock'] })];
  expect(await replaceStock(others)).toEqual([expect.stringContaining('restart-app /till`')]);
});

it('is silent after an interruption', async () => {
  const states = [
    [stock([task(1)]), till()],
    [stock([task(5)]), till()],
  ];
  const marathon = { appsWithTasks: async () => states.shift(), pods: async () => [] };
  const cluster = { record: { config: applyDefaults({ platform: 'dcos' }, 'test') } };
  const { progress, warnings } = recordProgress();
  const warn = await watchVips({ progress, signal: AbortSignal.abort() } as never, { marathon, cluster } as never);
  await warn();
  expect(warnings).toEqual([]);
});
