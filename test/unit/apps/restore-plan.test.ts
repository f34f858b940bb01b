import { expect, it } from 'vitest';
import { checkoutHint, type StoredVersion } from '../../../src/apps/deployments/restore-plan.ts';

const [one, two] = ['1'.repeat(40), '2'.repeat(40)];

it.each([
  [one, two, /^Run `git -C \/shop checkout 1{12}`, then/],
  [one, `${two}-dirty.ab`, /^Commit or stash your changes, run `git -C \/shop checkout 1{12}`/],
  [one, `${one}-dirty.ab`, /^Stash your changes, including untracked files, then run `devcluster deploy`\.$/],
  [`${one}-dirty.ab`, one, /^That version ran uncommitted changes, which a checkout can't restore/],
  [`${one}-dirty.ab`, `${one}-dirty.cd`, /^That version ran uncommitted changes/],
])('the hint for the files of %s in a folder at %s', (label, version, hint) => {
  const wanted = { labels: { 'devcluster.commit': label } } as unknown as StoredVersion;
  // The last commit changed another folder.
  const git = { version, commit: '3'.repeat(40), branch: 'main', dirty: version.includes('-dirty') };
  expect(checkoutHint(wanted, { path: '/shop', git })).toMatch(hint);
});
