/** @module-tag extended */
// What `init --from` keeps of a server's address, which version it proposes, and what it leaves open.
import { readFile } from 'node:fs/promises';
import { expect, it } from 'vitest';
import { findKindByName } from '../../../../src/features/diagnosis/service-kinds.ts';
import { app, dockerfile, init } from '../init-repository.ts';

const hostOf = (entry: string) => `${entry}.catalog.marathon.mesos`;
const accept = (env: object) =>
  init({ 'web.json': app('/web', undefined, { env }) }, '--from', '.', '--build', '--accept-proposals');

function acceptWithCompose(image: string, env: object = {}) {
  const services = { web: { build: '.', depends_on: ['db'] }, db: { image } };
  const files = {
    'marathon.json': app('/web', 'acme/web', { env }),
    Dockerfile: dockerfile(),
    'docker-compose.yml': { services },
  };
  return init(files, '--from', '.', '--build', '--accept-proposals');
}

it.for<[string, string, string?]>([
  [
    'jdbc:postgresql://a/shop?currentSchema=orders&password=x@hunter2&sslkey=hunter2',
    `jdbc:postgresql://${hostOf('postgres')}:5432/shop?user=postgres&password={{catalog.postgres.password}}&currentSchema=orders`,
    'sslkey',
  ],
  [
    'mysql://a/shop?serverTimezone=Europe%2FBerlin&database=hunter2&hunter2',
    `mysql://root:{{catalog.mysql.password}}@${hostOf('mysql')}:3306/shop?serverTimezone=Europe%2FBerlin`,
    '(no key), database',
  ],
  [
    'mongodb://a,b/?replicaSet=hunter2&tls=true&maxPoolSize=5&appName=hunter2hunter2hunter2',
    `mongodb://root:{{catalog.mongodb.password}}@${hostOf('mongodb')}:27017/?authSource=admin&maxPoolSize=5`,
    'replicaSet, tls, appName',
  ],
  ['amqp://a?heartbeat=5', `amqp://rabbitmq:{{catalog.rabbitmq.password}}@${hostOf('rabbitmq')}:5672?heartbeat=5`],
  ['a:3306/shop?charset=utf8', `${hostOf('mysql')}:3306/shop?charset=utf8`],
  ['a:27017/shop', `${hostOf('mongodb')}:27017/shop`],
  ['tcp://a:5432', `tcp://${hostOf('postgres')}:5432`],
])('keeps the form and the harmless options of %s', async ([value, address, dropped]) => {
  const { config, text, stderr } = await accept({ STORE_URL: value });
  expect(config.patches).toEqual([{ app: '/web', set: { 'env.STORE_URL': address } }]);
  expect(/drop these options.*\s+\/web env.STORE_URL: (.*)/.exec(stderr)?.[1]).toBe(dropped);
  expect(text + stderr).not.toContain('hunter2');
});

it.for([
  'bob:hunter2@tcp(db.example.com:3306)/shop',
  'bob:hunter2@tcp(db.example.com)/shop?parseTime=true',
  'bob:hunter2@db.example.com/shop',
  'host=db.example.com password=hunter2',
  'Server=db.example.com;Port=3306;Pwd=a@hunter2',
  'jdbc:mysql://db.example.com/shop;password=hunter2',
  'jdbc:mysql:replication://db.example.com/shop',
  '["db.example.com:3306"]',
])('gives %s an alias and no patch, and leaves it open', async (value) => {
  const { config, text, stderr } = await accept({ MYSQL_DSN: value });
  expect(config.patches).toBeUndefined();
  expect(config.network).toEqual({ aliases: { 'db.example.com': 'mysql' }, allowed: [] });
  expect(stderr).toMatch(/may still name production's server.*\s+- \{ app: \/web, set: \{ "env.MYSQL_DSN": "VALUE"/);
  expect(text + stderr).not.toContain('hunter2');
});

it('keeps the finding of an IP address in a value of unknown form, if the cluster is open', async () => {
  const files = { 'web.json': app('/web', undefined, { env: { MYSQL_DSN: 'bob@tcp(10.1.2.3:3306)/shop' } }) };
  const { stderr } = await init(files, '--from', '.', '--accept-proposals', '--no-isolate');
  expect(stderr).toContain('10.1.2.3 leads out');
});

it('shows the version of a server, and how to choose another', async () => {
  const { stderr } = await accept({ A: 'mongodb://a' });
  expect(stderr).toMatch(/has version 8\..*\{ entry: mongodb, options: \{ version: "TAG" \} \}/);
});

it.for('postgres mysql mariadb mongodb redis rabbitmq minio opensearch kafka cassandra'.split(' '))(
  'knows the default version of %s',
  async (name) => {
    const page = await readFile(new URL(`../../../../templates/catalog/${name}/README.md`, import.meta.url), 'utf8');
    expect(findKindByName(name)?.version).toBe(/version: "?([^"\n]+)/.exec(page)![1]);
  },
);

it.for<[string, string]>([
  ['10.1', '10.4'],
  ['10.4.5', '10.4'],
  ['10.5.8', '10.5'],
  ['10.11.2', '10.11.2'],
  ['10', '10'],
])('replaces MariaDB %s by %s', async ([tag, version]) => {
  const { config, stderr } = await acceptWithCompose(`mariadb:${tag}`);
  expect(config.catalog).toEqual([{ entry: 'mariadb', options: { version } }]);
  expect(stderr.includes('too old')).toBe(tag !== version);
});

it.for<[string, string]>([
  ['mongo:3.6', 'version: "3.6"'],
  ['postgis/postgis:13-3.1', 'need PostGIS'],
])('says how the entry differs from %s', async ([image, warning]) => {
  expect((await acceptWithCompose(image)).stderr).toContain(warning);
});

it.for<[string, string]>([
  ['bitnami/postgresql:11', 'Compose runs postgresql:11, but the proposed postgres 17.9 is another major version.'],
  ['redis:5.0-alpine', '{ entry: redis, options: { version: "5.0" } }'],
  ['wurstmeister/kafka:2.13-2.8.1', 'kafka 3.9.1 is another major version'],
  ['elasticsearch:2.4', 'Compose runs elasticsearch:2.4, but the proposed opensearch 3.5.0 is another product.'],
  ['percona', 'mysql 8.4.10 is another product'],
  ['mysql:5.7', 'mysql:5.7 has no image for arm64'],
])('warns of the entry that replaces %s', async ([image, warning]) => {
  expect((await acceptWithCompose(image)).stderr).toContain(warning);
});

it.for([
  'postgres:11',
  'bitnami/postgresql:17.2.0',
  'mysql:8',
  'mongo:8.0',
  'redis',
  'opensearchproject/opensearch:3',
  'confluentinc/cp-kafka:7.9.0',
  'kafka:2.13-3.9.0',
  'zookeeper:3.4',
  'bitnami/minio:2024.1.1',
])("doesn't warn of what replaces %s", async (image) => {
  const { stderr } = await acceptWithCompose(image);
  expect(stderr).toContain('Proposed: ');
  expect(stderr).not.toMatch(/Compose runs|arm64/);
});

it.for([[[]], [['--build']]])(
  'warns of the version in a Compose file that has only servers, with %j',
  async ([more]) => {
    const files = {
      'marathon.json': app('/web', undefined, { env: { DB: 'postgres://db/shop' } }),
      'docker-compose.yml': { services: { cache: { image: 'redis:5' }, db: { image: 'postgres:11' } } },
    };
    const { stderr } = await init(files, '--from', '.', ...more!);
    expect(stderr.match(/Compose runs \S+/g)).toEqual(['Compose runs postgres:11,']);
    expect(stderr).toContain('options: { version: "11" }');
  },
);

it("doesn't warn of the version in a deeper Compose file", async () => {
  const files = {
    'marathon.json': app('/web', undefined, { env: { DB: 'postgres://db/shop' } }),
    'docker-compose.yml': { services: { db: { image: 'postgres:17' } } },
    'legacy/docker-compose.yml': { services: { db: { image: 'postgres:9.6' } } },
  };
  const { stderr } = await init(files, '--from', '.');
  expect(stderr).toContain('Proposed: ');
  expect(stderr).not.toContain('Compose runs');
});

it('proposes only one of MySQL and MariaDB for a host', async () => {
  const env = { A: 'jdbc:mariadb://db/app', B: 'mysql://db/app' };
  expect((await accept(env)).config.catalog).toEqual(['mariadb']);
  expect((await acceptWithCompose('mysql', env)).config.catalog).toEqual(['mysql']);
  expect((await acceptWithCompose('mariadb', { MYSQL_HOST: 'db.example.com' })).config.catalog).toEqual(['mariadb']);
});
