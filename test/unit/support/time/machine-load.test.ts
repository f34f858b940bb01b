import { expect, it } from 'vitest';
import { describeMachineLoad } from '../../../../src/support/time/cpu-contention.ts';

const pressure = (some: number, full: number) =>
  `some avg10=${some}.00 avg60=0.00 avg300=0.00 total=1\nfull avg10=${full}.00 avg60=0.00 avg300=0.00 total=1\n`;

it('names the disk if all programs often wait for it, but not if only some do', () => {
  const describe = (full: number) =>
    describeMachineLoad((path) => (path.endsWith('io') ? pressure(90, full) : pressure(0, 0)));
  expect(describe(61)).toBe('the machine is overloaded: programs wait for the disk 61 % of the time');
  expect(describe(3) ?? '').not.toContain('disk');
});
