import { execFileSync } from 'node:child_process';
import { chmodSync, chownSync, mkdirSync, symlinkSync, writeFileSync } from 'node:fs';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it, onTestFinished, vi } from 'vitest';
import { loadClusterName, loadConfig, loadScope } from '../../../src/config/load.ts';
import { readDefinitionFiles } from '../../../src/features/definitions/files.ts';

let folder: string;
beforeEach(async () => {
  folder = await mkdtemp(join(tmpdir(), 'hostile-'));
});
afterEach(() => rm(folder, { recursive: true, force: true }));

const load = (file?: string) => loadConfig({ cwd: folder, env: {}, file, flags: { name: 'test' } });

const bomb = [
  'a: &a [x, x, x, x, x, x, x, x, x]',
  ...'bcdefghij'.split('').map((name, i) => {
    const before = 'abcdefghi'[i];
    return `${name}: &${name} [${Array(9).fill(`*${before}`).join(', ')}]`;
  }),
].join('\n');

const longText = 'x'.repeat(100_000);
const repeatInList = (item: string, count: number) => `[${Array(count).fill(item).join(', ')}]`;
const tooLarge = /:2: aliases expand to more than 64 MB/;

/** The content of a file, and the expected error. */
const contents: [string, string | Buffer, RegExp][] = [
  ['aliases that multiply', bomb, /:6: aliases expand to more than 100000 values/],
  ['aliases of a long text', `a: &a ${longText}\nb: ${repeatInList('*a', 700)}`, tooLarge],
  ['aliases of a long number', `a: &a ${'1'.repeat(100_000)}\nb: ${repeatInList('*a', 700)}`, tooLarge],
  ['aliases as long keys', `a: &a ${longText}\nb: ${repeatInList('{*a : 1}', 700)}`, tooLarge],
  ['merges of a long key', `a: &a {? ${longText} : 1}\nb: ${repeatInList('{<<: *a}', 700)}`, tooLarge],
  [
    'aliases of aliases of a long text',
    `a: [&a ${longText}, &b ${repeatInList('*a', 30)}]\nb: ${repeatInList('*b', 30)}`,
    tooLarge,
  ],
  ['an alias for what it is part of', 'a: &a\n  b: *a\n', /:2: the alias \*a refers to no anchor before it/],
  ['brackets without end', '['.repeat(200_000), /deeper than 100 levels/],
  ['lists without end', '- '.repeat(100_000), /deeper than 100 levels/],
  ['a key that comes twice', 'name: a\nname: b\n', /:2: duplicate key 'name'/],
  ['a list for a key', 'name: a\n[b]: c\n', /:2: a key has to be text/],
  ['<< before what is no map', 'name: a\n<<: b\n', /:2: '<<' takes a map or a list of maps/],
  ['a placeholder without quotes', 'name: a\nb: {{env.B}}\n', /:2: a value that begins with {{ needs quotes/],
  ['text after a placeholder', 'name: a\nb:\n  - {{env.B}}/c\n', /:3: a value that begins with {{ needs quotes/],
  ['a placeholder in brackets', 'name: a\nb: {c: {{env.B}}}\n', /:2: .* needs quotes: '{{env\.B}}'(\n|$)/],
  ['two of them', 'name: a\nb: {c: {{env.B}}/x, d: {{env.D}}}\n', /:2: .* needs quotes: '{{env\.B}}\/x'(\n|$)/],
  ['a no-break space', 'name: a\nb:\u00a0c\nd: e\n', /:2: a no-break space is here instead of a space/],
  ['a no-break space before a key', 'b:\n  c: 1\n\u00a0 d: 2\n', /:3: a no-break space is here/],
  ['no colon', 'name: a\nb 1\nc: 2\n', /:2: a colon and a space are missing/],
  ['a colon in text', 'name: a\nb: c: d\n', /:2: text with ': ' needs quotes/],
  ['a line too far right', 'name: a\nb: c\n d: e\n', /:2: the next line is indented/],
  ['a line too far left', 'name:\n    b: c\n  d: e\n', /:3: the indentation fits none of the lines above/],
  ['an open quote', 'name: a\nb: "c\nd: e\n', /:2: the closing " for this is missing/],
  ['a tab', 'name:\n\tb: c\n\td: e\n', /:2: indent with spaces, not with tabs/],
  ['a tab in a text', 'name: a\nb: |\n  c\n\td\n', /:4: indent with spaces, not with tabs/],
  ['a tab before a text', 'name: a\nb: |\n\tc\nd: e\n', /:3: indent with spaces, not with tabs/],
  ['a merge conflict', 'name: a\n<<<<<<< HEAD\nb: 1\n=======\nb: 2\n>>>>>>> c\n', /:2: .* unresolved merge conflict/],
  ['a sign without quotes', 'name: a\nb: @c\n', /:2: a value that begins with @ needs quotes/],
  ['a star without quotes', 'name: a\nb: [*]\n', /:2: a value that begins with \* needs quotes/],
  ['a path of Windows', 'name: a\nb: "C:\\data"\n', /:2: \\d means nothing in double quotes/],
  ['a template of another program', 'name: a\n{% if b %}\nc: d\n', /:2: {% … %} is for another program/],
  ['a tag', 'name: a\nb: !run me\n', /:2: a value that begins with ! needs quotes/],
  ['text behind quotes', 'name: a\nb: "c" d\n', /:2: the value ends before this/],
  ['a schedule without quotes', 'name: a\nb: */5 * * * *\n', /:2: the value ends before this/],
  ['a text that is not indented', 'name: |\nb\nc: d\n', /:2: indent the text that belongs to the line above/],
  ['an open bracket', 'name: a\nb: [c, d\ne: f\n', /:3: the closing bracket is missing before this/],
  ['a map without commas', 'name: a\nb: {c: "d" e: "f"}\n', /:2: a comma is missing before this/],
  ['many keys', Array.from({ length: 20_000 }, (_, i) => `k${i}: 1`).join('\n'), /has many mistakes/],
  ['binary data', Buffer.from([0x7f, 0x45, 0x4c, 0x46, 2, 1, 1, 0, 0xff, 0xfe]), /is not text in UTF-8/],
  ['zeros', Buffer.alloc(1000), /is not text, or is UTF-16/],
  ['UTF-16 without its mark', Buffer.from('name: x\n', 'utf16le'), /is not text, or is UTF-16/],
  ['Latin-1', Buffer.from('name: "M\u00fcller"\n', 'latin1'), /is not text in UTF-8; save it in that encoding/],
  ['more than anybody writes', Buffer.alloc((16 << 20) + 1, 0x20), /is larger than 16 MB/],
];

describe('a configuration', () => {
  it.each(contents)('with %s is rejected with its position', async (_, content, message) => {
    writeFileSync(join(folder, 'devcluster.yml'), content);
    const error = (await load().catch((thrown: unknown) => thrown)) as Error;
    expect(error).toMatchObject({ kind: 'usage', hint: expect.any(String) });
    expect(error.message).toMatch(message);
    expect(error.message).toContain('devcluster.yml');
  });

  it.each([
    ['with a byte order mark', Buffer.from('\ufefftiming: production\r\n')],
    ['with a carriage return alone', Buffer.from('# Windows\rtiming: production\r')],
    ['in UTF-16', Buffer.from('\ufefftiming: production\r\n', 'utf16le')],
    ['in UTF-16, the other way round', Buffer.from('\ufefftiming: production\r\n', 'utf16le').swap16()],
  ])('as Windows editors save it %s is read', async (_, content) => {
    writeFileSync(join(folder, 'devcluster.yml'), content);
    expect((await load()).config.timing).toBe('production');
  });

  it('is rejected if it is a folder, pipe or device', async () => {
    mkdirSync(join(folder, 'a-folder'));
    execFileSync('mkfifo', [join(folder, 'a-pipe')]);
    await expect(load('a-folder')).rejects.toMatchObject({ code: 'CONFIG_UNREADABLE', message: /it is a folder/ });
    await expect(load('a-pipe')).rejects.toMatchObject({ code: 'CONFIG_UNREADABLE', message: /no ordinary file/ });
    await expect(load('/dev/zero')).rejects.toMatchObject({ code: 'CONFIG_UNREADABLE', message: /no ordinary file/ });
  });

  it('is skipped in the upward search if it cannot be a configuration file', async () => {
    mkdirSync(join(folder, 'devcluster.yaml'));
    execFileSync('mkfifo', [join(folder, 'devcluster.yml')]);
    expect((await load()).file).toBeUndefined();
  });

  it('is not skipped if it is a dangling link', async () => {
    symlinkSync('moved.yml', join(folder, 'devcluster.yml'));
    await expect(load()).rejects.toMatchObject({ kind: 'usage', message: /a link to moved\.yml, which doesn't exist/ });
  });
});

describe('an app definition', () => {
  it.each(contents.filter(([what]) => what !== 'many keys'))(
    'with %s is rejected with its position',
    async (_, content, message) => {
      const file = join(folder, 'app.yml');
      writeFileSync(file, content);
      const error = (await readDefinitionFiles([file]).catch((thrown: unknown) => thrown)) as Error;
      expect(error).toMatchObject({ kind: 'usage', hint: expect.any(String) });
      expect(error.message).toMatch(new RegExp(message.source.replace(/^:\d+: /, '')));
      expect(error.message).toContain(file);
    },
  );

  it('may have a hundred apps that share a health check', async () => {
    const check = '{ protocol: HTTP, path: /, intervalSeconds: 5, timeoutSeconds: 5, gracePeriodSeconds: 9 }';
    const apps = Array.from(
      { length: 200 },
      (_, i) => `- { id: a${i}, healthChecks: [${i ? '*check' : `&check ${check}`}] }`,
    );
    const file = join(folder, 'apps.yml');
    writeFileSync(file, apps.join('\n'));
    const [read] = await readDefinitionFiles([file]);
    expect(read!.document).toHaveLength(200);
    expect(read!.document).toContainEqual({ id: 'a199', healthChecks: [expect.objectContaining({ path: '/' })] });
  });

  it('may have apps that share more text than a file can hold', async () => {
    const apps = Array.from(
      { length: 200 },
      (_, i) => `- { id: a${i}, env: { CA: ${i ? '*ca' : `&ca ${longText}`} } }`,
    );
    const file = join(folder, 'apps.yml');
    writeFileSync(file, apps.join('\n'));
    expect((await readDefinitionFiles([file]))[0]!.document).toHaveLength(200);
  });

  it.each([
    ['long texts', `{ id: a, cmd: &a ${longText}, args: ${repeatInList('*a', 30)} }`],
    ['short values', `{ id: a, a: &a ${repeatInList('1', 300)}, b: ${repeatInList('*a', 300)} }`],
  ])('is rejected if the aliases of all its documents together repeat too many %s', async (_, document) => {
    const file = join(folder, 'apps.yml');
    writeFileSync(file, Array(30).fill(document).join('\n---\n'));
    await expect(readDefinitionFiles([file])).rejects.toThrow('aliases expand to more than 64 MB');
  });

  it('may use YAML aliases', async () => {
    const file = join(folder, 'app.yml');
    writeFileSync(file, 'id: /x\nlabels: &l {a: b}\nenv: *l\n');
    expect((await readDefinitionFiles([file]))[0]!.document).toEqual({ id: '/x', labels: { a: 'b' }, env: { a: 'b' } });
  });
});

describe("somebody else's configuration", () => {
  it('is not taken from a folder where anybody may put it', async () => {
    const file = join(folder, 'devcluster.yml');
    writeFileSync(file, 'timing: production\n');
    // Only root can give a file away. Any other user passes for somebody else here.
    if (process.getuid?.() === 0) chownSync(file, 65_533, 65_533);
    const getuid = vi.spyOn(process, 'getuid').mockReturnValue(54_321);
    onTestFinished(() => getuid.mockRestore());
    expect((await load()).file).toBe(file);
    chmodSync(folder, 0o1777);
    expect((await load()).file).toBeUndefined();
    expect((await load('devcluster.yml')).file).toBe(file);
  });
});

describe('a configuration that the user may not read', () => {
  beforeEach(() => {
    writeFileSync(join(folder, 'devcluster.yml'), 'name: shop\n', { mode: 0 });
    chmodSync(folder, 0o755);
    if (process.getuid?.() === 0) process.seteuid!(65_534);
  });
  afterEach(() => process.seteuid!(process.getuid!()));

  it('is an error, and not replaced by the defaults', async () => {
    await expect(load()).rejects.toMatchObject({
      code: 'CONFIG_UNREADABLE',
      message: expect.stringMatching(/devcluster\.yml can't be read: you have no permission/),
    });
  });

  it("doesn't let a command fall back to the default cluster", async () => {
    await expect(loadClusterName({ cwd: folder, env: {} })).rejects.toMatchObject({
      code: 'CONFIG_UNREADABLE',
      hint: expect.stringContaining('if -c names the cluster'),
    });
  });

  it("doesn't stop a command whose cluster is named with -c", async () => {
    const scope = await loadScope({ cwd: folder, env: {}, flags: { name: 'shop' } });
    expect(scope).toMatchObject({ cluster: 'shop', file: undefined });
  });
});
