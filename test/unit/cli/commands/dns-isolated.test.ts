import { expect, it, vi } from 'vitest';
import type { DnsReply } from '#protocols/dns/query';
import { lookUpName } from '../../../../src/cluster/dns/look-up.ts';
import { createProject } from '../recorded-cluster.ts';
import { runCommand, stubCluster } from '../stubbed-cluster.ts';

vi.mock(import('../../../../src/cluster/dns/look-up.ts'), async (original) => ({
  ...(await original()),
  lookUpName: vi.fn(),
}));

async function lookUpInIsolatedCluster(rcode: string, addresses: string[]): Promise<string> {
  const answers = addresses.map((data) => ({ type: 'A', name: 'db.test', data }));
  vi.mocked(lookUpName).mockResolvedValue({ rcode, answers, authorities: [] } as unknown as DnsReply);
  const project = await createProject();
  await stubCluster(project, {}, ({ plan }) => Object.assign(plan, { router: { allowed: [] } }));
  return (await runCommand(project, ['dns', 'db.test'])).stderr;
}

it('says that an address is a placeholder', async () => {
  expect(await lookUpInIsolatedCluster('NOERROR', ['240.1.2.3'])).toContain("db.test isn't in `network.allowed`");
});

it('adds nothing to a real address', async () => {
  expect(await lookUpInIsolatedCluster('NOERROR', ['192.0.2.7'])).toBe('');
});

it('names the router as a possible cause of a failed look-up', async () => {
  expect(await lookUpInIsolatedCluster('SERVFAIL', [])).toContain("Look-ups pass the cluster's router");
});
