import { expect, it } from 'vitest';
import { findTimeLimits } from '../../../scripts/checks/check-time-limits.mjs';

it.each([
  'await expect.poll(read, { timeout: 10_000 }).toBe(1);',
  "it('works', { timeout: 2 * 60_000 }, () => {});",
  "it.each(rows)('works', async () => {}, 5000);",
  'beforeAll(async () => {}, 5000);',
  'await vi.waitFor(check);',
  'await httpCall(url, { timeoutMs: 5000 });',
  'await fetch(url, { signal: AbortSignal.timeout(500) });',
  "await workspace.run('deploy', '--timeout', '3');",
  "const args = ['deploy', '--timeout', '3'];",
  'const deadline = performance.now() + 5000;',
  'page.setDefaultTimeout(5000);',
])('refuses the limit in %s', (line) => {
  expect(findTimeLimits(`// A test\n${line}`)).toEqual([{ line: 2, text: expect.any(String) }]);
});

it.each([
  'await expect.poll(read, { interval: 500 }).toBe(1);',
  "it('works', { timeout: 0 }, () => {});",
  'await httpCall(url, { timeoutMs: deadlineMs });',
  "await workspace.run('deploy', '--timeout', timeoutUnderTest('3'));",
  'expect(options).toEqual({ timeout: 5 });',
])('accepts %s', (line) => {
  expect(findTimeLimits(line)).toEqual([]);
});
