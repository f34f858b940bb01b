import { mkdirSync, mkdtempSync, realpathSync, rmSync, symlinkSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, describe, expect, it } from 'vitest';
import { findFileScope, labelFiles, noProjectPaths } from '../../../../src/features/definitions/file-scope.ts';

const home = realpathSync(mkdtempSync(join(tmpdir(), 'file-scope-')));
const [root, folder] = [join(home, 'shop'), join(home, 'shop/services/web')];
for (const path of [join(root, '.git'), join(folder, 'src')]) mkdirSync(path, { recursive: true });
symlinkSync(root, join(home, 'link'));
symlinkSync('src', join(folder, 'current'));
afterAll(() => rmSync(home, { recursive: true }));

const project = {
  settingsFiles: ['devcluster.yml', 'root.json', 'services/api/app.json'].map((name) => join(root, name)),
  appFolders: [root, folder, join(root, 'services/api'), join(folder, 'worker')],
};

describe.each([folder, join(home, 'link/services/web')])('a local process in a folder (%#)', (path) => {
  const { checkout, includes, toName } = findFileScope({}, path, project);

  it('names its checkout', () => expect(checkout).toBe(root));

  it.each([
    ['services/web/main.js', true],
    ['services/web/worker/main.js', true],
    ['shared/prices.js', true],
    ['package.json', true],
    ['services/api-client/main.js', true],
    ['services/api/main.js', false],
    ['root.json', false],
    ['devcluster.yml', false],
    ['../other/main.js', false],
  ])('depends on %s: %s', (name, isIncluded) => {
    expect(includes(toName(join(root, name)))).toBe(isIncluded);
  });
});

it('treats a pod as a local process if one of its containers has no image', () => {
  const findCheckout = (...containers: object[]) => findFileScope({ containers }, folder, project).checkout;
  expect([findCheckout({ image: { id: 'a' } }, {}), findCheckout({ image: { id: 'a' } })]).toEqual([root, undefined]);
});

describe('a container', () => {
  const names = ['src/main.js', 'src-old/main.js', 'nginx.conf'];
  const files = names.map((name): [string, string] => [name, '1']);
  const mount = (...paths: string[]) => ({
    container: { docker: { image: 'node' }, volumes: paths.map((path) => ({ hostPath: `${folder}/${path}` })) },
  });

  it.each([
    [['src'], ['src/main.js']],
    [['current'], names],
    [
      ['src/', 'nginx.conf', '../../../data'],
      ['src/main.js', 'nginx.conf'],
    ],
    [['.'], names],
    [['src', 'ignored-output'], names],
  ])('that mounts %j depends on %j', (paths, expected) => {
    const { checkout, includes } = findFileScope(mount(...paths), folder, noProjectPaths, files);
    expect([...names, '../../shared/prices.js'].filter(includes)).toEqual(expected);
    expect(checkout).toBeUndefined();
  });

  it.each([
    [
      ['src', '../../shared'],
      ['src/main.js', '../../shared/prices.js'],
    ],
    [['..'], [...names, '../api/main.js']],
    [['../../..'], [...names, '../../shared/prices.js', '../api/main.js']],
  ])('that mounts %j from beside its folder depends on %j', (paths, expected) => {
    const { checkout, includes } = findFileScope(mount(...paths), folder, project, files);
    const outside = ['../../shared/prices.js', '../api/main.js', '../api/app.json', '../../../other/main.js'];
    expect([checkout, [...names, ...outside].filter(includes)]).toEqual([root, expected]);
  });

  it('keeps its labels when a file changes that it does not mount', () => {
    const label = (edited: string) =>
      labelFiles(
        names.map((name) => [name, name === edited ? '2' : '1']),
        folder,
        'app.json',
        mount('src'),
      );
    expect(label('nginx.conf')).toEqual(label(''));
    expect(label('src/main.js')).not.toEqual(label(''));
  });
});
