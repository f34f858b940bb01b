import { mkdtemp, readFile, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { setImmediate } from 'node:timers/promises';
import { describe, expect, onTestFinished, test } from 'vitest';
import type { TaskInfo } from '#protocols/mesos/types';
import { createManualClock } from '#test/support/manual-clock';
import type { TaskProbeResult } from '../../../../src/agent/tasks/probe.ts';
import { createTaskChecks } from '../../../../src/agent/tasks/task-checks.ts';

const defaults = {
  label: 'devcluster.catalog',
  probesEarly: true,
  delay: 1,
  grace: 120,
  /** The command succeeds if it starts at this time or later. */
  readyAtMs: Number.POSITIVE_INFINITY,
  probeMs: 0,
  untilMs: 6000,
  directory: '/sandbox',
};

/** Runs a task's check with an interval of 2 s on a manual clock. @returns its reports, and when its probes started */
async function runCheck(options: Partial<typeof defaults>) {
  const { label, probesEarly, delay, grace, readyAtMs, probeMs, untilMs, directory } = { ...defaults, ...options };
  const clock = createManualClock();
  const reports: { ms: number; result: string }[] = [];
  const probes: number[] = [];
  let ms = 0;
  const timing = { delay_seconds: delay, interval_seconds: 2, grace_period_seconds: grace };
  const task = { labels: { labels: [{ key: label }] }, health_check: { command: { value: 'check' }, ...timing } };
  const checks = createTaskChecks(task as TaskInfo, clock, {
    report: ({ healthy }) => reports.push({ ms, result: healthy ? 'healthy' : 'unhealthy' }),
    kill: () => reports.push({ ms, result: 'kill' }),
  });
  const probe = async (): Promise<TaskProbeResult> => {
    probes.push(ms);
    const result = { kind: 'command', exitCode: ms >= readyAtMs ? 0 : 1, output: `at ${ms}` } as const;
    if (probeMs > 0) await new Promise<void>((resolve) => clock.after(probeMs, resolve));
    return result;
  };
  checks.start({ prober: { probe }, environment: {}, directory, probesEarly }, undefined, 0);
  while (ms < untilMs) {
    ms += 10;
    clock.advance(10);
    await setImmediate();
  }
  checks.stop();
  return { reports, probes };
}

describe('a starting entry of the catalog', () => {
  test('is noticed if it becomes ready between two regular probes', async () => {
    const { reports } = await runCheck({ readyAtMs: 1100 });
    expect(reports).toEqual([{ ms: 1200, result: 'healthy' }]);
  });

  test('gets no probe during its delay', async () => {
    expect((await runCheck({ delay: 4 })).probes[0]).toBe(4000);
  });

  test.each([1000, 1100])('only gets the regular probes once it is healthy, after %i ms', async (readyAtMs) => {
    const { reports, probes } = await runCheck({ readyAtMs });
    expect(probes.filter((ms) => ms > reports[0]!.ms)).toEqual([3000, 5000]);
  });

  test('only gets the regular probes once the pauses have grown to its interval', async () => {
    const { probes } = await runCheck({ untilMs: 30_000 });
    expect(probes.filter((ms) => ms > 24_000)).toEqual([25_000, 27_000, 29_000]);
  });

  test('is reported as unhealthy and killed only by its regular probes', async () => {
    const { reports } = await runCheck({ grace: 0 });
    expect(reports).toEqual((await runCheck({ grace: 0, probesEarly: false })).reports);
    expect(reports.at(-1)).toEqual({ ms: 5000, result: 'kill' });
  });

  test('gets no extra probe while a regular one runs', async () => {
    const { probes } = await runCheck({ probeMs: 1700, untilMs: 6300 });
    expect(probes).toEqual([1000, 2900, 4700]);
  });

  test("has only the regular probes' failures in its stderr", async () => {
    const directory = await mkdtemp(`${tmpdir()}/devcluster-checks-`);
    onTestFinished(() => rm(directory, { recursive: true, force: true }));
    await runCheck({ directory, untilMs: 3000 });
    const readNotes = async () => (await readFile(`${directory}/stderr`, 'utf8')).match(/at \d+/g)?.sort();
    await expect.poll(readNotes).toEqual(['at 1000', 'at 3000']);
  });
});

test.each([
  ["a user's app", { label: 'team' }],
  ['an entry with production timing', { probesEarly: false }],
])('%s only gets the probes of its definition', async (_, options) => {
  expect((await runCheck(options)).probes).toEqual([1000, 3000, 5000]);
});
