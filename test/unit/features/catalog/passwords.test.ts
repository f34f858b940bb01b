import { describe, expect, it } from 'vitest';
import type { AppInfo } from '#protocols/marathon/types';
import {
  describeEarlierData,
  type EntryDataInfo,
  readEntryDataInfo,
  readRemovedDataInfo,
} from '../../../../src/features/catalog/data-info.ts';
import { adoptRestoredData, labelEntryData } from '../../../../src/features/catalog/data-label.ts';
import { describeTargetDestination } from '../../../../src/features/catalog/destination.ts';
import { withEntry } from '../../../../src/features/catalog/find.ts';
import { catalogLabels } from '../../../../src/features/catalog/installed.ts';
import {
  assertLoginsAreCurrent,
  fillInLogins,
  readLogins,
  refillLogins,
} from '../../../../src/features/catalog/logins.ts';
import { adoptPassword, keepDataPassword, readEntryPassword } from '../../../../src/features/catalog/password.ts';
import { prepareEntry } from '../../../../src/features/catalog/prepare.ts';
import type { EntryLogins } from '../../../../src/features/definitions/catalog-values.ts';
import { labelShellValues, listTextsFromShell } from '../../../../src/features/definitions/masked-values.ts';
import { loadDefinitionObjects } from '../../../../src/features/loading/objects.ts';
import { assertPasswordsMatch, describeSuspectPasswords } from '../../../../src/features/preflight/wrong-passwords.ts';
import { omitUnsafePassword } from '../../../../src/features/snapshots/internal/catalog-entries.ts';

const docker = { runtime: 'docker', env: {} } as const;
const fail = () => Promise.reject(new Error('Marathon has no history'));
const entries = ['mariadb', 'minio', 'mongodb', 'mysql', 'postgres', 'rabbitmq', 'redis'];

function add(name: string, settings: string[] = [], over?: AppInfo, isConfigured = false) {
  const destination = describeTargetDestination({ name: 'test', url: '' }, {}, over ? [over] : []);
  return withEntry(name, { cwd: '/', signal: new AbortController().signal }, async (entry) => {
    const prepared = await prepareEntry(entry, destination, { settings, isConfigured });
    const history = { app: fail, versions: fail, version: fail };
    const { definitions, warnings } = await labelEntryData(entry, prepared, destination, history);
    const app = { ...definitions.apps[0], instances: 1, tasksRunning: 1, tasksHealthy: 1 } as unknown as AppInfo;
    return { app, warnings, password: readEntryPassword(app) };
  });
}

/** Returns the app as 0.14.0 added it without options. */
async function addAsEarlier(name: string): Promise<AppInfo> {
  const { app } = await add(name, ['password=devcluster']);
  const { 'devcluster.catalog.options': _, ...labels } = app.labels;
  return { ...app, labels };
}

const describeData = async (app: AppInfo) => (await readEntryDataInfo(app, docker))!;
const describeAsEarlier = async (app: AppInfo) => ({ ...(await describeData(app)), password: undefined });

async function restore(app: AppInfo, saved: EntryDataInfo) {
  const { labels = app.labels, warnings } = await adoptRestoredData(app, saved, docker);
  const password = readEntryPassword({ labels })!;
  return { app: { ...adoptPassword(app, password), labels }, password, warnings };
}

describe.each(entries)('the password of %s', (name) => {
  it('is random for new data, and then stays', async () => {
    const [first, second] = [await add(name), await add(name)];
    expect(first.password).not.toBe(second.password);
    expect(JSON.stringify(first.app)).not.toMatch(/devcluster(?!\.)|\(random\)/);
    expect(await add(name, [], first.app, true)).toEqual(first);
  });

  it('is in no command, since other users can read its arguments', async () => {
    const { app, password } = await add(name);
    expect(JSON.stringify({ ...app, env: {}, labels: {} })).not.toContain(password);
  });

  it('stays that of an earlier release, without any change to the app', async () => {
    const app = await addAsEarlier(name);
    expect(await add(name, [], app, true)).toEqual({ app, warnings: [], password: 'devcluster' });
  });

  it('is adopted by a restore, as the next `up` would set it', async () => {
    const [saved, earlier] = [await add(name), await addAsEarlier(name)];
    const fromEarlier = await restore((await add(name)).app, await describeAsEarlier(earlier));
    const fromNew = await restore(fromEarlier.app, await describeData(saved.app));
    expect([fromEarlier.password, fromNew.password]).toEqual(['devcluster', saved.password]);
    for (const restored of [fromEarlier, fromNew]) expect(await add(name, [], restored.app, true)).toEqual(restored);
  });
});

describe('the option `password`', () => {
  it("doesn't lock the user out of data with a random password", async () => {
    const created = await add('postgres');
    const configured = await add('postgres', ['password=mine'], created.app, true);
    expect(configured).toEqual({ ...created, warnings: [expect.stringContaining('keeps the password of its data')] });
  });

  it('follows a change in the server, and can be set back', async () => {
    const created = await add('postgres');
    const changed = await add('postgres', ['password=mine'], created.app);
    expect((await add('postgres', ['password=mine'], changed.app, true)).password).toBe('mine');
    expect(await add('postgres', ['password=(random)'], changed.app)).toEqual(created);
  });

  it.each(['a snapshot', 'the trash'])('can be set back after a restore from %s', async (source) => {
    const created = await add('postgres');
    const { app } = await add('postgres', ['password=mine'], created.app);
    const saved = source === 'the trash' ? readRemovedDataInfo(app, 'docker')! : await describeData(app);
    const restored = await restore((await add('postgres')).app, saved);
    expect(restored.password).toBe('mine');
    expect((await add('postgres', ['password=(random)'], restored.app)).password).toBe(created.password);
  });

  it('yields to restored data that needs its own password', async () => {
    const [saved, { app }] = [await add('postgres'), await add('postgres', ['password=postgres'])];
    const restored = await restore(app, await describeData(saved.app));
    expect((await add('postgres', ['password=postgres'], restored.app, true)).app).toEqual(restored.app);
    expect(restored.password).toBe(saved.password);
  });

  it('holds after a restore if the server takes it at each start', async () => {
    const [saved, { app }] = [await add('redis'), await add('redis', ['password=mine'])];
    expect((await restore(app, await describeData(saved.app))).password).toBe('mine');
  });

  it('opens the data of an earlier release that was created with it', async () => {
    const saved = await describeAsEarlier((await add('postgres', ['password=mine'])).app);
    const restored = await restore((await add('postgres')).app, saved);
    expect(restored.warnings).toEqual([expect.stringContaining('another password')]);
    expect(await add('postgres', ['password=mine'], restored.app, true)).toMatchObject({
      password: 'mine',
      warnings: [],
    });
  });

  it("replaces an earlier release's password by a random one where the server allows it", async () => {
    const passwords = ['redis', 'postgres'].map(
      async (name) => (await add(name, ['password=(random)'], await addAsEarlier(name))).password,
    );
    expect(await Promise.all(passwords)).toEqual([expect.stringMatching(/^\w{33}$/), 'devcluster']);
  });
});

it('finds the password in a definition from the trash', async () => {
  const { app, password } = await add('postgres');
  const removed = [app, await addAsEarlier('postgres')].map((each) => readRemovedDataInfo(each, 'docker')?.password);
  expect(removed).toEqual([password, 'devcluster']);
});

it('gives an own entry its default password for data about which the trash knows nothing', async () => {
  const { app } = await add('redis');
  const { 'devcluster.catalog.data': _, ...labels } = app.labels;
  const own = {
    ...app,
    labels: { ...labels, [catalogLabels.entry]: 'own', [catalogLabels.defaultPassword]: 'former' },
  };
  expect((await restore(own, describeEarlierData(own, 'docker')!)).password).toBe('former');
});

it("keeps the data's password in a rollback to a version from before a restore", async () => {
  const [saved, { app }] = [await add('postgres'), await add('postgres')];
  const restored = await restore(app, await describeData(saved.app));
  expect(keepDataPassword(app, restored.app)).toEqual(restored.app);
});

describe("a password from somebody else's file", () => {
  async function restoreFile(password: string, present: AppInfo) {
    const data = await describeData((await add('postgres', [`password=${password}`])).app);
    const { saved, warning } = omitUnsafePassword(present.id, data, await describeData(present));
    return { password: (await restore(present, saved)).password, warning };
  }

  it.each(['a;b', 'a b', '$(a)', "a'b", 'a\nb', '-a', '#a'])('is left out with a warning if it is %j', async (text) => {
    const { app, password } = await add('postgres');
    const warning = expect.stringContaining('catalog add postgres --name postgres --set password=…');
    expect(await restoreFile(text, app)).toEqual({ password, warning });
  });

  it('is adopted if a shell leaves it alone', async () => {
    expect(await restoreFile('Grüße#1!', (await add('postgres')).app)).toEqual({ password: 'Grüße#1!' });
  });

  it('needs no warning if the entry has it already', async () => {
    expect(await restoreFile('a;b', (await add('postgres', ['password=a;b'])).app)).toEqual({ password: 'a;b' });
  });
});

const host = 'postgres.catalog.marathon.mesos';
const load = (fields: object) => loadDefinitionObjects(() => {}, { id: '/web', cmd: 'serve', ...fields }, true);
const loginsWith = async (password: string): Promise<EntryLogins> =>
  readLogins(
    await Promise.all(
      ['minio', 'postgres', 'redis'].map(async (name) => (await add(name, [`password=${password}`])).app),
    ),
  );

describe('the placeholders', () => {
  const env = {
    URL: '{{catalog.postgres.url}}',
    PASSWORD: '{{ catalog.postgres.password }}',
    JDBC: `jdbc:postgresql://${host}/devcluster?password={{catalog.postgres.password}}&token=from-the-shell`,
  };
  const fill = async (password: string) => fillInLogins(load({ env }), await loginsWith(password)).apps[0]!;

  it('get the URL and the password, which is encoded within a URL', async () => {
    expect((await fill('a@b')).env).toEqual({
      URL: `postgres://postgres:a%40b@${host}:5432/app`,
      PASSWORD: 'a@b',
      JDBC: `jdbc:postgresql://${host}/devcluster?password=a%40b&token=from-the-shell`,
    });
  });

  it('are filled in again in a deployed app, as a deployment would do it', async () => {
    const deployed = labelShellValues(await fill('devcluster'), ['from-the-shell']);
    const refilled = refillLogins(deployed, await loginsWith('a@b'));
    expect(refilled).toEqual(labelShellValues(await fill('a@b'), ['from-the-shell']));
    expect(listTextsFromShell(refilled)).toContain('from-the-shell');
  });

  it("aren't deployed once a restore has changed the password", async () => {
    const [planned, restored] = [await loginsWith('first'), await loginsWith('second')];
    const definitions = [fillInLogins(load({ env }), planned)];
    expect(() => assertLoginsAreCurrent(definitions, planned)).not.toThrow();
    expect(() => assertLoginsAreCurrent(definitions, restored)).toThrow('has changed meanwhile');
  });

  it('leave a value alone that somebody has edited', async () => {
    const deployed = await fill('first');
    const edited = { ...deployed, env: { ...deployed.env, PASSWORD: 'other' } };
    expect(refillLogins(edited, await loginsWith('second')).env).toMatchObject({ PASSWORD: 'other' });
  });

  it.each([
    [undefined, /the cluster has no entry postgres/, /devcluster up/],
    ['prod', /the target 'prod' has no entry postgres/, /`patches`/],
  ])('fail without the entry, with the target %s', (target, message, hint) => {
    expect(() => fillInLogins(load({ env }), new Map(), target)).toThrow(
      expect.objectContaining({
        code: 'NOT_ADDED',
        message: expect.stringMatching(message),
        hint: expect.stringMatching(hint),
      }),
    );
  });
});

describe('the check of passwords', () => {
  const network = { domain: 'mesos', aliases: { 'db.example.com': 'postgres' } };
  const listeners = new Map([['127.70.1.1:5432', 'postgres']]);
  const secrets = new Map([
    ['url', `postgres://postgres:old@${host}:5432/app`],
    ['other-url', `postgres://postgres:old@${host}/shop`],
    ['password', 'old'],
    ['settings', `db:\n  host: ${host}\n  password: devcluster\n`],
  ]);
  const withSecret = (source: string, env: object) => ({ env, secrets: { it: { source } } });
  const spring = `-Dspring.datasource.url=jdbc:postgresql://${host}/app -Dspring.datasource.password=devcluster`;
  const redis = 'redis.catalog.marathon.mesos';
  async function check(fields: object, password = 'right'): Promise<string[]> {
    const logins = await loginsWith(password);
    const environment = { logins, network, listeners, nodeAddresses: ['127.70.1.1', '127.70.1.2'], secrets };
    assertPasswordsMatch([load(fields)], environment);
    return describeSuspectPasswords([load(fields)], environment).map(({ text }) => text);
  }

  it.each([
    [{ env: { URL: `postgres://postgres:devcluster@${host}:5432/app` } }, 'set env.URL to "{{catalog.postgres.url}}"'],
    [{ env: { URL: 'postgres://postgres:old@db.example.com/shop' } }, 'write {{catalog.postgres.password}} in place'],
    [{ env: { URL: 'redis://:old@redis-catalog.marathon.mesos' } }, '{{catalog.redis.password}}'],
    [{ env: { URL: `jdbc:postgresql://${host}/app?user=postgres&password=old` } }, 'the password in env.URL'],
    [{ env: { DSN: `host=${host} user=postgres password=old` } }, 'the password in env.DSN'],
    [{ env: { DB_HOST: host, DB_USER: 'postgres', DB_PASSWORD: 'old' } }, 'set env.DB_PASSWORD to'],
    [{ env: { DSN: `Host=${host}; Username=postgres; Password=old` } }, 'the password in env.DSN'],
    [
      { env: { A_JDBC_URL: `jdbc:postgresql://${host}/app`, A_USERNAME: 'postgres', A_PASSWORD: 'old' } },
      'env.A_PASSWORD',
    ],
    [{ env: { DB_HOST: host, POSTGRES_PASSWORD: 'devcluster' } }, 'set env.POSTGRES_PASSWORD to'],
    [{ env: { DB_HOST: host, DB_PW: 'devcluster' } }, 'set env.DB_PW to'],
    [{ env: { PGHOST: host, PGPASSWORD: 'devcluster' } }, 'set env.PGPASSWORD to'],
    [
      {
        env: {
          S3: 'http://minio.catalog.marathon.mesos:9000',
          AWS_ACCESS_KEY_ID: 'minio',
          AWS_SECRET_ACCESS_KEY: 'old',
        },
      },
      '{{catalog.minio.password}}',
    ],
    [{ cmd: `PGPASSWORD=old psql -h ${host} -U postgres` }, 'the password in cmd'],
    [{ cmd: 'redis-cli -h redis.catalog.marathon.mesos -a old ping' }, 'the password in cmd'],
    [{ env: { JAVA_OPTS: `-Xmx1g ${spring}` } }, 'the password in env.JAVA_OPTS'],
    [{ cmd: `JAVA_OPTS="${spring}" ./start` }, 'the password in cmd'],
    [{ cmd: undefined, args: ['java', ...spring.split(' ')] }, 'the password in args'],
    [{ cmd: `serve --db-host=${host} \\\n --db-user=postgres --db-password=old` }, 'the password in cmd'],
    [{ env: { CACHE: `${redis}:6379,password=old,ssl=false` } }, '{{catalog.redis.password}}'],
    [{ cmd: `serve --cache ${redis}:6379,password=old` }, '{{catalog.redis.password}}'],
    [{ env: { URL: 'postgres://postgres:old@127.70.1.1:5432/app' } }, 'the password in env.URL'],
    [{ env: { DB_HOST: '127.70.1.1', DB_PORT: '5432', DB_PASSWORD: 'devcluster' } }, 'set env.DB_PASSWORD to'],
    [{ cmd: 'PGPASSWORD=old psql -h 127.70.1.1 -p 5432 -U postgres' }, 'the password in cmd'],
    [withSecret('url', { URL: { secret: 'it' } }), 'set env.URL to "{{catalog.postgres.url}}"'],
    [withSecret('other-url', { URL: { secret: 'it' } }), "into the secret 'other-url'"],
    [withSecret('password', { REDIS_HOST: redis, REDIS_PASSWORD: { secret: 'it' } }), 'set env.REDIS_PASSWORD to'],
  ])('refuses %j', async (fields, edit) => {
    const error = await check(fields).catch((thrown) => thrown);
    expect(error).toMatchObject({ code: 'WRONG_CATALOG_PASSWORD', hint: expect.stringContaining(edit) });
    expect(error.message + error.hint).not.toMatch(/\b(right|old)\b/);
  });

  it.each([
    { env: { URL: `postgres://postgres:right@${host}/app` } },
    { env: { URL: `postgres://reader:theirs@${host}/app` } },
    { env: { URL: 'postgres://postgres:theirs@other.example.com/app' } },
    { env: { DB_HOST: host, DB_PASSWORD: 'of-an-unknown-user' } },
    { cmd: `psql postgres://postgres:$PASSWORD@${host}/app` },
    { env: { REDIS_HOST: 'redis.catalog.marathon.mesos', S3_SECRET_ACCESS_KEY: 'theirs' } },
    { env: { REDIS_HOST: 'redis.catalog.marathon.mesos', REDIS_AUTH: 'true' } },
    { cmd: 'PGPASSWORD=theirs ./worker --redis-host redis.catalog.marathon.mesos' },
    { env: { POSTGRES_USER: 'postgres', POSTGRES_PASSWORD: 'theirs', POSTGRES_DB: 'db.example.com' } },
    { cmd: 'HOST=0.0.0.0; ./migrate password=own; ./serve --redis-host redis.catalog.marathon.mesos' },
    { instances: 0, env: { URL: `postgres://postgres:old@${host}/app` } },
    { env: { CACHE: `${redis}:6379,password=right,ssl=false` } },
    { env: { CACHE: `${redis}:6379,user=reader,password=theirs` } },
    { env: { URL: 'postgres://postgres:theirs@127.70.1.1:5433/app' } },
    { env: { JAVA_OPTS: `-Ddb.url=jdbc:postgresql://${host}/app -Ddb.password=right -Dmail.password=devcluster` } },
    { env: { DB_HOST: host, HOME: '/srv/devcluster', IMAGE: 'devcluster/web' } },
    { env: { DB_HOST: 'other.example.com', DB_PASSWORD: 'devcluster' } },
    { cmd: `x=$(app --redis-host=${redis} --redis-password=right)` },
    { cmd: `app --redis-host=${redis} --redis-password=right& wait` },
    { cmd: `sh -c "app --redis-host=${redis} --redis-password=\\"right\\""` },
    { cmd: `app --redis-host=${redis} --redis-password=right --redis-auth=acl` },
    { cmd: `app --url=redis://${redis} --auth=none` },
    { cmd: `app --redis-host=${redis} --redis-username worker --redis-password=own` },
    { cmd: `b --redis-host=other --redis-password=own & a --redis-host=${redis}` },
  ])('accepts %j', async (fields) => expect(await check(fields)).toEqual([]));

  it.each(['devcluster', 'a b;c,d=e'])('accepts the right password %s in options', async (password) => {
    const options = `-Dredis.host=${redis} "-Dredis.password=${password}"`;
    expect(await check({ env: { JAVA_OPTS: options } }, password)).toEqual([]);
  });

  it.each([
    { env: { DB_HOST: host, DB_PASSWORD: 'of-an-unknown-user', ADMIN_PASSWORD: 'devcluster' } },
    { env: { JAVA_OPTS: `${spring} -Dspring.datasource.username=reader` } },
    { env: { SETTINGS: JSON.stringify({ server: host, login: ['postgres', 'devcluster'] }) } },
    { env: { URL: 'postgres://postgres:devcluster@127.70.1.2:5432/app' } },
    { cmd: `serve ${host} postgres devcluster` },
    withSecret('settings', { SETTINGS: { secret: 'it' } }),
  ])('only warns of %j', async (fields) => {
    const warnings = await check(fields);
    expect(warnings).toEqual([expect.stringContaining('{{catalog.postgres.password}}')]);
    expect(warnings[0]).not.toContain('devcluster');
  });
});
