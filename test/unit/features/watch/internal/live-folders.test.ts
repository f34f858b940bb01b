import { mkdirSync, mkdtempSync, renameSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { beforeEach, expect, it, onTestFinished } from 'vitest';
import { listExcludedPaths } from '../../../../../src/features/builds/image-inputs.ts';
import { assertLiveBuildFits, readLiveFields } from '../../../../../src/features/watch/internal/live-folders.ts';

let context: string;
beforeEach(() => {
  const project = mkdtempSync(join(tmpdir(), 'live-'));
  onTestFinished(() => rmSync(project, { recursive: true }));
  context = join(project, 'web');
  for (const folder of ['src/cache', 'lib', '../shared']) mkdirSync(join(context, folder), { recursive: true });
  for (const file of ['server.js', 'src/.env', 'src/a.js', 'src/cache/b']) writeFileSync(join(context, file), '');
  symlinkSync('../shared', join(context, 'linked'));
});

const app = {
  id: '/web',
  container: {
    volumes: [{ containerPath: '/app/config/nginx.conf', hostPath: '/etc/x' }, { containerPath: 'data' }],
    docker: { parameters: [{ key: 'tmpfs', value: '/app/tmp' }] },
  },
};
const check =
  (folders: Record<string, string>, fields = {}, ids = ['/web'], cmd?: string) =>
  () =>
    assertLiveBuildFits({ index: 2, context, folders, cmd }, { ...app, ...fields }, ids);

it.each<[Record<string, string>, RegExp]>([
  [{ dist: '/app/dist' }, /^build\[2\]\.live: there is no .*web\/dist$/],
  [{ 'server.js': '/app/server.js' }, /server\.js is a file/],
  [{ '../shared': '/app/shared' }, /outside of the build's context/],
  [{ linked: '/app/shared' }, /outside of the build's context/],
  [{ src: 'app/src' }, /app\/src is a relative path/],
  [{ src: '/app/src', lib: '/app//src/' }, /two folders have the path/],
  [{ src: '/app/config' }, /at or above \/app\/config\/nginx\.conf/],
  [{ src: '/app/tmp/' }, /at or above \/app\/tmp/],
  [{ src: '/mnt' }, /at or above \/mnt\/mesos\/sandbox/],
  [{ src: '/app/src:rw' }, /has a colon/],
  [{ src: '/' }, /at or above/],
])('refuses the folders %j', (folders, message) => {
  expect(check(folders)).toThrow(message);
});

it('accepts a path below a mount, and one that only begins like a mount', () => {
  expect(check({ src: '/app/tmp/src', lib: '/app/conf', '.': '/data' })).not.toThrow();
});

it('refuses a pod, and one `cmd` for two apps', () => {
  expect(check({ src: '/src' }, { containers: [] })).toThrow('/web is a pod');
  expect(check({ src: '/src' }, {}, ['/web', '/api'], 'nodemon')).toThrow('selects /web, /api');
  expect(check({ src: '/src' }, {}, ['/web', '/api'])).not.toThrow();
});

it('gives a live version another id when its folder is replaced, but not when a file is saved', () => {
  const readId = () => readLiveFields({ index: 0, context, folders: { src: '/src' } }).version.id;
  const first = readId();
  writeFileSync(join(context, 'src/new.js'), '');
  expect(readId()).toBe(first);
  renameSync(join(context, 'src'), join(context, 'old'));
  mkdirSync(join(context, 'src'));
  expect(readId()).not.toBe(first);
});

it.each([
  ['**/.env\nsrc/cache\nserver.js', ['src/.env', 'src/cache']],
  ['*\n!src\n**/.env', ['src/.env']],
  ['src\n!src/a.js', ['src/.env', 'src/cache']],
  ['node_modules', []],
])('lists what the .dockerignore %j excludes in a live folder', async (rules, paths) => {
  writeFileSync(join(context, '.dockerignore'), rules);
  const source = { folder: context, dockerfile: join(context, 'Dockerfile') };
  expect(await listExcludedPaths(source, [join(context, 'src')])).toEqual(paths.map((path) => join(context, path)));
});
