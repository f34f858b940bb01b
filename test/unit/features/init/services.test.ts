// The servers that `init --from` proposes for apps, and the settings and patches that lead there.
import { describe, expect, it } from 'vitest';
import type { Json } from '#support/values/map-strings';
import { applyDefaults } from '../../../../src/config/defaults.ts';
import type { RawConfig } from '../../../../src/config/types.ts';
import { toDefinitions } from '../../../../src/features/definitions/definition.ts';
import { findKindByName, findKindByPort } from '../../../../src/features/diagnosis/service-kinds.ts';
import type { ComposeService } from '../../../../src/features/init/internal/compose.ts';
import { findKindByImage } from '../../../../src/features/init/internal/names.ts';
import { proposeServices, type ServiceProposal } from '../../../../src/features/init/internal/service-proposals.ts';
import type { Finding } from '../../../../src/features/preflight/types.ts';
import { parseDefinitions } from '../../../../src/features/preflight/workloads.ts';
import { app } from '../../cli/init-repository.ts';

interface Options {
  config?: RawConfig;
  others?: object[];
  /** The images of the Compose services on which /web depends, by their names. */
  peers?: Record<string, string>;
}

/** Proposes servers for the app /web with these fields. All of its addresses lead out of the cluster. */
function propose(fields: { env?: object; cmd?: string; secrets?: object }, options: Options = {}) {
  const { config = {}, others = [], peers = {} } = options;
  const document = [app('/web', undefined, fields), ...others] as Json;
  const { workloads } = parseDefinitions([toDefinitions('apps.json', document)]);
  const paths = ['cmd', ...Object.keys(fields.env ?? {}).map((name) => `env.${name}`)];
  const service = {
    environment: {},
    dependencies: Object.keys(peers),
    peers: new Map(Object.entries(peers).map(([host, image]) => [host, { image }])),
  } as unknown as ComposeService;
  return proposeServices(workloads, {
    config: applyDefaults(config, 'shop'),
    unsolved: paths.map((field) => ({ app: '/web', field }) as Finding),
    findService: ({ id }) => (id === '/web' ? service : undefined),
    composeImages: [],
  });
}

const titlesOf = (proposals: ServiceProposal[]) => proposals.map(({ title }) => title.replace("the catalog's ", ''));

/** Merges the proposed settings and patched fields into one map. */
const fixesOf = (proposals: ServiceProposal[]) =>
  Object.assign(
    {},
    ...proposals
      .flatMap(({ findings }) => findings)
      .map(({ fix }) => {
        if (fix?.type === 'setting') return { [fix.path.join(' ')]: fix.value };
        return fix?.type === 'patch' ? fix.edits.set : {};
      }),
  );

const hostOf = (entry: string) => `${entry}.catalog.marathon.mesos`;

describe('a server', () => {
  it.for<[object, string[]]>([
    [{ env: { OPTIONS: '-Dcache=a.example.com:6379 -v' } }, ['redis']],
    [{ env: { API_KEY: 'a.example.com:6379' } }, []],
    [{ env: { ES_HOST: 'a', ES_PORT: '9300' } }, []],
    [{ env: { MESOS_URL: 'http://a/service/web' } }, []],
    [{ env: { STORE_URL: 'mysql://mariadb/app' } }, ['mariadb']],
    [{ env: { STORE_URL: 'mysql://redis/app' } }, ['mysql']],
    [{ env: { SITE_HOST: 'mesos.example.com' } }, []],
    [{ env: { SITE_HOST: 'mesos.example.com:5050' } }, ["the cluster's own mesos"]],
    [{ env: { CACHE_HOST: 'redis.example.com' } }, ['redis']],
    [{ env: { REDIS_HOST: '127.0.0.1' } }, ['redis']],
    [{ env: { ZK_HOST: '127.0.0.1' } }, []],
    [{ env: { ZK_HOST: '10.0.0.1' } }, ["the cluster's own zookeeper"]],
    [{ cmd: 'serve redis:6379' }, ['redis']],
    [{ cmd: 'pull redis:70' }, []],
    [{ cmd: 'serve redis://10.0.0.1' }, []],
    [{ cmd: 'serve redis://localhost' }, []],
  ])('for %j is %j', ([fields, titles]) => {
    expect(titlesOf(propose(fields))).toEqual(titles);
  });

  it.for<[Options, boolean]>([
    [{ config: { catalog: ['redis'] } }, false],
    [{ config: { catalog: [{ entry: 'redis' }] } }, false],
    [{ config: { catalog: ['postgres'] } }, true],
    [{ config: { network: { aliases: { cache: '/other' } } } }, false],
    [{ others: [app('/cache')] }, false],
    [{ others: [app('/a', 'acme/redis')] }, false],
    [{ others: [app('/a', 'bitnami/shop-redis')] }, false],
    [{ others: [app('/a', 'acme/shop-redis', { ports: [6379] })] }, false],
    [{ others: [app('/a', 'acme/shop-redis')] }, true],
  ])('beside %j is proposed: %s', ([options, isProposed]) => {
    expect(titlesOf(propose({ env: { A: 'redis://cache' } }, options))).toEqual(isProposed ? ['redis'] : []);
  });

  it.for<[string, Record<string, string>, string?]>([
    ['DB_HOST', { a: 'postgres', b: 'redis' }, hostOf('postgres')],
    ['DB_HOST', { a: 'postgres', b: 'mysql' }],
    ['API_HOST', { a: 'postgres' }],
  ])('in %s, with the Compose services %j, is %s', ([name, peers, host]) => {
    expect(fixesOf(propose({ env: { [name]: 'x' } }, { peers }))[`env.${name}`]).toBe(host);
  });

  it.for<[string, unknown]>([
    ['postgres:13.2-alpine', { entry: 'postgres', options: { version: '13.2' } }],
    ['bitnami/postgres:13', 'postgres'],
    ['percona:8', 'mysql'],
    ['rabbitmq:3', 'rabbitmq'],
  ])('for the Compose service %s is the entry %j', ([image, entry]) => {
    expect(fixesOf(propose({}, { peers: { a: image } })).catalog).toEqual([entry]);
  });

  it("is the cluster's own at its configured port", () => {
    const env = { ZK_URL: 'zk://a/b', MESOS_URL: 'http://c' };
    expect(fixesOf(propose({ env }, { config: { ports: { zookeeper: 2182, 'mesos-master': 5055 } } }))).toEqual({
      'network aliases a': 'leader.mesos',
      'network aliases c': 'leader.mesos',
      'env.ZK_URL': 'zk://leader.mesos:2182/b',
      'env.MESOS_URL': 'http://leader.mesos:5055',
    });
  });

  it('has no optional password unless every address can take one', () => {
    expect(fixesOf(propose({ env: { A: 'redis://a' }, cmd: 'serve redis://b' }))).toEqual({
      catalog: [{ entry: 'redis', options: { password: '' } }],
      'network aliases a': 'redis',
      'network aliases b': 'redis',
      'env.A': `redis://${hostOf('redis')}:6379`,
    });
  });
});

describe('a patch', () => {
  const [postgres, redis, kafka] = ['postgres', 'redis', 'kafka'].map(hostOf);

  it.for<[Record<string, string>, string]>([
    [
      { POSTGRES_JDBC_URL: '' },
      `jdbc:postgresql://${postgres}:5432/app?user=postgres&password={{catalog.postgres.password}}`,
    ],
    [{ POSTGRES_URL: '' }, `postgresql://postgres:{{catalog.postgres.password}}@${postgres}:5432/app`],
    [{ REDIS_DATASOURCE_URL: '' }, `redis://:{{catalog.redis.password}}@${redis}:6379`],
    [{ REDIS_URL: 'a' }, redis!],
    [{ REDIS_ADDR: '' }, `${redis}:6379`],
    [{ REDIS_ADDR: '', REDIS_PORT: '1', REDIS_TLS: 'true' }, redis!],
    [{ REDIS_ADDR: '', REDIS_TLS: 'true' }, `${redis}:6379`],
    [{ KAFKA_BROKERS: 'a' }, `${kafka}:9092`],
    [{ KAFKA_HOST: 'a' }, kafka!],
    [{ A: 'amqp://a/orders' }, '{{catalog.rabbitmq.url}}'],
    [{ A: 'mysql://a/2024' }, '{{catalog.mysql.url}}'],
    [{ A: 'mysql://a/mysql' }, '{{catalog.mysql.url}}'],
  ])('changes the address in %j to %s', ([env, address]) => {
    expect(fixesOf(propose({ env }))[`env.${Object.keys(env)[0]}`]).toBe(address);
  });
});

describe('a warning', () => {
  const login =
    '/web must log in as root with the password {{catalog.mysql.password}}, which no patch can set everywhere.';
  const merged = (names: string) => `The entry mysql has one database, ${names}.`;

  it.for<[object, string[]]>([
    [{ env: { MYSQL_HOST: 'a', MYSQL_USER: 'bob' } }, [login]],
    [{ env: { MYSQL_HOST: 'a', MYSQL_PASSWORD: 'b' } }, []],
    [{ env: { A: 'mysql://a' }, cmd: 'serve mysql://a' }, [login]],
    [{ env: { A: 'mysql://a', MYSQL_HOST: 'a' } }, []],
    [{ env: { REDIS_HOST: 'a' } }, []],
    [{ env: { A: 'mysql://a/shop', B: 'mysql://a/shop' } }, []],
    [{ env: { A: 'mysql://a/one', B: 'mysql://a/two' } }, [merged('one, in place of one and two')]],
    [{ env: { A: 'mysql://a/my-shop' } }, [merged('app, in place of my-shop')]],
    [{ env: { A: 'redis://a/1', B: 'redis://a/2' } }, []],
  ])('for %j is %j', ([fields, warnings]) => {
    expect(propose(fields).map((each) => each.warnings)).toEqual([warnings]);
  });

  it("isn't needed for a Compose dependency beside a patched URL", () => {
    expect(propose({ env: { A: 'mysql://a' } }, { peers: { a: 'mysql' } })[0]?.warnings).toEqual([]);
  });
});

it.for<[Partial<Finding>, boolean]>([
  [{ field: 'env.A' }, true],
  [{ field: 'env.A', app: '/other' }, false],
  [{ field: 'env.A', kind: 'syntax' }, false],
  [{ field: 'env.B' }, false],
  [{ field: 'cmd', host: 'db.example.com' }, true],
  [{ field: 'cmd', host: 'api.example.com' }, false],
  [{ field: 'secrets[url]', kind: 'secret' }, true],
  [{ field: 'secrets[key]', kind: 'secret' }, false],
])('a proposal settles the finding %j: %s', ([finding, isSettled]) => {
  const env = { A: 'mysql://a', MYSQL_URL: { secret: 'url' }, KEY: { secret: 'key' }, CERT: { secret: 'cert' } };
  const secrets = { url: { source: 'url' }, key: { source: 'key' }, cert: { source: 'cert' } };
  const [proposal] = propose({ env, secrets, cmd: 'serve mysql://db.example.com' });
  expect(proposal?.settles({ app: '/web', kind: 'address', problem: '', ...finding } as Finding)).toBe(isSettled);
});

it('recognises a server, but neither its tools nor its clients', () => {
  const images = ['confluentinc/cp-kafka', 'mysql-server', 'kafka-consumer', 'acme/copy-to-kafka'];
  expect(images.map((image) => findKindByImage(image)?.name)).toEqual(['kafka', 'mysql', undefined, undefined]);
  expect(['KAFKA', 'KAFKA_MANAGER'].map((name) => findKindByName(name)?.name)).toEqual(['kafka', undefined]);
  expect([6379, 9000, 5050].map((port) => findKindByPort(port)?.name)).toEqual(['redis', undefined, undefined]);
});
