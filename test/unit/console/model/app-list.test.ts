import { describe, expect, it } from 'vitest';
import { type AppFilter, listVisibleRows, matches, offeredLabels } from '../../../../src/console/model/app-list.ts';
import type { AppSummary } from '../../../../src/console/model/workloads.ts';

const noFilter: AppFilter = { text: '', conditions: [], health: 'any', label: '', group: '/' };

function workload(id: string, changes: Partial<AppSummary> = {}): AppSummary {
  return {
    id,
    pod: false,
    condition: 'running',
    runtime: 'running',
    instances: 1,
    running: 1,
    healthy: undefined,
    unhealthy: 0,
    cpus: 0.1,
    mem: 32,
    nodes: [],
    labels: {},
    deploying: false,
    isCertain: true,
    unseenTaskIds: [],
    ...changes,
  };
}

const all = [
  workload('/shop/web', { labels: { team: 'web', 'devcluster.commit': 'abc' }, healthy: 1 }),
  workload('/shop/db/main', { condition: 'unhealthy', healthy: 0, unhealthy: 1 }),
  workload('/hello', { labels: { team: 'web' } }),
  workload('/shop-old/web', { condition: 'stopped' }),
];

describe('the list of apps', () => {
  it('is a tree of groups, which count what is in them', () => {
    const rows = listVisibleRows(all, new Set()).map((row) =>
      row.kind === 'group' ? [row.depth, row.id, row.apps, row.needingAttention] : [row.depth, row.id],
    );
    expect(rows).toEqual([
      [0, '/shop', 2, 1],
      [1, '/shop/db', 1, 1],
      [2, '/shop/db/main'],
      [1, '/shop/web'],
      [0, '/shop-old', 1, 0],
      [1, '/shop-old/web'],
      [0, '/hello'],
    ]);
  });

  it('hides what is in closed groups', () => {
    expect(listVisibleRows(all, new Set(['/shop', '/shop-old'])).map(({ id }) => id)).toEqual([
      '/shop',
      '/shop-old',
      '/hello',
    ]);
  });

  it('begins below the group that is looked at', () => {
    const inside = all.filter((each) => matches(each, { ...noFilter, group: '/shop' }));
    expect(listVisibleRows(inside, new Set(), '/shop').map(({ id, depth }) => [depth, id])).toEqual([
      [0, '/shop/db'],
      [1, '/shop/db/main'],
      [0, '/shop/web'],
    ]);
  });

  it.each([
    [{ text: 'WEB' }, ['/shop/web', '/hello', '/shop-old/web']],
    [{ text: 'shop team=web' }, ['/shop/web']],
    [{ conditions: ['unhealthy', 'stopped'] as const }, ['/shop/db/main', '/shop-old/web']],
    [{ health: 'unhealthy' as const }, ['/shop/db/main']],
    [{ health: 'healthy' as const }, ['/shop/web']],
    [{ health: 'unchecked' as const }, ['/hello', '/shop-old/web']],
    [{ label: 'team=web' }, ['/shop/web', '/hello']],
  ])('is narrowed by %o', (filter, ids) => {
    expect(all.filter((each) => matches(each, { ...noFilter, ...filter })).map(({ id }) => id)).toEqual(ids);
  });

  it('offers the labels that apps share, but not those that identify a deployment', () => {
    expect(offeredLabels(all)).toEqual(['team=web']);
  });
});
