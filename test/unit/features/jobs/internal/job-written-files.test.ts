import { expect, it } from 'vitest';
import { guessJobOutput, listChangedFiles } from '../../../../../src/features/jobs/internal/job-written-files.ts';

it('lists added, changed and removed files', () => {
  const toStates = (states: object) => new Map(Object.entries(states));
  expect(
    listChangedFiles(toStates({ same: '1', edited: '1', gone: '1' }), toStates({ same: '1', edited: '2', new: '1' })),
  ).toEqual(['edited', 'gone', 'new']);
});

it.each([
  [[['1.sql'], ['2.sql']], []],
  [[['stamp'], ['stamp']], []],
  [[['stamp'], [], ['stamp'], ['stamp']], []],
  [[['stamp'], ['stamp'], ['stamp', '1.sql']], ['stamp']],
  [[['dump.a'], ['dump.b'], ['dump.c']], ['dump.c']],
])("after runs with the changes %j, takes %j for the job's output", (runs, expected) => {
  expect(guessJobOutput(runs)).toEqual(expected);
});
