import { describe, expect, it } from 'vitest';
import { renderStatusScreen } from '../../../../src/cli/status/watch-screen.ts';
import { createStyle } from '../../../../src/cli/terminal/style.ts';
import type { AppDiagnosisSummary, StatusDocument } from '../../../../src/cluster/status.ts';
import { judgeWorkload } from '../../../../src/features/app-state/judge.ts';
import { buildAppInfo } from '../../../support/builders.ts';

describe('the screen of a watched cluster', () => {
  const endpoints = { zookeeper: '127.1.1.1:2181,127.1.1.2:2181', marathon: 'http://127.1.1.1:8080' };
  const status = (troubles: AppDiagnosisSummary[]): StatusDocument => ({
    name: 'a',
    state: 'running',
    nodes: [],
    endpoints,
    troubles,
  });
  const app = (id: string) => buildAppInfo({ id, instances: 1, tasks: [{ state: 'TASK_RUNNING' }] });
  const draw = (troubles: AppDiagnosisSummary[], count: number, size: { columns: number; rows: number }) => {
    const apps = Array.from({ length: count }, (_, i) => `/app-${i}`).map((id) =>
      judgeWorkload(app(id), { diagnosis: troubles.find((each) => each.app === id) as never }),
    );
    return renderStatusScreen(
      { status: status(troubles), apps },
      { ...size, clean: (text) => text },
      createStyle(false),
    );
  };
  const trouble = { app: '/app-1', kind: 'ended', sentence: 'exited with 3', end: 'exited with 3', lines: [] };

  it('lists the apps in a fixed order, each with its diagnosis', () => {
    const size = { columns: 80, rows: 40 };
    const [ill, well] = [draw([trouble], 3, size), draw([], 3, size)];
    expect(ill.slice(-4)).toEqual([
      '✔  /app-0  1/1  running',
      '✖  /app-1  1/1  crashing: exited with 3',
      '✔  /app-2  1/1  running',
      'Ctrl-C ends',
    ]);
    expect(well.length).toBe(ill.length);
  });

  it('only counts the healthy apps when the screen has too few rows', () => {
    const lines = draw([trouble], 100, { columns: 80, rows: 20 });
    expect(lines.length).toBeLessThan(20);
    expect(lines.slice(-3)).toEqual([
      '✖  /app-1  1/1  crashing: exited with 3',
      '99 more apps run as they should',
      'Ctrl-C ends',
    ]);
  });

  it('splits an address that is wider than the window', () => {
    const lines = draw([], 1, { columns: 16, rows: 40 });
    expect(lines.filter((line) => line.length > 16)).toEqual([]);
  });

  it('cuts no address, however narrow it is', () => {
    const text = draw([], 1, { columns: 24, rows: 40 }).join('\n');
    for (const address of ['127.1.1.1:2181', '127.1.1.2:2181', 'http://127.1.1.1:8080'])
      expect(text).toContain(address);
  });
});
