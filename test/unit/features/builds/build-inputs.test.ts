/** @module-tag extended */
// biome-ignore-all lint/suspicious/noTemplateCurlyInString: these are the variables of Dockerfiles.
import { execSync } from 'node:child_process';
import { appendFileSync, mkdtempSync, rmSync, symlinkSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import { hashContext, hashUnversionedInputs } from '../../../../src/features/builds/build-inputs.ts';
import type { ImageSource } from '../../../../src/features/builds/image.ts';
import { listBaseImages } from '../../../../src/features/builds/internal/base-images.ts';
import { listEntries } from '../../../../src/features/builds/internal/list-entries.ts';
import { parseDockerignore, parsePathRule } from '../../../../src/features/builds/path-rules.ts';
import { createRepository } from '../../cli/init-repository.ts';

it.each<[string, string[] | undefined]>([
  ['FROM a:1\nFROM --platform=$BUILDPLATFORM b AS tools\nCOPY --from=tools / /\nCOPY --from=0 / /', ['a:1', 'b']],
  ['from scratch\ncopy --from=c /a /\nRUN --mount=type=bind,from=d,target=/d ls', ['c', 'd']],
  ['# FROM old\r\nFROM \\\r\n# note\r\n  a\r\n', ['a']],
  ['FROM node AS node\nFROM node\n', ['node']],
  ['ARG V="1"\nARG GIVEN=no\nFROM a:${V}\nFROM $GIVEN\nFROM b:${W:-2}', ['a:1', 'given', 'b:2']],
  ['FROM a\nARG JAR=target/*.jar\nADD $JAR /\nADD --checksum=sha256:0 https://example.com/a /', ['a']],
  ['ARG V\nFROM a:$V', undefined],
  ['ARG V=1\nARG V=2\nFROM a:$V', undefined],
  ['FROM a\nADD https://example.com/a /', undefined],
  ['ARG V\nFROM a\nFROM b:$V', undefined],
  ['FROM a\nENV URL=https://example.com/a\nADD $URL /', undefined],
])('the Dockerfile %j reads the images %j', (dockerfile, images) => {
  expect(listBaseImages(dockerfile, { GIVEN: 'given' })).toEqual(images);
});

describe('the state of a context', () => {
  async function isChangedBy(script: string, rules = 'modules\n!modules/kept\nlogs\n') {
    const folder = mkdtempSync(join(tmpdir(), 'context-'));
    onTestFinished(() => rmSync(folder, { recursive: true }));
    const shell = (line: string) => execSync(line, { cwd: folder, env: { ...process.env, rules } });
    shell('mkdir -p real/modules/other real/logs; ln -s real link; touch Dockerfile real/a real/modules/kept');
    shell('printf "$rules" >real/.dockerignore');
    const source = { folder: join(folder, 'link'), dockerfile: join(folder, 'Dockerfile') };
    // The kernel's times advance in ticks, so the change waits for the next one.
    shell('until touch tick && [ -n "$(find tick -newer real/.dockerignore)" ]; do :; done');
    const before = await hashContext(source);
    shell(`cd real; ${script}`);
    return (await hashContext(source)) !== before;
  }

  it.each([
    'chmod +x a',
    'cp -p a ../saved; echo edit >a; cp -p ../saved a',
    'touch .env; rm .env',
    'mkdir empty',
    'echo edit >modules/kept',
    'echo RUN >../Dockerfile',
  ])('changes with `%s`', async (script) => {
    expect(await isChangedBy(script)).toBe(true);
  });

  it.each(['cat a', 'touch logs/today', 'touch modules/other/a'])('stays after `%s`', async (script) => {
    expect(await isChangedBy(script)).toBe(false);
  });

  it('has a file that an exception with a wildcard brings back', async () => {
    expect(await isChangedBy('touch modules/other/a.jar', '*\n!**/*.jar\n')).toBe(true);
  });
});

it.each([
  ['a/b/c', 'a', true],
  ['a/b/c', 'a/b/c', false],
  ['a/b/c', 'b', false],
  ['a/*/c', 'a/b', true],
  ['a/**', 'ab', false],
  ['*/c', 'a', true],
  ['*/c', 'a/b', false],
])('the rule %s may match below the folder %s: %s', (rule, folder, mayMatch) => {
  expect(parsePathRule(rule).mayMatchBelow(folder)).toBe(mayMatch);
});

it('a comment or an empty line in .dockerignore is no rule', () => {
  expect(parseDockerignore('#a\n\n \nb\n').map(({ root }) => root)).toEqual(['b']);
});

it('lists entries in order, without those in skipped folders or behind links', async () => {
  const folder = await createRepository({ 'a/1': '', 'a/2': '', 'b/1': '', 'skipped/1': '' });
  symlinkSync('a', join(folder, 'link'));
  const entries = await listEntries(folder, [''], (path) => path === 'skipped');
  expect(entries.map(({ path }) => path)).toEqual(['', 'a', 'a/1', 'a/2', 'b', 'b/1', 'link']);
});

it('lets other work run while it lists many entries', async () => {
  let isInterrupted = false;
  const seen: boolean[] = [];
  await listEntries('/', Array(1001).fill('skipped'), () => {
    if (seen.length === 0) setImmediate(() => (isInterrupted = true));
    seen.push(isInterrupted);
    return true;
  });
  expect(seen.indexOf(true)).toBe(1000);
});

describe("the hash in an image's tag", () => {
  const hash = (folder: string, settings: Partial<ImageSource> = {}) =>
    hashUnversionedInputs({ folder, dockerfile: join(folder, 'Dockerfile'), ...settings }, false);

  it.each<[Partial<ImageSource>, boolean]>([
    [{}, false],
    [{ platform: 'linux/arm64' }, true],
    [{ secrets: { token: { env: 'A' } } }, true],
    [{ ssh: ['default'] }, true],
    [{ target: 'dev' }, true],
    [{ dockerfile: '/no/such/Dockerfile' }, true],
  ])('exists for a context without files and with %j: %s', async (settings, exists) => {
    const folder = await createRepository({ '.git/HEAD': '' });
    expect((await hash(folder, settings)) !== undefined).toBe(exists);
  });

  it.each([
    ['both', false],
    ['one', true],
    ['Dockerfile.dockerignore', true],
    ['.dockerignore', true],
    ['out/other', false],
    ['out/kept/a', true],
  ])('changes with the file %s, which the ignore files may list: %s', async (file, isChanged) => {
    const rules = 'both\nout\n!out/kept\n!elsewhere/kept\n.dockerignore\n';
    const files = { '.dockerignore': `${rules}one\n`, 'Dockerfile.dockerignore': rules, 'out/kept/a': '' };
    const folder = await createRepository(files);
    const before = await hash(folder);
    appendFileSync(join(folder, file), '\n');
    expect((await hash(folder)) !== before).toBe(isChanged);
  });
});
