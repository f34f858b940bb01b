import { execFileSync, spawnSync } from 'node:child_process';
import {
  chmodSync,
  existsSync,
  linkSync,
  lstatSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  readlinkSync,
  realpathSync,
  rmSync,
  symlinkSync,
  truncateSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { PassThrough, Readable } from 'node:stream';
import * as fc from 'fast-check';
import { beforeEach, expect, test } from 'vitest';
import { packFolder, unpackFolder } from '#mesos/agent/trash/archives';
import { valueOr } from '#support/errors';
import {
  ArchiveError,
  decodeHeader,
  decodeRecords,
  encodeExtendedHeader,
  encodeHeader,
  endOfArchive,
  entryTypes,
  paddingOf,
  type TarHeader,
} from '#support/tar/header';
import { type Omission, sanitizeArchive } from '#support/tar/sanitize';

const { signal } = new AbortController();
let folder: string;

beforeEach(() => {
  folder = realpathSync(mkdtempSync(join(tmpdir(), 'sanitize-')));
  return () => rmSync(folder, { recursive: true, force: true });
});

type TestEntry = Partial<Omit<TarHeader, 'type'>> & {
  name: string;
  type?: keyof typeof entryTypes;
  content?: string;
  records?: Record<string, string>;
};

function createArchive(...entries: TestEntry[]): Buffer {
  const blocks = entries.flatMap(({ type = 'file', content = '', records, ...header }) => [
    ...(records ? [encodeExtendedHeader(Object.entries(records))] : []),
    encodeHeader({ mode: 0o755, size: content.length, ...header, type: entryTypes[type] }),
    Buffer.from(content, 'latin1'),
    Buffer.alloc(paddingOf(content.length)),
  ]);
  return Buffer.concat([...blocks, endOfArchive]);
}

/** The archive arrives in chunks that don't end at blocks. */
async function sanitize(archive: Buffer): Promise<{ archive: Buffer; omissions: Omission[] }> {
  const chunks = Array.from({ length: Math.ceil(archive.length / 700) }, (_, i) =>
    archive.subarray(i * 700, (i + 1) * 700),
  );
  const omissions: Omission[] = [];
  const output = Readable.from(sanitizeArchive(Readable.from(chunks), (omission) => omissions.push(omission)));
  return { archive: Buffer.concat(await output.toArray()), omissions };
}

async function unpack(archive: Buffer): Promise<string> {
  await unpackFolder(Readable.from([archive]), join(folder, 'volume'), signal);
  return join(folder, 'volume');
}

/** Describes every file of a folder. Paths are bytes, since they needn't be UTF-8. */
function describeFolder(root: string, path = Buffer.from(root)): unknown[] {
  const stats = lstatSync(path, { bigint: true });
  const content = stats.isFile() ? readFileSync(path, 'latin1') : stats.isSymbolicLink() && readlinkSync(path);
  const names = stats.isDirectory() ? readdirSync(path, 'buffer').sort(Buffer.compare) : [];
  return [
    [path.toString('latin1').slice(root.length), stats.mode, stats.nlink, stats.mtimeNs / 1_000_000_000n, content],
    ...names.flatMap((name) => describeFolder(root, Buffer.concat([path, Buffer.from('/'), name]))),
  ];
}

test("keeps an ordinary volume's names, contents, modes, times, links and holes", async () => {
  const source = join(folder, 'source');
  const deep = join(source, 'a'.repeat(97), 'Küche\nund mehr', 'b'.repeat(200));
  mkdirSync(deep, { recursive: true });
  writeFileSync(join(deep, 'rows'), 'precious', { mode: 0o640 });
  linkSync(join(deep, 'rows'), join(source, 'second name'));
  symlinkSync('../../../second name', join(deep, 'link'));
  if (process.platform === 'linux') writeFileSync(Buffer.from(`${source}/latin-\xe4`, 'latin1'), '');
  writeFileSync(join(source, 'sparse'), 'start');
  truncateSync(join(source, 'sparse'), 1 << 20);
  writeFileSync(join(source, 'sparse'), 'end', { flag: 'a' });
  execFileSync('mkfifo', [join(source, 'fifo')]);
  chmodSync(source, 0o700);
  const packed = new PassThrough();
  const chunks = packed.toArray();
  await packFolder(source, packed, signal);
  packed.end();
  const { archive, omissions } = await sanitize(Buffer.concat(await chunks));
  const volume = await unpack(archive);
  expect(omissions).toEqual([]);
  expect(describeFolder(volume)).toEqual(describeFolder(source));
  expect(lstatSync(join(volume, 'sparse')).blocks).toBeLessThanOrEqual(lstatSync(join(source, 'sparse')).blocks);
});

test.each<[string, TestEntry[]]>([
  ['an absolute path', [{ name: '/tmp/x' }]],
  ['a path with ..', [{ name: 'a', type: 'folder' }, { name: 'a/../../x' }]],
  ['a path in an extended header', [{ name: 'x', records: { path: '../x' } }]],
  ['the name of a sparse file', [{ name: 'x', records: { path: 'x', 'GNU.sparse.name': '../x' } }]],
  ['a path through a link', [{ name: 'a', type: 'symbolicLink', linkName: '/tmp' }, { name: 'a/x' }]],
  ['a hard link to the outside', [{ name: 'a', type: 'hardLink', linkName: '../x' }]],
  [
    'a folder that becomes a link',
    [
      { name: 'a', type: 'folder' },
      { name: 'a', type: 'symbolicLink', linkName: 'b' },
    ],
  ],
  [
    'a link that becomes a folder',
    [
      { name: 'a', type: 'symbolicLink', linkName: 'b' },
      { name: 'a', type: 'folder' },
    ],
  ],
  ['a folder with content, which tar would read as headers', [{ name: 'a', type: 'folder', content: 'x' }]],
  [
    'a sparse map that claims more than its entry has',
    [
      {
        name: 'x',
        content: '1\n0\n1024\n'.padEnd(1024, '\0'),
        records: { 'GNU.sparse.major': '1', 'GNU.sparse.minor': '0', 'GNU.sparse.realsize': '1024' },
      },
    ],
  ],
])('refuses %s', async (_, entries) => {
  await expect(sanitize(createArchive(...entries))).rejects.toThrow(ArchiveError);
});

test('refuses an archive that was cut off', async () => {
  await expect(sanitize(createArchive({ name: 'x', content: 'rows' }).subarray(0, 1024))).rejects.toThrow('incomplete');
});

test('leaves out devices, privileges and links to the outside, and names them', async () => {
  const { archive, omissions } = await sanitize(
    createArchive(
      { name: 'disk', type: 'blockDevice' },
      { name: 'shell', mode: 0o6755, content: 'a' },
      { name: 'ping', records: { 'SCHILY.xattr.security.capability': 'raw', 'SCHILY.xattr.user.note': 'kept' } },
      { name: 'home', type: 'symbolicLink', linkName: '/root' },
      { name: 'self', type: 'symbolicLink', linkName: '.' },
      { name: 'parent', type: 'symbolicLink', linkName: 'self/..' },
    ),
  );
  expect(omissions.map(({ kind, path }) => `${kind} ${path}`)).toEqual([
    'device disk',
    'privilege shell',
    'privilege ping',
    'outsideLink home',
    'outsideLink parent',
  ]);
  expect([archive.includes('capability'), archive.includes('user.note=kept')]).toEqual([false, true]);
  const volume = await unpack(archive);
  expect(readdirSync(volume).sort()).toEqual(['ping', 'self', 'shell']);
  expect(lstatSync(join(volume, 'shell')).mode & 0o7777).toBe(0o755);
});

test('whatever passes only creates files and links within the volume', async () => {
  const path = fc.array(fc.constantFrom('a', 'b', 'a', 'b', '..', '.', ''), { minLength: 1, maxLength: 3 });
  const entry = fc.record({
    name: fc.constantFrom('a', 'b', 'a/a', 'a/b', 'b/a', 'a/a/b', 'a/', './b', 'a/../b'),
    type: fc.constantFrom('file', 'folder', 'folder', 'symbolicLink', 'symbolicLink', 'hardLink'),
    linkName: path.map((steps) => steps.join('/')),
  });
  const volume = join(folder, 'outer', 'volume');
  let acceptedCount = 0;
  await fc.assert(
    fc.property(fc.array(entry, { minLength: 2, maxLength: 4 }), async (entries) => {
      const result = await sanitize(createArchive(...entries)).catch(() => undefined);
      if (!result) return;
      acceptedCount++;
      rmSync(volume, { recursive: true, force: true });
      mkdirSync(volume, { recursive: true });
      // With -P, tar has no guards of its own.
      spawnSync('tar', ['-C', volume, '-xPf', '-'], { input: result.archive });
      expect([readdirSync(folder), readdirSync(join(folder, 'outer'))]).toEqual([['outer'], ['volume']]);
      for (const { name } of entries.filter((each) => existsSync(join(volume, each.name))))
        expect(`${valueOr(() => realpathSync.native(join(volume, name)), volume)}/`).toContain(`${volume}/`);
    }),
    { numRuns: 1500 },
  );
  expect(acceptedCount).toBeGreaterThan(20);
});

test('headers hold sizes above 8 GB, and records of any length', () => {
  expect(decodeHeader(encodeHeader({ name: 'x', type: '0', size: 2 ** 40 + 1 }))?.size).toBe(2 ** 40 + 1);
  for (let length = 0; length < 1100; length++) {
    const blocks = encodeExtendedHeader([['path', 'x'.repeat(length)]]);
    const text = blocks.toString('latin1', 512, 512 + decodeHeader(blocks.subarray(0, 512))!.size);
    expect(decodeRecords(text).get('path')).toHaveLength(length);
  }
});
