import { expect, it } from 'vitest';
import { createOutputTail } from '../../../../src/features/jobs/internal/job-output.ts';

it.each([
  [['one\ntw', 'o\n'], 'one\ntwo\n'],
  [[`${'x'.repeat(30)}\nlast\n`], 'last\n'],
  [[`${'x'.repeat(30)}sec`, 're', 't\nlast\n'], 'last\n'],
])('keeps only whole lines of %j', (chunks, expected) => {
  const tail = createOutputTail(10);
  for (const chunk of chunks) tail.append(chunk);
  expect(tail.read()).toBe(expected);
});
