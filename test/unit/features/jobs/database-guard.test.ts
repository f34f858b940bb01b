import { expect, it } from 'vitest';
import { applyDefaults } from '../../../../src/config/defaults.ts';
import { createAppJob } from '../../../../src/features/jobs/app-job.ts';
import { assertNoOutsideDatabase } from '../../../../src/features/jobs/database-guard.ts';
import { openSecretStore } from '../../../../src/features/secrets/cluster-secrets.ts';
import type { ClusterDestination } from '../../../../src/features/targets/destination.ts';
import { createRecordingContext } from '../recorded-progress.ts';

const destination = {
  name: 'shop',
  cluster: { plan: { runtime: 'docker', nodes: [] }, record: { config: applyDefaults({}, 'shop') } },
} as unknown as ClusterDestination;

const app = {
  id: '/web',
  cmd: './serve',
  secrets: { database: { source: 'database-url' } },
  container: { type: 'MESOS', volumes: [{ containerPath: 'keys/database', secret: 'database' }] },
};

async function guardJobWithSecretFile(content: string): Promise<void> {
  const { context } = await createRecordingContext();
  await openSecretStore(context, 'shop').set('database-url', content);
  const job = createAppJob(destination, app, { command: ['./migrate'], env: [], folder: context.cwd });
  await assertNoOutsideDatabase(context, destination, job);
}

it('refuses a job whose secret file names an outside database, without printing the host', async () => {
  const error = await guardJobWithSecretFile('postgres://production.invalid/shop').catch((thrown) => thrown);
  expect(error).toMatchObject({
    code: 'OUTSIDE_DATABASE',
    message: expect.stringContaining('keys/database names a secret host'),
  });
  expect(`${error.message}\n${error.hint}`).not.toContain('production.invalid');
});

it('accepts a job whose secret file names a database of the catalog', async () => {
  await expect(guardJobWithSecretFile('postgres://postgres.catalog.marathon.mesos/shop')).resolves.toBeUndefined();
});

async function listWarnings(env: object, run: string, allow: string[] = []): Promise<string[]> {
  const { context, warnings } = await createRecordingContext();
  await openSecretStore(context, 'shop').set('database-url', 'walnut.ferry.fr');
  const job = createAppJob(destination, { ...app, env }, { command: ['sh', '-c', run], env: [], folder: context.cwd });
  await assertNoOutsideDatabase(context, destination, job, ['keys/database', ...allow]);
  return warnings;
}

it('only warns of a dotted word, without showing it, until it is allowed', async () => {
  const env = { DB_DATABASE: 'shop.fr', ES_ALIAS: { secret: 'database' } };
  const warnings = await listWarnings(env, './migrate');
  expect(warnings).toEqual([expect.stringMatching(/^DB_DATABASE, ES_ALIAS: a word looks like a host/)]);
  expect(warnings[0]).not.toMatch(/walnut|shop\.fr/);
  expect(await listWarnings(env, './migrate', ['shop.fr', 'ES_ALIAS'])).toEqual([]);
});

it('refuses a dotted word that the command passes to a client as its host', async () => {
  const result = listWarnings({ DB_TARGET: 'db.example.com' }, 'psql -h $DB_TARGET');
  await expect(result).rejects.toMatchObject({ code: 'OUTSIDE_DATABASE' });
});
