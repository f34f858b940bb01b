import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { quoteShellWord } from '#support/processes/shell-quoting';
import {
  findDatabaseHosts,
  guessDatabaseHosts,
} from '../../../../../../src/features/jobs/internal/database-hosts/index.ts';

it.each([
  ['DATABASE_URL', 'postgres://shop:pw@DB.example.com/shop', 'db.example.com'],
  ['STORE', 'postgresql+psycopg2://shop:p/w@x@db/shop', 'db'],
  ['STORE', 'jdbc:mysql://db/shop?user=anna@example.com', 'db'],
  ['STORE', 'mongodb://localhost:27018,b:27018/shop', 'localhost b'],
  ['STORE', 'postgres://[2001:db8::1]:5000/shop', '2001:db8::1'],
  ['DATABASE_URL', 'postgres:///shop?host=db', 'db'],
  ['STORE', 'host=db dbname=shop password=a.b.c', 'db'],
  ['STORE', 'shop:pw@tcp(db:3307)/shop', 'db'],
  ['STORE', 'jdbc:oracle:thin:@db:1600:shop', 'db'],
  ['STORE', 'jdbc:sqlserver://db;databaseName=shop', 'db'],
  ['STORE', '192.0.2.1:5432', '192.0.2.1'],
  ['ConnectionStrings__Default', 'Server=tcp:db,1433;User Id=sa', 'db'],
  ['PGHOST', 'db', 'db'],
  ['DB_HOST_2', 'db.', 'db'],
  ['DB_MASTER', 'db.example.com', 'db.example.com'],
  ['ELASTICSEARCH_URL', 'https://search.example.com', 'search.example.com'],
  ['JAVA_OPTS', '-Xmx1g -Ddb.host=db -Dmail.host=mail', 'db'],
  ['SETTINGS', '{"database":{"host":"db"}}', 'db'],
  ['The command', 'psql -h db -f schema.sql', 'db'],
  ['The command', 'psql "$DATABASE_URL" -f db/schema.sql', ''],
  ['The command', 'pg_restore -hdb dump', 'db'],
  ['DB_URL', 'shop:pw@db:3306/shop?useSSL=false', 'db'],
  ['DB_DSN', 'shop:pw@(db:3306)/shop?parseTime=true', 'db'],
  ['DB_HOST_WRITE', '"db"', 'db'],
  ['MONGO_HOSTS', '["a:27017", "b"]', 'a b'],
  ['SETTINGS', '{"db": {"host": "a", "port": 5432}}', 'a'],
  ['STORE', 'jdbc:sqlserver://;serverName=db', 'db'],
  ['STORE', `postgres://\${HOST:-db}/shop`, 'db'],
  ['LIQUIBASE_CHANGELOG', 'db.changelog-master.yaml', ''],
  ['MONGO_AUTH_SOURCE', 'admin', ''],
  ['POSTGRES_HOST_AUTH_METHOD', 'trust', ''],
  ['TMDB_API_URL', 'https://films.example.com', ''],
  ['SENTRY_DSN', 'https://key@errors.example.com/1', ''],
  ['PAYMENTS_URL', 'https://pay.example.com', ''],
  ['DATABASE_URL', 'sqlite:///shop.db', ''],
  ['DATABASE_URL', 'jdbc:h2:mem:shop', ''],
  ['PGHOST', '/run/postgresql', ''],
  ['DB_NAME', 'shop', ''],
  ['DB_PASSWORD', 'a.b.c:5432', ''],
  ['DB_DRIVER', 'org.postgresql.Driver', ''],
  ['DB_CONNECTION_STRING', 'db.example.com/orcl', 'db.example.com'],
  ['ORACLE_DSN', 'db/orcl', 'db'],
  ['ORACLE_DSN', '//db.example.com/orcl', 'db.example.com'],
  ['MONGODB', 'db.example.com/shop', 'db.example.com'],
  ['MYSQL', 'db.example.fr', 'db.example.fr'],
  ['DB_MAIN', 'db.example.fr', 'db.example.fr'],
  ['DB_HOST', '2001:db8::1', '2001:db8::1'],
  ['CACHES', 'redis://a/1,redis://b/1', 'a b'],
  ['CACHE', 'redis://:p w@db', 'db'],
  ['STORE', 'jdbc:mysql://[a:3306,b:3307]/shop', 'a b'],
  ['STORE', 'jdbc:mysql://(host=db,port=3306)/shop', 'db'],
  ['STORE', 'jdbc:oracle:thin:@tcps://db:1522/shop?wallet_location=/w', 'db'],
  ['STORE', '(DESCRIPTION=(ADDRESS=(HOST=db))(CONNECT_DATA=(SERVER=DEDICATED)))', 'db'],
  ['STORE', 'Server=a;Failover Partner=b;Database=shop', 'a b'],
  ['ConnectionStrings__Default', 'Server=np:\\\\db\\pipe\\sql\\query', 'db'],
  ['ConnectionStrings__Redis', 'db:6380,password=pw,ssl=True', 'db'],
  ['MESSENGER_TRANSPORT_DSN', 'redis://db/messages', 'db'],
  ['EMAIL_SERVICE_DSN', 'host=db user=shop', 'db'],
  ['EMAIL_SERVICE_DSN', 'trilogy://shop:pw@db', 'db'],
  ['DB_URL', 'jdbc:mysql://localhost:3306/shop?password=p@ss/word', 'localhost'],
  ['DSN', 'shop:p@ss/word@tcp(localhost:3306)/shop', 'localhost'],
  ['MAILER_DB_DSN', 'pdo://db/shop', 'db'],
  ['The command', 'osm2pgsql -H db map.osm', 'db'],
  ['The command', 'createdb -h pg1 shop', 'pg1'],
  ['The command', 'dropdb --host=prod shop', 'prod'],
  ['The command', `sh -c "sqlcmd -P 'a;b' -S tcp:prod,1433" && ruby -S rake`, 'prod'],
  ['The command', 'sqlplus shop/pw@prod/orcl @schema.sql', 'prod'],
  ['The command', 'mongosh db.example.com/shop', 'db.example.com'],
  ['The command', 'cqlsh prod -f schema.cql', 'prod'],
  ['The command', 'migrate -database "mysql://shop:pw@tcp(db:3306)/shop" up', 'db'],
  ['The command', 'pip install cqlsh requests', ''],
  ['The command', 'mongosh scripts/seed', ''],
  ['The command', 'psql postgres://shop:pw@localhost/shop && npm i @scope/tool', 'localhost'],
  ['The command', 'curl -H "Content-Type: application/json" -H "Host: a.example.com" $ES_URL', ''],
  ['The command', 'curl -H Authorization:$TOKEN $ES_URL', ''],
  ['MESSENGER_TRANSPORT_DSN', 'doctrine://default?auto_setup=0', ''],
  ['MESSENGER_TRANSPORT_DSN', 'amqp://guest:guest@rabbit:5672/%2f', ''],
  ['MAILER_DSN', 'smtp://mail.example.com:25', ''],
  ['MAILER_DSN', 'sendgrid://KEY@default', ''],
  ['ELASTIC_APM_SERVER_URL', 'https://apm.example.com:8200', ''],
  ['SETTINGS', '{"db":{"host":"a"},"mail":{"host":"smtp.example.com"}}', 'a'],
  ['DB_ADMIN_EMAIL', 'anna@example.com', ''],
  ['DB_OWNER', 'anna@shop.example.fr', ''],
  ['DB_CONNECTION', 'django.db.backends.mysql', ''],
  ['DATABASE', 'data/shop.duckdb', ''],
  ['POSTGRES_DB', 'shop.test', ''],
  ['DB_IMAGE', 'docker.io/library/postgres', ''],
  ['ES_INDEX', 'shop.products.fr', ''],
  ['STORE', 'mssql+pyodbc:///?odbc_connect=DRIVER%3D%7BODBC+Driver%7D%3BSERVER%3dtcp%3Adb%2C1433%3BUID%3Dsa', 'db'],
  ['STORE', 'postgresql:///shop?host=localhost%2Cdb', 'localhost db'],
  ['STORE', 'postgresql://db%2Eexample.com/shop', 'db.example.com'],
  ['STORE', 'postgresql://%2Fmy%20sockets/shop?host=%2Fmy%20sockets', ''],
  ['STORE', 'postgresql://localhost/shop?password=a%3Bhost%3Db', 'localhost'],
  ['CELERY_BROKER_URL', 'sentinel://a:26379;sentinel://b:26379', 'a b'],
  ['VALKEY_HOST', 'db', 'db'],
  ['REDISHOST', 'db', 'db'],
  ['MYSQL_DB_SLAVE', 'db.example.com', 'db.example.com'],
  ['DB_HOST_NAME_REPLICA', 'db', 'db'],
  ['DB_SERVER_NAME_PRIMARY', 'db', 'db'],
  ['DB_SERVER_PROD', 'db.example.com', 'db.example.com'],
  ['DB_FQDN', 'db.example.com', 'db.example.com'],
  ['MONGO_URI_PROD', 'db.example.com', 'db.example.com'],
  ['REDIS_SENTINELS', 'db.example.com', 'db.example.com'],
  ['DB_DATABASE_READ', 'shop.fr', ''],
  ['MONGO_DB_MAIN', 'shop.fr', ''],
  ['DB_SERVER_USER_ID', 'john.example.com', ''],
  ['REDIS_SENTINEL_MASTER', 'mymaster', ''],
  ['REDIS_SENTINEL_MASTER_HOST', 'db', 'db'],
  ['DB_HOST', 'rs0/a:27017,b:27017', 'a b'],
  ['The command', 'mongodump --host rs0/localhost', 'localhost'],
  ['MONGO_HOST', 'db/shop', 'db'],
  ['DB_DATABASE', 'db.example.com/shop', 'db.example.com'],
  ['DB_TARGET', 'shop:pw@db.example.com', 'db.example.com'],
  ['The command', 'pg_dump -v host=db', 'db'],
  ['The command', 'psql -v ON_ERROR_STOP=1 host=db', 'db'],
  ['The command', 'psql -v host=db:5432', 'db'],
])('%s=%s names the databases "%s"', (name, value, hosts) => {
  expect(findDatabaseHosts(name, value).join(' ')).toBe(hosts);
});

it.each([
  ['DB_DATABASE', 'shop.fr', 'shop.fr'],
  ['POSTGRES_DB', 'shop.example.com', 'shop.example.com'],
  ['DB_NAME', 'shop.com', 'shop.com'],
  ['The command', 'rake db:seed HOST=shop.example.com', 'shop.example.com'],
  ['ES_INDEX_PRIMARY', 'products.live.en', 'products.live.en'],
  ['ES_ALIAS', 'products.live.en', 'products.live.en'],
  ['The command', 'psql -v host=shop.example.com -f seed.sql', 'shop.example.com'],
  ['The command', `psql -c "update sites set host='shop.example.com'"`, 'shop.example.com'],
])('%s=%s only looks like the host "%s"', (name, value, host) => {
  expect([findDatabaseHosts(name, value), guessDatabaseHosts(name, value)]).toEqual([[], [host]]);
});

it.each([
  [`psql -h "\${TARGET:-db}"`, 'localhost', 'localhost'],
  [`psql -h "\${TARGET:-db}"`, '', 'db'],
  [`psql -h "\${TARGET:-localhost}"`, 'prod', 'prod'],
  [`unset TARGET; psql -h "\${TARGET:-db}"`, 'localhost', 'db localhost'],
  [`psql \${TARGET:+--host=db}`, '1', 'db'],
  ['psql -h $TARGET', 'prod', 'prod'],
])('%s with TARGET=%s names the databases "%s"', (command, value, hosts) => {
  expect(findDatabaseHosts('The command', command, new Map([['TARGET', value]])).join(' ')).toBe(hosts);
});

const passwords = fc.oneof(
  fc.string(),
  fc.string({ unit: fc.constantFrom(...'@:/?#;&=,()[]{}$\\"\' a1', 'x://', 'host=', '?a=', '.db') }),
);
const hosts = fc.oneof(fc.domain(), fc.ipV4(), fc.constantFrom('db', 'db_1'));
const ports = fc.constantFrom('', ':5432', ':25060');

it.each<[string, string, (password: string, host: string, port: string) => string]>([
  [
    'an encoded URL',
    'STORE',
    (password, host, port) => `redis://:${encodeURIComponent(password).replaceAll("'", '%27')}@${host}${port}`,
  ],
  ['a raw URL', 'STORE', (password, host, port) => `postgres://shop:${password}@${host}${port}/shop?sslmode=require`],
  ['a JDBC URL', 'STORE', (password, host, port) => `jdbc:mysql://${host}${port}/shop?password=${password}`],
  [
    "Oracle's JDBC",
    'STORE',
    (password, host, port) => `jdbc:oracle:thin:shop/"${password.replaceAll('"', '')}"@//${host}${port}/shop`,
  ],
  ["Go's DSN", 'STORE', (password, host, port) => `shop:${password}@tcp(${host}${port})/shop`],
  [
    "libpq's keys",
    'STORE',
    (password, host) => `password='${password.replace(/['\\]/g, '\\$&')}' host=${host} dbname=shop`,
  ],
  [
    ".NET's keys",
    'STORE',
    (password, host) => `Password="${password.replaceAll('"', '""')}";Server=${host},1433;Database=shop`,
  ],
  ['JSON', 'SETTINGS', (password, host) => JSON.stringify({ database: { password, host } })],
  ['a login', 'ORACLE_DSN', (password, host, port) => `shop/${password}@${host}${port}/shop`],
  ["mysql's options", 'The command', (password, host) => `mysql -p${quoteShellWord(password)} -h ${host}`],
  ["sqlcmd's options", 'The command', (password, host) => `sqlcmd -P ${quoteShellWord(password)} -S ${host}`],
])('finds the host in %s with any password', async (_, name, format) => {
  await fc.assert(
    fc.property(passwords, hosts, ports, (password, host, port) => {
      expect(findDatabaseHosts(name, format(password, host, port))).toContain(host);
    }),
    { numRuns: 200 },
  );
});

// With quadratic time, these would exceed the test's timeout.
it.each(['1', '@', ' '])('finds a host after 100 kB of "%s"', (filler) => {
  expect(findDatabaseHosts('STORE', `${filler.repeat(100_000 / filler.length)}! postgres://db/shop`)).toContain('db');
});

it.each([
  ['DB_CONNECTION_STRING', 'secrets/db'],
  ['DB_CONNECTION', 'doctrine.dbal.default'],
  ['SQLITE_DATABASE', 'db.dev.data'],
  ['The command', 'sqlplus shop/secret@XE'],
  ['The command', 'rails db:seed HOST=$SITE'],
])('%s=%s names no database', (name, value) => {
  expect(findDatabaseHosts(name, value, new Map([['SITE', 'shop.example.com']]))).toEqual([]);
});

it('uses the default of a variable that refers to itself', () => {
  // biome-ignore lint/suspicious/noTemplateCurlyInString: This is a shell's syntax.
  const value = '${DB_HOST:-prod.example.com}';
  expect(findDatabaseHosts('DB_HOST', value, new Map([['DB_HOST', value]]))).toEqual(['prod.example.com']);
});
