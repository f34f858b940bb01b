import { describe, expect } from 'vitest';
import { skipped } from '../support/skipped.ts';
import { it } from './fixture.ts';
import { follow } from './lost-data.ts';
import { checkSavedDatabases, hasDatabases } from './saved-databases.ts';

const none = skipped(hasDatabases, 'snapshots of PostgreSQL and Redis', 'no git, postgresql or redis-server');

describe.skipIf(none)('snapshots of PostgreSQL and Redis', () => {
  it('bring every row back, also in a second worktree and on a new cluster', async ({ workspace }) => {
    await checkSavedDatabases(workspace);
  });

  it("aren't restored into an entry with another database, until the hint is followed", { tags: ['release'] }, async ({
    workspace,
    cluster: _,
  }) => {
    await workspace.run('catalog', 'add', 'postgres', '--set', 'database=shop', '--json').json();
    await workspace.run('snapshot', 'save', 'shop', '--json').json();
    await workspace.run('catalog', 'remove', 'postgres', '--yes', '--json').json();
    await workspace.run('catalog', 'add', 'postgres', '--json').json();
    const refused = await workspace.run('snapshot', 'restore', 'shop');
    expect([refused.code, refused.stderr]).toEqual([6, expect.stringContaining("created with database 'shop'")]);
    expect(refused.stderr).not.toContain('stop /catalog');
    await workspace.run('catalog', 'remove', 'postgres', '--yes', '--json').json();
    await follow(workspace, refused, /^catalog add /);
    expect((await workspace.run('snapshot', 'restore', 'shop')).code).toBe(0);
  });
});
