import { expect, it } from 'vitest';
import { encodeServerSettings } from '#protocols/devcluster/server-settings';
import { fetchBlockedHint } from '../../../../src/features/jobs/blocked-hint.ts';
import { startStubServer } from '../../../support/stub-server.ts';

it.each([
  [
    'names a blocked host that a failed job has looked up',
    '1',
    expect.stringMatching(/^db\.test is blocked.*`network\.allowed`.*$/),
  ],
  ['ignores the look-ups from before the job', '3', undefined],
])('%s', async (_, startedAt, hint) => {
  const json = ['db.test', 'other.test'].map((name) => ({ name, pattern: '*.test', firstAt: '2', lastAt: '2' }));
  const url = await startStubServer(() => ({ json }));
  const env = encodeServerSettings({ blockedNames: ['*.test'] });
  const services = [{ component: 'mesos-dns', engine: 'embedded', env, url }];
  const plan = { runtime: 'docker', nodes: [{ units: [{ services }] }] };
  const job = { command: ['migrate', 'db.test'], env: [], cpus: 1, mem: 32 };
  expect(await fetchBlockedHint(plan as never, job, { output: '', startedAt })).toEqual(hint);
});
