import { expect, it } from 'vitest';
import { isRepeatedOutput, listChangedFiles } from '../../../../src/apps/jobs/job-written-files.ts';

it('lists added, changed and removed files', () => {
  const toStates = (states: object) => new Map(Object.entries(states));
  expect(
    listChangedFiles(toStates({ same: '1', edited: '1', gone: '1' }), toStates({ same: '1', edited: '2', new: '1' })),
  ).toEqual(['edited', 'gone', 'new']);
});

it.each([
  [['stamp'], ['stamp', 'migration.sql'], true],
  [['logs/1767090001.txt'], ['logs/1767090000.txt'], true],
  [['stamp', 'migration.sql'], ['stamp'], false],
  [['migrations/2.sql'], ['migrations/1.sql'], false],
  [['stamp'], [], false],
  [[], ['stamp'], false],
])("takes %j after %j for a job's own output: %s", (changed, before, expected) => {
  expect(isRepeatedOutput(changed, before)).toBe(expected);
});
