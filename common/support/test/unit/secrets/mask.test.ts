import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { DevclusterError } from '../../../src/errors.ts';
import { maskSecrets } from '../../../src/secrets/mask.ts';

const one = (content: unknown, known: string[] = []) => maskSecrets(content, { known });

/** Every form in which a secret may stand in a bundle. */
const forms: Record<string, (secret: string) => unknown> = {
  'a URL': (s) => `connecting to postgres://shop:${s}@db.example:5432/shop?x=1`,
  'a URL without a user': (s) => `redis://:${s}@cache`,
  'a URL with a token only': (s) => `git clone https://${s}@github.com/x/y`,
  'a ZooKeeper URL': (s) => `zk://me:${s}@10.0.0.1:2181,10.0.0.2:2181/mesos`,
  'a DSN of Go': (s) => `shop:${s}@tcp(db:3306)/shop`,
  'a connection string': (s) => `Server=db;User=sa;Password=${s};Encrypt=true`,
  'an address with parameters': (s) => `GET /x?a=1&api_key=${s}&b=2`,
  'an option': (s) => `exec server --port 80 --db-password=${s} --verbose`,
  'an option and its value': (s) => `exec server --token ${s} --verbose`,
  'a quoted option': (s) => `exec server --password "${s} and more"`,
  'a quoted assignment': (s) => `docker run -e "DB_PASSWORD=${s} and more" image`,
  'a variable before a command': (s) => `PGPASSWORD=${s} psql -h db`,
  'an exported variable': (s) => `export AWS_SECRET_ACCESS_KEY='${s}'; run`,
  'a short option': (s) => `sshpass -p ${s} ssh host`,
  'an attached option': (s) => `mysql -h db -uroot -p${s} shop`,
  'a user with a password': (s) => `curl -su admin -u admin:${s} http://x`,
  'a quoted user with a password': (s) => `curl --user "admin:${s} and more" http://x`,
  'a header': (s) => `curl -H 'Authorization: Bearer ${s}' http://x`,
  'a header of another kind': (s) => `X-Api-Key: ${s}`,
  'a logged document': (s) => `INFO got {"user":"a","password":"${s}","b":1}`,
  'a document in a document': (s) => ({ text: JSON.stringify({ inner: JSON.stringify({ password: s }) }) }),
  'a variable of an app': (s) => ({ env: { SMTP_PASSWD: s, COLOR: 'red' } }),
  'a variable of a task': (s) => ({ environment: { variables: [{ name: 'GITHUB_TOKEN', value: s }] } }),
  'a label': (s) => ({ labels: [{ key: 'registry-secret', value: s }] }),
  arguments: (s) => ({ args: ['server', '--password', s, '--x'] }),
  'arguments with a user': (s) => ({ args: ['curl', '-u', `me:${s}`] }),
  'a private key': (s) => `-----BEGIN RSA PRIVATE KEY-----\n${s}\n-----END RSA PRIVATE KEY-----`,
  'a logged private key': (s) => `node-1/x -----BEGIN PRIVATE KEY-----\nnode-1/x ${s}\nnode-1/x and so on`,
};

/**
 * Passwords as users and generators create them: with at least a letter and a digit, and without characters that need
 * quotes.
 */
const secrets = fc
  .stringMatching(/^[A-Za-z0-9!#%*+_.~^-]{6,30}$/)
  .map((text) => `k${text}7`)
  .filter((text) => /[a-z].*\d/.test(text));

describe('redacted text', () => {
  it.each(Object.keys(forms))('has no secret in %s', async (form) => {
    await fc.assert(
      fc.property(secrets, (secret) => {
        const text = JSON.stringify(one(forms[form]!(secret)));
        expect(text).not.toContain(secret);
        expect(text).toContain('(removed)');
      }),
    );
  });

  it("doesn't contain a secret that was found elsewhere", () => {
    const contents = [
      'tried xK9-hidden!, was refused',
      'in a form: xK9-hidden%21',
      { env: { DB_PASS: 'xK9-hidden!' } },
    ];
    expect(JSON.stringify(maskSecrets(contents))).not.toContain('hidden');
  });

  it("doesn't contain known secrets in any spelling", () => {
    const known = 'two\nlines "quoted"';
    expect(one(['a', `x ${known} y`, JSON.stringify({ a: known })], [known])).toEqual([
      'a',
      'x (removed) y',
      '{"a":"(removed)"}',
    ]);
  });

  it('keeps harmless values', () => {
    const document = {
      id: '/shop/web',
      cmd: 'mkdir -p /data && exec ./server --port 8080 -v > log',
      url: 'http://127.0.0.1:8080/v2/apps?embed=apps.tasks',
      peers: 'zk://10.0.0.1:2181,10.0.0.2:2181/mesos',
      docker: 'docker run -p 8080:80/tcp -u 1000:1000 image@sha256:abcdef',
      env: { COLOR: 'red', HOME: '/root', PWD: '/work/shop', PORT0: '31000' },
      log: '2026-01-01T00:00:00.000Z INFO leader elected: node-1, session 0x123 expired, 3 passed',
      ports: [31000, null, true],
    };
    expect(one(document)).toEqual(document);
  });

  it('is written in one pass, however many secrets it has', () => {
    const lines = Array.from({ length: 30_000 }, (_, i) => `GET /search?q=a%20b&token=k${1e9 + i}x 200 k${1e9 + i}%78`);
    const masked = new Set(maskSecrets(lines.join('\n')).split('\n'));
    expect([...masked]).toEqual(['GET /search?q=a%20b&token=(removed) 200 (removed)']);
  });

  it.each(['devcluster', 'cluster', 'logs', 'secret', 'name'])('keeps its own words if a secret is "%s"', (secret) => {
    const content = { name: 'devcluster/shop/web:1', hint: '`devcluster logs /web` shows (secret)' };
    for (const onlyKnown of [true, false])
      expect(maskSecrets(content, { known: [secret], onlyKnown })).toEqual(content);
  });

  it('takes time in proportion to its length', () => {
    for (const piece of ['a', 'password', '://', '-p ', 'token=', ' --secret', '"', "-u a:'", 'redis-cli ', '\\'])
      expect(one(piece.repeat(20_000))).toEqual(expect.any(String));
  });
});

it.each([
  ['https://anna:p@ss@example.com/a.tgz: 404', 'https://anna:(removed)@example.com/a.tgz: 404'],
  ["'https://0123456789@example.com/a'", "'https://(removed)@example.com/a'"],
  ['http://s3/a?X-Amz-Signature=ab12&v=2', 'http://s3/a?X-Amz-Signature=(removed)&v=2'],
  ['http://example.com:8080/secret@1.tgz: not found', 'http://example.com:8080/secret@1.tgz: not found'],
])('an error has no credentials in its URIs: %s', (message, shown) => {
  expect(new DevclusterError('usage', 'USAGE', message).message).toBe(shown);
});

it.each(['-p 5432', '-p 127.0.0.1:80:8080/tcp', '-p $PORT0', '-u 1000:1000'])(
  'shows %s in a command and in arguments',
  (text) => {
    const app = { cmd: `serve ${text}`, args: ['serve', ...text.split(' ')] };
    expect(maskSecrets(app)).toEqual(app);
  },
);

it.each([
  ['-p', '5432x', []],
  ['-p', '123456', []],
  ['-p', '5432', ['5432']],
  ['--password', '5432', []],
])('removes the argument of %s %s with the known secrets %j', (option, value, known) => {
  expect(maskSecrets([option, value], { known })).toEqual([option, '(removed)']);
});

it.each([
  'using the option -A, or --auth-local and --auth-host, the next time you run initdb.',
  'initdb --auth-host scram-sha-256 --auth-local=trust',
  'login --password-stdin --username anna',
  'use --no-password to connect without one',
  'serve --auth-mode basic --token-ttl 30m',
])('shows the words after options that take no secret: %s', (text) => {
  const app = { cmd: text, args: text.split(' ') };
  expect(maskSecrets(app)).toEqual(app);
});

it.each([
  '--auth hunter2',
  '--auth and',
  '--password and',
  '--password --verbose',
  '--auth-token word',
  '--auth-key word',
  '--password-local word',
  '--secret-path /hook',
  '--auth-host anna:hunter2',
  '--token-file k3y-h1dden',
  '--no-auth-password swordfish',
  '--secret-key-file /wJalr/K7MDENG',
  '--auth-local --password word',
  '--no-auth --token word',
])('removes the last word of %s', (text) => {
  const expected = text.replace(/\S+$/, '(removed)');
  expect(maskSecrets({ cmd: text, args: text.split(' ') })).toEqual({ cmd: expected, args: expected.split(' ') });
});

it.each([
  '--auth --token',
  '--enable-auth --api-key',
  '--no-auth --s3-secret',
  '--auth --no-auth --db_password',
  '--auth --ask-pass -p',
])('removes the secret after %s', (options) => {
  const text = `serve ${options} Hunter2xyz --port 80; echo Hunter2xyz`;
  expect(JSON.stringify(maskSecrets({ cmd: text, args: text.split(' ') }))).not.toContain('Hunter2');
  expect(maskSecrets(text)).toMatch(/ --port 80; echo /);
});

it.each(['--no-auth --ask-pass -p ', '--no-cookies --no-auth-cache -u anna:'])(
  'removes the secret after several flags about secrets: %s',
  (options) => {
    expect(maskSecrets(`serve ${options}Hunter2xyz`)).not.toContain('Hunter2');
  },
);
