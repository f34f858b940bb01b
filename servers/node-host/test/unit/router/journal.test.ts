import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { openJournal } from '../../../src/router/journal.ts';

const resolutions = [{ name: 'a.org', address: '192.0.2.1', replacedAt: 5 }];

function locateJournal(): string {
  const folder = mkdtempSync(join(tmpdir(), 'devcluster-journal-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  return join(folder, 'journal');
}

it('hands its addresses on until the machine boots again', () => {
  const file = locateJournal();
  openJournal(file, 'first').save(resolutions);
  expect(openJournal(file, 'first').earlier).toEqual(resolutions);
  expect(openJournal(file, 'second').earlier).toEqual([]);
});

it("is empty if its file can't be read or written", () => {
  const file = locateJournal();
  writeFileSync(file, 'first\n192.0.2.1 a.org\n');
  expect(openJournal(file, 'first').earlier).toEqual([]);
  expect(() => openJournal(join(file, 'below'), 'first').save(resolutions)).not.toThrow();
});
