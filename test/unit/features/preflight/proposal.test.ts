/** @module-tag extended */
import { describe, expect, it } from 'vitest';
import { parse } from 'yaml';
import type { Json } from '#support/values/map-strings';
import { applyDefaults } from '../../../../src/config/defaults.ts';
import { configSchema } from '../../../../src/config/schema.ts';
import type { RawConfig } from '../../../../src/config/types.ts';
import { toDefinitions } from '../../../../src/features/definitions/definition.ts';
import { patchDocument } from '../../../../src/features/definitions/patches.ts';
import { formatProposal } from '../../../../src/features/init/internal/proposal-file.ts';
import { chooseTaskPorts } from '../../../../src/features/preflight/internal/propose-ports.ts';
import { listPrerequisites } from '../../../../src/features/preflight/prerequisites.ts';
import { proposeConfig } from '../../../../src/features/preflight/propose.ts';
import { parseDefinitions } from '../../../../src/features/preflight/workloads.ts';
import { app, bridged, check, propose } from './check.ts';

const textFor = (apps: readonly object[]) => formatProposal(propose(apps)).join('\n');

/** The proposed configuration, after checking that it is valid and leaves no finding that blocks an app. */
function configFor(apps: readonly object[]): RawConfig {
  const config: RawConfig = parse(textFor(apps)) ?? {};
  expect(configSchema.safeParse(config).error).toBeUndefined();
  const patched = patchDocument(apps as Json, config.patches ?? []) as object[];
  const left = check(patched, config).filter(({ kind, isExample }) => !/network|secret/.test(kind) && !isExample);
  expect(left).toEqual([]);
  return config;
}

const onPort = (hostPort: number, fields: object = {}) =>
  bridged({ portMappings: [{ containerPort: 80, hostPort }] }, fields);

it('proposes nothing for apps that are sure to fit', () => {
  expect(textFor([app({ cpus: 1, mem: 1024, instances: 6 })])).toBe('');
});

it('names the apps that need each entry', () => {
  const apps = [onPort(8090, { acceptedResourceRoles: ['slave_public'] }), onPort(80, { id: '/edge', uris: ['/x'] })];
  expect(textFor(apps).split('\n')).toEqual([
    '',
    'platform: dcos # for /web',
    '',
    'ports:',
    '  console: 18090 # for /web',
    '',
    'network:',
    '  fixedPorts:',
    '    - 8090 # for /web',
    '    - 80 # for /edge',
    '',
    'patches:',
    '  # /edge: nodes have no file /x',
    '  - app: /edge',
    '    remove: ["uris[/x]"]',
  ]);
});

it('frees the ports on which apps on the host network listen without requiring them', () => {
  const listening = (port: number) => app({ id: `/at-${port}`, cmd: `serve --listen :${port}`, ports: [port] });
  const routed = app({ cmd: 'serve $PORT0 leader.mesos:5050', ports: [5050] });
  expect(
    configFor([listening(8080), listening(9090), routed, onPort(0, { id: '/lb', labels: { HAPROXY_GROUP: 'a' } })]),
  ).toEqual({
    loadBalancer: true,
    ports: { marathon: 18_080 },
    network: { fixedPorts: [8080, 9090] },
    patches: [{ app: '/at-9090', set: { requirePorts: true } }],
  });
});

it('proposes the other settings for an app with an error that no patch repairs', () => {
  const apps = [onPort(0, { labels: { HAPROXY_GROUP: 'external' }, healthChecks: [{ protocol: 'PING' }] })];
  expect(parse(textFor(apps))).toEqual({ loadBalancer: true });
  expect(propose(apps).unsolved).toMatchObject([{ kind: 'syntax', field: '/healthChecks(0)/protocol' }]);
});

describe('secrets', () => {
  const using = (source: string, i: number) =>
    app({ id: `/app-${i}`, env: { KEY: { secret: 'a' } }, secrets: { a: { source } } });
  const proposeSecrets = (...sources: string[]) => configFor(sources.map(using)).secrets;

  it('each get a variable of their own', () => {
    expect(proposeSecrets('shop/db-key', 'shop-db/key', 'username', 'shop/db-key')).toEqual({
      'shop/db-key': { env: 'SHOP_DB_KEY' },
      'shop-db/key': { env: 'SHOP_DB_KEY_2' },
      username: { env: 'SECRET_USERNAME' },
    });
  });

  it('are never read from a variable that shells set', () => {
    expect(proposeSecrets('pwd', 'user')).toEqual({
      pwd: { env: 'SECRET_PWD' },
      user: { env: 'SECRET_USER' },
    });
  });

  it('have one variable for all spellings of a name', () => {
    expect(proposeSecrets('db/password', '/db/password', 'db-password')).toEqual({
      'db/password': { env: 'DB_PASSWORD' },
      '/db/password': { env: 'DB_PASSWORD' },
      'db-password': { env: 'DB_PASSWORD_2' },
    });
  });
});

it('reports a fix that devcluster.yml would reject, instead of writing it', () => {
  const apps = [app({ env: { KEY: { secret: 'a' } }, secrets: { a: { source: 'vault:shop#key' } } })];
  expect(textFor(apps)).toBe('');
  expect(propose(apps).unsolved).toMatchObject([{ kind: 'secret' }]);
});

describe('nodes', () => {
  it('offer more ports if the instances need them, up to their limit', () => {
    const withInstances = (instances: number) => [app({ cpus: 0.001, mem: 1, instances, ports: [0, 0, 0, 0] })];
    expect(configFor(withInstances(70))).toEqual({});
    expect(configFor(withInstances(100))).toEqual({ nodes: Array(3).fill({ ports: 500 }) });
    expect(propose(withInstances(800)).unsolved).toMatchObject([
      { problem: 'the apps need 3200 host ports, but 3 nodes offer at most 3000' },
    ]);
  });

  it('stay three, and grow until every instance finds one in any order', () => {
    const apps = [app({ mem: 4096 }), app({ id: '/small', mem: 512, instances: 3 })];
    expect(configFor(apps)).toEqual({ nodes: Array(3).fill({ mem: 10_240 }) });
  });

  it.each([
    [[['ssd', 'LIKE', 'true']], ['true', 'true', 'true']],
    [[['ssd', 'LIKE', '(?i)disk-[1-3]']], ['disk-1', 'disk-2', 'disk-3']],
    [[['ssd', 'LIKE', 'eu-(west|east)-\\d+']], ['eu-west-1', 'eu-east-2', 'eu-west-3']],
    [[['ssd', 'UNIQUE']], ['ssd-1', 'ssd-2', 'ssd-3']],
  ])('get the attributes for %j', (constraints, values) => {
    expect(configFor([app({ constraints, instances: 3 })])).toEqual({
      nodes: values.map((ssd) => ({ attributes: { ssd } })),
    });
  });

  it('serve three values of one attribute, and the fourth app loses its constraint', () => {
    const config = configFor([...'abcd'].map((tier) => app({ id: tier, constraints: [['tier', 'IS', tier]] })));
    expect(config.nodes).toEqual([...'abc'].map((tier) => ({ attributes: { tier } })));
    expect(config.patches).toEqual([{ app: '/d', remove: ['constraints[tier:IS]'] }]);
  });
});

describe('patches', () => {
  it('leave one instance for each node, and let an upgrade replace it', () => {
    const config = configFor([onPort(31_000, { instances: 11, constraints: [['hostname', 'UNIQUE', '']] })]);
    expect(config.patches).toEqual([
      { app: '/web', set: { 'constraints[hostname:UNIQUE]': ['hostname', 'UNIQUE'] } },
      { app: '/web', set: { instances: 3, upgradeStrategy: { minimumHealthCapacity: 0.5, maximumOverCapacity: 0 } } },
    ]);
  });

  it('share the nodes among apps with the same fixed port', () => {
    const { patches } = configFor([...'abcd'].map((id) => onPort(80, { id, instances: id === 'a' ? 2 : 1 })));
    expect(patches).toMatchObject([
      { app: '/a', set: { instances: 1 } },
      { app: '/d', set: { 'container.docker.portMappings[hostPort=80].hostPort': 0 } },
      { app: ['/b', '/c'], set: { upgradeStrategy: { minimumHealthCapacity: 0 } } },
    ]);
  });

  it('leave port 80 of one node to the load balancer, if another app has a virtual host', () => {
    const labels = { HAPROXY_GROUP: 'external', HAPROXY_0_VHOST: 'shop.example.com' };
    const apps = [onPort(80, { instances: 3 }), onPort(0, { id: '/shop', labels })];
    expect(configFor(apps).patches).toMatchObject([{ app: '/web', set: { instances: 2 } }]);
    expect(check(apps, { loadBalancer: true, network: { fixedPorts: [80] } }).map(({ blocks }) => blocks)).toEqual([
      undefined,
    ]);
    expect(configFor([onPort(80, { instances: 3, labels })]).patches?.[0]?.set).not.toHaveProperty('instances');
  });

  it('free an app from a constraint that leaves too few nodes for its fixed port', () => {
    const inTier = (id: string, tier: string, port: number, instances = 1) =>
      onPort(port, { id, instances, constraints: [['tier', 'CLUSTER', tier]] });
    const freed = (app: unknown) => [{ app, remove: ['constraints[tier:CLUSTER]'] }];
    expect(configFor([inTier('/b', 'b', 81), inTier('/a', 'a', 80, 2)]).patches).toEqual(freed('/a'));
    expect(configFor([inTier('/a', 'a', 80), inTier('/b', 'b', 81), inTier('/c', 'b', 81)]).patches).toEqual(
      freed(['/b', '/c']),
    );
    expect(configFor([inTier('/a', 'a', 80), inTier('/b', 'b', 80)]).patches).toBeUndefined();
  });

  it('let an app that has its port on all nodes be upgraded', () => {
    expect(configFor([onPort(80, { instances: 3 })]).patches).toEqual([
      { app: '/web', set: { upgradeStrategy: { minimumHealthCapacity: 0.5, maximumOverCapacity: 0 } } },
    ]);
  });

  it('remove a registry login from all apps at once', () => {
    const apps = ['/a', '/b'].map((id) =>
      bridged({}, { id, fetch: [{ uri: 'https://files.example.com/docker.tar.gz' }] }),
    );
    expect(configFor(apps).patches).toEqual([
      { app: ['/a', '/b'], remove: ['fetch[uri=https://files.example.com/docker.tar.gz]'] },
    ]);
  });

  it.each([
    ['file:///etc/docker.tar.gz', { 'container.docker.forcePullImage': false }],
    ['https://files.example.com/docker.tar.gz', { 'container.docker.forcePullImage': false }],
    ['file:///root/.docker/config.json', { 'container.docker.forcePullImage': false }],
    ['file:///etc/settings.json', undefined],
  ])('turn a forced pull off only if the removed %s is a login', (uri, set) => {
    const { patches } = configFor([bridged({ forcePullImage: true }, { uris: [uri] })]);
    expect(patches).toEqual([{ app: '/web', set, remove: [`uris[${uri}]`] }]);
  });

  it("turn a pod's forced pull off with its login", () => {
    const image = { kind: 'DOCKER', id: 'web:1', forcePull: true };
    const artifacts = [{ uri: 'file:///etc/docker.tar.gz' }];
    const pod = { id: '/web', containers: [{ name: 'web', resources: { cpus: 0.1, mem: 32 }, image, artifacts }] };
    expect(configFor([pod]).patches).toMatchObject([{ set: { 'containers[name=web].image.forcePull': false } }]);
  });

  const volume = (kind: object) => ({ type: 'MESOS', volumes: [{ containerPath: 'data', mode: 'RW', ...kind }] });
  it.each([
    { constraints: [['hostname', 'like', 'box-[1-9].example.com']] },
    { ports: [10_000], portDefinitions: [{ port: 10_001 }] },
    { instances: '2', env: { WORKERS: 4 }, labels: { public: true } },
    { acceptedResourceRoles: [] },
    { role: 'production', acceptedResourceRoles: ['production'] },
    {
      container: volume({ persistent: { size: 10, type: 'mount' } }),
      upgradeStrategy: { minimumHealthCapacity: 1, maximumOverCapacity: 1 },
    },
    { container: volume({ external: { name: 'data', provider: 'dvdi' } }) },
    { gpus: 1 },
    { upgradeStrategy: { minimumHealthCapacity: 0.5 } },
    { constraints: [[]], killSelection: 'YoungestFirst' },
    { container: { type: 'MESOS', docker: { image: 'web:1', network: 'HOST', portMappings: [] } } },
    { instances: 5, constraints: [['hostname', 'GROUP_BY', '5']] },
  ])('repair %j', (fields) => {
    expect(configFor([app(fields)]).patches).not.toHaveLength(0);
  });

  it('never change an image, a command or a health check', () => {
    const apps = [bridged({ image: 'web:$TAG' }), app({ id: '/b', healthChecks: [{ intervalSeconds: '5' }] })];
    expect(parse(textFor(apps))).toBeNull();
    expect(propose(apps).unsolved.map(({ field }) => field)).toEqual([
      '/healthChecks(0)/intervalSeconds',
      'container.docker.image',
    ]);
  });
});

describe('names', () => {
  const store = (fields: object, mapping: object = {}) =>
    bridged({ portMappings: [{ containerPort: 5432, ...mapping }] }, { id: '/shop/store', ...fields });
  const aliasesFor = (env: object, target: object) => configFor([app({ env }), target]).network?.aliases;

  it.each([
    [{ DB: 'main.db.service.consul:5432' }, { env: { SERVICE_NAME: 'db' } }, 'main.db.service.consul'],
    [{ DB: 'pg://shop-store.service.eu.consul/x' }, {}, 'shop-store.service.eu.consul'],
    [{ DB_HOST: 'store' }, {}, 'store'],
  ])('lead %j to the app', (env, fields, name) => {
    expect(aliasesFor(env, store(fields))).toMatchObject({ [name]: '/shop/store' });
  });

  it('without a domain lead to all apps, if one app relies on the search domain', () => {
    expect(configFor([app({ id: '/shop/web', cmd: 'ping store-shop' }), store({})]).network?.aliases).toEqual({
      'store-shop': '/shop/store',
      'web-shop': '/shop/web',
    });
    expect(aliasesFor({ DB: 'pg://store.shop.marathon/x' }, store({}))).toEqual({
      'store.shop.marathon': '/shop/store',
    });
    expect(aliasesFor({ DATA: '/var/store-shop' }, store({}))).toBeUndefined();
  });

  it('of Consul stay within the limit of aliases, and the called ones come first', () => {
    const registered = (i: number) =>
      app({ id: `/s${i}`, instances: 0, env: { SERVICE_NAME: `s${i}`, SERVICE_TAGS: 'a,b,c,d,e,f,g,h,i' } });
    const apps = [...Array.from({ length: 110 }, (_, i) => registered(i)), app({ cmd: 'curl i.s109.service.consul' })];
    const { solved, unsolved } = propose(apps);
    const names = solved.map(({ fix }) => fix?.type === 'setting' && fix.path[2]);
    expect(names).toHaveLength(1000);
    expect(names).toEqual(expect.arrayContaining(['i.s109.service.consul', 's109.service.consul']));
    expect(unsolved).toMatchObject([{ problem: expect.stringContaining('100 names') }]);
  });

  it("lead to the load balancer if they are used with the app's service port", () => {
    const env = { DB_HOST: 'store-shop.marathon.mesos', DB_PORT: '9126' };
    const labels = { HAPROXY_0_GROUP: 'internal', HAPROXY_0_PORT: '9126' };
    expect(aliasesFor(env, store({ labels }))).toEqual({ 'store-shop.marathon.mesos': '/marathon-lb' });
  });

  it("lead to the node if they are used with the app's host port", () => {
    expect(aliasesFor({ DB: 'store.shop.marathon.mesos:31432' }, store({}, { hostPort: 31_432 }))).toEqual({
      'store.shop.marathon.mesos': 'store.shop.marathon.slave.mesos',
    });
  });

  it.each([
    ['store.service.consul', 15_432, 'store.shop.marathon.slave.mesos'],
    ['store.service.consul', 10_001, '/marathon-lb'],
    ['store', 10_001, '/marathon-lb'],
    ['store', 5432, '/shop/store'],
    ['marathon-lb-external.marathon.mesos', 10_001, '/marathon-lb'],
    ['marathon-lb.service.consul', 10_001, '/marathon-lb'],
    ['marathon-lb.marathon.autoip.dcos.thisdcos.directory', 10_001, undefined],
  ])('such as %s lead to what has the port %i', (host, port, target) => {
    const called = store({ labels: { HAPROXY_GROUP: 'internal' } }, { hostPort: 15_432, servicePort: 10_001 });
    const env = { DB: `pg://${host}:${port}` };
    expect(aliasesFor(env, called)?.[host]).toBe(target);
    expect(propose([app({ env }), called]).unsolved).toEqual([]);
  });

  it('need the load balancer only for a VIP that changes the port', () => {
    const withVip = (port: number) => configFor([store({}, { labels: { VIP_0: `/store:${port}` } })]);
    expect(withVip(5432)).toEqual({ platform: 'dcos' });
    expect(withVip(6000)).toEqual({ platform: 'dcos', loadBalancer: true });
  });

  it("of VIPs get their ports, even Marathon's, the balancer's own, and the app's service port", () => {
    const configAt = (port: number, fields = {}) =>
      configFor([store(fields, { servicePort: 10_001, labels: { VIP_0: `/store:${port}` } })]);
    const served = { platform: 'dcos', loadBalancer: true };
    expect(configAt(8080)).toEqual({ ...served, ports: { marathon: 18_080 }, network: { fixedPorts: [8080] } });
    expect(configAt(9090)).toEqual(served);
    expect(configAt(10_001, { labels: { HAPROXY_GROUP: 'internal' } })).toEqual(served);
  });

  it("are looked up in the cluster, although Docker's parameters name production's DNS server and hosts", () => {
    const parameters = [
      { key: 'dns', value: '172.17.0.1' },
      { key: 'add-host', value: 'store:10.1.2.3' },
      { key: 'add-host', value: 'self:127.0.0.1' },
    ];
    expect(configFor([bridged({ parameters }, { env: { DB_HOST: 'store' } }), store({})])).toEqual({
      network: { aliases: { store: '/shop/store' } },
      patches: ['172.17.0.1', 'store:10.1.2.3'].map((value) => ({
        app: '/web',
        remove: [`container.docker.parameters[value=${value}]`],
      })),
    });
  });

  it('of the catalog need their entry, and no alias', () => {
    const { unsolved } = propose([app({ env: { DB: 'pg://postgres.catalog.marathon.mesos/shop' } })]);
    expect(unsolved.map(({ remedy }) => remedy)).toEqual(['Run `devcluster catalog add postgres`.']);
  });

  it('that no tool can infer are examples, which are valid without their comment signs', () => {
    const text = textFor([app({ env: { A: 'http://10.1.2.3/', B: 'broker.kafka.l4lb.thisdcos.directory:9092' } })]);
    expect(parse(text)).toBeNull();
    expect(parse(text.replace(/^# /gm, ''))).toEqual({
      network: { aliases: { 'broker.kafka.l4lb.thisdcos.directory': '/APP' } },
      patches: [{ app: '/web', set: { 'env.A': 'http://APP.marathon.mesos/' } }],
    });
  });
});

it('names secrets and networks, and copies no value', () => {
  const secrets = { token: { source: 'shop/api-token' } };
  const env = { TOKEN: { secret: 'token' } };
  const networks = [{ mode: 'container', name: 'backend' }];
  expect(configFor([app({ env, secrets, networks })])).toEqual({
    secrets: { 'shop/api-token': { env: 'SHOP_API_TOKEN' } },
    network: { dockerNetworks: ['backend'] },
  });
  expect(textFor([app({ env: { DB_PASSWORD: 123_456, DBPW: 123_456 } })])).not.toContain('123456');
});

it.each([
  { env: { API: 'https://s3cret=@db.example.com' } },
  { env: { DB: 'jdbc:mysql://db.example.com/shop?password=s3cret.io:12' } },
  { env: { DB_PWD: 's3cret.io:99', PROXY_PASS: 'http://db.example.com' } },
  { env: { CREDENTIALS: 's3cret.doe:4711', DB_HOST: 'db.example.com' } },
  { cmd: 'serve --password s3cret.io:99 db.example.com:5432' },
])('copies the host but no credentials from %j', (fields) => {
  const text = textFor([app(fields)]);
  expect(text).not.toMatch(/s3cret/);
  expect(text).toContain('db.example.com');
});

it('gives a secret that begins with a digit a variable that shells can set', () => {
  const { secrets } = configFor([app({ env: { A: { secret: 'a' } }, secrets: { a: { source: '2fa-seed' } } })]);
  expect(secrets).toEqual({ '2fa-seed': { env: '_2FA_SEED' } });
});

it('names what gives an app access to this machine', () => {
  const volumes = ['RW', 'RO'].map((mode) => ({ containerPath: `/${mode}`, hostPath: `/srv/${mode}`, mode }));
  const { unsolved } = propose([app({ container: { docker: { image: 'web:1', privileged: true }, volumes } })]);
  expect(unsolved.map(({ problem }) => problem)).toEqual([
    "it can write to /srv/RW on Docker's machine",
    "it runs as root on Docker's machine",
  ]);
});

it('keeps a line break in a definition out of the file', () => {
  const constraints = [['hostname', 'CLUSTER', 'a\nruntime: docker']];
  expect(Object.keys(configFor([app({ constraints })]))).toEqual(['patches']);
});

describe('the task ports of three nodes', () => {
  const withPorts = (count: number, fields: object = {}) =>
    app({ instances: 15, portDefinitions: Array(count).fill({ port: 0 }), ...fields });
  const choose = (apps: object[], taskPorts = [100, 100, 100]) => {
    const { workloads } = parseDefinitions([toDefinitions('apps.json', apps as Json)]);
    const nodes = applyDefaults({}, 'test').nodes.map((node, i) => ({ ...node, taskPorts: taskPorts[i]! }));
    const chosen = chooseTaskPorts(workloads, nodes);
    return [chosen.nodes.map((node) => node.taskPorts), chosen.apps];
  };
  const unique = ['hostname', 'UNIQUE'];
  const numbered = Array.from({ length: 20 }, (_, i) => ({ port: 9000 + i }));
  const mappings = (hostPort: (i: number) => number) => ({
    portMappings: numbered.map((_, i) => ({ containerPort: 80 + i, hostPort: hostPort(i) })),
  });

  it.each<[string, object[], number]>([
    ['ports that fit exactly', [withPorts(10, { instances: 27 })], 100],
    ['no room for an upgrade on each node', [withPorts(10, { instances: 28 })], 300],
    ['a UNIQUE constraint', [withPorts(10, { constraints: [unique] })], 100],
    ['ports that Marathon assigns despite their numbers', [withPorts(0, { portDefinitions: numbered })], 400],
    ['required ports', [withPorts(0, { portDefinitions: numbered, requirePorts: true })], 100],
    ['required ports without numbers', [withPorts(20, { requirePorts: true })], 400],
    [
      'assigned host ports',
      [
        bridged(
          mappings(() => 0),
          { instances: 15 },
        ),
      ],
      400,
    ],
    [
      'fixed host ports',
      [
        bridged(
          mappings((i) => 9000 + i),
          { instances: 15 },
        ),
      ],
      100,
    ],
    ['an app without ports beside a large one', [withPorts(20), withPorts(0, { id: '/worker' })], 400],
  ])('suffice for %s', (_, apps, count) => {
    expect(choose(apps)).toEqual([[count, count, count], count > 100 ? ['/web'] : []]);
  });

  it('suffice on one node if a constraint may confine an app', () => {
    const confined = withPorts(5, { constraints: [unique, ['rack', 'CLUSTER']] });
    expect(choose([confined, withPorts(5, { id: '/api' })])).toEqual([
      [200, 200, 200],
      ['/web', '/api'],
    ]);
  });

  it('only grow on the nodes that have too few', () => {
    expect(choose([withPorts(10, { constraints: [['rack', 'CLUSTER']] })], [100, 500, 100])).toEqual([
      [200, 500, 200],
      ['/web'],
    ]);
  });
});

it("doesn't give a secret the variable of one that is configured", () => {
  const definitions = [
    toDefinitions('apps.json', app({ env: { KEY: { secret: 'a' } }, secrets: { a: { source: 'db/key' } } }) as Json),
  ];
  const missing = listPrerequisites(parseDefinitions(definitions).workloads);
  const config = applyDefaults({ secrets: { other: { env: 'DB_KEY' } } }, 'test');
  expect(proposeConfig(definitions, { config }, missing).solved).toMatchObject([
    { fix: { value: { env: 'DB_KEY_2' } } },
  ]);
});

it.each([
  [['dcos'], 'dcos'],
  [['other', 'dcos'], 'dcos'],
  [['other'], undefined],
])('proposes a platform for an app in the networks %j: %s', (names, platform) => {
  const networks = names.map((name) => ({ mode: 'container', name }));
  const { solved } = propose([app({ networks, container: { type: 'MESOS', docker: { image: 'web:1' } } })]);
  expect(solved.find(({ fix }) => fix?.type === 'setting' && fix.path[0] === 'platform')?.fix).toEqual(
    platform && { type: 'setting', path: ['platform'], value: platform },
  );
});
