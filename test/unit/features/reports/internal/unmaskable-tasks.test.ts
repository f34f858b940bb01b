import { expect, it } from 'vitest';
import {
  type ClusterPast,
  mayHaveHadFormerSecret,
  mayHaveHadShellValue,
} from '../../../../../src/features/reports/internal/unmaskable-tasks.ts';

const taskId = 'web.instance-11111111-2222-3333-4444-555555555555._app.1';
const withKey = { env: { KEY: { secret: 'key' } }, secrets: { key: { source: '/db/key' } }, instances: 0 };
const toVersion = (seconds: number, definition: object = withKey) => ({
  id: '/web',
  storedAt: seconds * 1000,
  definition,
});
const replaceAt = (seconds: number, path = 'db/key') => ({ replacements: [{ path, until: seconds * 1000 }] });

/** By default, the task has started at the second 100, from a version that uses the secret. */
const decide = (past: Partial<ClusterPast>, mayHaveHad = mayHaveHadFormerSecret) =>
  mayHaveHad(
    { versions: [toVersion(10)], startTimes: new Map([[taskId, 100_000]]), secrets: [], replacements: [], ...past },
    taskId,
  );

it.each<[string, Partial<ClusterPast>]>([
  ['its secret was replaced later', replaceAt(200)],
  ['its secret was replaced during its launch', replaceAt(99)],
  ['only an earlier version uses the secret', { ...replaceAt(200), versions: [toVersion(10), toVersion(150, {})] }],
  ['its app was removed', { ...replaceAt(200, 'other'), versions: [] }],
  ['its app was created anew', { ...replaceAt(200), versions: [toVersion(150, {})] }],
  ["Mesos doesn't know it", { ...replaceAt(5), startTimes: new Map() }],
  ['a replacement has no record', { secrets: [{ name: 'db/key', changedAt: new Date(200_000).toISOString() }] }],
])('a task may have had a former secret if %s', (_, past) => {
  expect(decide(past)).toBe(true);
});

it.each<[string, Partial<ClusterPast>]>([
  ['no secret was replaced', { versions: [], startTimes: new Map() }],
  ['another secret was replaced', replaceAt(200, 'other')],
  ['its secret was replaced long before', replaceAt(50)],
  ['it was deployed after the replacement', { ...replaceAt(98), versions: [toVersion(10), toVersion(99)] }],
])('a task has had no former secret if %s', (_, past) => {
  expect(decide(past)).toBe(false);
});

const withVolume = { container: { volumes: [{ containerPath: 'data', persistent: { size: 1 } }] } };

it.each<[string, object]>([
  ['a persistent volume', withVolume],
  ["a pod's volume", { volumes: [{ name: 'data', persistent: { size: 1 } }] }],
  ['a folder of the host', { container: { volumes: [{ hostPath: '/srv', mode: 'RO' }] } }],
  ['a Docker volume', { container: { docker: { parameters: [{ key: 'volume', value: 'data:/data' }] } } }],
  ["the project's folder", { cmd: 'cd /shop && serve' }],
])('a later task may have read a former secret from %s', (_, definition) => {
  const past = { versions: [toVersion(60, definition)], folders: ['/shop'] };
  expect([decide(past), decide({ ...past, ...replaceAt(5) })]).toEqual([false, true]);
});

it('a later task may have read a secret whose replacement has no record', () => {
  const secrets = [{ name: 'db/key', changedAt: new Date(50_000).toISOString() }];
  expect(decide({ secrets, versions: [toVersion(10, { ...withKey, ...withVolume })] })).toBe(true);
});

it('a task of an app from an earlier release has no value from a shell if its labels say so, unless it has a volume', () => {
  const labels = { 'devcluster.env': '[]' };
  const decideFor = (fields: object, labelledTasks: string[]) =>
    decide(
      {
        versions: [toVersion(10, fields), toVersion(60, { ...fields, labels })],
        tasksWithoutShellValues: new Set(labelledTasks),
      },
      mayHaveHadShellValue,
    );
  expect([decideFor({}, []), decideFor({}, [taskId]), decideFor(withVolume, [taskId])]).toEqual([true, false, true]);
});
