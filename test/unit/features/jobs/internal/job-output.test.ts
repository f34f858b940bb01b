import { expect, it } from 'vitest';
import { quoteJobOutput } from '../../../../../src/features/jobs/internal/job-output.ts';

const repeat = (line: string) => Array<string>(50).fill(line);
const javaFrame = '\tat com.example.Step.run(Step.java:1)';
const javaError = 'Exception in thread "main" MigrationException: V2 failed';
const javaTrace = [javaError, ...repeat(javaFrame), 'Caused by: SQLException: no table', ...repeat(javaFrame)];

it("keeps a stack trace's error and cause, each with one frame", () => {
  expect(quoteJobOutput(javaTrace, 15)).toEqual([javaError, javaFrame, 'Caused by: SQLException: no table', javaFrame]);
});

it('adds the error and its root cause if other output has followed them', () => {
  expect(quoteJobOutput([...javaTrace, ...repeat('closing')], 1)).toEqual([
    'closing',
    `It wrote: \`${javaError}\``,
    'Root cause: `SQLException: no table`',
  ]);
});

it('keeps the messages of Rails', () => {
  const frame = "/app/db/migrate/2_orders.rb:3:in `change'";
  const messages = ['StandardError: An error has occurred:', 'PG::UndefinedTable: ERROR:  no table'];
  expect(quoteJobOutput([...messages, ...repeat(frame), 'Tasks: TOP'], 15)).toEqual([...messages, frame, 'Tasks: TOP']);
});

it('quotes the last lines of output without an error', () => {
  expect(quoteJobOutput(['a', 'b', 'c'], 2)).toEqual(['b', 'c']);
});
