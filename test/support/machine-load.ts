import fs from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import { onTestFinished, vi } from 'vitest';

const formatPressure = (percent: number) =>
  ['some', 'full'].map((kind) => `${kind} avg10=${percent}.00 avg60=0.00 avg300=0.00 total=1\n`).join('');

/** Hides the machine's real load until the test ends. By default, the machine appears idle. */
export function stubMachineLoad({ diskStallPercent = 0 } = {}): void {
  const files = new Map([
    ['/proc/loadavg', '0.00 0.00 0.00 1/100 1\n'],
    ['/proc/pressure/io', formatPressure(diskStallPercent)],
    ['/proc/pressure/memory', formatPressure(0)],
  ]);
  const { readFileSync } = fs;
  const spy = vi
    .spyOn(fs, 'readFileSync')
    .mockImplementation((path, options) => files.get(String(path)) ?? readFileSync(path, options));
  syncBuiltinESMExports();
  onTestFinished(() => {
    spy.mockRestore();
    syncBuiltinESMExports();
  });
}
