import { expect, it } from 'vitest';
import { sourceLabels } from '#protocols/marathon/source-labels';
import { createTargetUseFinder, warnOfReplacedTags } from '../../../../src/features/versions/target-tags.ts';
import { createRecordingContext } from '../recorded-progress.ts';

const name = `shop/web:${'a'.repeat(40)}`;

/** A version is written as its image, and the contents in its label. */
type Version = [image: string, contents?: string];

/** Each app's versions begin with the oldest. */
function createTarget(histories: Record<string, Version[]>) {
  const listVersions = (id: string) =>
    histories[id]!.map(([image, contents], i) => {
      const version = new Date(i * 1000).toISOString();
      const labels = contents ? { [sourceLabels.image]: contents, [sourceLabels.time]: version } : {};
      return { id, version, labels, container: { docker: { image } } };
    });
  return {
    listVersions,
    apps: async () => Object.keys(histories).map((id) => listVersions(id).at(-1)),
    pods: async () => [],
    versions: async (id: string) => listVersions(id).map(({ version }) => version),
    version: async (id: string, version: string) => listVersions(id).find((each) => each.version === version),
  };
}

const later: Version = ['shop/web:later', 'b'];

it.each<[string, Record<string, Version[]>, string[] | undefined]>([
  ['no version', { '/a': [later], '/b': [later], '/c': [later], '/d': [later] }, undefined],
  ['the present version', { '/web': [[name, 'a']] }, ['a']],
  ['a version with two images', { '/web': [[name, 'a b']] }, ['a', 'b']],
  ['a version without labels', { '/web': [[name]] }, []],
  [
    'versions with different contents',
    {
      '/web': [
        [name, 'a'],
        [name, 'b'],
      ],
    },
    [],
  ],
  ['the oldest of many versions', { '/web': [[name, 'a'], ...Array<Version>(60).fill(later)] }, ['a']],
  ['the last of many apps', { '/a': [later], '/b': [later], '/c': [later], '/d': [[name, 'a'], later] }, ['a']],
  ['an app that has since had another repository', { '/web': [[name, 'a'], ['nginx']] }, ['a']],
])('finds the contents of a tag that is named by %s', async (_, histories, contents) => {
  const use = await createTargetUseFinder(createTarget(histories) as never)(name, ['/web']);
  expect(use?.contents).toEqual(contents);
});

it("allows no content if a history can't be read", async () => {
  const target = { ...createTarget({ '/web': [later] }), versions: () => Promise.reject(new Error('unavailable')) };
  expect(await createTargetUseFinder(target as never)(name, [])).toEqual({ contents: [] });
});

it('warns of a version whose tag a later version has got with other content', async () => {
  const { context, warnings } = await createRecordingContext();
  const target = createTarget({
    '/web': [
      [name, 'a'],
      [name, 'b'],
    ],
  });
  for (const version of target.listVersions('/web'))
    await warnOfReplacedTags(context, target as never, version as never);
  expect(warnings).toEqual([expect.stringContaining('has since been pushed with other content')]);
});
