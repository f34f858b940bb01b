import { utimesSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { createJobWatch } from '../../../../src/features/jobs/job-watch.ts';
import { createRecordingContext } from '../recorded-progress.ts';

it("lets two jobs come to rest that make each other due, until a user saves a job's file", async () => {
  const { context, warnings } = await createRecordingContext();
  const folder = context.cwd;
  const watch = createJobWatch(context.progress.warn, () => {});
  const files = new Map<string, string>();
  for (const round of ['1', '2', '3'])
    for (const app of ['a', 'b']) {
      expect(watch.hasOnlyOutputChanged(app, folder, files)).toBe(false);
      const before = new Map(files);
      writeFileSync(join(folder, app), round);
      watch.recordRun(app, { folder, before, after: files.set(app, round) });
    }
  const areResting = () => ['a', 'b'].map((app) => watch.hasOnlyOutputChanged(app, folder, files));
  expect([areResting(), warnings.length]).toEqual([[true, true], 2]);
  utimesSync(join(folder, 'b'), 1, 1);
  expect(areResting()).toEqual([false, false]);
  watch.recordRun('a', { folder, before: new Map(files), after: files.set('b', 'edited') });
  expect(watch.hasOnlyOutputChanged('a', folder, files)).toBe(false);
});
