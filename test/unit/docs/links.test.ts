import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { dirname, join, posix } from 'node:path';
import { describe, expect, it } from 'vitest';
import { listPartFolders } from '../../../scripts/parts.mjs';
import { findPage } from '../../support/manual.ts';

const root = join(import.meta.dirname, '../../..');
const docsFolders = readdirSync(join(root, 'docs'), { withFileTypes: true })
  .filter((entry) => entry.isDirectory())
  .map(({ name }) => name);
const pages = [
  ...listPartFolders(root, 'src').map((folder) => folder.replace(/src$/, '')),
  'docs/',
  ...docsFolders.map((name) => `docs/${name}/`),
  'examples/vitest/',
  'examples/production/',
  'examples/repository/',
  'examples/stack/',
]
  .flatMap((folder) => readdirSync(join(root, folder)).map((name) => `${folder}${name}`))
  .filter((name) => name.endsWith('.md'));
const textOf = (page: string) => readFileSync(join(root, page), 'utf8').replace(/^```.*?^```/gms, '');

describe.for(pages)('%s', (page) => {
  const text = textOf(page);

  it('has links that lead somewhere', () => {
    const broken = linksOf(page).filter(
      ({ to, heading }) => !existsSync(join(root, to)) || (heading !== undefined && !anchorsOf(to).has(heading)),
    );
    expect(broken).toEqual([]);
  });

  it('names source files that there are', () => {
    const named = [...text.matchAll(/`([\w./-]+\.(?:ts|mjs))`/g)].map(([, name = '']) => name);
    // A code block that the reader saves names its file in its first line.
    const saved = [...readFileSync(join(root, page), 'utf8').matchAll(/^```\w+\n\/\/ (\S+):/gm)].map(
      ([, name]) => name,
    );
    const files = [...sources, ...saved];
    expect(named.filter((name) => !files.some((file) => `/${file}`.endsWith(`/${name}`)))).toEqual([]);
  });
});

it.each([
  ['docs/README.md', /^docs\/(?!development\/|README\.md)/],
  ['CONTRIBUTING.md', /^docs\/development\//],
])('%s leads to all of its pages', (from, own) => {
  const linked = linksOf(from).map(({ to }) => to);
  expect(pages.filter((page) => own.test(page) && !linked.includes(page))).toEqual([]);
});

it('has one group in the index for each folder of the manual', () => {
  const [, ...groups] = textOf('docs/README.md').split(/^## /m);
  const listFolders = (group: string) => [...group.matchAll(/^(?:-|\d\.) \[.*?\]\((\w+)\//gm)].map(([, name]) => name);
  const folders = groups.map((group) => [...new Set(listFolders(group))].join(' and '));
  expect(folders.sort()).toEqual(docsFolders.filter((name) => !['development', 'images'].includes(name)).sort());
  expect(pages.filter((page) => dirname(page) === 'docs')).toEqual(['docs/README.md']);
});

describe.for(pages.filter((page) => /^docs\/(?!development\/|README\.md)/.test(page)))('the manual’s %s', (page) => {
  const title = /^# (.*)/.exec(textOf(page))![1]!;

  it('has one name in its file, its title and the index', () => {
    const words = title.toLowerCase().replace(/^(the|your|on a|behind a) /, '');
    expect(words.match(/\w+/g)!.join('-')).toBe(posix.basename(page, '.md'));
    expect(textOf('docs/README.md')).toContain(`[${title}](${posix.relative('docs', page)})`);
  });

  it('ends with links to the index and to related pages', () => {
    expect(textOf(page)).toMatch(/\n\[The manual\]\(\.\.\/README\.md\) · Related: \[.*\)\n$/);
  });
});

it('README.md leads to the index, and directly to the pages for the common tasks', () => {
  const names = ['README', 'catalog', 'data', 'load-balancer', 'logs', 'troubleshooting', 'ci'];
  expect(linksOf('README.md').map(({ to }) => to)).toEqual(expect.arrayContaining(names.map(findPage)));
});

const sources = [...listPartFolders(root, 'src'), ...listPartFolders(root, 'test'), 'scripts', 'examples'].flatMap(
  (folder) => readdirSync(join(root, folder), { recursive: true, encoding: 'utf8' }).map((name) => `${folder}/${name}`),
);

describe('the package', () => {
  const { files } = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8')) as { files: string[] };
  const isShipped = (path: string) =>
    existsSync(join(root, path)) && files.some((entry) => `${path}/`.startsWith(`${entry}/`));

  it('has the pages that messages name', () => {
    const named = [...listPartFolders(root, 'src'), 'templates']
      .flatMap((folder) => readdirSync(join(root, folder), { recursive: true, withFileTypes: true }))
      .filter((entry) => entry.isFile())
      .flatMap((entry) => readFileSync(join(entry.parentPath, entry.name), 'utf8').split('\n'))
      // Comments also cite the pages of other projects.
      .filter((line) => !/^\s*(\/?\*|\/\/)/.test(line))
      .flatMap((line) => [...line.matchAll(/\b(docs\/[\w/-]+\.md)(?:#([\w-]+))?/g)]);
    expect(named.length).toBeGreaterThan(0);
    const missing = named.filter(
      ([, page = '', heading]) => !isShipped(page) || (heading !== undefined && !anchorsOf(page).has(heading)),
    );
    expect(missing.map(([name]) => name)).toEqual([]);
  });

  it('has the pages for users, and all that they link to', () => {
    const forUsers = pages.filter((page) => /^(README\.md|CHANGELOG\.md|docs\/(?!development\/).+)$/.test(page));
    const needed = forUsers.flatMap((page) => [page, ...linksOf(page).map(({ to }) => to)]);
    expect(needed.filter((path) => !isShipped(path))).toEqual([]);
  });
});

/** The links and pictures of a page that stay within the repository, with paths from its root. */
function linksOf(page: string): { to: string; heading: string | undefined }[] {
  const links = textOf(page).matchAll(/(?:\]\(|\bsrc(?:set)?=")(?!\w+:)([^)"#]*)(?:#([^)"]*))?[)"]/g);
  return [...links].map(([, path = '', heading]) => ({
    to: path === '' ? page : posix.join(dirname(page), path),
    heading,
  }));
}

/** What GitHub calls the headings of a page. */
function anchorsOf(page: string): Set<string> {
  const headings = textOf(page).matchAll(/^#+ (.*)$/gm);
  return new Set(
    [...headings].map(([, heading = '']) =>
      heading
        .replace(/\[([^\]]*)\]\([^)]*\)/g, '$1')
        .toLowerCase()
        .replace(/[^\p{L}\p{N}_\- ]/gu, '')
        .replaceAll(' ', '-'),
    ),
  );
}
