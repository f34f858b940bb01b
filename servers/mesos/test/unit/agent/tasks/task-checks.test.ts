import { mkdtemp, readFile, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { setImmediate } from 'node:timers/promises';
import { describe, expect, onTestFinished, test } from 'vitest';
import type { TaskInfo } from '#protocols/mesos/types';
import { createManualClock } from '#test/support/manual-clock';
import type { TaskProbeResult } from '../../../../src/agent/tasks/probe.ts';
import { createTaskChecks } from '../../../../src/agent/tasks/task-checks.ts';

const defaults = {
  extraProbes: true,
  delay: 15,
  interval: 60,
  grace: 300,
  /** Whether a command that starts at this time succeeds. */
  passes: (_ms: number): boolean => false,
  probeMs: 0,
  /** The result from before a restart of the agent at `fromMs`. */
  last: undefined as boolean | undefined,
  fromMs: 0,
  untilMs: 80_000,
  directory: '/sandbox',
};

/** Runs a task's check on a manual clock until the task is killed. @returns its reports, and when its probes started */
async function runCheck(given: Partial<typeof defaults>) {
  const options = { ...defaults, ...given };
  const { extraProbes, directory, probeMs } = options;
  const clock = createManualClock();
  const reports: string[] = [];
  const probes: number[] = [];
  let ms = options.fromMs;
  const timing = {
    delay_seconds: options.delay,
    interval_seconds: options.interval,
    grace_period_seconds: options.grace,
  };
  const task = { health_check: { command: { value: 'check' }, consecutive_failures: 3, ...timing } };
  const note = (result: string) => void reports.push(`${Math.floor(ms / 1000)} ${result}`);
  const checks = createTaskChecks(task as TaskInfo, clock, {
    report: ({ healthy }) => note(healthy ? 'healthy' : 'unhealthy'),
    kill: () => {
      note('kill');
      checks.stop();
    },
  });
  const probe = async (): Promise<TaskProbeResult> => {
    probes.push(ms);
    const result = { kind: 'command', exitCode: options.passes(ms) ? 0 : 1, output: `at ${ms}` } as const;
    if (probeMs > 0) await new Promise<void>((resolve) => clock.after(probeMs, resolve));
    return result;
  };
  checks.start({ prober: { probe }, environment: {}, directory, extraProbes }, options.last, ms);
  while (ms < options.untilMs) {
    ms += 50;
    clock.advance(50);
    await setImmediate();
  }
  checks.stop();
  return { reports, probes, pauses: probes.slice(1).map((at, index) => at - probes[index]! - probeMs) };
}

describe('a starting task', () => {
  test.each([
    ['during the delay', 2, 300],
    ['between two regular probes', 20, 300],
    ['after its grace period', 40, 0],
  ])('is healthy within a second if it responds %s', async (_, second, grace) => {
    const { reports } = await runCheck({ grace, passes: (ms) => ms > second * 1000 - 50 });
    expect(reports.at(-1)).toBe(`${second} healthy`);
  });

  test('is probed with pauses that grow from 50 ms to a second', async () => {
    const { probes, pauses } = await runCheck({});
    expect([probes[0], Math.max(...pauses), pauses.at(-1)]).toEqual([50, 1000, 1000]);
  });

  test('keeps an interval of under a second', async () => {
    const { pauses } = await runCheck({ delay: 0, interval: 0.2, untilMs: 10_000 });
    expect(Math.max(...pauses)).toBe(200);
  });

  test('gets no probe during a delay of its own, and extra probes after it', async () => {
    const { probes } = await runCheck({ delay: 4, untilMs: 5000 });
    expect(probes.slice(0, 2)).toEqual([4000, 4050]);
  });

  test('only gets the regular probes once it is healthy', async () => {
    expect((await runCheck({ passes: () => true })).probes).toEqual([50, 15_000, 75_000]);
  });

  test('never gets two probes at once', async () => {
    const { pauses } = await runCheck({ delay: 1, interval: 2, probeMs: 1700, untilMs: 30_000 });
    expect(Math.min(...pauses)).toBeGreaterThanOrEqual(0);
  });

  test('only gets the probes of its definition with production timing', async () => {
    expect((await runCheck({ extraProbes: false })).probes).toEqual([15_000, 75_000]);
    expect((await runCheck({ extraProbes: false, fromMs: 5000 })).probes).toEqual([15_000, 75_000]);
  });

  test("has only the regular probes' failures in its stderr after the delay", async () => {
    const directory = await mkdtemp(`${tmpdir()}/devcluster-checks-`);
    onTestFinished(() => rm(directory, { recursive: true, force: true }));
    await runCheck({ directory, delay: 1, interval: 2, untilMs: 3000 });
    const readNotes = async () => (await readFile(`${directory}/stderr`, 'utf8')).match(/at \d+/g)?.sort();
    await expect.poll(readNotes).toEqual(['at 1000', 'at 3000']);
  });
});

describe('the success of an extra probe', () => {
  const timing = { interval: 10, grace: 40 };

  test('is taken back by a regular probe, but leaves the grace period', async () => {
    const { reports } = await runCheck({ ...timing, passes: (ms) => ms < 1000 });
    expect(reports).toEqual(['0 healthy', '15 unhealthy', '45 unhealthy', '55 unhealthy', '65 unhealthy', '65 kill']);
  });

  test("doesn't reset the count of failures", async () => {
    const { reports } = await runCheck({ ...timing, passes: (ms) => ms % 10_000 !== 5000 });
    expect(reports.at(-1)).toBe('65 kill');
  });

  test('is reported again within a second after it was taken back', async () => {
    const { reports } = await runCheck({ passes: (ms) => ms < 1000 || ms >= 30_000 });
    expect(reports).toEqual(['0 healthy', '15 unhealthy', '30 healthy']);
  });

  test.each([true, false])('leaves the grace period after a restart of the agent (last result: %s)', async (last) => {
    const { reports } = await runCheck({ ...timing, last, fromMs: 5000 });
    expect(reports.at(-1)).toBe('65 kill');
  });
});

test('the success of a regular probe ends the grace period', async () => {
  const { reports } = await runCheck({ interval: 10, passes: (ms) => ms <= 15_000 });
  expect(reports).toEqual(['0 healthy', '25 unhealthy', '35 unhealthy', '45 unhealthy', '45 kill']);
});
