// biome-ignore-all lint/suspicious/noTemplateCurlyInString: these are the variables of Dockerfiles.
import { execSync } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import { listBaseImages } from '../../../src/apps/source/base-images.ts';
import { hashContext } from '../../../src/apps/source/build-inputs.ts';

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
