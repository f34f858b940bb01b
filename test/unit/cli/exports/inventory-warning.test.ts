import { expect, it } from 'vitest';
import { createProject, useDockerRuntime } from '../recorded-cluster.ts';
import { runCommand, stubCluster } from '../stubbed-cluster.ts';

it('says that the inventory of a cluster in Docker runs tasks on this machine, unless it connects to the nodes', async () => {
  const project = await createProject();
  await stubCluster(project, {}, useDockerRuntime);
  expect(await runCommand(project, ['generate', 'inventory'])).toMatchObject({
    stdout: expect.stringContaining('ansible_connection: local'),
    stderr: expect.stringContaining('runs tasks on this machine'),
  });
  expect(await runCommand(project, ['generate', 'inventory', '--in-nodes'])).toMatchObject({
    stdout: expect.stringContaining('community.docker.docker'),
    stderr: '',
  });
});
