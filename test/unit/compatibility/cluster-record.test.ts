import { readFileSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import type { ClusterRecord } from '../../../src/cluster/state/record.ts';
import { upgradeClusterRecord } from '../../../src/compatibility/cluster-record.ts';
import { applyDefaults } from '../../../src/config/defaults.ts';
import { listEnabledComponents } from '../../../src/config/enabled-components.ts';
import { releases } from '../../support/released.ts';

function stored(release: string): ClusterRecord {
  const record = JSON.parse(
    readFileSync(new URL(`../../fixtures/released/${release}/cluster.json`, import.meta.url), 'utf8'),
  );
  // The recordings leave out the nodes of their plans.
  return { ...record, plan: { ...record.plan, nodes: [] } };
}

describe('the record of a released version', () => {
  it.each(releases)('%s has every setting of a new cluster, and keeps its own', (release) => {
    const { config } = upgradeClusterRecord(stored(release));
    expect(config).toMatchObject(stored(release).config);
    // What is undefined by default isn't stored.
    const { strict: _, ...settings } = JSON.parse(JSON.stringify(applyDefaults({}, 'demo')));
    // The record says what the running Marathon does, so the default of `strict` waits for the next `up`.
    expect(config.strict).toBe(stored(release).config.strict);
    for (const part of [
      (all: object) => all,
      (all: typeof config) => all.network,
      (all: typeof config) => all.components,
    ])
      expect(Object.keys(part(config))).toEqual(expect.arrayContaining(Object.keys(part(settings))));
  });

  it('57d14b0 is one of a cluster without a console', () => {
    const { config, plan } = upgradeClusterRecord(stored('57d14b0'));
    expect(listEnabledComponents(config)).toEqual([
      'zookeeper',
      'mesos-master',
      'mesos-agent',
      'marathon',
      'mesos-dns',
    ]);
    expect(plan?.endpoints).toEqual({ ...stored('57d14b0').plan?.endpoints, console: [] });
  });

  it('57d14b0 may be without a plan, if its cluster was never ready', () => {
    const { plan: _, ...begun } = stored('57d14b0');
    expect(upgradeClusterRecord(begun)).not.toHaveProperty('plan');
  });

  it('b77af15 only gets the default budgets and no load balancer, and one that was migrated before stays as it is', () => {
    const record = stored('b77af15');
    const { budgets } = applyDefaults({}, 'demo');
    const components = { ...record.config.components, 'load-balancer': { leftOut: 'newer', env: {}, flags: {} } };
    expect(upgradeClusterRecord(record)).toEqual({ ...record, config: { ...record.config, budgets, components } });
    const once = upgradeClusterRecord(stored('57d14b0'));
    expect(upgradeClusterRecord(once)).toEqual(once);
  });
});

describe('an old form of a field', () => {
  const upgrade = (fields: object) => upgradeClusterRecord({ ...stored('a6804d3'), ...fields });

  it('restores network.allowed from the copy of 0.13.0, and drops that copy', () => {
    const record = upgrade({ allowedHosts: ['example.com'] });
    expect(record.config.network.allowed).toEqual(['example.com']);
    expect(record).not.toHaveProperty('allowedHosts');
  });

  it.each([
    [{ imageSet: 'clusterd' }, 'latest'],
    [{ imageSet: 'clusterd', clusterdTag: 'v1' }, 'v1'],
    [{}, undefined],
  ])('gives the allocation %j the tag %s', (allocation, tag) => {
    expect(upgrade({ allocation }).allocation?.clusterdTag).toBe(tag);
  });

  it("lists the latest folder among the cluster's folders", () => {
    expect(upgrade({ configFolder: '/shop', configFolders: undefined }).configFolders).toEqual(['/shop']);
  });

  it("gives a worktree's cluster its worktree in place of the folder above it", () => {
    const worktree = { folder: '/shop/trees/a' };
    const record = upgrade({ worktreeOf: 'shop', worktree, configFolder: '/shop', configFolders: ['/shop'] });
    expect(record).toMatchObject({ nestedWorktree: worktree.folder, configFolders: [worktree.folder] });
    expect(upgradeClusterRecord(record)).toEqual(record);
  });
});
