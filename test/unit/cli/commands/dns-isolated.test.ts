import { expect, it } from 'vitest';
import { startStubNameserver } from '../../../support/stub-nameserver.ts';
import { createProject } from '../recorded-cluster.ts';
import { runCommand, stubCluster } from '../stubbed-cluster.ts';

async function lookUpInIsolatedCluster(address: string | undefined): Promise<string> {
  const dns = [await startStubNameserver(address)];
  const project = await createProject();
  await stubCluster(project, {}, ({ plan }) =>
    Object.assign(plan, { runtime: 'docker', router: { allowed: [] }, endpoints: { ...plan.endpoints, dns } }),
  );
  return (await runCommand(project, ['dns', 'db.test'])).stderr;
}

it('says that an address is a placeholder', async () => {
  expect(await lookUpInIsolatedCluster('240.1.2.3')).toContain("db.test isn't in `network.allowed`");
});

it("doesn't call a real address a placeholder", async () => {
  expect(await lookUpInIsolatedCluster('192.0.2.7')).not.toContain('placeholder');
});

it('names the router as a possible cause of a failed look-up', async () => {
  expect(await lookUpInIsolatedCluster(undefined)).toContain("Look-ups pass the cluster's router");
});
