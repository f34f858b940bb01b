import { describe, expect, it } from 'vitest';
import { findAddresses, findAddressesInVariable } from '../../../../src/features/preflight/find-addresses.ts';
import { formatFindings } from '../../../../src/features/preflight/findings.ts';
import { app, bridged, check, propose } from './check.ts';

const summarize = (...args: Parameters<typeof check>) =>
  check(...args).map(({ app: id, field, problem }) => `${id} ${field}: ${problem}`);

const pod = (container: object, fields: object = {}) => ({
  id: '/pod',
  containers: [
    { name: 'main', exec: { command: { shell: 'serve' } }, resources: { cpus: 0.1, mem: 32 }, ...container },
  ],
  ...fields,
});

it('finds nothing in ordinary definitions', () => {
  const env = {
    DB_HOST: 'db.shop.marathon.mesos',
    DB_PORT: '5432',
    SELF: 'http://localhost:8080/',
    BIND: '0.0.0.0',
    ZK: 'zk://leader.mesos:2181/app',
    ADMIN_ADDRESS: 'admin@example.com',
    APP_VERSION: '1.2.3.4',
    TRUSTED: '10.0.0.0/8',
  };
  const apps = [
    app({ env, instances: 3, constraints: [['hostname', 'UNIQUE']], acceptedResourceRoles: ['*'] }),
    app({
      id: '/job',
      cmd: 'chown 1000:1000 . && date +%H:%M && java -cp a.jar:b.jar org.apache.mesos http://$HOST:$PORT0',
    }),
    app({ id: '/shop/db', cmd: 'postgres -p 5432' }),
    app({ id: '/paused', instances: 0, cpus: 100 }),
    pod({ endpoints: [{ name: 'http', hostPort: 0 }] }),
  ];
  expect(summarize(apps)).toEqual([]);
});

it.each([
  [
    bridged({ portMappings: [{ containerPort: 80, hostPort: 31000 }] }),
    'container.docker.portMappings[hostPort=31000].hostPort: no node offers the host port 31000',
  ],
  [app({ requirePorts: true, ports: [7000] }), 'ports: no node offers the host port 7000'],
  [app({ acceptedResourceRoles: ['slave_public'] }), 'acceptedResourceRoles: no node has the role slave_public'],
  [app({ acceptedResourceRoles: ['batch'] }), 'acceptedResourceRoles: Marathon rejects the roles batch for this app'],
  [
    app({ container: { type: 'MESOS', volumes: [{ containerPath: 'data', mode: 'RW', persistent: { size: 1 } }] } }),
    'role: persistent volumes need a role other than *',
  ],
  [app({ mem: 5000 }), 'mem: it needs 5000 MB of memory, no node has more than 4096'],
  [app({ cpus: 3, instances: 4 }), 'instances: only 3 of its 4 instances fit on the nodes'],
  [
    app({ constraints: [['tier', 'CLUSTER', 'blue']] }),
    'constraints[tier:CLUSTER]: no node satisfies `tier CLUSTER blue`',
  ],
  [
    app({ instances: 7, constraints: [['hostname', 'MAX_PER', '2']] }),
    'constraints[hostname:MAX_PER]: `hostname MAX_PER 2` allows only 6 of its 7 instances on these nodes',
  ],
  [
    app({ constraints: [['hostname', 'UNIQUE', '']] }),
    'constraints[0]: Marathon 1.11 rejects ["hostname","UNIQUE",""]',
  ],
  [
    bridged({ network: 'USER' }, { ipAddress: { networkName: 'dcos' } }),
    'ipAddress.networkName: Docker has no network dcos',
  ],
  [app({ uris: ['file:///opt/app.zip'] }), 'uris[file:///opt/app.zip]: nodes have no file /opt/app.zip'],
  [app({ env: { A: { secret: 'a' } }, secrets: { a: { source: 'db' } } }), "secrets[a]: there is no secret 'db'"],
  [app({ uris: ['s3a://key:secret@bucket/app.zip'] }), "uris: nodes can't fetch s3a:// URIs"],
  [bridged({ image: 'web:$TAG' }), 'container.docker.image: nothing replaces $TAG'],
  [app({ env: { DB: 'pg://me:pw@10.1.2.3/x' } }), 'env.DB: 10.1.2.3 leads out of the cluster, perhaps to production'],
  [app({ cmd: 'serve --db db.marathon.mesos' }), 'cmd: no app that is deployed has the name db.marathon.mesos'],
  [app({ labels: { HAPROXY_GROUP: 'external' } }), 'labels: nothing serves its HAPROXY_ labels'],
])('reports the field of %j', (definition, finding) => {
  expect(summarize([definition])).toEqual([`/web ${finding}`]);
});

it('reports a Docker parameter that the agent rejects', () => {
  const [finding] = check([bridged({ parameters: [{ key: 'restart', value: 'always' }] })]);
  expect(finding).toMatchObject({ field: 'container.docker.parameters[key=restart]', blocks: 'launch' });
});

it("removes a log driver that needs production's log service, with its options", () => {
  const logging = (driver: string, ...options: string[]) =>
    bridged({
      parameters: [{ key: 'log-driver', value: driver }, ...options.map((value) => ({ key: 'log-opt', value }))],
    });
  const removed = (definition: object) =>
    propose([definition]).solved.flatMap(({ fix }) => (fix?.type === 'patch' ? fix.edits.remove : []));
  const [driver, options] = ['log-driver', 'log-opt'].map((key) => `container.docker.parameters[key=${key}]`);
  const gelf = logging('gelf', 'gelf-address=udp://logs.example.com:12201', 'tag=web');

  expect(summarize([gelf], { engine: 'mesos' })).toEqual([
    `/web ${driver}: the log driver gelf sends the output out of the cluster, perhaps to production`,
  ]);
  expect([removed(gelf), propose([gelf]).unsolved]).toEqual([[driver, options], []]);
  expect(removed(logging('fluentd'))).toEqual([driver]);
  expect(check([logging('json-file', 'max-size=1m')])).toEqual([]);
});

it('reports all problems of an app that Marathon would reject', () => {
  const definition = app({ id: '/$STAGE/web', mem: 9000, constraints: [['hostname', 'unique']], env: { WORKERS: 2 } });
  expect(check([definition]).map(({ kind }) => kind)).toEqual(['syntax', 'syntax', 'variable', 'resources']);
});

it('checks pods, and apps in groups', () => {
  const scheduling = { placement: { constraints: [{ fieldName: 'rack', operator: 'IS', value: 'a' }] } };
  const group = { id: '/shop', apps: [app({ id: 'web', cpus: 9 })] };
  expect(summarize([pod({ endpoints: [{ name: 'http', hostPort: 81 }] }, { scheduling }), group])).toEqual([
    '/pod scheduling.placement.constraints[fieldName=rack]: no node satisfies `rack IS a`',
    '/shop/web cpus: it needs 9 cpus, no node has more than 4',
    '/pod containers[name=main].endpoints[hostPort=81].hostPort: no node offers the host port 81',
  ]);
});

it('reports apps that only together exceed the cluster, and counts the public role apart', () => {
  const large = (id: string, fields = {}) => app({ id, mem: 4000, instances: 2, ...fields });
  expect(summarize([large('/a'), large('/b')])).toEqual([
    '/b mem: 2 apps together need 16000, but the cluster has 12288',
  ]);
  const publicApp = large('/b', { acceptedResourceRoles: ['slave_public'] });
  expect(summarize([large('/a'), publicApp], { platform: 'dcos' })).toEqual([]);
});

it("doesn't judge resources that the user has given to the agents directly", () => {
  const components = { 'mesos-agent': { env: { MESOS_RESOURCES: 'cpus:64;ports:[80-90]' } } };
  expect(summarize([app({ cpus: 32, requirePorts: true, ports: [80] })], { components })).toEqual([]);
});

it('names the setting once, with the ports of all apps and those that it has', () => {
  const apps = [7001, 7000].map((port) => app({ id: `/p${port}`, requirePorts: true, ports: [port] }));
  expect(formatFindings(check(apps, { network: { fixedPorts: [6000] } }))).toEqual([
    [
      'apps.json: /p7001: ports: no node offers the host port 7001',
      '  apps.json: /p7000: ports: no node offers the host port 7000',
      '  Add `network: {fixedPorts: [6000, 7000, 7001]}` to devcluster.yml (merge it if `network` exists), and run `devcluster up`.',
    ].join('\n'),
  ]);
});

describe('addresses', () => {
  it('are reported if they are aliases of apps that nobody deploys', () => {
    const aliases = { db: '/store', lb: '/marathon-lb', self: 'web' };
    expect(summarize([app({ cmd: 'serve http://db http://lb http://self' })], { network: { aliases } })).toEqual([
      "/web cmd: db is an alias of /store, which isn't deployed",
      "/web cmd: lb is an alias of /marathon-lb, which isn't deployed",
    ]);
  });

  it('are reported if their server has made way for an app', () => {
    const config = { ports: { marathon: 18_080 }, network: { fixedPorts: [8080] } };
    expect(summarize([app({ cmd: 'serve marathon.mesos:8080 http://leader.mesos:5050' })], config)).toEqual([
      "/web cmd: the cluster's marathon has moved from port 8080 to 18080",
    ]);
  });

  it.each([
    ['jdbc:mysql://db.example.com:3306/main?user=a', ['db.example.com:3306']],
    ['mongodb://me:p@ss@a.example.com:1001,b.example.com:1002/db', ['a.example.com:1001', 'b.example.com:1002']],
    ['--broker=kafka.service.consul -Dzk=10.0.0.1:2181', ['kafka.service.consul:undefined', '10.0.0.1:2181']],
    ['me:secret@tcp(db.internal:3306)/main', ['db.internal:3306']],
    ['file:///etc/app.conf unix:///run/app.sock ./run.sh app.js 12:30', []],
  ])('are found in %s', (text, expected) => {
    expect(findAddresses(text).map(({ host, port }) => `${host}:${port}`)).toEqual(expected);
  });

  it('get their port from the matching variable', () => {
    expect(findAddressesInVariable('db_host', { db_host: 'DB', db_port: '5432' })).toEqual([
      { host: 'db', port: 5432, isCertain: false },
    ]);
  });

  it('never show the credentials of a URL', () => {
    const env = { A: 'https://me:hunter2@api.example.com/?token=hunter2', DB_PASSWORD: 'hunter2.example.com:1234' };
    const findings = check([app({ env })]);
    expect(findings).toHaveLength(1);
    expect(JSON.stringify(findings)).not.toContain('hunter2');
  });
});

const balanced = (labels: object, fields: object = {}) =>
  app({ labels: { HAPROXY_GROUP: 'external', ...labels }, ...fields });

it.each([
  ['Add the label "HAPROXY_GROUP": "external"', app({ labels: { HAPROXY_0_VHOST: 'shop.test' } })],
  ["Rename the label after its port's position", balanced({ HAPROXY_1_VHOST: 'shop.test' })],
  ['listens to `portDefinitions`', balanced({ HAPROXY_0_VHOST: 'shop.test' }, { portDefinitions: [] })],
  ["Correct the label's name", balanced({ HAPROXY_VHOST: 'shop.test' })],
  ["Correct the label's value", balanced({ HAPROXY_0_MODE: 'htp' })],
  ['as in "VIP_0": "/db:5432"', app({ portDefinitions: [{ port: 0, labels: { VIP_0: 'db' } }] })],
  ['Add {"port": 80} to `portDefinitions`', app({ healthChecks: [{ protocol: 'TCP', port: 80 }] })],
  ['Use a port other than 53', app({ healthChecks: [{ protocol: 'TCP', port: 53 }] })],
  ['Use marathon.mesos:18080', app({ cmd: 'serve marathon.mesos:8080' })],
])('names the edit in a remedy: %s', (edit, definition) => {
  const config = { loadBalancer: true, ports: { marathon: 18_080 }, network: { fixedPorts: [8080] } };
  expect(check([definition], config).map(({ remedy }) => remedy)).toContainEqual(expect.stringContaining(edit));
});
