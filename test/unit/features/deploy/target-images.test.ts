/** @module-tag extended */
import { execSync } from 'node:child_process';
import { join } from 'node:path';
import { describe, expect, it, vi } from 'vitest';
import { DevclusterError } from '#support/errors';
import { noProgress } from '#support/logging/progress';
import { hashContext } from '../../../../src/features/builds/build-inputs.ts';
import { findMissingIgnoredInput } from '../../../../src/features/builds/ignored-inputs.ts';
import { createImageSet, nameImageOfFile } from '../../../../src/features/builds/images.ts';
import { listAllowedContents, wasPushed } from '../../../../src/features/builds/internal/pushed-tags.ts';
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
  ['nothing', {}, [], [undefined, undefined, false]],
  ['the record', { recorded: 'here' }, [], [['here'], ['here'], true]],
  ["the target's other content", { target: { contents: ['theirs'] } }, [], [['theirs'], ['theirs'], false]],
  ['a version without labels', { target: { contents: [] } }, [], [[], [], false]],
  ["a registry's digest", {}, ['shop/web@sha256:manifest'], [['here'], ['here'], true]],
  ["the digest of containerd's store", {}, ['shop/web@sha256:id'], [undefined, ['here'], false]],
])('weighs %s as evidence of a push', (_, fields, digests, expected) => {
  const existing = { id: 'sha256:id', content: 'here', digests };
  const evidence = { name: 'docker.io/shop/web:1', existing, recorded: undefined, target: undefined, ...fields };
  expect([listAllowedContents(evidence, false), listAllowedContents(evidence, true), wasPushed(evidence)]).toEqual(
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
