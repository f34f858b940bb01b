import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { measureExcess } from '../../../../../src/embedded/mesos-agent/inspection/memory.ts';

/** Measures processes with these megabytes against a limit of 64 MB. Each also has 40 MB of files, and one has ended. */
function measure(processes: readonly { resident: number; share: number }[]) {
  const proc = mkdtempSync(join(tmpdir(), 'proc-'));
  onTestFinished(() => rmSync(proc, { recursive: true }));
  for (const [pid, { resident, share }] of processes.entries()) {
    const write = (name: string, text: string) => writeFileSync(join(proc, String(pid), name), text);
    mkdirSync(join(proc, String(pid)));
    write('status', `VmRSS:\t${(resident + 40) * 1024} kB\nRssAnon:\t${resident * 1024} kB\n`);
    write('smaps_rollup', `Pss:  ${(share + 40) * 1024} kB\nPss_Anon:  ${share * 1024} kB\n`);
  }
  return measureExcess([...processes.keys(), 999], 64, proc);
}

it('adds up the processes of a task', async () => {
  expect(
    await measure([
      { resident: 40, share: 40 },
      { resident: 30, share: 30 },
    ]),
  ).toBe(150);
});

it("doesn't count the pages of files against the limit", async () => {
  expect(await measure([{ resident: 60, share: 60 }])).toBeUndefined();
});

it('counts the pages that forked workers share only once', async () => {
  expect(await measure(Array(4).fill({ resident: 50, share: 15 }))).toBeUndefined();
});
