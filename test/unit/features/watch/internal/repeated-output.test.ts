import { expect, it } from 'vitest';
import { createRepeatFilter } from '../../../../../src/features/watch/internal/repeated-output.ts';
import { createManualClock } from '../../../../support/manual-clock.ts';

const trace = ['Error: no settings', '  at read', '  at load', '  at main'];

function createScreen() {
  const clock = createManualClock();
  const printed: string[] = [];
  const ended = new Set<string>();
  let tasks = 0;
  const filter = createRepeatFilter({
    clock,
    print: async ({ lines }) => void printed.push(...lines),
    reportRepeat: (_taskId, count) => void printed.push(`repeat ${count}`),
    hasEnded: (id) => ended.has(id),
  });
  const write = (taskId: string, lines: string[]) => void filter.print({ taskId, stream: 'stderr', lines });
  const start = (lines: string[], app = 'web') => {
    const taskId = `${app}.instance-${crypto.randomUUID()}._app.${++tasks}`;
    write(taskId, lines);
    return taskId;
  };
  const crash = (lines: string[], app?: string) => {
    ended.add(start(lines, app));
    clock.advance(2000);
  };
  return { clock, printed, filter, write, start, crash };
}

it('counts a repeated trace ever more rarely, and again after a pause', () => {
  const { clock, printed, crash } = createScreen();
  for (let i = 0; i < 12; i++) crash(trace);
  clock.advance(30_000);
  crash(trace);
  expect(printed).toEqual([...trace, 'repeat 1', 'repeat 5', 'repeat 10', 'repeat 12']);
});

it.each([
  ['2026-01-01T10:00:00.123Z failed after 12 ms', '2026-01-01T10:00:07.9Z failed after 140 ms', true],
  ['[7] pid=7 at 10.0.0.2:31001', '[12] pid=12 at 10.0.0.13:31950', true],
  ['status 404', 'status 500', false],
  ['at server.js:12', 'at server.js:13', false],
])('after "%s", counts "%s" as a repeat: %s', (first, second, isRepeat) => {
  const { printed, crash } = createScreen();
  crash([first]);
  crash([second]);
  expect(printed).toEqual([first, isRepeat ? 'repeat 1' : second]);
});

it('prints a new line at once, after the held lines of its task', () => {
  const { clock, printed, crash, start, write } = createScreen();
  crash(trace);
  write(start(trace), ['recovered']);
  expect([printed, clock.timers]).toEqual([[...trace, ...trace, 'recovered'], 0]);
});

it('prints the held lines of a task that keeps running', () => {
  const { clock, printed, crash, start } = createScreen();
  crash(trace);
  start(trace);
  clock.advance(2000);
  expect(printed).toEqual([...trace, ...trace]);
});

it("doesn't delay equal lines of running instances", () => {
  const { printed, start } = createScreen();
  start(['GET /']);
  start(['GET /']);
  expect(printed).toEqual(['GET /', 'GET /']);
});

it('counts the trace of an instance that crashes at the same time', () => {
  const { printed, start, crash } = createScreen();
  start(trace);
  crash(trace);
  expect(printed).toEqual([...trace, 'repeat 1']);
});

it('prints the trace again for another app, and after a reset', () => {
  const { printed, filter, crash } = createScreen();
  crash(trace);
  crash(trace, 'api');
  filter.reset();
  crash(trace);
  expect(printed).toEqual([...trace, ...trace, ...trace]);
});

it("doesn't print a broken app's trace again after another app's save", () => {
  const { printed, filter, crash } = createScreen();
  crash(trace, 'api');
  filter.reset(['/web']);
  crash(trace, 'api');
  filter.reset(['/api']);
  crash(trace, 'api');
  expect(printed).toEqual([...trace, 'repeat 1', ...trace]);
});
