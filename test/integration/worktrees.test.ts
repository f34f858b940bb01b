import { mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect } from 'vitest';
import { openSecretStore } from '../../src/features/secrets/cluster-secrets.ts';
import { commitAndAddWorktrees, noGit } from '../support/worktrees.ts';
import { it } from './fixture.ts';
import { plainApp } from './volume-apps.ts';

it.skipIf(noGit)("starts a worktree's cluster with a copy of the secrets", async ({ workspace }) => {
  const folder = join(workspace.folder, 'main');
  await mkdir(folder);
  const settings = { name: workspace.cluster, nodes: 1, only: ['zookeeper'] };
  await writeFile(join(folder, 'devcluster.yml'), JSON.stringify(settings));
  commitAndAddWorktrees(folder, '../fix');
  const main = workspace.with({ folder });
  const worktree = workspace.with({ folder: join(workspace.folder, 'fix'), env: { DEVCLUSTER_NAME: '' } });
  const name = `${workspace.cluster}-fix`;
  const secretsOf = (cluster: string) => openSecretStore({ env: workspace.environment }, cluster);
  await main.run('up', '--json').json();
  await secretsOf(workspace.cluster).set('KEY', 'of main');
  try {
    const first = await worktree.run('up');
    expect(first.stderr).toContain(`This worktree has its own cluster, '${name}'`);
    expect(first.stderr).toMatch(/snapshot save (\S+) .*snapshot restore \1 .*no host folders or Docker volumes/s);
    expect(String(await secretsOf(name).read('KEY'))).toBe('of main');
    await secretsOf(name).remove('KEY');
    expect(await worktree.run('up', '--quiet')).toMatchObject({ code: 0, stderr: '' });
    expect(await secretsOf(name).list()).toEqual([]);
  } finally {
    await worktree.run('down', '--delete-data');
  }
  expect(await main.run('list', '--json').json()).toMatchObject([
    { name: workspace.cluster, state: 'running', folder },
  ]);
});

it.skipIf(noGit)(
  "copies no secret from another project's cluster of the same name",
  { tags: ['release'] },
  async ({ workspace }) => {
    const [other, main] = [join(workspace.folder, 'other'), join(workspace.folder, 'main')];
    for (const folder of [other, main]) {
      await mkdir(folder);
      await writeFile(join(folder, 'devcluster.yml'), `{ name: ${workspace.cluster}, nodes: 1, only: [zookeeper] }`);
    }
    commitAndAddWorktrees(main, '../fix');
    const secretsOf = (cluster: string) => openSecretStore({ env: workspace.environment }, cluster);
    await workspace.with({ folder: other }).run('up', '--json').json();
    await secretsOf(workspace.cluster).set('KEY', 'of the other project');
    const worktree = workspace.with({ folder: join(workspace.folder, 'fix'), env: { DEVCLUSTER_NAME: '' } });
    try {
      expect(await worktree.run('up')).toMatchObject({ code: 0, stderr: expect.not.stringContaining('snapshot') });
      expect(await secretsOf(`${workspace.cluster}-fix`).list()).toEqual([]);
    } finally {
      await worktree.run('down', '--delete-data');
    }
  },
);

it.skipIf(noGit)(
  "warns that a nested worktree's jobs run from the checkout that has the file",
  async ({ workspace }) => {
    const folder = join(workspace.folder, 'main');
    await mkdir(folder);
    await writeFile(join(folder, '.gitignore'), 'devcluster.yml\n');
    await writeFile(join(folder, 'marathon.json'), JSON.stringify(plainApp('/web')));
    const settings = { nodes: 1, samples: false, prepare: [{ app: '/web', run: 'true' }] };
    await writeFile(join(folder, 'devcluster.yml'), JSON.stringify(settings));
    commitAndAddWorktrees(folder, 'in/fix');
    const worktree = workspace.with({ folder: join(folder, 'in/fix') });
    await worktree.run('up', '--json').json();
    const warning = `runs from ${folder}, not from this checkout. To run the code here, copy ${folder}/devcluster.yml to ${folder}/in/fix.`;
    // The second time, the job is skipped because of the other checkout's files.
    for (const _ of [1, 2])
      expect((await worktree.run('deploy', '-q')).stderr).toBe(`warning: \`prepare\` of /web ${warning}\n`);
    expect((await worktree.spawn('job', 'run', '--app', '/web', '--', 'true')).stderr).toContain(`The job ${warning}`);
    expect((await workspace.with({ folder }).run('deploy')).stderr).not.toContain('not from this checkout');
  },
);
