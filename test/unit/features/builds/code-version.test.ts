import { describe, expect, it } from 'vitest';
import { labelImages, readCodeVersion } from '../../../../src/features/builds/code-version.ts';
import { toDefinitions } from '../../../../src/features/definitions/definition.ts';
import { addAliases } from '../../../../src/features/versions/commit-aliases.ts';
import { selectVersionOfCommit } from '../../../../src/features/versions/internal/commit-versions.ts';
import { planAgainst } from '../planner/plan-against.ts';

/** Expands `a` to a commit's hash, and `a+` to that commit with uncommitted changes. */
const expand = (commit: string) => commit[0]!.repeat(40) + (commit[1] ? '-dirty.123456789abc' : '');
const createApp = (image: string, labels = {}) => ({ id: '/web', container: { docker: { image } }, labels });
const createCode = (code: string, definition: string) =>
  readCodeVersion(
    createApp(`web:${expand(code)}-0123456789ab`, {
      'devcluster.image': 'c1',
      'devcluster.commit': expand(definition),
    }),
  );

it("takes the commit from a built image's tag, and not from the tag of another image", () => {
  expect(createCode('a+', 'd').commits).toEqual([expand('a+')]);
  expect(readCodeVersion(createApp(`web:${expand('a')}`, { 'devcluster.commit': 'd' })).commits).toEqual(['d']);
});

describe('rollback --to COMMIT', () => {
  /** @param history lists `code/definition` or `code/definition/alias` for each version, newest first */
  const select = (history: string, commit: string) => {
    const candidates = history.split(' ').map((version) => {
      const [code = '', definition = '', ...aliases] = version.split('/');
      return { version, code: createCode(code, definition), aliases: aliases.map(expand), hasFailed: false };
    });
    return selectVersionOfCommit(candidates, commit.repeat(7))?.version;
  };

  it.each([
    ["the commit's code", 'b/a a/a', 'a/a'],
    ["the commit's definition too, if it has changed both", 'a/d a/a', 'a/a'],
    ['no uncommitted changes', 'a+/d a/d', 'a/d'],
    ['the only code that its definition ran', 'c/d b+/a b/a', 'b/a'],
    ['the newest code that its definition ran', 'c/d c/a b/a', 'c/a'],
    ['what already ran when it was deployed', 'a+/a+ b+/b+/a', 'b+/b+/a'],
    ['nothing if it was never deployed', 'b/c', undefined],
  ])('chooses %s', (_, history, version) => {
    expect(select(history, 'a')).toBe(version);
  });

  it('knows a clean commit of running code once', () => {
    const kept = ['b', 'b', 'b+'].map((commit) => ({
      app: '/web',
      running: createCode('a+', 'd'),
      desired: createCode(commit, 'd'),
    }));
    expect(addAliases({}, kept)).toMatchObject({ '/web': [{ commit: expand('b') }] });
  });
});

describe('a pin', () => {
  const unpinned = { 'devcluster.image': 'c1' };
  const pinned = { ...unpinned, 'devcluster.image-ids': 'web:1=sha256:a' };

  it.each([
    ['is not added if nothing changes', {}, unpinned],
    ['is not added by scaling, which keeps the tasks', { instances: 3 }, unpinned],
    ['is added when the tasks are replaced anyway', { cmd: 'serve' }, pinned],
  ])("of an earlier release's app %s", (_, fields, labels) => {
    const running = [createApp('web:1', unpinned)];
    const file = toDefinitions('web.json', { ...createApp('web:1'), ...fields });
    const built = new Map([['web:1', { content: 'c1', id: 'sha256:a' }]]);
    expect(planAgainst(running, file, { images: built }).definitions.apps[0]!.labels).toEqual(labels);
  });

  it("isn't taken from a definition that was copied from a running app", () => {
    expect(labelImages(createApp('web:1', pinned), new Map()).labels).toEqual(unpinned);
  });
});
