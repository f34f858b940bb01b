// Runs `init --from` for apps that expect a server or a build step, and reads what it proposes.
// biome-ignore-all lint/suspicious/noTemplateCurlyInString: The files are templates for a shell.
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { parse } from 'yaml';
import { noProgress } from '#support/logging/progress';
import { loadConfig } from '../../../../src/config/load.ts';
import { findKindByName } from '../../../../src/features/diagnosis/service-kinds.ts';
import { readDefinitions } from '../../../../src/features/loading/read.ts';
import { app, createRepository, dockerfile, type Files, init, initIn } from '../../cli/init-repository.ts';

const search = ['--from', '.', '--build'];
const accept = (files: Files) => init(files, ...search, '--accept-proposals');
const web = (env: object, fields: object = {}) => ({ 'web.json': app('/web', undefined, { env, ...fields }) });
const hostOf = (entry: string) => `${entry}.catalog.marathon.mesos`;
const [postgres, redis] = [hostOf('postgres'), hostOf('redis')];
const toFields = (env: object) =>
  Object.fromEntries(Object.entries(env).map(([name, value]) => [`env.${name}`, value]));

describe('an app that expects a server', () => {
  it.for([
    {
      env: { DATABASE_URL: 'postgres://bob:hunter2@10.1.2.3:6432/shop?sslmode=require' },
      entry: { entry: 'postgres', options: { database: 'shop' } },
      set: { DATABASE_URL: `postgres://postgres:{{catalog.postgres.password}}@${postgres}:5432/shop?sslmode=disable` },
    },
    {
      env: { DB_HOST: 'db.example.com', DB_PORT: '5432', DB_USER: 'bob', DB_PASS: 'hunter2', APP_NAME: 'a', USER: 'b' },
      entry: 'postgres',
      set: { DB_HOST: postgres, DB_PORT: '5432', DB_USER: 'postgres', DB_PASS: '{{catalog.postgres.password}}' },
    },
    {
      env: { PGHOST: '${PGHOST}', PGPASSWORD: '${PGPASSWORD}', PGDATABASE: 'shop' },
      entry: { entry: 'postgres', options: { database: 'shop' } },
      set: { PGHOST: postgres, PGPASSWORD: '{{catalog.postgres.password}}', PGDATABASE: 'shop' },
    },
    {
      env: { SPRING_DATASOURCE_URL: 'jdbc:mysql://db/app?password=hunter2', SPRING_DATASOURCE_USERNAME: 'bob' },
      entry: 'mysql',
      set: {
        SPRING_DATASOURCE_URL: `jdbc:mysql://${hostOf('mysql')}:3306/app?user=root&password={{catalog.mysql.password}}`,
        SPRING_DATASOURCE_USERNAME: 'root',
      },
    },
    {
      env: { CACHE: 'rediss://:hunter2@cache.example.com:6380/2' },
      entry: 'redis',
      set: { CACHE: `redis://:{{catalog.redis.password}}@${redis}:6379/2` },
    },
    {
      env: { REDIS_HOST: 'localhost' },
      entry: { entry: 'redis', options: { password: '' } },
      set: { REDIS_HOST: redis },
    },
    {
      env: { STORE: 'mongodb+srv://bob:hunter2@a.example.com/notes' },
      entry: 'mongodb',
      set: { STORE: `mongodb://root:{{catalog.mongodb.password}}@${hostOf('mongodb')}:27017/notes?authSource=admin` },
    },
    {
      env: { MONGO_HOST: 'a.example.com', MONGO_PASSWORD: 'hunter2' },
      entry: { entry: 'mongodb', options: { password: '' } },
      set: { MONGO_HOST: hostOf('mongodb'), MONGO_PASSWORD: '' },
    },
    {
      env: { BOOTSTRAP_SERVERS: 'a.example.com:9092,b.example.com:9092' },
      entry: 'kafka',
      set: { BOOTSTRAP_SERVERS: `${hostOf('kafka')}:9092` },
    },
    {
      env: { AMQP_URL: '${AMQP_URL}' },
      entry: 'rabbitmq',
      set: { AMQP_URL: '{{catalog.rabbitmq.url}}' },
    },
    {
      env: { MYSQL_HOST: 'a', DB_USER: 'bob', MYSQL_ROOT_PASSWORD: 'hunter2', DB_SSL: 'true' },
      entry: 'mysql',
      set: {
        MYSQL_HOST: hostOf('mysql'),
        DB_USER: 'root',
        MYSQL_ROOT_PASSWORD: '{{catalog.mysql.password}}',
        DB_SSL: 'false',
      },
    },
    {
      env: { DB_WRITE_HOST: 'a', DB_READ_HOST: 'b', DB_PORT: '5432' },
      entry: 'postgres',
      set: { DB_WRITE_HOST: postgres, DB_READ_HOST: postgres, DB_PORT: '5432' },
    },
    {
      env: { RABBITMQ_HOST: 'a', RABBITMQ_VHOST: '/prod', RABBITMQ_NODES: '3' },
      entry: 'rabbitmq',
      set: { RABBITMQ_HOST: hostOf('rabbitmq'), RABBITMQ_VHOST: '/' },
    },
    {
      env: { PUBLICATIONS_DB: 'jdbc:postgresql://a/shop?password=P@ss/hunter2' },
      entry: { entry: 'postgres', options: { database: 'shop' } },
      set: {
        PUBLICATIONS_DB: `jdbc:postgresql://${postgres}:5432/shop?user=postgres&password={{catalog.postgres.password}}`,
      },
    },
    {
      env: { PG_HOST: 'a', PG_DB: '{{env.DB_PASSWORD}}', OTHER: 'postgres://a/{{env.NO_COLOR}}' },
      entry: 'postgres',
      set: { PG_HOST: postgres, PG_DB: 'app', OTHER: '{{catalog.postgres.url}}' },
    },
    {
      env: { ES_URL: 'https://a.example.com/token/hunter2' },
      entry: 'opensearch',
      set: { ES_URL: `http://${hostOf('opensearch')}:9200` },
    },
    { env: { FIND: 'zk://10.0.0.1:2181,10.0.0.2:2181/mesos' }, set: { FIND: 'zk://leader.mesos:2181/mesos' } },
    {
      env: { KAFKA_ZOOKEEPER_CONNECT: 'a.example.com:2181/k' },
      set: { KAFKA_ZOOKEEPER_CONNECT: 'leader.mesos:2181/k' },
    },
    { env: { MESOS_MASTER: 'https://m.example.com:5050' }, set: { MESOS_MASTER: 'http://leader.mesos:5050' } },
  ])('is led there from $env', async ({ env, entry, set }) => {
    const { config, text, stdout, stderr } = await accept(web(env));
    expect(config.catalog).toEqual(entry && [entry]);
    expect(config.patches).toEqual([{ app: '/web', set: toFields(set) }]);
    expect(text + stderr).not.toMatch(/hunter2|bob|APP\b|from-the-shell/);
    expect(stdout).not.toContain('for the secrets');
  });

  it.for([
    { KAFKA_REST_URL: 'http://rest.example.com' },
    { REDIS_URL: 'https://redis.example.com' },
    { SHOP_URL: 'https://shop.example.es' },
    { API_HOST: 'api.mesos.example.com' },
    { DB_HOST: 'db.example.com' },
    { ZK: 'zk://leader.mesos:2181/mesos' },
    { KAFKA_ADVERTISED_HOST: '10.0.0.1' },
    { REDIS_TIMEOUT: '5', KAFKA_OBSERVERS: 'a', KAFKA_SERVER: 'false' },
    { SITE_URL: 'https://es.example.org', PG_API_HOST: 'a', AWS_ELASTIC_BEANSTALK_URL: 'https://a.example.com' },
    { ES_HOST: 'a', ES_PORT: '9300' },
    { MESOS_URL: 'https://dcos.example.com/service/web' },
  ])('is not suspected in %j', async (env) => {
    const { config, stderr } = await accept(web(env));
    expect([config.catalog, config.patches]).toEqual([undefined, undefined]);
    expect(stderr).not.toContain('Proposed');
  });

  it.for([
    ['its image', app('/cache', 'bitnami/redis:7'), '10.0.0.1'],
    ['its name', app('/cache', 'registry.example.com/team/store'), 'cache.marathon.mesos'],
  ] as const)('gets no proposal if another app provides it by %s', async ([, provider, REDIS_HOST]) => {
    expect((await accept({ ...web({ REDIS_HOST }), 'cache.json': provider })).config.catalog).toBeUndefined();
  });

  it('keeps an id that a variable of the shell is a part of', async () => {
    const { config } = await accept(web({ R: 'redis://r' }, { id: '/web{{env.NO_COLOR}}' }));
    expect(config.patches?.[0]?.app).toBe('/web1');
  });

  it('gets a proposal although an image is named after the server', async () => {
    const { config } = await accept({ ...web({ R: 'redis://r' }), 'job.json': app('/job', 'acme/backup-redis') });
    expect(config.catalog).toEqual(['redis']);
  });

  it('is told that two databases become one, and that a Compose file is unreadable', async () => {
    const { stderr } = await accept({ ...web({ A: 'mysql://db/a', B: 'mysql://db/b' }), 'compose.yml': 'a:\n\tb: [' });
    expect(stderr).toContain('one database, a, in place of a and b');
    expect(stderr).toContain('compose.yml: a Compose file that is invalid');
  });

  it('gets an alias for a name in its command, and the entry takes that port', async () => {
    const { config, stderr } = await accept(web({}, { cmd: 'serve --db postgres://db.example.com:6432/app' }));
    expect(config).toMatchObject({
      catalog: [{ entry: 'postgres', options: { port: 6432 } }],
      network: { aliases: { 'db.example.com': 'postgres' } },
    });
    expect(stderr).toContain('/web must log in as postgres');
  });

  it('gets an alias for a host that an option names', async () => {
    const { config } = await accept(web({}, { cmd: 'serve --redis-host a.example.com --db-host=b.example.com' }));
    expect(config.network).toEqual({
      allowed: [],
      aliases: { 'a.example.com': 'redis' },
    });
  });

  it("gets the kind, the version and the variables' names from a Compose file, but not its password", async () => {
    const environment = { STORE_HOST: 'db', STORE_PASSWORD: 'hunter2' };
    const services = {
      web: { build: '.', environment, depends_on: ['db', 'q'] },
      db: { image: 'postgres:13-alpine' },
      q: { image: 'redis' },
    };
    const { config } = await accept({ ...web({}), Dockerfile: dockerfile('COPY . .'), 'compose.yml': { services } });
    expect(config).toMatchObject({
      catalog: [
        { entry: 'postgres', options: { version: '13' } },
        { entry: 'redis', options: { password: '' } },
      ],
      network: { aliases: { db: 'postgres', q: 'redis' } },
      patches: [
        { app: '/web', set: toFields({ STORE_HOST: postgres, STORE_PASSWORD: '{{catalog.postgres.password}}' }) },
      ],
    });
  });

  it("is patched in a pod's container", async () => {
    const resources = { cpus: 0.1, mem: 32 };
    const containers = [
      { name: 'main', resources, exec: { command: { shell: 'a' } }, environment: { R: 'redis://r' } },
    ];
    const { config } = await accept({ 'pod.json': { id: '/pod', containers } });
    expect(config.patches?.[0]?.set).toEqual({
      'containers[name=main].environment.R': `redis://:{{catalog.redis.password}}@${redis}:6379`,
    });
  });

  it('no longer needs the secret that the patch replaces', async () => {
    const secrets = { url: { source: 'shop/db' }, key: { source: 'shop/key' } };
    const { config } = await accept(web({ POSTGRES_URL: { secret: 'url' }, KEY: { secret: 'key' } }, { secrets }));
    expect(Object.keys(config.secrets ?? {})).toEqual(['shop/key']);
  });

  it("is warned of another framework's name, but not of a Java package", async () => {
    const { stderr } = await init(web({}, { cmd: 'run org.apache.mesos app.prod.mesos --at=node-0.hdfs.mesos' }));
    expect(stderr).toContain('node-0.hdfs.mesos');
    expect(stderr).not.toMatch(/org\.apache|app\.prod/);
  });
});

it.for(['postgres', 'mysql', 'mariadb', 'mongodb', 'redis', 'rabbitmq', 'minio', 'opensearch', 'kafka', 'cassandra'])(
  'proposes the port and the login that the entry %s has',
  async (name) => {
    const readme = await readFile(
      join(import.meta.dirname, '../../../../templates/catalog', name, 'README.md'),
      'utf8',
    );
    const { port, user } = findKindByName(name)!;
    const { options } = parse(readme.split('---')[1]!);
    expect([options.port, options.password]).toEqual([port, user && '(random)']);
    if (user) expect(readme).toMatch(new RegExp(`//${user}:|access key \`${user}\``));
  },
);

describe('consent', () => {
  const files = {
    ...web({ DB_HOST: 'db.example.com', DB_PORT: '5432', DB_PASSWORD: '${SHOP_PASSWORD}' }),
    Dockerfile: dockerfile('COPY target/web.jar /'),
    'pom.xml': '<project><artifactId>web</artifactId></project>',
  };

  it("isn't given by --yes, so proposals are only printed and written as comments", async () => {
    const { config, stdout, stderr } = await init(files, ...search, '--yes', '--json', '--no-isolate');
    expect([config.catalog, config.patches, config.network?.aliases]).toEqual([undefined, undefined, undefined]);
    expect(config.build).toEqual([{ app: '/web', context: '.' }]);
    expect(stderr).toMatch(/Proposed: a build step for \/web\n {2}before: .*mvn/);
    expect(stderr).toContain("Proposed: the catalog's postgres");
    expect(JSON.parse(stdout)).toMatchObject({
      findings: [{ field: 'env.DB_HOST', remedy: expect.stringContaining('uncomment its proposed lines') }],
      proposals: [{ active: false }, { active: false }],
    });
  });

  it('is given by uncommenting them, which has the same result as the option', async () => {
    const [{ text }, accepted] = [await init(files), await accept(files)];
    expect(parse(text.replace(/\n# (?!strict|worktrees)/g, '\n'))).toEqual(accepted.config);
    expect(accepted.config.build?.[0]?.before).toContain('mvn');
  });

  it("can't activate a target of make", async () => {
    const Makefile = 'image: bin/web\n\tdocker build -t code .\n\nbin/web:\n\t./compile\n';
    const { config, text } = await accept({ ...files, Dockerfile: dockerfile('COPY bin/web /'), Makefile });
    expect(config.catalog).toEqual(['postgres']);
    expect(config.build?.[0]?.before).toBeUndefined();
    expect(text).toMatch(/^# +before: .*make/m);
  });

  it("can't activate a Maven build that runs Docker itself", async () => {
    const { config, text } = await accept({
      ...files,
      'pom.xml': '<project><executable>docker</executable></project>',
    });
    expect([config.build?.[0]?.before, text]).toEqual([undefined, expect.stringContaining('before: "mvn')]);
  });

  it("leaves a warning for a file that no step creates, such as a workspace's", async () => {
    const { stderr } = await accept({
      ...files,
      Dockerfile: dockerfile('COPY target/web.jar ui/dist /'),
      'package.json': { workspaces: ['ui'] },
      'ui/package.json': { scripts: { build: 'tsc' } },
    });
    expect(stderr).toContain('\n  Dockerfile: ui/dist\n');
  });

  it('needs --from', async () => {
    expect(await init(files, '--accept-proposals')).toMatchObject({ code: 2, text: '' });
  });
});

describe("the shell's variable", () => {
  const read = async (env: object, fields = {}) => {
    const cwd = await createRepository(web(env, fields));
    await initIn(cwd, [...search, '--accept-proposals']);
    const { config } = await loadConfig({ cwd, env: {} });
    const context = { cwd, env: {}, progress: noProgress, signal: new AbortController().signal };
    return readDefinitions(context, { paths: config.apps, local: config });
  };
  const database = { MYSQL_HOST: 'db', MYSQL_PASSWORD: '${DB_SECRET}' };

  it("needn't be set if patches replace all its fields", async () => {
    expect(await read(database)).toHaveLength(1);
    expect(await read(database, { id: undefined })).toHaveLength(1);
  });

  it('is asked for while the patch that replaces it is a comment', async () => {
    expect((await init(web(database))).stdout).toContain('Set DB_SECRET for the secrets');
  });

  it.for(['DB_SECRET', 'API_TOKEN'])('must be set if %s stands in another field', async (name) => {
    await expect(read({ ...database, OTHER_TOKEN: `\${${name}}` })).rejects.toThrow(`${name}, which isn't set`);
  });
});

describe('the runtime', () => {
  const files = { ...web({}), Dockerfile: dockerfile('COPY . .') };

  it('is Docker unless --runtime was given', async () => {
    const results = [await init(files), await init(files, ...search, '--runtime', 'auto'), await init(web({}))];
    expect(results.map(({ config }) => config.runtime)).toEqual(['docker', 'auto', 'docker']);
  });
});
