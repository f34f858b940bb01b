import { expect, it } from 'vitest';
import { maxReadBytes, type ReadFile } from '#protocols/mesos/files';
import { lastLines } from '../../../../src/features/tasks/files.ts';

it("leaves out a line whose start it hasn't read, since it may begin inside a secret", async () => {
  const text = `open-sesame${'x'.repeat(maxReadBytes - 11)}\nbye\n`;
  const read: ReadFile = async (_, offset) =>
    offset < 0 ? { offset: text.length, data: '' } : { offset, data: text.slice(offset) };
  expect(await lastLines(read, 10)).toEqual(['bye']);
});
