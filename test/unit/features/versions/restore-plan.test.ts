import { expect, it } from 'vitest';
import { hasSameSource } from '../../../../src/features/builds/code-version.ts';
import {
  checkoutHint,
  labelsFor,
  planRestore,
  restoresNothing,
  type StoredVersion,
} from '../../../../src/features/versions/restore-plan.ts';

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

const gitAt = (version: string) => ({ version, commit: version, branch: 'main', dirty: false });
const versionWith = (cmd: string, labels: Record<string, string | undefined>) => {
  const entries = Object.entries(labels).flatMap(([name, value]) => (value ? [[`devcluster.${name}`, value]] : []));
  return { id: '/web', cmd, labels: Object.fromEntries(entries) } as StoredVersion;
};

it.each([
  ['the same checkout at different commits', ['a', one], ['a', two], true],
  ['different checkouts at the same commit', ['a', one], ['b', one], false],
  ['the same commit, if one has no checkout', ['a', one], [undefined, one], true],
  ['different commits without checkouts', [undefined, one], [undefined, two], false],
])('tells whether two versions have the same source: %s', (_, first, second, isSame) => {
  const [a, b] = [first, second].map(([checkout, commit]) => versionWith('serve', { checkout, commit }));
  expect(hasSameSource(a!, b!)).toBe(isSame);
});

it.each([
  ['is at another commit', one, { git: gitAt(two) }, "which are at 2222222, not at that version's 1111111"],
  ['has an unknown state', one, {}, "which may not be at that version's 1111111"],
  [
    'has other ignored files',
    one,
    { git: gitAt(one), labels: { 'devcluster.checkout': 'b' } },
    'which have changed since that version',
  ],
  [
    'has other code',
    one,
    { git: gitAt(two), labels: { 'devcluster.files': 'g' } },
    "which are at 2222222, not at that version's 1111111",
  ],
  ["can't be compared with it", undefined, { git: gitAt(two) }, "and that version's commit is unknown"],
  ['has the same code at another commit', one, { git: gitAt(two), labels: { 'devcluster.files': 'f' } }, undefined],
])('the restore of a version whose folder %s describes the mismatch, if any', (_, commit, folder, text) => {
  const desired = versionWith('serve', { commit, checkout: 'a', files: 'f' });
  const plan = planRestore(versionWith('serve', { commit: two }), desired, { path: '/shop', ...folder }, new Date());
  const mismatch = text && { message: `/web runs the files in /shop, ${text}` };
  expect(plan).toMatchObject({ kind: 'relabelled', isSourceOnly: true, mismatch });
});

it('a version whose files are in its folder is restored as it is stored', () => {
  const folder = { path: '/shop', git: gitAt(one), labels: { 'devcluster.checkout': 'a' } };
  const desired = versionWith('serve', { commit: one, checkout: 'a' });
  expect(planRestore(undefined, desired, folder, new Date())).toEqual({ kind: 'stored' });
});

it("a restored version gets its folder's labels, and keeps those of its image", () => {
  const desired = versionWith('serve', { commit: one, checkout: 'a', image: 'content' });
  const { labels } = versionWith('serve', { image: 'content', time: new Date(0).toISOString(), folder: '/shop' });
  expect(labelsFor(desired, { path: '/shop' }, new Date(0))).toEqual(labels);
});

it.each([
  ['the same files at another commit', 'serve', 'a', true],
  ['other files', 'serve', 'b', false],
  ['another definition', 'debug', 'a', false],
])("tells whether restoring a folder's version with %s undoes nothing", (_, cmd, files, isUnchanged) => {
  const current = versionWith('serve', { commit: two, files: 'a' });
  expect(restoresNothing(current, versionWith(cmd, { commit: one, files }), { path: '/shop' })).toBe(isUnchanged);
});
