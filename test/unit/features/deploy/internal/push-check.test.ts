/** @module-tag extended */
import { execSync } from 'node:child_process';
import { rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, onTestFinished, vi } from 'vitest';
import { noProgress } from '#support/logging/progress';
import { listIgnoredFiles } from '../../../../../src/features/builds/ignored-files.ts';
import type { BuiltImage } from '../../../../../src/features/builds/images.ts';
import { checkBeforePush } from '../../../../../src/features/deploy/internal/push-images.ts';
import { createRepository } from '../../../cli/init-repository.ts';
import { packFiles, packImage } from '../../builds/saved-archive.ts';

type Files = Record<string, string>;

/** Each file has its path as its content. */
const createFiles = (...paths: string[]): Files => Object.fromEntries(paths.map((path) => [path, path]));

/** Creates a repository, and a `docker` that saves an image with these layers. */
async function createProject(files: Files, ...layers: Files[]) {
  const folder = await createRepository({ Dockerfile: 'FROM scratch\nCOPY . /app', '.gitignore': '.env', ...files });
  const shell = (script: string) => execSync(`set -e; ${script}`, { cwd: folder, stdio: 'pipe' });
  shell('git init -q; git add -A; git -c user.name=Test -c user.email=test@example.com commit -qm Step');
  const engine = join(folder, '..');
  writeFileSync(join(engine, 'saved'), packImage(layers.map(packFiles)));
  const script = `#!/bin/sh\ncat '${engine}/saved' 2>/dev/null || { echo no space left >&2; exit 1; }`;
  writeFileSync(join(engine, 'docker'), script, { mode: 0o755 });
  vi.stubEnv('PATH', `${engine}:${process.env.PATH}`);
  onTestFinished(() => void vi.unstubAllEnvs());
  const env = { XDG_CACHE_HOME: join(engine, 'cache') };
  const context = { cwd: folder, env, progress: noProgress, signal: new AbortController().signal };
  const image = { folder, dockerfile: join(folder, 'Dockerfile'), name: 'web:1', id: 'sha256:own' } as BuiltImage;
  const check = (fields: Partial<BuiltImage> = {}) => checkBeforePush(context, { ...image, ...fields });
  return {
    ...{ shell, image, check },
    breakDocker: () => rmSync(join(engine, 'saved')),
    findRefused: () =>
      check().catch(({ message }: Error) => message.split('has files that git ignores: ')[1] ?? message),
  };
}

it('names a .env first among many ignored files, and none that Docker ignores', async () => {
  const ignored = createFiles(...[...'abcdefghijk'].map((name) => `${name}.log`), 'z.env');
  const { check } = await createProject(
    { ...ignored, '.gitignore': '*.log\n*.env', '.dockerignore': 'a.log' },
    ignored,
  );
  await expect(check()).rejects.toMatchObject({
    code: 'IMAGE_HAS_IGNORED_FILES',
    message: expect.stringMatching(/: z\.env, b\.log, .* and 1 more$/),
    hint: expect.stringMatching(/\.dockerignore.*COPY/s),
  });
});

it.each<[string, Files, Files[], string | undefined]>([
  ['was renamed', {}, [{ 'etc/settings': 'A=1' }], '.env'],
  ['was deleted by a later layer', {}, [{ '.env': 'A=1' }, { '.wh..env': '' }], '.env'],
  ['was replaced in an earlier stage', {}, [{ '.env': 'A=2' }], undefined],
  ['is empty', { '.env': '' }, [{ '.env': '' }], undefined],
  ['equals a tracked file', { 'docs/example': 'A=1' }, [{ '.env': 'A=1' }], undefined],
  ['has the size of a tracked file', { 'docs/example': 'A=2' }, [{ '.env': 'A=1' }], '.env'],
  [
    'may hold passwords, and equals a named file',
    { 'a/.env': 'A=1', Dockerfile: 'COPY a/.env /' },
    [{ '.env': 'A=1' }],
    '.env',
  ],
  [
    'is harmless, and equals a named file',
    { '.gitignore': '*.jar\n.env', 'a.jar': 'code', 'b.jar': 'code', Dockerfile: 'COPY a.jar /' },
    [{ 'a.jar': 'code' }],
    undefined,
  ],
])('decides on an ignored file that %s', async (_, files, layers, refused) => {
  const { findRefused } = await createProject({ '.env': 'A=1', ...files }, ...layers);
  expect(await findRefused()).toBe(refused);
});

it.each([
  ['behind a tracked link', 'echo A=1 >.env; ln -s .env link; git add link', '.env'],
  ['in a linked worktree', 'git worktree add -q other; echo A=1 >other/.env', 'other/.env'],
  ['in an ignored worktree', 'echo other >.gitignore; git worktree add -q other; echo A=1 >other/.env', 'other/'],
])('finds an ignored file %s', async (_, script, refused) => {
  const { shell, findRefused } = await createProject({}, { '.env': 'A=1\n' });
  shell(script);
  expect(await findRefused()).toBe(refused);
});

it.each([
  ['COPY dist /app', undefined],
  ['COPY dist/* /app/', undefined],
  ['COPY . /app', 'dist/'],
])('with a placeholder in its output folder, an image of %j is refused for: %s', async (Dockerfile, refused) => {
  const ignored = createFiles('dist/a.js');
  const files = { ...ignored, '.gitignore': 'dist/*\n!dist/.gitkeep', 'dist/.gitkeep': '', Dockerfile };
  expect(await (await createProject(files, ignored)).findRefused()).toBe(refused);
});

it.each<[string, Files, string | undefined]>([
  ['is refused', {}, '.env, dist/config'],
  ['is refused although Docker ignores the original', { '.dockerignore': '.env' }, 'dist/config'],
  ['passes if Docker ignores both', { '.dockerignore': '.env\ndist/config' }, undefined],
  ['passes if a COPY names it', { '.dockerignore': '.env', Dockerfile: 'COPY dist dist/config /app/' }, undefined],
  ['passes if a COPY names the original', { Dockerfile: 'COPY dist .env /app/' }, undefined],
  ['passes if a tracked file equals it', { '.dockerignore': '.env', 'docs/example': 'A=1' }, undefined],
])('a copy of .env in a folder that a COPY names %s', async (_, settings, refused) => {
  const output = { 'dist/config': 'A=1', 'dist/a.js': 'a()' };
  const files = { ...output, '.env': 'A=1', '.gitignore': '.env\ndist', Dockerfile: 'COPY dist /app', ...settings };
  expect(await (await createProject(files, output)).findRefused()).toBe(refused);
});

const all = '.env, a.jar, src/local.yml, target/';

it.each([
  ['COPY . /app', all],
  ['ADD ["./", "/app"]', all],
  ['COPY * .env* /app/', all],
  ['COPY src /app', all],
  ['ARG DIR=src\nCOPY $DIR/*.yml /app/', all],
  ['COPY target a.jar /lib/', '.env, src/local.yml'],
  ['COPY .env src/local.yml /app/', 'a.jar, target/'],
  ['COPY target/*.jar *.jar /app/', '.env, src/local.yml'],
  ['COPY target/other.jar /app/', all],
  ['FROM scratch\nCOPY --from=first /app /app/* /src /srv/', all],
  ['FROM scratch\nCOPY --from=first /app/target /app/local.yml /srv/', '.env, a.jar'],
  ['FROM scratch\nCOPY --from=first /app/target/*.jar /srv/', '.env, a.jar, src/local.yml'],
  ['COPY .env /\nFROM scratch\nCOPY . /app', all],
  ['COPY .env /\nFROM First', 'a.jar, src/local.yml, target/'],
  ['COPY .env /\nFROM scratch\nCOPY --from=0 / /', 'a.jar, src/local.yml, target/'],
  ['COPY .env /\nFROM scratch\nRUN --mount=type=bind,from=first,target=/a true', 'a.jar, src/local.yml, target/'],
])('an image with all ignored files and the steps %j is refused for: %s', async (steps, refused) => {
  const files = createFiles('.env', '.env.example', 'a.jar', 'target/app.jar', 'src/main.yml', 'src/local.yml');
  const settings = { '.gitignore': '.env\n/*.jar\ntarget/\nlocal.yml', Dockerfile: `FROM scratch AS first\n${steps}` };
  expect(await (await createProject({ ...files, ...settings }, files)).findRefused()).toBe(refused);
});

it("refuses an image that Docker can't save, unless there is nothing to search for", async () => {
  const { check, shell, breakDocker } = await createProject({ '.env': 'A=1' });
  breakDocker();
  await expect(check()).rejects.toMatchObject({
    code: 'IMAGE_NOT_CHECKED',
    message: expect.stringMatching(/: no space left$/),
  });
  shell('echo .env >.dockerignore');
  await check();
});

it("refuses an image if git can't list the ignored files", async () => {
  const { check, shell } = await createProject({ '.env': 'A=1' });
  shell('echo damaged >.git/index');
  await expect(check()).rejects.toMatchObject({ code: 'IMAGE_NOT_CHECKED' });
});

it('accepts a context that git ignores as a whole', async () => {
  const files = createFiles('out/docker/Dockerfile', 'out/docker/app.jar');
  const { check, image } = await createProject({ ...files, '.gitignore': 'out' }, files);
  const folder = join(image.folder, 'out/docker');
  await expect(check({ folder, dockerfile: join(folder, 'Dockerfile') })).resolves.toBeUndefined();
});

it('searches an image again only if it or the ignored files have changed', async () => {
  const { check, shell, breakDocker } = await createProject({ '.env': 'A=1' }, { main: 'code' });
  await check();
  breakDocker();
  await check();
  await expect(check({ id: 'sha256:other' })).rejects.toMatchObject({ code: 'IMAGE_NOT_CHECKED' });
  shell('printf code >.env');
  await expect(check()).rejects.toMatchObject({ code: 'IMAGE_NOT_CHECKED' });
});

it.each([
  ['echo more >>.env', 'app/.env', 'IMAGE_NOT_CHECKED'],
  ['rm .env', 'app/.env', 'IMAGE_NOT_CHECKED'],
  ['echo more >>.env', 'app/main', undefined],
])('after `%s` during the build, an image with %s fails with %s', async (script, name, code) => {
  const { check, shell, image } = await createProject({ '.env': 'A=1' }, { [name]: code ? 'A=1' : 'code' });
  const { files } = await listIgnoredFiles(image);
  shell(script);
  expect(await check({ ignoredBeforeBuild: files }).catch((error: { code: string }) => error.code)).toBe(code);
});
