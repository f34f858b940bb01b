import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { DevclusterError } from '#support/errors';
import { noProgress } from '#support/logging/progress';
import { findFormerClusters, warnOfFormerClusters } from '../../../../src/cli/cluster/former-clusters.ts';
import type { CommandContext } from '../../../../src/cli/table/spec.ts';
import { recordCheckout } from '../../../../src/cluster/state/checkouts.ts';
import type { PlannedRecord } from '../../../../src/cluster/state/record.ts';
import { loadConfig, loadScope } from '../../../../src/config/load.ts';
import type { Scope } from '../../../../src/config/scope.ts';
import { createProject } from '../recorded-cluster.ts';
import { stubCluster } from '../stubbed-cluster.ts';

interface Circumstances {
  former?: Partial<PlannedRecord>;
  scope?: Partial<Scope>;
  env?: Record<string, string>;
  exists?: boolean;
  error?: unknown;
}

/** Renames the project `test`, whose nodes don't run, to `shop`. @returns the warnings of the next `up` */
async function collectWarnings({ former, scope, env, exists, error }: Circumstances = {}): Promise<string> {
  const project = await createProject();
  const { record } = await stubCluster(project, {}, (each) => Object.assign(each, former));
  await writeFile(join(project.cwd, 'devcluster.yml'), 'name: shop');
  const warnings: string[] = [];
  const context = {
    ...({ cwd: project.cwd, env: { ...project.env, ...env }, globals: {} } as unknown as CommandContext),
    progress: { ...noProgress, warn: (text: string) => warnings.push(text) },
    scope: { ...(await loadScope(project)), ...scope },
  };
  await warnOfFormerClusters(context, await findFormerClusters(context, exists ? record : undefined), error);
  return warnings.join('\n');
}

it("names the file's former cluster, and how to copy its data or stop it", async () => {
  expect(await collectWarnings()).toMatch(
    /^devcluster.yml has also set up the cluster 'test'.*\n {2}devcluster start -c test\n {2}devcluster snapshot save (\S+) -c test\n {2}devcluster snapshot restore --file \S+\/test\/\1\.tar\n.*`devcluster down -c test` stops it, and keeps its data\.$/,
  );
});

it('starts kept data with `up`', async () => {
  expect(await collectWarnings({ former: { phase: 'kept' } })).toContain('with:\n  devcluster up -c test\n');
});

it("frees the former cluster's ports if a conflict has stopped `up`", async () => {
  const error = new DevclusterError('conflict', 'PORT_IN_USE', 'The port is in use');
  expect(await collectWarnings({ error })).toContain('  devcluster down --keep-data -c test\n  devcluster up\n');
});

it.each<[string, Circumstances]>([
  ['if the cluster exists', { exists: true }],
  ['with -c', { scope: { isClusterNamed: true } }],
  ['with DEVCLUSTER_NAME', { env: { DEVCLUSTER_NAME: 'shop' } }],
  ['in a worktree', { scope: { checkout: { worktree: {} } as Scope['checkout'] } }],
  ["of a worktree's cluster", { former: { worktreeOf: 'main' } }],
  ['of a cluster that -c has named', { former: { isNameOverridden: true } }],
  ['of a temporary cluster', { former: { wasTemporary: true } }],
  ["of another file's cluster", { former: { configFile: '/shop/ci.yml' } }],
  ["of another folder's cluster", { former: { projectFolder: '/' } }],
  ['after a mistake in a definition', { error: new DevclusterError('usage', 'USAGE', 'A mistake') }],
])('says nothing %s', async (_, circumstances) => {
  expect(await collectWarnings(circumstances)).toBe('');
});

describe("a cluster's name counts as overridden", () => {
  it.each([
    ['if -c has created it', 'scratch', undefined, true],
    ["unless -c has repeated the file's name", 'test', undefined, undefined],
    ['unless a file has named it before', 'scratch', {}, undefined],
    ['until a file names it', undefined, { isNameOverridden: true as const }, undefined],
  ])('%s', async (_, name, stored, expected) => {
    const loaded = await loadConfig({ ...(await createProject()), flags: { name } });
    expect(recordCheckout(loaded, stored).isNameOverridden).toBe(expected);
  });
});
