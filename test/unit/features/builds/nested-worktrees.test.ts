/** @module-tag extended */
import { rmSync, writeFileSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import { hashContext, hashUnversionedInputs } from '../../../../src/features/builds/build-inputs.ts';
import type { ImageSource } from '../../../../src/features/builds/image.ts';
import { readGitInfo } from '../../../../src/features/checkout/git.ts';
import { listRepository } from '../../../../src/features/init/internal/repository.ts';
import { noGit, runGit } from '../../../support/worktrees.ts';
import { createLayout } from './checkout-layouts.ts';

async function describeCheckout(folder: string) {
  const { version, readFiles } = await readGitInfo(folder);
  const source = { folder, dockerfile: `${folder}/Dockerfile` } as ImageSource;
  const { files } = await listRepository(folder, ['.']);
  return { version, labelled: await readFiles?.(), tag: await hashUnversionedInputs(source, true), files };
}

describe.skipIf(noGit)('a worktree inside the main checkout', () => {
  it.each(['fix', '.worktrees/fix', 'ignored', 'ignored/fix'])('is no part of it at %s', async (path) => {
    const { at, write } = createLayout();
    const expected = await describeCheckout(at('main'));
    runGit(at('main'), 'worktree', 'add', '--detach', path);
    for (const file of ['web/src/code', 'ignored']) write(`main/${path}/${file}`);
    expect(await describeCheckout(at('main'))).toEqual(expected);
    expect(await readGitInfo(at(`main/${path}`))).toMatchObject({ dirty: true });
  });

  it('is no part of it after `git add` has recorded it', async () => {
    const { at, write } = createLayout('fix');
    const expected = await describeCheckout(at('main'));
    runGit(at('main'), 'add', '.');
    runGit(at('main'), 'commit', '-m', 'everything');
    runGit(at('main/fix'), 'commit', '--allow-empty', '-m', 'next');
    write('main/fix/web/src/code');
    expect(await describeCheckout(at('main'))).toEqual(expected);
  });

  it("doesn't cause a build when it is edited, or gets a sibling", async () => {
    const { at, write } = createLayout('trees/fix');
    const source = { folder: at('main'), dockerfile: at('main/Dockerfile') } as ImageSource;
    const expected = await hashContext(source);
    write('main/trees/fix/new');
    runGit(at('main'), 'worktree', 'add', '--detach', 'trees/other');
    expect(await hashContext(source)).toBe(expected);
  });

  it.each([
    ['has no Dockerfile', (at: (path: string) => string) => rmSync(at('main/public/Dockerfile'))],
    [
      'the Dockerfile names',
      (at: (path: string) => string) => writeFileSync(at('main/Dockerfile'), 'COPY ./public/web /'),
    ],
  ])('causes a build if it is one that %s', async (_, change) => {
    const { at, write } = createLayout('public');
    change(at);
    const source = { folder: at('main'), dockerfile: at('main/Dockerfile') } as ImageSource;
    const before = await hashContext(source);
    write('main/public/new');
    expect(await hashContext(source)).not.toBe(before);
  });

  it('is searched if the user names it', async () => {
    const { at } = createLayout('fix');
    expect((await listRepository(at('main'), ['fix'])).files).toContain('fix/web/src/code');
  });
});
