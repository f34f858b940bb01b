import { expect, it } from 'vitest';
import type { AppInfo } from '#protocols/marathon/types';
import { formatForComparison, previewRestore } from '../../../../src/console/model/restore-preview.ts';

const version = (fields: object = {}) => ({ id: '/web', cmd: '/src/run', instances: 1, ...fields }) as AppInfo;
const fromFolder = (commit: string) => ({ 'devcluster.folder': '/src', 'devcluster.commit': commit.repeat(40) });

it('lists changes from the current version to the restored one, without devcluster’s labels', () => {
  const current = version({ instances: 3, labels: fromFolder('b') });
  expect(previewRestore(current, version({ labels: fromFolder('a') }))).toEqual({
    differences: [{ path: 'instances', kind: 'changed', before: 3, after: 1 }],
    stopsAllInstances: false,
    notes: [expect.stringMatching(/commit aaaaaaa.*commit bbbbbbb\. The files in \/src aren’t restored/)],
    isPossible: true,
  });
});

it('names the commits if only the source differs', () => {
  expect(previewRestore(version({ labels: fromFolder('b') }), version({ labels: fromFolder('a') }))).toMatchObject({
    notes: [
      expect.stringMatching(/^Only the source.*aaaaaaa.*bbbbbbb/),
      expect.stringContaining('git -C /src checkout'),
    ],
    isPossible: false,
  });
});

it('masks values from the shell in the list and in the comparison', () => {
  const withToken = (TOKEN: string) =>
    version({ env: { TOKEN }, labels: { 'devcluster.masked': '[["env","TOKEN"]]' } });
  const [current, target] = [withToken('hunter-two'), withToken('hunter-one')];
  const { differences } = previewRestore(current, target);
  expect(differences).toEqual([{ path: 'env.TOKEN', kind: 'changed', before: '(secret)', after: '(secret)' }]);
  expect(JSON.stringify(formatForComparison(current, target))).not.toMatch(/hunter|devcluster/);
});

it('advises no checkout for an uncommitted edit of the same commit', () => {
  const edited = { ...fromFolder('a'), 'devcluster.commit': `${'a'.repeat(40)}-dirty.1234` };
  const { notes } = previewRestore(version({ labels: edited }), version({ labels: fromFolder('a') }));
  expect(notes[1]).toMatch(/^Stash your changes/);
});

it('marks a hidden password as changed only if it differs', () => {
  const define = (password: string) => version({ env: { DB_PASSWORD: password, API_TOKEN: 'same' } });
  const { before, after } = formatForComparison(define('hunter'), define('swordfish'));
  expect([before, after].map((text) => JSON.parse(text).env)).toEqual([
    { DB_PASSWORD: '(removed)', API_TOKEN: '(removed)' },
    { DB_PASSWORD: '(removed) (differs)', API_TOKEN: '(removed)' },
  ]);
});
