import { describe, expect, it } from 'vitest';
import { formatLastOutput } from '../../../../../src/features/reports/internal/last-output.ts';
import type { TaskOutput } from '../../../../../src/features/reports/task-output.ts';

const startedAt = 1_000;
const output = (app: string, stream: TaskOutput['stream'], text: string, rest = {}): TaskOutput => ({
  taskId: `${app}.instance-1._app.1`,
  stream,
  text,
  writtenAt: 2_000,
  ...rest,
});
const numbered = (count: number) => Array.from({ length: count }, (_, i) => `line ${i + 1}`).join('\n');

describe("the output in a failed test's summary", () => {
  it('has stderr first, and the same text of an app once', () => {
    const all = [
      output('w1_web', 'stdout', 'listening'),
      ...[1, 2].map(() => output('w1_web', 'stderr', 'Error\n\n at x')),
    ];
    expect(formatLastOutput(all, startedAt)).toEqual([
      'stderr of /w1/web:',
      '  Error',
      '   at x',
      'stdout of /w1/web:',
      '  listening',
    ]);
  });

  it('fits a screen, with most lines for stderr', () => {
    const all = [
      output('web', 'stdout', numbered(500)),
      output('web', 'stderr', `${numbered(99)}\n${'x'.repeat(999)}`),
    ];
    const lines = formatLastOutput(all, startedAt);
    expect(lines).toHaveLength(26);
    expect(lines[0]).toBe('stderr of /web, last 18 lines:');
    expect(lines[18]).toBe(`  ${'x'.repeat(199)}…`);
    expect(lines.at(-1)).toBe('  line 500');
  });

  it('has the error that lies above the last lines', () => {
    const error = 'error: relation "note" does not exist';
    const lines = formatLastOutput([output('web', 'stderr', `${error}\n${numbered(30)}`)], startedAt);
    expect(lines.slice(0, 4)).toEqual([
      'stderr of /web, an error and the last 24 lines:',
      `  ${error}`,
      '  …',
      '  line 7',
    ]);
  });

  it('prefers what was written during the test, and leaves out tasks that ended before it', () => {
    const old = [...'abcdefg'].map((app) => output(app, 'stderr', 'started', { writtenAt: 500 }));
    const ended = output('earlier', 'stderr', 'of another test', { endedAt: 900 });
    const lines = formatLastOutput([...old, ended, output('web', 'stdout', 'the cause')], startedAt);
    expect(lines.slice(-3)).toEqual(['stdout of /web:', '  the cause', '2 more not shown']);
    expect(lines).not.toContain('  of another test');
  });

  it("doesn't let the instances of one app displace another app", () => {
    const many = [...'abcdefg'].map((text) => output('noisy', 'stderr', text, { writtenAt: 3_000 }));
    expect(formatLastOutput([...many, output('web', 'stderr', 'the cause')], startedAt)).toContain('  the cause');
  });
});
