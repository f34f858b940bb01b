/** @module-tag extended */
import { execSync } from 'node:child_process';
import { join } from 'node:path';
import { describe, expect, it, vi } from 'vitest';
import { DevclusterError } from '#support/errors';
import { noProgress } from '#support/logging/progress';
import { hashContext } from '../../../../src/features/builds/build-inputs.ts';
import { findMissingIgnoredInput } from '../../../../src/features/builds/ignored-inputs.ts';
import { createImageSet, nameImageOfFile } from '../../../../src/features/builds/images.ts';
import { listPushedContents, wasPushed } from '../../../../src/features/builds/internal/pushed-tags.ts';
import { toDefinitions } from '../../../../src/features/definitions/definition.ts';
import { checkBeforePush } from '../../../../src/features/deploy/internal/push-images.ts';
import { planFiles } from '../../../../src/features/deploy/plan-files.ts';
import { createRepository, type Files } from '../../cli/init-repository.ts';

const commit = 'git -c user.name=Test -c user.email=test@example.com commit -q --allow-empty -m Step';

async function createProject(files: Files = {}, variables = {}) {
  const folder = await createRepository({ Dockerfile: 'FROM scratch', ...files });
  const shell = (script: string) => execSync(`set -e; ${script}`, { cwd: folder, stdio: 'pipe' });
  shell(`git init -q; git add -A; ${commit}`);
  const warnings: string[] = [];
  const progress = { ...noProgress, warn: (text: string) => void warnings.push(text) };
  const env = { XDG_CACHE_HOME: join(folder, '../cache'), ...variables };
  const context = { cwd: folder, env, progress, signal: new AbortController().signal };
  const source = { folder, dockerfile: join(folder, 'Dockerfile') };
  const image = {
    ...source,
    name: 'web:1',
    plannedName: 'web:1',
    id: '',
    content: '',
    isRebuilt: false,
    provenance: 'current' as const,
  };
  return { shell, context, warnings, source, image };
}

describe('a context with .git', () => {
  it.each([
    ['git fetch -q .; git branch other; git gc -q', false],
    ['git tag v1', true],
    ['git checkout -qb other', true],
    [commit, true],
  ])('after `%s` needs a build: %s', async (script, isChanged) => {
    const { shell, source } = await createProject();
    const before = await hashContext(source);
    shell(script);
    expect((await hashContext(source)) !== before).toBe(isChanged);
  });
});

it.each([
  ['COPY dist /', 'COPY failed: file not found in build context', 'dist'],
  ['COPY target/*.war /', 'COPY failed: no source files were specified', 'target/*.war'],
  ['COPY target/*.jar typo /', 'failed to compute cache key: "/typo": not found', undefined],
  ['COPY dist /', 'pull access denied', undefined],
  ['COPY . /app', "cp: can't stat '/app/dist/main.js': No such file or directory", 'dist/'],
  ['COPY . /app', 'sh: distcc: not found', undefined],
])('a build with `%s` that says "%s" lacks the ignored input %s', async (step, line, missing) => {
  const files = { Dockerfile: `FROM scratch\n${step}`, '.gitignore': 'dist/\ntarget', 'target/a.jar': '' };
  const error = new DevclusterError('deployment', 'IMAGE_BUILD_FAILED', '', { details: { lines: [line] } });
  const built = { content: '', ignoredHash: '', ignoredPaths: ['dist/'] };
  expect(await findMissingIgnoredInput((await createProject(files)).source, { built }, error)).toBe(missing);
});

it.each([
  ['nothing', {}, [], [[], [], false]],
  ['the record', { recorded: 'here' }, [], [['here'], ['here'], true]],
  ["the target's other content", { target: { content: 'theirs' } }, [], [['theirs'], ['theirs'], false]],
  ['a version without labels', { target: {} }, [], [['here'], ['here'], false]],
  ["a registry's digest", {}, ['shop/web@sha256:manifest'], [['here'], ['here'], true]],
  ["the digest of containerd's store", {}, ['shop/web@sha256:id'], [[], ['here'], false]],
])('weighs %s as evidence of a push', (_, fields, digests, expected) => {
  const existing = { id: 'sha256:id', content: 'here', digests };
  const evidence = { name: 'docker.io/shop/web:1', existing, recorded: undefined, target: undefined, ...fields };
  expect([listPushedContents(evidence, false), listPushedContents(evidence, true), wasPushed(evidence)]).toEqual(
    expected,
  );
});

describe('for a target', () => {
  it("refuses Docker Hub's name before a build, but shows it in a diff", async () => {
    const { context } = await createProject();
    const name = (build: 'never' | 'missing') =>
      nameImageOfFile(
        createImageSet(context, { build, target: { findUse: async () => undefined } }),
        join(context.cwd, 'a.json'),
      );
    await expect(name('missing')).rejects.toMatchObject({ kind: 'missing', code: 'IMAGE_PUSH_FAILED' });
    expect(await name('never')).toMatch(/^devcluster\//);
  });

  it('names a .env first among many ignored files, and none that Docker ignores', async () => {
    const logs = Object.fromEntries([...'abcdefghijk'].map((name) => [`${name}.log`, '']));
    const files = { ...logs, 'z.env': '', '.gitignore': '*.log\n*.env', '.dockerignore': 'a.log' };
    const { context, image } = await createProject({ ...files, Dockerfile: 'FROM scratch\nCOPY . /app' });
    await expect(checkBeforePush(context, image)).rejects.toMatchObject({
      code: 'IMAGE_HAS_IGNORED_FILES',
      message: expect.stringMatching(/: z\.env, b\.log, .* and 1 more$/),
      hint: expect.stringMatching(/\.dockerignore.*COPY/s),
    });
  });

  it.each([
    ['COPY dist /app', undefined],
    ['COPY dist/* /app/', undefined],
    ['COPY . /app', 'dist/'],
  ])('with a placeholder in its output folder, an image of %j is refused for: %s', async (step, paths) => {
    const files = { '.gitignore': 'dist/*\n!dist/.gitkeep', 'dist/.gitkeep': '', 'dist/a.js': '' };
    const { context, image } = await createProject({ ...files, Dockerfile: `FROM scratch\n${step}` });
    const refusal = await checkBeforePush(context, image).catch((error: Error) => error.message);
    expect(refusal?.split('git ignores: ')[1]).toBe(paths);
  });

  it("warns of a file from a base image's working folder if the image can't be read", async () => {
    const Dockerfile = 'FROM composer\nCOPY . .\nFROM php\nCOPY --from=0 /app /var/www';
    const { context, image, warnings } = await createProject({ '.gitignore': '.env', '.env': 'A=1', Dockerfile });
    await checkBeforePush(context, image);
    expect(warnings).toEqual([expect.stringContaining('may have files that git ignores: .env.')]);
  });

  it.each([
    ['COPY . /app', '.env, a.jar, src/local.yml, target/'],
    ['ADD ["./", "/app"]', '.env, a.jar, src/local.yml, target/'],
    ['COPY * /app/', '.env, a.jar, src/local.yml, target/'],
    ['COPY .env* /app/', '.env'],
    ['COPY src /app', 'src/local.yml'],
    ['ARG DIR=src\nCOPY $DIR/*.yml /app/', 'src/local.yml'],
    ['COPY . /app\nCOPY target a.jar /lib/', '.env, src/local.yml'],
    ['COPY src /app\nRUN rm /app/local.yml\nFROM First', 'src/local.yml'],
    ['COPY src/main.yml /app/', undefined],
    ['COPY .env src/local.yml /app/', undefined],
    ['COPY target/app.jar /app/', undefined],
    ['COPY target/*.jar *.jar /app/', undefined],
    ['COPY target/ /app', undefined],
    ['COPY . /app\nFROM scratch\nCOPY --from=first /app/out /app', undefined],
    ['WORKDIR /app\nCOPY . .\nFROM scratch\nCOPY --from=0 /app/target /app', undefined],
  ])('an image of %j is refused for: %s', async (steps, paths) => {
    const { context, image } = await createProject({
      ...Object.fromEntries(
        ['.env', '.env.example', 'a.jar', 'target/app.jar', 'src/main.yml', 'src/local.yml'].map((path) => [path, '']),
      ),
      '.gitignore': '.env\n/*.jar\ntarget/\nlocal.yml',
      Dockerfile: `FROM scratch AS first\n${steps}`,
    });
    const refusal = await checkBeforePush(context, image).catch((error: Error) => error.message);
    expect(refusal?.split('git ignores: ')[1] ?? refusal).toBe(paths);
  });

  it.each([
    ['FROM scratch', {}, 1],
    ['FROM --platform=$BUILDPLATFORM scratch', {}, 1],
    ['FROM --platform=linux/arm64 scratch', {}, 0],
    ['FROM scratch', { DOCKER_DEFAULT_PLATFORM: 'linux/arm64' }, 0],
  ])('an arm64 image of `%s` with %o gets %d warnings', async (Dockerfile, env, count) => {
    const { context, image, warnings } = await createProject({ Dockerfile }, env);
    await checkBeforePush(context, { ...image, architecture: 'arm64' });
    expect(warnings).toEqual(Array(count).fill(expect.stringContaining('is for arm64')));
  });

  it('compares 200 files with one list of apps', async () => {
    const marathon = { appsWithTasks: vi.fn(async () => []), deployments: async () => [], pods: async () => [] };
    const definitions = Array.from({ length: 200 }, (_, i) => ({
      ...toDefinitions(`${i}.json`, { id: `/a${i}`, cmd: 'a' }),
      secrets: new Map(),
    }));
    const loaded = { definitions, images: [], imageSet: {} as never, unreadFolders: new Map() };
    const { plans } = await planFiles((await createProject()).context, { marathon } as never, loaded);
    expect(plans).toHaveLength(200);
    expect(marathon.appsWithTasks).toHaveBeenCalledOnce();
  });
});
