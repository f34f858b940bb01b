import { expect, it } from 'vitest';
import { newInstanceId } from '#marathon/model/ids';
import type { PodJson } from '#protocols/marathon/pods';
import type { ActivityRow } from '../../../../src/console/model/activity.ts';
import {
  inferTaskVersion,
  listTaskVariables,
  markTaskVersions,
  selectTaskSettings,
} from '../../../../src/console/model/task-versions.ts';
import { buildAppInfo } from '../../../support/builders.ts';

const configVersion = '2026-01-01T12:00:00.000Z';
const changedAt = Date.parse(configVersion);
const taskOf = (createdMs: number, starts = 1) =>
  `${newInstanceId('/web', changedAt + createdMs, () => 0.5)}._app.${starts}`;
const rowOf = (task: string, ms: number) => ({ task, at: changedAt + ms }) as ActivityRow;
const mark = (rows: ActivityRow[], tasks: object[] = []) =>
  markTaskVersions(rows, buildAppInfo({ id: '/web', tasks }), configVersion).map(({ version }) => version);

it('marks ended tasks by when their instance was created', () => {
  expect(mark([rowOf(taskOf(-5000), 100), rowOf(taskOf(50), 200)])).toEqual(['old', 'new']);
});

it('tells the versions of an instance with a volume apart, although it keeps its id', () => {
  const rows = [rowOf(taskOf(-5000, 2), -100), rowOf(taskOf(-5000, 3), 100), rowOf(taskOf(-5000, 4), 200)];
  expect(mark(rows, [{ id: taskOf(-5000, 4), version: configVersion }])).toEqual(['old', 'new', 'new']);
});

it('marks nothing if no row is from an old task', () => {
  expect(mark([rowOf(taskOf(50), 200)])).toEqual([undefined]);
});

it('infers the version of a forgotten task from the age of its instance, or with a volume from its start', () => {
  const earlier = '2026-01-01T11:00:00.000Z';
  const task = { id: taskOf(-5000, 2), startedAt: changedAt + 100 };
  expect(inferTaskVersion(task, [configVersion, earlier], false)).toBe(earlier);
  expect(inferTaskVersion(task, [configVersion, earlier], true)).toBe(configVersion);
  expect(inferTaskVersion(task, [configVersion], false)).toBeUndefined();
});

it("a pod's container has its own variables and check", () => {
  const containers = [
    { name: 'db', environment: { USER: 'db' } },
    { name: 'web', environment: { MODE: 'web' }, healthCheck: { exec: { command: { argv: ['test', '-f', 'up'] } } } },
  ];
  const pod = { environment: { MODE: 'pod', ZONE: 'a' }, containers } as unknown as PodJson;
  expect(selectTaskSettings(pod, 'web')).toEqual({
    env: { MODE: 'web', ZONE: 'a' },
    checks: [{ protocol: 'COMMAND', subject: 'test -f up' }],
  });
});

it.each([
  ['a variable', 'Tr0ub4dor-x', { env: { MYSQL_PASSWORD: 'Tr0ub4dor-x' } }],
  ['a variable, as a plain word', 'swordfish', { env: { MYSQL_PASSWORD: 'swordfish' } }],
  ['the command', 'Tr0ub4dor-x', { cmd: 'serve --password Tr0ub4dor-x', env: {} }],
])('hides a variable that contains the password of %s', (_, password, fields) => {
  const env = { URL: `jdbc:oracle:thin:app/${password}@db`, HOST: 'db', ...fields.env };
  const variables = listTaskVariables(buildAppInfo({ id: '/web', ...fields, env }), undefined);
  expect(variables.filter(({ isSecret }) => !isSecret).map(({ name }) => name)).toEqual(['HOST']);
});
