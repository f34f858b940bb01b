// What `init --from` writes into `network.allowed`, and what it then warns of.
import { expect, it } from 'vitest';
import { exitCodes } from '#support/errors';
import { app, createRepository, type Files, init, initIn } from '../init-repository.ts';

const isolate = (files: Files, ...args: string[]) => init(files, '--from', 'web.json', '--isolate', ...args);
const fetching = (uris: string[], fields: object = {}) => ({
  'web.json': app('/web', undefined, { fetch: uris.map((uri) => ({ uri })), ...fields }),
});

it('writes an empty list if nothing is fetched', async () => {
  expect((await isolate(fetching([]))).config.network).toEqual({ allowed: [] });
});

const plain = { id: '/web', cmd: 'serve' };

it.for<[object, string[], unknown]>([
  [app('/web'), [], []],
  [app('/web'), ['--runtime', 'process'], undefined],
  [app('/web'), ['--no-isolate'], 'all'],
  [plain, [], []],
  [plain, ['--runtime', 'docker'], []],
  [plain, ['--isolate'], []],
])('for %j with %j, while Docker is stopped, network.allowed is %j', async ([web, args, allowed]) => {
  const { code, config, stderr } = await init({ 'web.json': web }, '--from', 'web.json', ...args);
  expect([code, config.network?.allowed]).toEqual([0, allowed]);
  expect(stderr.includes('Not isolated')).toBe(allowed === undefined);
});

it('writes `runtime: docker` while Docker is stopped, and names an app that needs local processes', async () => {
  const { config, stderr } = await init({ 'web.json': { id: '/web', cmd: '{{folder}}/serve' } }, '--from', 'web.json');
  expect(config.runtime).toBe('docker');
  expect(stderr).toMatch(/still open:\n1\. \{\{folder\}\} in \/web .*`runtime: process`/s);
});

it.for([
  [[], 'docker'],
  [['--runtime', 'process'], 'process'],
] as const)('writes the runtime without --from (%j)', async ([args, runtime]) => {
  expect((await init({ 'README.md': '' }, '--yes', ...args)).config.runtime).toBe(runtime);
});

it('writes no list if DEVCLUSTER_RUNTIME asks for local processes', async () => {
  const folder = await createRepository({ 'web.json': app('/web') });
  const { config } = await initIn(folder, ['--from', 'web.json'], { DEVCLUSTER_RUNTIME: 'process' });
  expect(config).toEqual(expect.not.objectContaining({ network: expect.anything() }));
  expect(config.apps).toEqual(['web.json']);
});

it('lists each host of fetch once, with its port and without its login', async () => {
  const uris = ['https://anna:hunter2@Example.org./a?key=hunter2', 'https://example.org/b', 'http://example.org/c'];
  const { config, text, stderr } = await isolate(fetching([...uris, 'http://10.4.0.7:8081/d']));
  expect(config.network?.allowed).toEqual(['example.org:443', 'example.org:80', '10.4.0.7:8081']);
  expect(text + stderr).not.toContain('hunter2');
});

it("lists the hosts of a pod's artifacts", async () => {
  const container = { name: 'web', resources: { cpus: 1, mem: 32 }, exec: { command: { shell: 'serve' } } };
  const pod = { id: '/web', containers: [{ ...container, artifacts: [{ uri: 'https://example.org/a' }] }] };
  expect((await isolate({ 'web.json': pod })).config.network?.allowed).toEqual(['example.org:443']);
});

it.for([
  'file:///etc/settings.tgz',
  'http://localhost:8000/a',
  'http://host.docker.internal/a',
  'http://files.marathon.mesos/a',
  'https://production.example.com/docker.tar.gz',
])('needs no entry for %s', async (uri) => {
  const { config, stderr } = await isolate(fetching([uri]));
  expect(config.network?.allowed).toEqual([]);
  expect(stderr).not.toContain('still open');
});

it('needs no entry for a host that gets an alias', async () => {
  const files = fetching(['http://web.service.consul/a'], { env: { URL: 'http://web.service.consul' } });
  expect((await isolate(files)).config.network).toEqual({ allowed: [], aliases: { 'web.service.consul': '/web' } });
});

it.for([
  'https://{{env.DB_PASSWORD}}.example.org/a',
  'https://__STAGE__.example.org/a',
  'https://*.example.org/a',
  'https:///app.tgz',
  'http://anna:hunter2@[2001:db8::1]/a',
  'http://nexus/a',
])('leaves the host of %s to the user', async (uri) => {
  const { config, stdout, stderr } = await isolate(fetching([uri]), '--json');
  expect(config.network?.allowed).toEqual([]);
  expect(JSON.parse(stdout).findings).toMatchObject([{ field: 'fetch', remedy: expect.stringContaining('allowed') }]);
  expect(stdout + stderr).not.toMatch(/hunter2|from-the-shell/);
});

it('warns only of the outside hosts that it has listed, and names the refused ones', async () => {
  const env = { FILES: 'https://files.example.org', PAY: 'https://pay.example.com', CACHE: 'redis://10.4.0.7:6379' };
  const { config, stdout, stderr } = await isolate(
    fetching(['https://files.example.org/a'], { env }),
    '--build',
    '--json',
  );
  expect(JSON.parse(stdout).findings).toMatchObject([{ field: 'env.FILES' }]);
  expect(config.network).toEqual({ allowed: ['files.example.org:443'] });
  expect(stderr).toMatch(/^Apps won't reach .*: pay\.example\.com, 10\.4\.0\.7$/m);
});

it.for([
  ['name: shop', [], /allowed:\n +- "example.org:443"/],
  ['network: {allowed: all}', [], /has all that these definitions need/],
  ['network: {allowed: []}', ['--no-isolate'], /allowed: all/],
] as const)('judges a file with %s and the options %j by the list that it will get', async ([text, args, advice]) => {
  const files = { ...fetching(['https://example.org/a']), 'devcluster.yml': `apps: [web.json]\n${text}` };
  expect((await init(files, '--from', 'web.json', ...args)).stderr).toMatch(advice);
});

it.for([
  ['name: shop', [], /allowed: \[\]/],
  ['network: {allowed: all}', ['https://example.org/a'], /allowed:\n +- "example.org:443"/],
  ['network: {allowed: [example.org]}', ['https://example.org/a', 'http://example.com/a'], /allowed:\n.*com:80.*\n\n/],
] as const)('prints what to add to a file with %s', async ([text, uris, addition]) => {
  const result = await isolate({ ...fetching([...uris]), 'devcluster.yml': text });
  expect(result).toMatchObject({ text, stderr: expect.stringMatching(addition), code: exitCodes.conflict });
});

it.for([[['--isolate']], [['--no-isolate']], [['--isolate', '--from', '.', '--runtime', 'process']]])(
  'rejects %j',
  async ([args]) => {
    expect(await init(fetching([]), ...args!)).toMatchObject({ code: exitCodes.usage, text: '' });
  },
);
