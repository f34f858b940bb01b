// What can't be read never counts as missing, and never keeps a cluster from being removed.
import { existsSync, mkdirSync, symlinkSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { noProgress } from '#support/logging/progress';
import { createSecretStore } from '../../../src/cluster/data/secret-store.ts';
import { finishInterruptedCommand } from '../../../src/features/recovery/interrupted.ts';
import { listUnsourcedSecrets } from '../../../src/features/secrets/configured.ts';
import { createRuntime } from '../../../src/runtime/index.ts';
import { statePaths } from '../../../src/runtime/paths.ts';
import { createProject } from './recorded-cluster.ts';
import { runCommand, stubCluster } from './stubbed-cluster.ts';

async function setUp() {
  const project = await createProject();
  const state = statePaths(project.env);
  const paths = state.cluster('test');
  const { record } = await stubCluster(project);
  const context = { ...project, progress: noProgress, signal: new AbortController().signal };
  const cluster = { record, runtime: await createRuntime('process', context) };
  const workDirOf = (node: string) => join(paths.node(node).dataDir, 'mesos-agent');
  return { project, state, paths, context, cluster, workDirOf };
}

/** Unlike missing permissions, a link to itself also stops root. */
function makeUnreadable(path: string): void {
  mkdirSync(dirname(path), { recursive: true });
  symlinkSync(path, path);
}

describe.each(['down', 'down --all'])('`%s` with a damaged record and without Docker', (command) => {
  it.each([true, false])('claims a complete removal only for local nodes (local: %s)', async (isLocal) => {
    const { project, paths, workDirOf } = await setUp();
    if (isLocal) mkdirSync(workDirOf('node-1'), { recursive: true });
    writeFileSync(join(paths.folder, 'cluster.json'), '{');
    const { code, stdout, stderr } = await runCommand(project, command.split(' '));
    expect([code, existsSync(paths.folder)]).toEqual([0, false]);
    expect(stdout).toContain(isLocal ? "The cluster 'test' is removed." : 'except for anything that Docker has');
    expect(stderr.includes('devcluster down -c test')).toBe(!isLocal);
  });
});

it("doesn't skip an interrupted restore whose journal is unreadable, but still removes the cluster", async () => {
  const { project, paths, context, cluster } = await setUp();
  makeUnreadable(paths.snapshotJournal);
  await expect(finishInterruptedCommand(context, cluster)).rejects.toThrow(paths.snapshotJournal);
  expect((await runCommand(project, ['down'])).code).toBe(0);
});

it('fails to list an unreadable folder of snapshots, but still removes the cluster', async () => {
  const { project, state } = await setUp();
  makeUnreadable(state.snapshotsDir('test'));
  expect(await runCommand(project, ['snapshot', 'list'])).toMatchObject({ code: 3, stdout: '' });
  expect((await runCommand(project, ['down'])).code).toBe(0);
});

it('counts an unreadable secret among those that a removal loses', async () => {
  const { project, paths } = await setUp();
  mkdirSync(paths.secretsDir, { recursive: true });
  writeFileSync(join(paths.secretsDir, 'token'), 'value');
  const store = { ...createSecretStore(paths.secretsDir), read: () => Promise.reject(new Error('EACCES')) };
  const sources = { sources: {}, folder: project.cwd, env: {} };
  expect(await listUnsourcedSecrets(store, ['token'], sources)).toEqual(['token']);
});

it("warns that a support bundle may show secrets that can't be read", async () => {
  const { project, paths } = await setUp();
  makeUnreadable(join(paths.secretsDir, 'token'));
  expect((await runCommand(project, ['support-bundle'])).stderr).toContain('may show secrets');
});
