import { expect, it } from 'vitest';
import { findDatabaseHosts } from '../../../src/apps/jobs/database-hosts.ts';
import { explainReach, parseResolverFiles } from '../../../src/apps/jobs/host-reach.ts';
import { buildJobTask } from '../../../src/apps/jobs/job-task.ts';
import { createAppJob } from '../../../src/operations/jobs/app-job.ts';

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
])('%s=%s names the databases "%s"', (name, value, hosts) => {
  expect(findDatabaseHosts(name, value).join(' ')).toBe(hosts);
});

it.each([
  ['localhost', []],
  ['postgres.catalog.marathon.mesos', []],
  ['running.marathon.mesos', []],
  ['db.marathon.mesos', [undefined]],
  ['db.blocked.example', ['mesos', undefined]],
  ['alias.example', ['mesos', undefined]],
  ['listed.blocked.example', ['embedded', 'mesos', undefined]],
  ['192.0.2.1', ['embedded', 'mesos', undefined]],
  ['db', ['embedded', 'mesos', undefined]],
])('%s may lead outside with the nameservers %j', (host, nameservers) => {
  const network = { domain: 'mesos', blocked: ['*.blocked.example', '192.*'], aliases: { 'Alias.example': '/db' } };
  const { hosts } = parseResolverFiles(
    '10.77.0.2 running.marathon.mesos\n192.0.2.1 a Listed.blocked.example\n::1 b # db',
  );
  const leaks = (['embedded', 'mesos', undefined] as const).filter((nameserver) =>
    explainReach(host, { network } as never, new Set(['10.77.0.2']), { nameserver, hosts }),
  );
  expect(leaks).toEqual(nameservers);
});

it("gives a job an app's user, mounts and network, but not its ports, names, data or entry point", () => {
  const parameters = ['network-alias', 'entrypoint', 'workdir'].map((key) => ({ key, value: 'web' }));
  const volumes = [
    { containerPath: 'data', persistent: { size: 1 } },
    { containerPath: '/data', hostPath: 'data' },
    { containerPath: '/src', hostPath: '/home/src' },
  ].map((volume) => ({ ...volume, mode: 'RW' }));
  const container = {
    type: 'DOCKER',
    docker: { image: 'web', parameters },
    volumes,
    portMappings: [{ containerPort: 80, hostPort: 80 }],
  };
  const app = { id: '/web', user: 'www', mem: 2048, networks: [{ mode: 'container' }], container };
  const job = createAppJob({ name: 'shop', cluster: { plan: { runtime: 'docker' } } } as never, app, {
    command: ['migrate', 'up'],
    env: [],
    folder: '/',
  });
  const task = buildJobTask(job, 'job.1', { hostname: 'node' } as never);
  expect(task).toMatchObject({
    resources: [{}, { scalar: { value: 2048 } }],
    command: { arguments: ['up'], user: 'www' },
    container: {
      docker: { parameters: [{ key: 'workdir' }, { key: 'entrypoint', value: 'migrate' }, { key: 'label' }] },
      network_infos: [{ name: 'devcluster-shop' }],
      volumes: [{ host_path: '/home/src' }],
    },
  });
  expect(JSON.stringify(task)).not.toMatch(/port_mappings|discovery|PORT0/);
});
