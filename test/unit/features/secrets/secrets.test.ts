import { execFileSync } from 'node:child_process';
import { mkdtemp, readdir, readFile, rm, stat, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import * as fc from 'fast-check';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { createSecretStore } from '../../../../src/cluster/data/secret-store.ts';
import { renderDefinitions } from '../../../../src/features/definitions/render.ts';
import { referenceSecrets } from '../../../../src/features/definitions/secret-references.ts';
import { describeSource, extractSecret, storeConfiguredSecrets } from '../../../../src/features/secrets/configured.ts';
import { parseDotenv } from '../../../../src/features/secrets/dotenv.ts';
import { asMac } from '../../../support/as-mac.ts';
import { unicodeText } from '../../../support/unicode-text.ts';

let folder: string;
beforeEach(async () => {
  folder = await mkdtemp(join(tmpdir(), 'secrets-'));
});
afterEach(() => rm(folder, { recursive: true }));

describe('the store', () => {
  it('keeps each secret in a file that only its owner can read', async () => {
    const secrets = join(folder, 'secrets');
    const store = createSecretStore(secrets);
    expect(await store.list()).toEqual([]);
    await store.set('DB_PASSWORD', 'one');
    await store.set('DB_PASSWORD', 'two');
    await store.set('key.pem', Buffer.from([0, 255]));
    expect((await store.read('DB_PASSWORD')).toString()).toBe('two');
    expect((await store.list()).map(({ name }) => name)).toEqual(['DB_PASSWORD', 'key.pem']);
    expect((await stat(secrets)).mode & 0o777).toBe(0o700);
    for (const name of await readdir(secrets)) expect((await stat(join(secrets, name))).mode & 0o777).toBe(0o600);
    expect(await store.remove('key.pem')).toBe(true);
    expect(await store.remove('key.pem')).toBe(false);
    await expect(store.read('key.pem')).rejects.toMatchObject({ code: 'NO_SUCH_SECRET' });
  });

  it('keeps a secret with a path where agents look for it', async () => {
    const store = createSecretStore(join(folder, 'secrets'));
    await store.set('/db/password', 'one');
    expect(await readFile(join(folder, 'secrets/db/password'), 'utf8')).toBe('one');
    expect((await stat(join(folder, 'secrets/db'))).mode & 0o777).toBe(0o700);
    expect((await store.read('db/password')).toString()).toBe('one');
    expect((await store.list()).map(({ name }) => name)).toEqual(['db/password']);
    await expect(store.set('db', 'x')).rejects.toMatchObject({ code: 'SECRET_IN_THE_WAY' });
    await expect(store.set('db/password/x', 'x')).rejects.toMatchObject({ code: 'SECRET_IN_THE_WAY' });
    expect(await store.remove('/db/password')).toBe(true);
    await store.set('db', 'two');
    expect((await store.list()).map(({ name }) => name)).toEqual(['db']);
  });

  it('refuses names that are one file on a Mac', async () => {
    const store = createSecretStore(join(folder, 'secrets'));
    await store.set('DB', 'one');
    asMac();
    await expect(store.set('db', 'two')).rejects.toMatchObject({ code: 'SECRET_IN_THE_WAY' });
    await store.set('DB', 'three');
    expect((await store.read('DB')).toString()).toBe('three');
  });

  it.each(['..', '../x', 'a/../b', '', '/', '.hidden', 'a b'])(
    "takes no '%s' for a name, and doesn't repeat it",
    async (name) => {
      const error = await createSecretStore(folder)
        .set(name, 'x')
        .catch((thrown: unknown) => thrown as Error);
      expect(error).toMatchObject({ kind: 'usage', message: 'That is not a valid secret name' });
    },
  );

  it("reads `fallbackEnv` only if `env` isn't set, and has no other fallback", async () => {
    const store = createSecretStore(join(folder, 'secrets'));
    const sources = {
      a: { env: 'A', fallbackEnv: 'USERNAME' },
      b: { env: 'B', fallbackEnv: 'USERNAME' },
      c: { env: 'C', fallbackEnv: 'D' },
      username: { env: 'SECRET_USERNAME' },
    };
    const { problems } = await storeConfiguredSecrets(store, sources, { env: { A: 'own', USERNAME: 'alice' }, folder });
    expect([...problems.values()]).toEqual([
      "the secret 'c' can't be read: the variable C or D is not set",
      "the secret 'username' can't be read: the variable SECRET_USERNAME is not set",
    ]);
    expect([await store.read('a'), await store.read('b')].map(String)).toEqual(['own', 'alice']);
  });

  it('lets `fallbackEnv` replace only its own earlier value', async () => {
    const store = createSecretStore(join(folder, 'secrets'));
    const storeFallback = async (KEY: string) => {
      await storeConfiguredSecrets(store, { 'db/key': { env: 'KEY_2', fallbackEnv: 'KEY' } }, { env: { KEY }, folder });
      return String(await store.read('db/key'));
    };
    expect([await storeFallback('first'), await storeFallback('second')]).toEqual(['first', 'second']);
    expect(await store.list()).toMatchObject([{ name: 'db/key' }]);
    await store.set('db/key', 'by hand');
    expect(await storeFallback('third')).toBe('by hand');
  });

  it('is filled from what the configuration names, and says what is missing', async () => {
    await writeFile(join(folder, 'password'), 'from a file\n');
    execFileSync('mkfifo', [join(folder, 'pipe')]);
    const store = createSecretStore(join(folder, 'secrets'));
    const { changed, problems } = await storeConfiguredSecrets(
      store,
      { a: { file: 'password' }, b: { env: 'B' }, c: { env: 'C' }, d: { file: 'none' }, e: { file: 'pipe' } },
      { env: { B: 'from a variable' }, folder },
    );
    expect((await store.read('a')).toString()).toBe('from a file');
    expect((await store.read('b')).toString()).toBe('from a variable');
    expect(changed).toEqual(['a', 'b']);
    expect([...problems.values()]).toEqual([
      "the secret 'c' can't be read: the variable C is not set",
      "the secret 'd' can't be read: none: there is no such file",
      "the secret 'e' can't be read: pipe: it is not a regular file, but a pipe, socket or device",
    ]);
    const later = await storeConfiguredSecrets(store, { b: { env: 'B' } }, { env: {}, folder });
    expect([...later.problems.values()]).toEqual([
      "the secret 'b' can't be read: the variable B is not set; its stored value is used",
    ]);
  });

  it.each([
    ['a\n', 'a'],
    ['a\r\n', 'a'],
    ['a', 'a'],
    ['\n', ''],
    [' grün ÄÖ \n', ' grün ÄÖ '],
    ['\ufeffsecret\r\n', 'secret'],
  ])('strips the newline and byte order mark from a single line: %j', (text, value) => {
    expect(extractSecret(Buffer.from(text)).toString()).toBe(value);
  });

  it('warns of a file in UTF-16 by its name, and keeps its bytes', async () => {
    const store = createSecretStore(join(folder, 'secrets'));
    const bytes = Buffer.from('\ufeffsecret\r\n', 'utf16le');
    await writeFile(join(folder, 'password.txt'), bytes);
    const warnings: string[] = [];
    const environment = { env: {}, folder, warn: (message: string) => void warnings.push(message) };
    await storeConfiguredSecrets(store, { PASSWORD: { file: 'password.txt' } }, environment);
    expect(await store.read('PASSWORD')).toEqual(bytes);
    expect(warnings).toEqual([expect.stringMatching(/^password.txt: .*UTF-16.*save it in UTF-8/)]);
  });

  it.each([
    '-----BEGIN KEY-----\nabc\n-----END KEY-----\n',
    '\ufeffone\ntwo\n',
    'a\n\n',
    'a\tb\n',
    '0\x03\x02\x01\n',
    '\xff\xfe\x00\n',
    '\xff\xfe\x12\x34\x56\x78',
  ])('keeps every byte of several lines and of binary data: %j', (text) => {
    const bytes = Buffer.from(text, text.includes('\ufeff') ? 'utf8' : 'latin1');
    expect(extractSecret(bytes)).toEqual(bytes);
  });
});

describe('a .env file', () => {
  it('has assignments, quotes and comments', () => {
    const text = `# a comment
A=plain value # said
export B='as $it is \\n'
C="two\\nlines \\"quoted\\""
D="over
lines"
E=
F=a#b
G=#ff0000
H= # a comment
I=#a #b
J=# a comment
K= ' x ' # said
`;
    expect(Object.fromEntries(parseDotenv(text, '.env'))).toEqual({
      A: 'plain value',
      B: 'as $it is \\n',
      C: 'two\nlines "quoted"',
      D: 'over\nlines',
      E: '',
      F: 'a#b',
      G: '#ff0000',
      H: '',
      I: '#a',
      J: '',
      K: ' x ',
    });
  });

  it('keeps a backslash that escapes nothing, as shells do', () => {
    const text = String.raw`A="^\d+\.\w$ \$x \`y\`"`;
    expect(parseDotenv(text, '.env').get('A')).toBe('^\\d+\\.\\w$ $x `y`');
  });

  it.each([
    ['A=1\nnot an assignment', '.env:2: the line is no NAME=value'],
    ['A="hidden', '.env:1: the line has no closing "'],
    ["A='x' hidden", ".env:1: the line goes on behind the closing '"],
    ['A=1\nB="hidden\nC="hidden"\n', '.env:2: the line has no closing " before that of line 3'],
    ['export A=hidden; export B=hidden', '.env:1: the line has a second export'],
  ])('reports the line number of an error, but never the content', (text, message) => {
    expect(() => parseDotenv(text, '.env')).toThrowError(message);
  });

  it('warns of variables that are not filled in', () => {
    const told: string[] = [];
    const text = `A=http://\${HOST}/\nB="x\n\${PORT}"\nC='\${C}'\nD="\\\${D}"\nE=pa$$word\nF=a;b=c # \${F}\n`;
    const values = parseDotenv(text, '.env', (sentence) => told.push(sentence));
    expect(told).toEqual([
      expect.stringContaining(`.env:1: A holds \${HOST} itself`),
      expect.stringContaining(`.env:2: B holds \${PORT} itself`),
    ]);
    expect(Object.fromEntries(values)).toMatchObject({ A: `http://\${HOST}/`, C: `\${C}`, D: `\${D}`, F: 'a;b=c' });
  });

  it('warns of quotes that a word processor has made typographic', () => {
    const told: string[] = [];
    expect(parseDotenv('A=“x”\nB="“x”"\n', '.env', (sentence) => told.push(sentence)).get('A')).toBe('“x”');
    expect(told).toEqual([expect.stringContaining('.env:1: A begins with “')]);
  });

  it('round-trips any quoted value, and never crashes', async () => {
    await fc.assert(
      fc.property(unicodeText(), (value) => {
        fc.pre(!/[\r\n]/.test(value));
        const quoted = value.replace(/[\\"]/g, (char) => `\\${char}`);
        expect(parseDotenv(`A="${quoted}"`, 'f').get('A')).toBe(value);
      }),
    );
    await fc.assert(
      fc.property(fc.string(), (text) => {
        try {
          parseDotenv(text, 'f');
        } catch (error) {
          expect(error).toMatchObject({ code: 'NOT_DOTENV' });
        }
      }),
    );
  });
});

describe('secret references', () => {
  it("replace a value of env or a volume's secret, and are added to the secrets section", () => {
    const app = {
      id: '/a',
      env: { PASSWORD: '{{secret.DB_PASSWORD}}', OTHER: '{{env.X}}' },
      container: { type: 'MESOS', volumes: [{ containerPath: 'keys/tls', secret: '{{ secret.[tls.key] }}' }] },
    };
    const { document, secretLocations } = referenceSecrets(app, 'a.json');
    expect(document).toEqual({
      id: '/a',
      env: { PASSWORD: { secret: 'DB_PASSWORD' }, OTHER: '{{env.X}}' },
      container: { type: 'MESOS', volumes: [{ containerPath: 'keys/tls', secret: 'tls.key' }] },
      secrets: { DB_PASSWORD: { source: 'DB_PASSWORD' }, 'tls.key': { source: 'tls.key' } },
    });
    expect([...secretLocations]).toEqual([
      ['DB_PASSWORD', '/env/PASSWORD'],
      ['tls.key', '/container/volumes/0/secret'],
    ]);
  });

  it('may be paths', () => {
    const env = { A: '{{secret.db/password}}', B: '{{ secret./b }}', C: '{{secret.C}}', D: '{{secret.[d.e]}}' };
    expect(referenceSecrets({ id: '/a', env }, 'a.json').document).toMatchObject({
      env: { A: { secret: 'db/password' }, B: { secret: '/b' }, C: { secret: 'C' }, D: { secret: 'd.e' } },
    });
  });

  it('become plain values on request', async () => {
    const env = { A: '{{secret.db/password}}', B: 'x-{{ secret./b }}', C: '{{secret.C}}' };
    const plainSecret = async (name: string) => `<${name}>`;
    const sources = { values: {}, lazy: {}, readGitInfo: async () => undefined, plainSecret, now: new Date(0) };
    const { apps } = await renderDefinitions({ path: 'a.json', document: { id: '/a', env } }, sources);
    expect(apps[0]?.env).toEqual({ A: '<db/password>', B: 'x-</b>', C: '<C>' });
  });

  it('are found in groups, and a section that is there is kept', () => {
    const group = {
      id: '/g',
      groups: [
        {
          id: 'x',
          apps: [{ id: 'a', env: { P: '{{secret.P}}', Q: { secret: 'q' } }, secrets: { q: { source: 'db/q' } } }],
          pods: [
            { id: 'p', containers: [{ environment: { P: '{{secret.P}}' } }], volumes: [{ secret: '{{secret.F}}' }] },
          ],
        },
      ],
    };
    const { document, secretLocations } = referenceSecrets(group, 'g.json');
    expect(document).toMatchObject({
      groups: [{ apps: [{ env: { P: { secret: 'P' } }, secrets: { P: { source: 'P' }, q: { source: 'db/q' } } }] }],
    });
    const secrets = { P: { source: 'P' }, F: { source: 'F' } };
    const pod = { containers: [{ environment: { P: { secret: 'P' } } }], volumes: [{ secret: 'F' }], secrets };
    expect(document).toMatchObject({ groups: [{ pods: [pod] }] });
    expect([...secretLocations.keys()].sort()).toEqual(['F', 'P', 'db/q']);
  });

  it.each([
    [{ id: '/a', cmd: 'run --password {{secret.P}}' }, '/cmd'],
    [{ id: '/a', labels: { x: '{{secret.P}}' } }, '/labels/x'],
    [{ id: '/a', env: { URL: 'http://me:{{secret.P}}@host' } }, '/env/URL'],
  ])('are rejected anywhere else', (app, place) => {
    expect(() => referenceSecrets(app, 'a.json')).toThrowError(
      expect.objectContaining({ code: 'SECRET_MISPLACED', message: expect.stringContaining(`a.json, at ${place}`) }),
    );
  });
});

it('replaces a stored secret whose file has changed', async () => {
  const store = createSecretStore(join(folder, 'secrets'));
  await store.set('key', 'old');
  await writeFile(join(folder, 'key'), 'new');
  const result = await storeConfiguredSecrets(store, { key: { file: 'key' } }, { env: {}, folder });
  expect([result, `${await store.read('key')}`]).toEqual([{ changed: ['key'], problems: new Map(), stale: [] }, 'new']);
});

it('names the file from which a secret comes', () => {
  expect(describeSource({ file: 'key.pem' })).toBe('file key.pem');
});
