// Follows the data of the catalog's PostgreSQL and Redis from a release into this version, and on into new clusters.
// All reads go through the project's apps, and so prove that those log in.
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { makePostgresImage, makeRedisImage, postgresVersion, standInVersion } from '../docker/guide-images.ts';
import { testEngine } from '../docker/test-engine.ts';
import { findProgram } from '../support/find-program.mjs';

const entries = ['postgres', 'redis'];
const printedUrls = {
  postgres: 'postgres://postgres:devcluster@postgres.catalog.marathon.mesos:PORT/app',
  redis: 'redis://default:devcluster@redis.catalog.marathon.mesos:PORT',
};
const toPlaceholder = (entry) => `{{catalog.${entry}.url}}`;

/** For Docker, this makes the stand-ins for the published images. */
export async function hasDatabases(runtime) {
  if (!postgresVersion || !['psql', 'redis-server', 'redis-cli'].every(findProgram)) return false;
  if (runtime === 'process') return true;
  await makePostgresImage(testEngine);
  await makeRedisImage(testEngine);
  return true;
}

export async function checkDatabases({ old, current }, home, runtime) {
  const isDocker = runtime === 'docker';
  const writeProject = (toUrl) => {
    const catalog = entries.map((entry) => ({ entry, options: isDocker ? { version: standInVersion } : {} }));
    const config = { runtime, nodes: 1, samples: false, catalog, ...(toUrl && { apps: ['apps.json'] }) };
    writeFileSync(join(home, 'devcluster.yml'), JSON.stringify(config));
    if (toUrl)
      writeFileSync(join(home, 'apps.json'), JSON.stringify(entries.map((each) => toApp(each, toUrl(each), isDocker))));
  };
  try {
    writeProject(undefined);
    await old(['up']);
    // A local process gets another port if the usual one is taken.
    const { POSTGRES_URL, REDIS_URL } = await old(['env']);
    const ports = isDocker
      ? { postgres: 5432, redis: 6379 }
      : { postgres: new URL(POSTGRES_URL).port, redis: new URL(REDIS_URL).port };
    // Since 0.15.0, each entry has a random password, so definitions no longer spell out its URL.
    const released = [POSTGRES_URL, REDIS_URL].map((url) => new URL(url).password);
    const hasFixedPassword = released.includes('devcluster');
    writeProject(hasFixedPassword ? (entry) => printedUrls[entry].replace('PORT', ports[entry]) : toPlaceholder);
    await old(['up']);
    await write(old, 'old');
    await old(['snapshot', 'save', 'released']);

    await current(['up']);
    await assertRows(current, 'old', ...released);

    await current(['down', '--delete-data']);
    if (hasFixedPassword) await assert.rejects(current(['up']), /WRONG_CATALOG_PASSWORD/);
    writeProject(toPlaceholder);
    await current(['up']);
    await write(current, 'new');
    const passwords = await readPasswords(current);
    assert.ok(!passwords.some((password) => released.includes(password)));
    await current(['snapshot', 'save', 'present']);
    await current(['snapshot', 'restore', 'released']);
    await assertRows(current, 'old', ...released);

    await current(['down', '--delete-data']);
    await current(['up']);
    await current(['snapshot', 'restore', 'present']);
    await assertRows(current, 'new', ...passwords);
    await current(['up']);
    await assertRows(current, 'new', ...passwords);
  } finally {
    await current(['down', '--delete-data']);
  }
}

/** The stand-ins have no `sleep`, so the app waits for a terminal that nobody writes to. */
function toApp(entry, url, isDocker) {
  const container = { type: 'DOCKER', docker: { image: `${entry}:${standInVersion}` } };
  return {
    id: `/${entry}-client`,
    cpus: 0.1,
    mem: 64,
    cmd: 'read line < /dev/ptmx',
    env: { URL: url },
    taskKillGracePeriodSeconds: 1,
    ...(isDocker && { container, networks: [{ mode: 'container/bridge' }] }),
  };
}

const runIn = async (devcluster, entry, command) =>
  (await devcluster(['exec', `/${entry}-client`, '--', 'sh', '-c', command])).trim();
const sql = (devcluster, query) => runIn(devcluster, 'postgres', `psql -w "$URL" -Atc "${query}"`);
const redis = (devcluster, command) => runIn(devcluster, 'redis', `redis-cli --no-auth-warning -u "$URL" ${command}`);

async function write(devcluster, note) {
  await sql(devcluster, `create table notes as select '${note}' as note`);
  assert.equal(await redis(devcluster, `set note ${note}`), 'OK');
}

async function readPasswords(devcluster) {
  const urls = await Promise.all(entries.map((entry) => runIn(devcluster, entry, 'echo "$URL"')));
  return urls.map((url) => new URL(url).password);
}

/** The stand-in for PostgreSQL's image accepts any password, so the apps' passwords are compared too. */
async function assertRows(devcluster, note, postgresPassword, redisPassword) {
  assert.deepEqual(
    [await sql(devcluster, 'select note from notes'), await redis(devcluster, 'get note')],
    [note, note],
  );
  assert.deepEqual(await readPasswords(devcluster), [postgresPassword, redisPassword]);
}
