import { mkdir, mkdtemp, rm, truncate, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { decodeText, readPipe } from '#support/files/text-file';
import { createSecretStore } from '../../../../src/cluster/data/secret-store.ts';
import { toDefinitions } from '../../../../src/features/definitions/definition.ts';
import { readDefinitionFiles } from '../../../../src/features/definitions/files.ts';
import { largeYamlLength } from '../../../../src/features/definitions/large-yaml.ts';
import { changedFields } from '../../../../src/features/definitions/set-fields.ts';
import { storeConfiguredSecrets } from '../../../../src/features/secrets/configured.ts';
import { parseDotenv } from '../../../../src/features/secrets/dotenv.ts';

let folder: string;
beforeEach(async () => {
  folder = await mkdtemp(join(tmpdir(), 'input-limits-'));
});
afterEach(() => rm(folder, { recursive: true }));

async function save(name: string, text: string): Promise<string> {
  await writeFile(join(folder, name), text);
  return join(folder, name);
}

const read = async (path: string) =>
  (await readDefinitionFiles([path])).map((file) => toDefinitions(file.path, file.document));

describe('the size limit', () => {
  const megabyte = Buffer.alloc(1 << 20);
  async function* pipe(megabytes: number) {
    for (let i = 0; i < megabytes; i++) yield megabyte;
  }

  it('ends an endless pipe, and lets one of exactly 16 MB pass', async () => {
    await expect(readPipe(pipe(Number.POSITIVE_INFINITY))).rejects.toThrow('it is larger than 16 MB');
    expect((await readPipe(pipe(16))).length).toBe(16 << 20);
  });

  it('holds for a file under `secrets`, whose stored value stays even if that is larger', async () => {
    const store = createSecretStore(join(folder, 'secrets'));
    await store.set('DUMP', Buffer.alloc(17 << 20));
    await truncate(await save('dump', ''), 200_000_000);
    expect(await storeConfiguredSecrets(store, { DUMP: { file: 'dump' } }, { env: {}, folder })).toEqual({
      changed: [],
      problems: new Map([['DUMP', "the secret 'DUMP' can't be read: dump: it is larger than 16 MB"]]),
      stale: ['DUMP'],
    });
    expect((await store.read('DUMP')).length).toBe(17 << 20);
  });

  it('is enough for texts with very many lines', () => {
    expect(decodeText(Buffer.from(`${'\r'.repeat(1 << 20)}a\r\r\n`))).toBe(`${'\n'.repeat(1 << 20)}a\n`);
    expect(() => parseDotenv(`A="${'line\n'.repeat(200_000)}`, '.env')).toThrow('.env:1: the line has no closing "');
  });
});

it('errors name the limit of nesting', async () => {
  const nested = `${'['.repeat(20_000)}${']'.repeat(20_000)}`;
  await expect(read(await save('a.json', nested))).rejects.toThrow('it is nested deeper than 500 levels');
  await expect(read(await save('a.yml', nested))).rejects.toThrow('it is nested deeper than 100 levels');
  expect(() => changedFields({}, [`args=${nested}`])).toThrow('it is nested deeper than 500 levels');
});

describe('large YAML', () => {
  it('without ids is left out of a folder with definitions, without being parsed', async () => {
    await mkdir(join(folder, 'apps'));
    const order = '- order: 12345\n  item: green tea\n';
    // The parser would report the syntax error at the end.
    await save('apps/orders.yml', `${order.repeat(largeYamlLength / order.length + 1)}  x: "\n`);
    await save('apps/web.yml', 'id: /web\ncmd: x\n');
    expect(await read(join(folder, 'apps'))).toMatchObject([{ apps: [{ id: '/web' }] }]);
  });

  it('without ids is refused by its name if a folder has nothing else', async () => {
    await save('orders.yml', `- order: 1\n# ${'x'.repeat(largeYamlLength)}\n`);
    await expect(read(folder)).rejects.toThrow('orders.yml is not an app definition');
  });

  it.each([
    'cmd: |\n  - a\n  ---\nid: /a\n',
    '%YAML 1.2\n---\n"id" : /a\nargs:\n- x\n...\n---\n# none\n---\nid: /b\ncmd: x\n---\n',
    '  -\n    id: /a\n    cmd: x\n  # next\n  -   cmd: x\n      id: /b\n',
    '- &a\n  id: /a\n  cmd: x\n- <<: *a\n  id: /b\n',
    '- id: /a\n  cmd: x\n  labels: &b { id: /b, cmd: x }\n- *b\n',
    '--- [{ id: /a, cmd: x },\n  { "id":"/b", "cmd":"x" }]\n',
    '? id\n: /a\ncmd: x\n',
    'apps:\n- id: /a\n  cmd: x\n',
    'groups: []\nid: /g\n',
    '# copied\u2028text\nid: /a\ncmd: x\n',
    'id: /a\ncmd: x\n...\n\ufeffid: /b\ncmd: x\n',
  ])('that defines apps is read like a small file: %j', async (text) => {
    await save('other.yml', 'id: /other\ncmd: x\n');
    await save('app.yml', text);
    const small = await read(folder);
    await save('app.yml', `${text}# ${'x'.repeat(largeYamlLength)}\n`);
    expect(await read(folder)).toEqual(small);
  });
});
