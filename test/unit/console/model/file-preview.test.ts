import { expect, it } from 'vitest';
import { droppedNotice } from '#protocols/mesos/files';
import { previewFile } from '../../../../src/console/model/file-preview.ts';

it.each([
  ['a\n', 2, undefined],
  ['a\n', 5e6, 'the first 1 MB are shown'],
  [`${droppedNotice(4e6, 'stdout')}\na\n`, 5e6, expect.stringContaining('its beginning was dropped')],
])('says which part %j is of a file of %i bytes', (start, size, part) => {
  expect(previewFile(start, size).part).toEqual(part);
});

it('shows no lines of a binary file', () => {
  expect(previewFile('\x7fELF\0\0', 6)).toEqual({ lines: [], emptyText: 'It is a binary file.' });
});
