// Stand-ins for the published images of PostgreSQL and Redis, made of this machine's programs.
import { existsSync, readdirSync } from 'node:fs';
import { withArchive } from './images/archive.ts';
import { folder, program, script, text, tool, topLinks, tree } from './images/laptop-files.ts';
import type { TestEngine } from './test-engine.ts';

/** The catalog names its images like `postgres:VERSION`, so the stand-ins have a version that no published image has. */
export const standInVersion = 'devcluster-test';

/** The major version of this machine's PostgreSQL server, if it has one. */
export const postgresVersion = (existsSync('/usr/lib/postgresql') ? readdirSync('/usr/lib/postgresql') : []).find(
  (version) => existsSync(`/usr/lib/postgresql/${version}/bin/postgres`),
);

/** Like the published image's entrypoint, this creates the database at the first start, and drops root's rights. */
const entrypoint = `#!/bin/sh
set -e
[ "$1" = postgres ] || exec "$@"
as="setpriv --reuid 999 --regid 999 --clear-groups"
chown 999:999 "$PGDATA"
if [ ! -f "$PGDATA/PG_VERSION" ]; then
  $as initdb --no-sync --auth trust
  echo 'host all all all trust' >> "$PGDATA/pg_hba.conf"
  echo "create database $POSTGRES_DB" | $as postgres --single postgres
fi
exec $as "$@" -c listen_addresses='*' -k /tmp
`;

/** Makes the image in the engine unless it is there. */
export async function makePostgresImage(engine: TestEngine): Promise<void> {
  const postgresStandIn = `postgres:${standInVersion}`;
  if ((await engine.call('GET', `/images/${postgresStandIn}/json`)).status === 200) return;
  const home = `/usr/lib/postgresql/${postgresVersion}`;
  const layers = {
    base: [...topLinks(), folder('tmp', 0o1777), ...['sh', 'ls', 'chown', 'setpriv'].flatMap(tool)],
    postgres: [
      ...['postgres', 'initdb', 'psql', 'pg_isready'].flatMap((name) => program(`${home}/bin/${name}`)),
      ...['plpgsql', 'dict_snowball'].flatMap((name) => program(`${home}/lib/${name}.so`)),
      ...tree(`/usr/share/postgresql/${postgresVersion}`, undefined, ['man']),
      folder('usr/share/zoneinfo'),
      text('etc/passwd', 'root:x:0:0::/:/bin/sh\npostgres:x:999:999::/tmp:/bin/sh\n'),
      script('entrypoint', entrypoint),
    ],
  };
  const Env = [`PATH=${home}/bin:/usr/bin:/bin`];
  const image = { tag: postgresStandIn, layers: ['base', 'postgres'], config: { Env, Entrypoint: ['/entrypoint'] } };
  await withArchive([image], layers, (archive) => engine.load(archive));
}

/** Like the published image's entrypoint, this drops root's rights for the server, and runs other commands as they are. */
const redisEntrypoint = `#!/bin/sh
set -e
[ "$1" = redis-server ] || exec "$@"
chown -R 999:999 .
exec setpriv --reuid 999 --regid 999 --clear-groups "$@"
`;

/** Makes the image in the engine unless it is there. */
export async function makeRedisImage(engine: TestEngine): Promise<void> {
  const tag = `redis:${standInVersion}`;
  if ((await engine.call('GET', `/images/${tag}/json`)).status === 200) return;
  const tools = ['sh', 'grep', 'sed', 'chown', 'setpriv', 'redis-server', 'redis-cli'].flatMap(tool);
  const files = [...topLinks(), folder('data'), ...tools, script('usr/bin/docker-entrypoint.sh', redisEntrypoint)];
  const config = { Env: ['PATH=/usr/bin:/bin'], WorkingDir: '/data', Entrypoint: ['docker-entrypoint.sh'] };
  const image = { tag, layers: ['redis'], config };
  await withArchive([image], { redis: files }, (archive) => engine.load(archive));
}
