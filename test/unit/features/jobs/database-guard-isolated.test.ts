import { expect, it } from 'vitest';
import { applyDefaults } from '../../../../src/config/defaults.ts';
import { createAppJob } from '../../../../src/features/jobs/app-job.ts';
import { assertNoOutsideDatabase } from '../../../../src/features/jobs/database-guard.ts';
import type { ClusterDestination } from '../../../../src/features/targets/destination.ts';
import { startStubNameserver } from '../../../support/stub-nameserver.ts';
import { createRecordingContext } from '../recorded-progress.ts';

interface Case {
  /** The list in force. The configuration always has an empty one, and blocks the default host. */
  allowed?: string[];
  host?: string;
  /** The address that Mesos-DNS gives. Without it, the look-up fails. */
  address?: string;
  parameter?: { key: string; value: string };
}

async function guardJob({ allowed, host = 'db.example.com', address, parameter }: Case): Promise<string[]> {
  const endpoints = { dns: [await startStubNameserver(address)] };
  const nodes = [
    { allocation: {}, units: [{ services: [{ component: 'mesos-dns', engine: 'embedded', files: [], env: {} }] }] },
  ];
  const plan = { runtime: 'docker', domain: 'mesos', nodes, endpoints, ...(allowed && { router: { allowed } }) };
  const record = {
    plan,
    config: applyDefaults(
      { network: { allowed: [], blocked: ['db.example.com'], aliases: { 'alias.example.com': '/db' } } },
      'shop',
    ),
  };
  const destination = { name: 'shop', cluster: { plan, record } } as unknown as ClusterDestination;
  const container = { type: 'DOCKER', docker: { image: 'web', parameters: parameter ? [parameter] : [] } };
  const app = { id: '/web', container, env: { DB: `postgres://${host}/shop`, DB_DATABASE: 'shop.fr' } };
  const { context, warnings } = await createRecordingContext();
  const job = createAppJob(destination, app, { command: ['./migrate'], env: [], folder: context.cwd });
  await assertNoOutsideDatabase(context, destination, job);
  return warnings;
}

const [subnet, placeholder] = [['10.4.0.0/16'], '240.1.2.3'];
const addHost = (address: string) => ({ key: 'add-host', value: `db.example.com:${address}` });

it.for<Case>([
  { allowed: [] },
  { allowed: [], host: '10.4.0.7' },
  { host: 'alias.example.com' },
  { allowed: ['api.example.com'] },
  { allowed: subnet, host: '10.5.0.7' },
  { allowed: subnet, address: placeholder },
  { allowed: subnet, parameter: addHost('10.5.0.7') },
])('accepts a job whose database is an alias, or refused by the router: %j', async (each) => {
  await expect(guardJob(each)).resolves.toBeDefined();
});

it.for<Case>([
  {},
  { allowed: ['*.example.com:5432'] },
  { allowed: subnet, host: '10.4.0.7' },
  { allowed: subnet, address: '10.4.0.7' },
  { allowed: subnet },
  { allowed: subnet, host: 'db', address: placeholder },
  { allowed: subnet, address: placeholder, parameter: { key: 'dns', value: '10.4.0.53' } },
  { allowed: subnet, address: placeholder, parameter: addHost('10.4.0.7') },
  { allowed: ['db.example.com'], parameter: addHost('10.5.0.7') },
  { allowed: ['api.example.com'], host: '10.4.0.7' },
  { allowed: ['api.example.com'], parameter: addHost('10.4.0.7') },
  { allowed: ['api.example.com'], parameter: { key: 'dns', value: '10.4.0.53' } },
  { host: 'alias.example.com', parameter: { key: 'dns', value: '10.4.0.53' } },
])('refuses a job that may reach its database, and names network.allowed: %j', async (each) => {
  const hint = expect.stringContaining('`network.allowed`');
  await expect(guardJob(each)).rejects.toMatchObject({ code: 'OUTSIDE_DATABASE', hint });
});

it('warns of a word that looks like a host only if it is listed', async () => {
  expect(await guardJob({ allowed: [] })).toEqual([]);
  expect(await guardJob({ allowed: ['shop.fr'] })).toHaveLength(1);
});
