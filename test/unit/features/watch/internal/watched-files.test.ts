// Which changes count as saves, in a real repository.
import { mkdirSync, mkdtempSync, realpathSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join, relative } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { watchFiles } from '#support/files/file-watch';
import {
  findLiveFolder,
  type LiveBuild,
  readLinkTargets,
} from '../../../../../src/features/watch/internal/live-folders.ts';
import { createLiveState } from '../../../../../src/features/watch/internal/live-state.ts';
import {
  dropCopiedOutput,
  type FileSelection,
  readCopies,
  selectWatched,
  withoutCopiedOutputAsSaves,
} from '../../../../../src/features/watch/internal/watched-files.ts';
import { watchImageInputs } from '../../../../../src/features/watch/internal/watched-sources.ts';
import { runGit } from '../../../../support/worktrees.ts';

function createRepository(files: Record<string, string>) {
  const folder = realpathSync(mkdtempSync(join(tmpdir(), 'watched-files-')));
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }));
  runGit(folder, 'init', '-q');
  const write = (path: string, text = '') => {
    mkdirSync(dirname(join(folder, path)), { recursive: true });
    writeFileSync(join(folder, path), text);
    return join(folder, path);
  };
  for (const [path, text] of Object.entries(files)) write(path, text);
  const selection: FileSelection = { live: createLiveState(), copies: new Map() };
  const source = { folder, dockerfile: join(folder, 'Dockerfile') };
  const createBuild = (live: string): LiveBuild => ({
    index: 0,
    context: folder,
    dockerfile: source.dockerfile,
    folders: { [live]: '/app' },
  });
  return { folder, write, selection, source, createBuild };
}

const gitignore = 'dist/\ntarget\n.next\nnode_modules\n__pycache__\n*.map\n';

it.each([
  ['COPY dist /app', 'dist/main.js', true],
  ['COPY ./dist/* /app/', 'dist/lib/main.js', true],
  ['ADD target/*.jar /app/', 'target/shop.jar', true],
  ['ADD target/*.jar /app/', 'target/notes.txt', false],
  ['COPY . /app', 'dist/main.js', false],
  ['COPY * /app/', 'dist/main.js', false],
  ['COPY src /app', 'src/__pycache__/main.pyc', false],
  ['COPY node_modules /app', 'node_modules/a/index.js', false],
  ['COPY dist /app', 'dist/secret', false],
  ['COPY --from=build dist /app', 'dist/main.js', false],
])('with `%s`, the ignored %s is watched: %s', (line, path, isWatched) => {
  const { write, selection, source } = createRepository({
    '.gitignore': gitignore,
    '.dockerignore': '**/secret',
    Dockerfile: line,
  });
  selection.copies.set('image', readCopies(source));
  expect(selectWatched(selection, [write(path)]).length > 0).toBe(isWatched);
});

it("doesn't watch the output of a `before`", () => {
  const { write, selection, source } = createRepository({ '.gitignore': gitignore, Dockerfile: 'COPY dist /app' });
  selection.copies.set('image', readCopies({ ...source, before: 'tsc' }));
  expect(selectWatched(selection, [write('dist/main.js')])).toEqual([]);
});

it.each([
  ['is no save for an image that is about to be built', false, []],
  ['is a save for an image that is kept', true, ['dist/main.js']],
])("the output of another item's `before` %s", async (_title, isKept, saves) => {
  const Dockerfile = 'COPY dist src /app/';
  const { folder, write, selection, source } = createRepository({ '.gitignore': gitignore, Dockerfile });
  const sources = { files: { add() {}, reselect() {} } as never, copies: selection.copies };
  const listSaves = (paths: string[]) => dropCopiedOutput(selection, paths).map((file) => relative(folder, file));
  watchImageInputs(sources, source, new Date());
  const changed = await withoutCopiedOutputAsSaves(selection, isKept ? [source] : [], AbortSignal.any([]), async () => {
    const paths = [write('dist/main.js'), write('src/main.ts')];
    expect(listSaves(paths)).toEqual([...saves, 'src/main.ts']);
    if (!isKept) watchImageInputs(sources, source, new Date(), true);
    return paths;
  });
  // The events may come after the command has ended.
  expect(listSaves(changed)).toEqual([...saves, 'src/main.ts']);
  await expect.poll(() => listSaves([write('dist/main.js')])).toEqual(['dist/main.js']);
});

it.each(['dist/main.js', 'target/libs/shop.jar', '.next/main.js', '.env.local'])(
  'notices a save of the copied %s',
  async (path) => {
    const Dockerfile = 'COPY dist target/libs/shop.jar .next .env* /app/';
    const { folder, write, selection, source } = createRepository({
      '.gitignore': gitignore,
      Dockerfile,
      [path]: 'old',
    });
    const files = watchFiles({
      ignored: '/nowhere',
      selectFolders: (paths) => selectWatched(selection, paths),
      warn() {},
    });
    onTestFinished(files.close);
    files.add([folder]);
    watchImageInputs({ files, copies: selection.copies }, source, new Date(Date.now() + 60_000));
    write(path, 'new');
    expect(selectWatched(selection, await files.next()).map((file) => relative(folder, file))).toEqual([path]);
  },
);

it.each([
  ['src', 'src/__pycache__/main.pyc', '**/__pycache__', false],
  ['.', 'src/__pycache__/main.pyc', '*\n!src/*.py', false],
  ['src', 'src/__pycache__/main.pyc', '', true],
  ['src', 'src/main.py', 'src', true],
  ['dist', 'dist/main.js', 'dist', true],
  ['dist', 'dist/main.js.map', '**/*.map', false],
])('in the live folder %s, %s is watched if Docker ignores %j: %s', (live, path, dockerignore, isWatched) => {
  const { folder, write, selection, createBuild } = createRepository({
    '.gitignore': gitignore,
    '.dockerignore': dockerignore,
  });
  selection.live.folders.set(join(folder, live), createBuild(live));
  expect(selectWatched(selection, [write(path)]).length > 0).toBe(isWatched);
});

it('finds a live folder that is a link under both of its paths', () => {
  const { folder, write, createBuild } = createRepository({});
  const page = write('site/index.html');
  symlinkSync('site', join(folder, 'public'));
  const build = { ...createBuild('public'), linkTargets: readLinkTargets(createBuild('public')) };
  const found = [page, join(folder, 'public/index.html')].map((path) => findLiveFolder(build, path)?.pathInContext);
  expect(found).toEqual([page, page]);
});
