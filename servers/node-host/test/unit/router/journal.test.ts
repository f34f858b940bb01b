import { appendFileSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { openJournal } from '../../../src/router/journal.ts';

const api = { name: 'api.example.org', address: '192.0.2.1' };

function locateJournal(): string {
  const folder = mkdtempSync(join(tmpdir(), 'devcluster-journal-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  return join(folder, 'journal');
}

it("doesn't let a name with a line break add another address", () => {
  const file = locateJournal();
  openJournal(file, 'boot').record({ ...api, name: 'a\n192.0.2.66 api.example.org' });
  expect(openJournal(file, 'boot').earlier).toEqual([]);
});

it('ignores a line that was cut short, whose name may be a listed one', () => {
  const file = locateJournal();
  openJournal(file, 'boot').record(api);
  appendFileSync(file, '192.0.2.66 db');
  expect(openJournal(file, 'boot').earlier).toEqual([api]);
});

it("doesn't let frequent look-ups of one name displace the others", () => {
  const file = locateJournal();
  const journal = openJournal(file, 'boot');
  const frequent = { name: 'cdn.example.net', address: '192.0.2.2' };
  for (const resolution of [api, ...Array(2000).fill(frequent)]) journal.record(resolution);
  expect(openJournal(file, 'boot').earlier).toEqual([api, frequent]);
});
