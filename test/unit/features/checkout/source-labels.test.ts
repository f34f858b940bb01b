// The labels that say which files an app runs, computed without git.
import { mkdirSync, renameSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { DevclusterError } from '#support/errors';
import type { Json } from '#support/values/map-strings';
import { manyFiles } from '../../../../src/features/checkout/file-hashes.ts';
import { describeFiles, toFileLabels } from '../../../../src/features/checkout/files-label.ts';
import { isUnversioned } from '../../../../src/features/checkout/git.ts';
import type { GitInfo } from '../../../../src/features/checkout/git-info.ts';
import { listAbsolutePaths } from '../../../../src/features/checkout/named-paths.ts';
import { renderDefinitions } from '../../../../src/features/definitions/render.ts';
import { findSourceFolder } from '../../../../src/features/versions/folder.ts';
import type { StoredVersion } from '../../../../src/features/versions/restore-plan.ts';
import { createRepository } from '../../cli/init-repository.ts';

describe('the states of files', () => {
  const git = async () => Buffer.from('hashed\n');
  const index = ['kept', 'edited', 'deleted', 'link'].map((name) => `H 100644 indexed 0\t${name}\0`).join('');
  async function describeWith(changed: string[], base = '.') {
    const folder = await createRepository({ kept: '1', edited: '22' });
    symlinkSync('kept', join(folder, 'link'));
    const states = await describeFiles({ git, folder, index, changed }, join(folder, base), 'version');
    return Object.fromEntries(states.map(([path, state]) => [path, state.replace(/^\d+ /, 'MODE ')]));
  }

  it("are their modes, sizes and objects, a link's target, and the version for a name that isn't UTF-8", async () => {
    expect(await describeWith(['deleted', 'edited', 'caf\uFFFD'])).toEqual({
      kept: 'MODE 1 indexed',
      edited: 'MODE 2 hashed',
      link: 'kept',
      'caf\uFFFD': 'version',
    });
  });

  it('have the version in place of the objects if too many have changed', async () => {
    expect(await describeWith(Array(manyFiles + 1).fill('edited'))).toMatchObject({ edited: 'MODE 2 version' });
  });

  it("have a nested repository's folder in their paths", async () => {
    expect(Object.keys(await describeWith([], '..'))).toEqual(['shop/kept', 'shop/edited', 'shop/link']);
  });
});

describe('the labels of files', () => {
  const filesWith = (states = {}) => Object.entries({ 'web/run': '1', 'marathon.json': '1', 'docs/a': '1', ...states });
  const listChanged = (before: Record<string, string>, after: Record<string, string>) =>
    Object.keys(before).filter((name) => before[name] !== after[name]);

  it.each([
    ['web/run', ['devcluster.files', 'devcluster.checkout']],
    ['marathon.json', []],
  ])('change with %s: %j', (file, changed) => {
    const label = (states = {}) => toFileLabels(filesWith(states), '/no/such/folder', 'marathon.json', {});
    expect(listChanged(label(), label({ [file]: '2' }))).toEqual(changed);
  });

  it.each([
    ['web', ['devcluster.checkout']],
    ['docs', []],
  ])('change with a new folder in place of %s, if the app names it: %j', async (name, changed) => {
    const folder = await createRepository(Object.fromEntries(filesWith()));
    const label = () => toFileLabels(filesWith(), folder, 'marathon.json', { cmd: `cd ${folder}/web` });
    const before = label();
    renameSync(join(folder, name), join(folder, 'old'));
    mkdirSync(join(folder, name));
    expect(listChanged(before, label())).toEqual(changed);
  });
});

describe('an app in /shop/web', () => {
  async function findLabels(commands: string[], isLocal = true) {
    const document = commands.map((cmd, i) => ({ id: `/app${i}`, cmd })) as Json;
    const git = { root: '/shop', version: 'v1', branch: 'main', readFiles: async () => [] } as unknown as GitInfo;
    const sources = { values: {}, lazy: {}, readGitInfo: async () => git, now: new Date(), isLocal };
    const { apps } = await renderDefinitions({ path: '/shop/web/marathon.json', document }, sources);
    return apps.map(({ labels }) => labels as Record<string, string>);
  }

  it.each([
    [['cd {{folder}}'], ['/shop/web']],
    [
      ['cd {{folder}}/..', 'serve'],
      ['/shop', undefined],
    ],
    [['cd /shop/lib'], ['/shop']],
    [
      ['cd {{folder}}', 'cd ..'],
      ['/shop/web', undefined],
    ],
  ])('with the commands %j runs from %j', async (commands, folders) => {
    expect((await findLabels(commands)).map((labels) => labels['devcluster.folder'])).toEqual(folders);
  });

  it.each([
    [true, ['folder', 'files', 'checkout']],
    [false, ['folder', 'files']],
  ])('has the labels of its files only if it runs them (own cluster: %s)', async (isLocal, names) => {
    const common = ['commit', 'branch', 'time'];
    const labels = await findLabels(['cd {{folder}}', 'serve'], isLocal);
    expect(labels.map((each) => Object.keys(each).map((name) => name.replace('devcluster.', '')))).toEqual([
      [...common, ...names],
      common,
    ]);
  });
});

it('finds the paths of a definition in whole strings, quotes and words', () => {
  const app = { cmd: `cd '/a b' && /c/run http://host/d`, args: ['/e f'], instances: 1 };
  expect(listAbsolutePaths(app)).toEqual(['/a b', '/c/run', '/e f', '/e']);
});

it.each([
  ['NO_COMMIT', true, true],
  ['NO_GIT', false, true],
  ['NO_GIT', true, false],
  ['NOT_A_REPOSITORY', false, true],
  ['NOT_A_REPOSITORY', true, false],
  ['GIT_FAILED', false, false],
] as const)('after %s (in a checkout: %s), a folder is unversioned: %s', async (code, isCheckout, expected) => {
  const folder = await createRepository({ 'web/a': '', ...(isCheckout && { '.git': '' }) });
  expect(isUnversioned(new DevclusterError('usage', code, ''), join(folder, 'web'))).toBe(expected);
});

it('finds no source folder for an app without labels', async () => {
  expect(await findSourceFolder({ id: '/web' } as StoredVersion)).toBeUndefined();
});
