import { describe, expect, it } from 'vitest';
import { createManualClock } from '#test/support/manual-clock';
import { coalesce } from '../../../src/async/coalesce.ts';
import { createWatchdog, startLagAwareTimer } from '../../../src/time/watchdog.ts';

describe('a watchdog', () => {
  function watch(ms: number) {
    const clock = createManualClock();
    const silences: number[] = [];
    const watchdog = createWatchdog(clock, ms, () => silences.push(clock.monotonic()));
    return { clock, watchdog, silences };
  }

  it('reports once after that much silence', () => {
    const { clock, silences } = watch(1000);
    clock.advance(999);
    expect(silences).toEqual([]);
    clock.advance(5000);
    expect(silences).toEqual([1000]);
    expect(clock.timers).toBe(0);
  });

  it('counts from the last message', () => {
    const { clock, watchdog, silences } = watch(1000);
    clock.advance(700);
    watchdog.recordMessage();
    clock.advance(999);
    expect(silences).toEqual([]);
    clock.advance(1);
    expect(silences).toEqual([1700]);
  });

  it("ignores time in which the process didn't run", () => {
    const { clock, watchdog, silences } = watch(1000);
    clock.advance(500);
    clock.sleep(60_000);
    expect(silences).toEqual([]);
    watchdog.recordMessage();
    clock.advance(999);
    expect(silences).toEqual([]);
    clock.advance(1);
    expect(silences).toHaveLength(1);
  });

  it('still reports when nothing comes after such a pause', () => {
    const { clock, silences } = watch(1000);
    clock.sleep(60_000);
    clock.advance(1000);
    expect(silences).toHaveLength(1);
  });

  it('waits longer on a busy machine', () => {
    const { clock, silences } = watch(1000);
    clock.overload(1500);
    clock.advance(1200);
    clock.overload(2000);
    clock.advance(1799);
    expect(silences).toEqual([]);
    clock.advance(1);
    expect(silences).toEqual([3000]);
  });

  it('reports nothing after it was closed', () => {
    const { clock, watchdog, silences } = watch(1000);
    watchdog.close();
    clock.advance(5000);
    expect([silences, clock.timers]).toEqual([[], 0]);
  });
});

describe('a lag-aware timer', () => {
  it('runs on time, or after another wait if it would be late', () => {
    const clock = createManualClock();
    const runs: number[] = [];
    startLagAwareTimer(clock, 100, 30, () => runs.push(clock.monotonic()));
    clock.advance(100);
    startLagAwareTimer(clock, 100, 30, () => runs.push(clock.monotonic()));
    clock.sleep(500);
    expect(runs).toEqual([100]);
    clock.advance(30);
    expect(runs).toEqual([100, 630]);
  });

  it('can be cancelled at any time', () => {
    const clock = createManualClock();
    const cancel = startLagAwareTimer(clock, 100, 30, () => expect.unreachable());
    clock.sleep(500);
    cancel();
    clock.advance(100);
    expect(clock.timers).toBe(0);
  });
});

describe('coalesced work', () => {
  it('runs once more, however often it was requested during a run', async () => {
    let runs = 0;
    let release = () => {};
    const ask = coalesce(async () => {
      runs++;
      await new Promise<void>((resolve) => {
        release = resolve;
      });
    });
    const done = ask();
    void ask();
    void ask();
    expect(runs).toBe(1);
    release();
    await Promise.resolve();
    await Promise.resolve();
    expect(runs).toBe(2);
    release();
    await done;
    expect(runs).toBe(2);
    void ask();
    expect(runs).toBe(3);
    release();
  });
});
