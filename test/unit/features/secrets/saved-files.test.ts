import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { rootCertificates } from 'node:tls';
import * as fc from 'fast-check';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { readTextFile } from '#support/files/text-file';
import { readCertificates } from '#support/secrets/certificates';
import { createSecretStore } from '../../../../src/cluster/data/secret-store.ts';
import { loadConfig } from '../../../../src/config/load.ts';
import { readEntry } from '../../../../src/features/catalog/entry.ts';
import { readDefinitionFiles } from '../../../../src/features/definitions/files.ts';
import { storeConfiguredSecrets } from '../../../../src/features/secrets/configured.ts';
import { parseDotenv } from '../../../../src/features/secrets/dotenv.ts';
import { readPins } from '../../../../src/runtime/docker/images/lock-file.ts';

/** A kind of file, with the spellings of its parts, which may come in any order. */
interface Kind {
  names: readonly string[];
  parts: readonly (readonly string[])[];
  text: (parts: readonly string[]) => string;
  read: (path: string) => Promise<unknown>;
  /** A secret may be binary, so UTF-16 gets a warning instead of being decoded. */
  isUtf8Only?: true;
}

const definition = async (path: string) => (await readDefinitionFiles([path]))[0]!.document;
const lines = (parts: readonly string[]) => `${parts.join('\n')}\n`;
const members = (parts: readonly string[]) => `{\n${parts.join(',\n')}\n}\n`;
const [certificate = ''] = rootCertificates;
const digest = `sha256:${'0'.repeat(64)}`;

const kinds: Record<string, Kind> = {
  'a definition in JSON': {
    names: ['app.json', 'APP.JSON', 'app.txt', 'app.yml'],
    parts: [
      ['"id": "/größe"', '"id":"/gr\\u00f6\\u00dfe"'],
      ['"cpus": 0.5', '"cpus": 5e-1', '"cpus" : 0.50'],
      ['"env": {"A": "1.10", "B": "x"}', '"env": {\n  "B": "x",\n  "A": "1.10"\n}'],
    ],
    text: members,
    read: definition,
  },
  'a definition in YAML': {
    names: ['app.yml', 'app.YAML', 'app'],
    parts: [
      ['id: /größe', '"id": "/gr\\u00f6\\u00dfe"', 'id:   /größe # said'],
      ['cpus: 0.5', 'cpus: 0.50', 'cpus: 5e-1'],
      ['env: { A: 1.10, B: 0644 }', "env:\n  B: '0644'\n  A: 1.10", 'env:\n    <<: { A: 1, B: 0644 }\n    A: "1.10"'],
      ['args:\n- sleep\n- 900', 'args: [sleep, "900"]', 'args:\n  - sleep\n\n  - 900'],
      ['', '# a comment', '\n\n'],
    ],
    text: lines,
    read: definition,
  },
  'a configuration': {
    names: ['devcluster.yml', 'Other.YML'],
    parts: [
      ['name: shop', '"name": shop', "name: 'shop' # ours"],
      ['nodes: 2', 'nodes: [{}, {}]'],
      ['components: { marathon: { version: 1.10 } }', 'components:\n  marathon:\n    version: "1.10"'],
    ],
    text: lines,
    read: async (file) => (await loadConfig({ cwd: dirname(file), env: {}, file })).config,
  },
  'an entry of the catalog': {
    names: ['README.md'],
    parts: [
      ['summary: Größe', 'summary: "Größe"'],
      ['options: { version: 1.10, port: 80 }', 'options:\n  port: 80\n  version: "1.10"'],
    ],
    text: (parts) => `---\n${parts.join('\n')}\n---\n\n# Title\n`,
    read: async (file) => readEntry(dirname(file)),
  },
  'a .env file': {
    names: ['.env'],
    parts: [
      ['COLOR=#ff0000', 'export COLOR="#ff0000"', "COLOR = '#ff0000' # red"],
      ['KEY="one\ntwo"', 'KEY="one\\ntwo"'],
      ['', '# größe'],
    ],
    text: lines,
    read: async (file) => Object.fromEntries([...parseDotenv(await readTextFile(file), 'f')].sort()),
  },
  'a secret': {
    names: ['password', 'password.txt'],
    parts: [['größe 1.10 #']],
    isUtf8Only: true,
    text: lines,
    read: async (file) => {
      const store = createSecretStore(join(folder, 'secrets'));
      await storeConfiguredSecrets(store, { password: { file } }, { env: {}, folder });
      return (await store.read('password')).toString();
    },
  },
  'a certificate': {
    names: ['ca.pem', 'CA.CRT'],
    parts: [
      [certificate, certificate.replace(/^/gm, '  ')],
      ['', 'subject=CN = größe'],
    ],
    text: lines,
    read: readCertificates,
  },
  'the lock file': {
    names: ['devcluster.lock'],
    parts: [
      ['"version": 1', '"version": 1.0'],
      [`"images": {"a:1": "${digest}"}`, `"images": {\n"a:1":"${digest}"}`],
    ],
    text: members,
    read: readPins,
  },
};

/** How programs save a text. */
const saving = fc.record({
  encoding: fc.constantFrom('UTF-8', 'UTF-8 with its mark', 'UTF-16LE', 'UTF-16BE'),
  newline: fc.constantFrom('\n', '\r\n', '\r', '\r\r\n'),
  endsWithNewline: fc.boolean(),
});
type Saving = typeof saving extends fc.Arbitrary<infer T> ? T : never;

function save(text: string, { encoding, newline, endsWithNewline }: Saving): Buffer {
  const saved = (endsWithNewline ? text : text.replace(/\n+$/, '')).replaceAll('\n', newline);
  if (encoding === 'UTF-8') return Buffer.from(saved);
  if (encoding === 'UTF-8 with its mark') return Buffer.from(`\ufeff${saved}`);
  const little = Buffer.from(`\ufeff${saved}`, 'utf16le');
  return encoding === 'UTF-16LE' ? little : little.swap16();
}

let folder: string;
beforeAll(async () => {
  folder = await mkdtemp(join(tmpdir(), 'saved-files-'));
  await mkdir(join(folder, 'entry'));
});
afterAll(() => rm(folder, { recursive: true }));

it.each(Object.entries(kinds))(
  '%s means the same, however it is spelt and saved',
  { tags: ['slow'] },
  async (_, kind) => {
    const readAs = async (name: string, content: Buffer) => {
      const path = join(folder, 'entry', name);
      await writeFile(path, content);
      return kind.read(path).finally(() => rm(path));
    };
    const clean = await readAs(kind.names[0]!, Buffer.from(kind.text(kind.parts.map(([first]) => first!))));
    const parts = fc
      .tuple(...kind.parts.map((spellings) => fc.constantFrom(...spellings)))
      .chain((chosen) => fc.shuffledSubarray(chosen, { minLength: chosen.length }));
    await fc.assert(
      fc.property(fc.constantFrom(...kind.names), parts, saving, async (name, chosen, how) => {
        fc.pre(!kind.isUtf8Only || how.encoding.startsWith('UTF-8'));
        expect(await readAs(name, save(kind.text(chosen), how))).toEqual(clean);
      }),
    );
  },
);
