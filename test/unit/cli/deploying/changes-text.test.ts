import { expect, it } from 'vitest';
import { formatChanges, formatPlan, selectUserChanges } from '../../../../src/cli/deploying/changes-text.ts';
import { createStyle } from '../../../../src/cli/terminal/style.ts';
import type { PlannedDeployment } from '../../../../src/features/deploy/types.ts';

it('shows long values where they differ', () => {
  const command = (port: number) => `${'x'.repeat(100)} --port ${port} ${'y'.repeat(100)}`;
  const differences = [{ path: 'cmd', kind: 'changed' as const, before: command(80), after: command(8080) }];
  const [, line = ''] = formatChanges([{ id: '/a', change: 'update', differences }], createStyle(false)).split('\n');
  expect(line).toMatch(/^ {4}~ cmd: …\S* --port 80 y+… → …\S* --port 8080 y+…$/);
  expect(line.length).toBeLessThan(140);
});

it("leaves out unchanged apps, devcluster's labels and the tags of built images", () => {
  const changed = (path: string, after: string) => ({ path, kind: 'changed', before: 'old', after });
  const [label, built] = [changed('labels.devcluster.commit', 'abc'), changed('container.docker.image', 'web:2')];
  const pulled = changed('container.docker.image', 'redis:7');
  const changes = [
    { id: '/new', change: 'create', differences: [] },
    { id: '/old', change: 'remove', differences: [] },
    { id: '/same', change: 'none', differences: [] },
    { id: '/web', change: 'update', differences: [label, built] },
    { id: '/db', change: 'update', differences: [label, pulled] },
  ];
  const planned = { changes, images: [{ name: 'api:2' }, { name: 'web:2' }] };
  expect(selectUserChanges(planned as unknown as PlannedDeployment)).toEqual([
    changes[0],
    changes[1],
    { id: '/web', change: 'update', differences: [] },
    { id: '/db', change: 'update', differences: [pulled] },
  ]);
  expect(selectUserChanges({ ...planned, changes: changes.slice(2, 4) } as never)).toEqual([]);
});

it.each([
  ['adds 1 task', 'scale', 1, 2, {}],
  ['stops 2 tasks', 'scale', 3, 1, {}],
  ['starts 2 tasks', 'create', 0, 2, {}],
  ['replaces 2 tasks, because env.A changes', 'replace', 2, 2, { reasons: ['env.A changes'] }],
  ['replaces 1 task with 3, because a, and for 2 more reasons', 'replace', 1, 3, { reasons: ['a', 'b', 'c'] }],
  ['adds 1 task, and replaces 1 task if the build changes its image', 'scale', 1, 2, { dependsOnBuild: true }],
  ['removes the app and its volume', 'remove', 1, 0, {}],
])('says "%s"', (text, kind, before, after, fields) => {
  const action = { kind, instances: { before, after }, ...fields };
  const changes = [{ id: '/a', change: 'update', differences: [], data: 'deleted', action }];
  const planned = { changes, losses: [], batches: [] } as never;
  expect(formatPlan(planned, createStyle(false))).toBe(`~ /a changes\n    ${text}`);
});
