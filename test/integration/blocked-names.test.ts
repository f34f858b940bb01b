import { existsSync } from 'node:fs';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect } from 'vitest';
import { it } from './fixture.ts';

it("refuses `network.blocked` where local processes wouldn't ask Mesos-DNS, and leaves nothing", async ({
  workspace,
}) => {
  // With blocks of ports, Mesos-DNS lacks port 53 on every machine.
  const network = { blocked: ['db.example.com'], addresses: 'port-blocks' };
  await writeFile(join(workspace.folder, 'devcluster.yml'), JSON.stringify({ runtime: 'process', nodes: 1, network }));
  const { code, stderr } = await workspace.run('up', '--no-samples');
  expect(stderr).toContain("network.blocked can't work");
  expect(code).toBe(3);
  expect(existsSync(join(workspace.stateHome, 'devcluster', workspace.cluster))).toBe(false);
});
